// SPDX-License-Identifier: MIT
#include "standalone.h"

#include <stdlib.h>
#include <unistd.h>

#ifdef __GLIBC__
#include <nss.h>
#endif

static const char *const bundles[] = {
    "/etc/ssl/certs/ca-certificates.crt",                // Debian, Alpine, Arch, OpenWrt
    "/etc/pki/tls/certs/ca-bundle.crt",                  // Fedora and Red Hat
    "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", // the same, without the former link
    "/etc/ssl/ca-bundle.pem",                            // SUSE
    "/etc/ssl/cert.pem",                                 // Alpine's link for OpenSSL
};

void standalone_init(void)
{
#ifdef __GLIBC__
    // Only the services "files" and "dns" are built into glibc. These calls override nsswitch.conf.
    __nss_configure_lookup("passwd", "files");
    __nss_configure_lookup("group", "files");
    __nss_configure_lookup("initgroups", "files");
    __nss_configure_lookup("services", "files");
    __nss_configure_lookup("hosts", "files dns");
#endif
}

static const char *variable_or(const char *name, const char *otherwise)
{
    const char *value = secure_getenv(name);
    return value != NULL && value[0] != '\0' ? value : otherwise;
}

static const char *find_bundle(void)
{
    for (size_t i = 0; i < sizeof bundles / sizeof *bundles; i++) {
        if (access(bundles[i], F_OK) == 0) {
            return bundles[i];
        }
    }
    return NULL;
}

struct authorities standalone_authorities(void)
{
    return (struct authorities){.bundle = variable_or("SSL_CERT_FILE", find_bundle()),
                                .folder = variable_or("SSL_CERT_DIR", "/etc/ssl/certs")};
}
