// SPDX-License-Identifier: MIT
// Process-wide settings for the Paho MQTT library, which libasyncactor leaves to the program.
#ifndef DAEMON_PAHO_GLOBALS_H
#define DAEMON_PAHO_GLOBALS_H

// Turns off OpenSSL's clean-up at exit, which frees memory that Paho's threads may still use. Call
// before libcurl initializes OpenSSL.
void paho_configure_process(void);

#endif
