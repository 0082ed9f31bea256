// SPDX-License-Identifier: MIT
// The retained topic PREFIX/GROUP/verdict/NODE.
#ifndef DAEMON_OUTPUT_VERDICT_TOPIC_H
#define DAEMON_OUTPUT_VERDICT_TOPIC_H

enum { VERDICT_TOPIC_LIFE_S = 75 }; // the message is repeated twice in this time

#endif
