// SPDX-License-Identifier: MIT
// Certificates for the TLS tests, with any period of validity.
#ifndef TESTS_CERTIFICATE_H
#define TESTS_CERTIFICATE_H

// Writes a self-signed certificate for "localhost" and ::1, and its key. The certificate is valid
// from `from` until `until`, in days from now.
void write_certificate(const char *certificate_path, const char *key_path, int from, int until);

// Writes one that is valid for a year, and has only the common name `name`.
void write_certificate_for(const char *certificate_path, const char *key_path, const char *name);

#endif
