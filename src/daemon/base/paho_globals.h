// SPDX-License-Identifier: MIT
// Process-wide settings for the Paho MQTT library, which libasyncactor leaves to the program.
#ifndef DAEMON_PAHO_GLOBALS_H
#define DAEMON_PAHO_GLOBALS_H

// Turns off Paho's call tracing and OpenSSL's clean-up at exit. Both free memory that other threads
// may still use. Call before the first link is opened, and before libcurl initializes OpenSSL.
void paho_configure_process(void);

#endif
