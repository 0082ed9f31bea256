// SPDX-License-Identifier: MIT
// Process-wide settings for the Paho MQTT library, which libasyncactor leaves to the program.
#ifndef DAEMON_PAHO_GLOBALS_H
#define DAEMON_PAHO_GLOBALS_H

// Turns Paho's call tracing off. Paho frees the trace buffer with its last client, while its
// threads may still write to it. Call before the first link is opened.
void paho_disable_tracing(void);

#endif
