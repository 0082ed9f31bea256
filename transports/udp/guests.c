// SPDX-License-Identifier: MIT
#include "guests.h"

#include "peer_list.h"

bool guests_admit(struct guests *guests, const union udp_address *from, const union udp_address *to,
                  uint64_t now_ms)
{
    struct guest *chosen = &guests->list[0];
    for (struct guest *guest = guests->list; guest < guests->list + GUESTS_MAX; guest++) {
        if (peer_address_equal(&guest->address, from)) {
            *guest = (struct guest){*from, *to, now_ms + GUEST_MS};
            return true;
        }
        chosen = guest->until_ms < chosen->until_ms ? guest : chosen;
    }
    if (chosen->until_ms > now_ms) {
        return false;
    }
    *chosen = (struct guest){*from, *to, now_ms + GUEST_MS};
    return true;
}

void guests_remove(struct guests *guests, const union udp_address *address)
{
    for (struct guest *guest = guests->list; guest < guests->list + GUESTS_MAX; guest++) {
        if (peer_address_equal(&guest->address, address)) {
            guest->until_ms = 0;
        }
    }
}
