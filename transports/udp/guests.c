// SPDX-License-Identifier: MIT
#include "guests.h"

#include "peer_list.h"

bool guests_admit(struct guests *guests, const union udp_address *from, uint64_t now_ms)
{
    if (!guests->are_allowed) {
        return false;
    }
    struct guest *chosen = &guests->list[0];
    for (struct guest *guest = guests->list; guest < guests->list + GUESTS_MAX; guest++) {
        if (peer_address_equal(&guest->address, from)) {
            chosen = guest;
            break;
        }
        chosen = guest->until_ms < chosen->until_ms ? guest : chosen;
    }
    *chosen = (struct guest){*from, now_ms + GUEST_MS};
    return true;
}
