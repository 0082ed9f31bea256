// SPDX-License-Identifier: MIT
#include "tls.h"
#include "base/os/endpoint.h"
#include "base/os/standalone.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509_vfy.h>
#include <openssl/x509v3.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <time.h>

enum {
    HANDSHAKE_MS = 3000, // timeout for each response
    REJECTION_MS = 500   // wait for a rejection, which TLS 1.3 sends after the handshake
};

// A certificate is reported for the shorter of these before its end.
enum { WARNING_S = 14 * 24 * 3600, WARNING_PARTS_OF_LIFE = 6 };

size_t mqtt_tls_write_alpn(const struct mqtt_broker *broker, char list[MQTT_ALPN_MAX + 2])
{
    if (broker->alpn == NULL) {
        return 0;
    }
    return (size_t)snprintf(list, MQTT_ALPN_MAX + 2, "%c%.*s",
                            (int)strnlen(broker->alpn, MQTT_ALPN_MAX), MQTT_ALPN_MAX, broker->alpn);
}

// OpenSSL calls this when the server requests a client certificate and none is configured.
static int on_certificate_wanted(SSL *ssl, X509 **certificate, EVP_PKEY **key)
{
    bool *is_wanted = SSL_get_app_data(ssl);
    (void)certificate;
    (void)key;
    *is_wanted = true;
    return 0;
}

// Paho also accepts an IP address that the certificate has only as a name, such as its common name.
static int verify_like_paho(int is_valid, X509_STORE_CTX *store)
{
    if (is_valid || X509_STORE_CTX_get_error(store) != X509_V_ERR_IP_ADDRESS_MISMATCH) {
        return is_valid;
    }
    const SSL *ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
    const char *host = SSL_get_servername(ssl, TLSEXT_NAMETYPE_host_name);
    if (X509_check_host(X509_STORE_CTX_get0_cert(store), host, 0, 0, NULL) != 1) {
        return 0;
    }
    X509_STORE_CTX_set_error(store, X509_V_OK);
    return 1;
}

static SSL *prepare(SSL_CTX *context, int fd, const char *host, bool *is_wanted)
{
    SSL *ssl = SSL_new(context);
    if (ssl == NULL) {
        return NULL;
    }
    SSL_set_app_data(ssl, is_wanted);
    SSL_set_fd(ssl, fd);
    if (endpoint_is_ip(host)) {
        X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(ssl), host);
    } else {
        SSL_set1_host(ssl, host);
    }
    SSL_set_tlsext_host_name(ssl, host);
    return ssl;
}

// Waits for the I/O that the last SSL call needs. Returns false on any other error, or on timeout.
static bool wait_for_io(SSL *ssl, int result, int fd, int timeout_ms)
{
    int error = SSL_get_error(ssl, result);
    struct pollfd ready = {.fd = fd, .events = error == SSL_ERROR_WANT_WRITE ? POLLOUT : POLLIN};
    return (error == SSL_ERROR_WANT_READ || error == SSL_ERROR_WANT_WRITE) &&
           poll(&ready, 1, timeout_ms) > 0;
}

static const char *describe_certificate_error(long code)
{
    switch (code) {
    case X509_V_ERR_HOSTNAME_MISMATCH:
    case X509_V_ERR_IP_ADDRESS_MISMATCH:
        return "TLS: the certificate is for another name";
    case X509_V_ERR_CERT_HAS_EXPIRED:
        return "TLS: the certificate has expired";
    case X509_V_ERR_CERT_NOT_YET_VALID:
        return "TLS: the certificate is not yet valid, by this host's clock";
    case X509_V_ERR_DEPTH_ZERO_SELF_SIGNED_CERT:
    case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
    case X509_V_ERR_UNABLE_TO_VERIFY_LEAF_SIGNATURE:
        return "TLS: unknown CA: the certificate is not signed by a trusted CA";
    default:
        return NULL;
    }
}

