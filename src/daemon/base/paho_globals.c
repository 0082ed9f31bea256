// SPDX-License-Identifier: MIT
#include "paho_globals.h"

#ifdef HAVE_MQTT
#include <openssl/crypto.h>
#endif

void paho_configure_process(void)
{
#ifdef HAVE_MQTT
    OPENSSL_init_crypto(OPENSSL_INIT_NO_ATEXIT, NULL);
#endif
}
