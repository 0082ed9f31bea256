// SPDX-License-Identifier: MIT
#include "check_members.h"

#include "asyncactor/presence.h"
#include "asyncactor/transport.h"
#include "base/util/time_units.h"
#include "daemon/config/raw_values.h"

#include <inttypes.h>
#include <stdio.h>

// The times grow with the group, whose size no setting gives.
static const uint32_t sizes[] = {5, 20, 50};
enum { SIZES = sizeof sizes / sizeof *sizes };

// What one heartbeat costs each member, with the headers of IP and of the transport.
enum { DATAGRAM_BYTES = 85, BROKER_BYTES = 190, GOSSIP_BYTES = 2500, ENCRYPTION_BYTES = 41 };

#define MONTH_S (30 * 86400.0)

struct row {
    int64_t values[SIZES];
};

static struct row times_of(const struct settings *settings, const struct group_settings *group,
                           enum actor_leave_time which)
{
    struct row row;
    for (int i = 0; i < SIZES; i++) {
        row.values[i] = actor_config_leave_time(group->config, settings->link, which, sizes[i]);
    }
    return row;
}

// Prints the values in whole units, rounded up, and only one if all are equal.
static void print_values(struct row row, int64_t unit)
{
    int count = row.values[0] == row.values[SIZES - 1] ? 1 : SIZES;
    for (int i = 0; i < count; i++) {
        printf("%s%" PRId64, i > 0 ? " / " : "", (row.values[i] + unit - 1) / unit);
    }
}

static void print_leave(const char *cause, struct row times)
{
    printf("    %s: ", cause);
    if (times.values[0] == INT64_MAX) {
        printf("never; set ask-after\n");
    } else if (times.values[0] == 0) {
        printf("at once\n");
    } else {
        printf("at most ");
        print_values(times, NS_PER_S);
        printf(" s\n");
    }
}

// Returns 0 for the local bus.
static int packet_bytes(const struct settings *settings, const char *url)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    int extra = settings->is_encrypted ? ENCRYPTION_BYTES : 0;
    if (info == NULL || (info->is_datagram && info->detects_crashes)) {
        return 0;
    }
    if (info->ops->ghosts) {
        return GOSSIP_BYTES;
    }
    return (info->is_datagram ? DATAGRAM_BYTES : BROKER_BYTES) + extra;
}

// Each member sends one packet a gap before `ask-after`, and receives those of all others.
static void print_cost(const struct group_settings *group, struct row ask_after, int bytes)
{
    struct actor_times times;
    struct row month;
    actor_config_times(group->config, &times);
    for (int i = 0; i < SIZES; i++) {
        double interval_s = (double)(ask_after.values[i] - times.gap_ns) / 1e9;
        month.values[i] = (int64_t)(MONTH_S / interval_s * sizes[i] * bytes);
    }
    printf(", which costs each member up to about ");
    print_values(month, 1000000);
    printf(" MB a month");
}

void check_members_print(const struct settings *settings, const struct group_settings *group)
{
    const char *url = raw_values_text(settings->raw_values, "transport");
    const struct actor_transport_info *info = actor_transport_describe(url);
    int bytes = packet_bytes(settings, url);
    for (int i = 0; i < settings->added_link_count; i++) {
        bytes += packet_bytes(settings, settings->added_links[i]);
    }
    printf("  a dead member leaves, among %" PRIu32 " / %" PRIu32 " / %" PRIu32 " members:\n",
           sizes[0], sizes[1], sizes[2]);
    print_leave("after a crash", times_of(settings, group, ACTOR_LEAVE_CRASH));
    if (bytes > 0) {
        print_leave("after a loss of power", times_of(settings, group, ACTOR_LEAVE_POWER_LOSS));
    }
    bool has_broker = info != NULL && info->ops->lingers;
    if (has_broker || bytes == 0) {
        print_leave(has_broker ? "after a loss of power behind a bridge" : "after it has hung",
                    times_of(settings, group, ACTOR_LEAVE_UNREPORTED));
    }
    const struct row ask_after = times_of(settings, group, ACTOR_LEAVE_ASK_AFTER);
    for (int i = 0; i < SIZES; i++) {
        if (ask_after.values[i] == INT64_MAX) {
            printf("    ask-after adds no messages with these settings\n");
            return;
        }
    }
    printf("    ask-after is ");
    print_values(ask_after, NS_PER_S);
    printf(" s");
    if (bytes > 0) {
        print_cost(group, ask_after, bytes);
    }
    printf("\n");
}