static const char *describe_error(const SSL *ssl, bool is_wanted, char *text, size_t size)
{
    long certificate = SSL_get_verify_result(ssl);
    unsigned long error = ERR_peek_error();
    const char *reason = ERR_reason_error_string(error);
    if (certificate != X509_V_OK) {
        const char *named = describe_certificate_error(certificate);
        snprintf(text, size, "TLS: the certificate is refused: %s",
                 X509_verify_cert_error_string(certificate));
        return named != NULL ? named : text;
    }
    if (is_wanted) {
        return "TLS: the broker requires a client certificate, and this node has none";
    }
    if (SSL_get_error(ssl, -1) == SSL_ERROR_WANT_READ) {
        return "no answer: the server hangs, or does not speak TLS";
    }
    if (ERR_GET_REASON(error) == SSL_R_WRONG_VERSION_NUMBER ||
        BIO_number_read(SSL_get_rbio(ssl)) == 0) {
        return "the server does not speak TLS";
    }
    snprintf(text, size, "TLS: %s", reason != NULL ? reason : "the server aborted the handshake");
    return text;
}

// Performs the TLS handshake, then briefly waits for an alert if a client certificate is involved:
// a TLS 1.3 server rejects a bad or missing certificate only after the handshake.
static const char *handshake(SSL *ssl, int fd, const bool *is_wanted, char *text, size_t size)
{
    bool has_certificate = SSL_get_certificate(ssl) != NULL;
    char byte;
    int result = SSL_connect(ssl);
    while (result != 1 && wait_for_io(ssl, result, fd, HANDSHAKE_MS)) {
        ERR_clear_error();
        result = SSL_connect(ssl);
    }
    if (result == 1 && (*is_wanted || has_certificate)) {
        result = SSL_read(ssl, &byte, 1);
        while (result != 1 && wait_for_io(ssl, result, fd, REJECTION_MS)) {
            ERR_clear_error();
            result = SSL_read(ssl, &byte, 1);
        }
        int error = SSL_get_error(ssl, result);
        // The read timed out, so no rejection came.
        result = error == SSL_ERROR_WANT_READ ? 1 : result;
    }
    return result == 1 ? NULL : describe_error(ssl, *is_wanted, text, size);
}

// A certificate that is not yet valid is no refusal, because this host's clock may soon be set.
static bool is_certificate_refused(const SSL *ssl)
{
    long result = SSL_get_verify_result(ssl);
    if (result != X509_V_OK) {
        return result != X509_V_ERR_CERT_NOT_YET_VALID;
    }
    int alert = ERR_GET_REASON(ERR_peek_error()) - SSL_AD_REASON_OFFSET;
    if (alert >= SSL_AD_HANDSHAKE_FAILURE && alert <= SSL_AD_DECRYPT_ERROR) {
        return true;
    }
    // With TLS 1.3, a server checks the client's certificate last, and may close without an alert.
    char finished;
    return SSL_get_certificate(ssl) != NULL && SSL_get_finished(ssl, &finished, 1) > 0;
}

// Returns a file of authorities that the caller must load too, or NULL.
static const char *use_system_authorities(SSL_CTX *context)
{
    struct authorities system = standalone_authorities();
    if (system.folder != NULL) {
        SSL_CTX_load_verify_dir(context, system.folder);
    } else {
        SSL_CTX_set_default_verify_paths(context);
    }
    return system.bundle;
}

// Loads the CA, certificate and key files. Returns an error message in `text`, or NULL on success.
static const char *load_files(SSL_CTX *context, const struct mqtt_broker *broker, char *text,
                              size_t size)
{
    const char *ca = broker->ca_file != NULL ? broker->ca_file : use_system_authorities(context);
    const char *cert = broker->cert_file;
    // Paho ignores a key without a certificate, and by default reads the key from the latter's
    // file.
    const char *key = cert != NULL && broker->key_file != NULL ? broker->key_file : cert;
    const char *bad =
        ca != NULL && SSL_CTX_load_verify_file(context, ca) != 1                          ? ca
        : cert != NULL && SSL_CTX_use_certificate_chain_file(context, cert) != 1          ? cert
        : key != NULL && SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM) != 1 ? key
                                                                                          : NULL;
    if (bad != NULL) {
        const char *reason = ERR_reason_error_string(ERR_peek_error());
        snprintf(text, size, "TLS: the file %s cannot be used: %s", bad,
                 reason != NULL ? reason : "the file is missing or not in PEM format");
        return text;
    }
    return NULL;
}

static const char no_memory[] = "TLS: out of memory";

