// SPDX-License-Identifier: MIT
// Declares the custom transport of peers.c.
#include <asyncactor/transport.h>

extern const struct actor_transport_ops peers_transport;
