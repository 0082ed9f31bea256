// SPDX-License-Identifier: MIT
#include "certificate.h"

#include <check.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <stdio.h>

// `others` are the alternative names, or NULL.
static void add_names(X509 *certificate, const char *common, const char *others)
{
    X509_NAME *name = X509_get_subject_name(certificate);
    X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)common, -1, -1, 0);
    X509_set_issuer_name(certificate, name);
    if (others != NULL) {
        X509_EXTENSION *also = X509V3_EXT_conf_nid(NULL, NULL, NID_subject_alt_name, others);
        X509_add_ext(certificate, also, -1);
        X509_EXTENSION_free(also);
    }
}

static void write_files(const char *certificate_path, const char *key_path, int from, int until,
                        const char *common, const char *others)
{
    EVP_PKEY *key = EVP_EC_gen("P-256");
    X509 *certificate = X509_new();
    FILE *certificate_file = fopen(certificate_path, "w"), *key_file = fopen(key_path, "w");
    ck_assert(key != NULL && certificate != NULL && certificate_file != NULL && key_file != NULL);
    X509_set_version(certificate, X509_VERSION_3);
    X509_time_adj_ex(X509_getm_notBefore(certificate), from, 0, NULL);
    X509_time_adj_ex(X509_getm_notAfter(certificate), until, 0, NULL);
    X509_set_pubkey(certificate, key);
    add_names(certificate, common, others);
    ck_assert_int_gt(X509_sign(certificate, key, EVP_sha256()), 0);
    ck_assert_int_eq(PEM_write_X509(certificate_file, certificate), 1);
    ck_assert_int_eq(PEM_write_PrivateKey(key_file, key, NULL, NULL, 0, NULL, NULL), 1);
    fclose(certificate_file);
    fclose(key_file);
    X509_free(certificate);
    EVP_PKEY_free(key);
}

void write_certificate(const char *certificate_path, const char *key_path, int from, int until)
{
    write_files(certificate_path, key_path, from, until, "localhost", "DNS:localhost,IP:::1");
}

void write_certificate_for(const char *certificate_path, const char *key_path, const char *name)
{
    write_files(certificate_path, key_path, -1, 364, name, NULL);
}