const char *mqtt_tls_load(struct mqtt_tls *tls, const struct mqtt_broker *broker)
{
    char alpn[MQTT_ALPN_MAX + 2];
    size_t alpn_len = mqtt_tls_write_alpn(broker, alpn);
    // An abandoned probe may outlive main(), so OpenSSL must not free its state at exit.
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
    tls->context = SSL_CTX_new(TLS_client_method());
    if (tls->context == NULL) {
        return no_memory;
    }
    SSL_CTX_set_verify(tls->context, SSL_VERIFY_PEER, verify_like_paho);
    if (broker->cert_file == NULL) {
        SSL_CTX_set_client_cert_cb(tls->context, on_certificate_wanted);
    }
    SSL_CTX_set_alpn_protos(tls->context, (const unsigned char *)alpn, (unsigned)alpn_len);
    ERR_clear_error();
    return load_files(tls->context, broker, tls->text, sizeof tls->text);
}

const char *mqtt_tls_connect(struct mqtt_tls *tls, int fd, const char *host)
{
    tls->ssl = prepare(tls->context, fd, host, &tls->is_wanted);
    if (tls->ssl == NULL) {
        return no_memory;
    }
    const char *error = handshake(tls->ssl, fd, &tls->is_wanted, tls->text, sizeof tls->text);
    tls->is_refused = error != NULL && (tls->is_wanted || is_certificate_refused(tls->ssl));
    return error;
}

bool mqtt_tls_write(struct mqtt_tls *tls, const void *bytes, size_t len)
{
    return SSL_write(tls->ssl, bytes, (int)len) > 0;
}

size_t mqtt_tls_read(struct mqtt_tls *tls, void *bytes, size_t size)
{
    int result;
    do {
        ERR_clear_error();
        result = SSL_read(tls->ssl, bytes, (int)size);
    } while (result <= 0 && wait_for_io(tls->ssl, result, SSL_get_fd(tls->ssl), HANDSHAKE_MS));
    return (size_t)MAX(result, 0);
}

// Does not go through time_t, which may end before a CA does.
static int64_t seconds_until(const ASN1_TIME *moment)
{
    int days = 0, seconds = 0;
    ASN1_TIME_diff(&days, &seconds, NULL, moment);
    return (int64_t)days * 24 * 3600 + seconds;
}

static void note_expiry(struct mqtt_expiry *first, const X509 *certificate, const char *subject)
{
    struct tm end;
    if (certificate == NULL || ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end) != 1) {
        return;
    }
    int64_t left_s = seconds_until(X509_get0_notAfter(certificate));
    int64_t life_s = left_s - seconds_until(X509_get0_notBefore(certificate));
    int64_t warn_s = first->read_s + left_s - MIN(WARNING_S, life_s / WARNING_PARTS_OF_LIFE);
    if (first->text[0] == '\0' || warn_s < first->warn_s) {
        char date[32];
        strftime(date, sizeof date, "%Y-%m-%d %H:%M UTC", &end);
        snprintf(first->text, sizeof first->text, "%s %s at %s", subject,
                 left_s > 0 ? "expires" : "expired", date);
        first->warn_s = warn_s;
        first->end_s = first->read_s + left_s;
    }
}

struct mqtt_expiry mqtt_tls_expiry(const struct mqtt_tls *tls)
{
    struct mqtt_expiry first = {.read_s = time(NULL)};
    STACK_OF(X509) *chain = NULL;
    if (tls->context != NULL) {
        note_expiry(&first, SSL_CTX_get0_certificate(tls->context), "the client certificate");
        SSL_CTX_get0_chain_certs(tls->context, &chain);
    }
    for (int i = 0; i < sk_X509_num(chain); i++) {
        note_expiry(&first, sk_X509_value(chain, i), "the certificate of the client's CA");
    }
    chain = tls->ssl != NULL ? SSL_get0_verified_chain(tls->ssl) : NULL;
    for (int i = 0; i < sk_X509_num(chain); i++) {
        note_expiry(&first, sk_X509_value(chain, i),
                    i == 0 ? "the broker's certificate" : "the certificate of the broker's CA");
    }
    return first;
}

void mqtt_tls_free(struct mqtt_tls *tls)
{
    ERR_clear_error();
    SSL_free(tls->ssl);
    SSL_CTX_free(tls->context);
}
