// SPDX-License-Identifier: MIT
// The wake-up of a battery device: one connection with one report. It needs only a station's
// uplink, and no group or rules.
#include "asyncactor/station.h"

#include "lib/link/link.h"
#include "station_uplink.h"

#include <poll.h>
#include <sys/param.h>

static int check_group_name(struct actor_link_config *config, const char *group)
{
    struct actor_config *checked = actor_config_new();
    if (checked == NULL) {
        config_error(&config->errors, NULL, "%s", actor_strerror(ACTOR_ENOMEM));
        return ACTOR_ENOMEM;
    }
    int error = actor_config_set_group(checked, group);
    if (error != ACTOR_OK) {
        config_error(&config->errors, NULL, "%s", actor_config_why(checked));
    }
    actor_config_free(checked);
    return error;
}

static int open_quiet_link(struct actor_link **link, struct actor_link_config *config)
{
    bool was_quiet = config->is_quiet;
    actor_link_config_set_quiet(config, true);
    int error = actor_link_new(link, config);
    actor_link_config_set_quiet(config, was_quiet);
    return error;
}

// Sends the report on each new connection. Returns whether the broker has acknowledged it in time.
static bool deliver(struct actor_link *link, int64_t for_s, int64_t until_ns)
{
    int64_t sent_ns = NEVER;
    for (;;) {
        int loop_ms = actor_link_timeout_ms(link); // also runs the loop
        int64_t now_ns = clock_boottime_ns();
        if (link->acked_ns >= sent_ns) {
            return true;
        }
        if (now_ns >= until_ns) {
            return false;
        }
        if (link->is_up && !uplink_has_reported(link->transport)) {
            sent_ns = now_ns;
            uplink_report(link->transport, REPORT_ASLEEP, for_s);
            continue;
        }
        int left_ms = (int)((until_ns - now_ns) / NS_PER_MS) + 1;
        struct pollfd input = {.fd = actor_link_fd(link), .events = POLLIN};
        poll(&input, 1, loop_ms < 0 ? left_ms : MIN(loop_ms, left_ms));
    }
}

static bool is_in_range(int64_t span_ns)
{
    return span_ns > 0 && span_ns <= REPORT_FOR_MAX_S * NS_PER_S;
}

int actor_report_asleep_with(struct actor_link_config *config, const char *group, int64_t sleep_ns,
                             int64_t timeout_ns)
{
    if (config == NULL || group == NULL) {
        return config_error_null(CONFIG_ERRORS_OF(config), NULL);
    }
    if (!is_in_range(sleep_ns) || !is_in_range(timeout_ns)) {
        return config_error(&config->errors, NULL,
                            "the sleep and the timeout must be above 0 and at most %d s",
                            REPORT_FOR_MAX_S);
    }
    struct actor_link *link = NULL;
    int error = check_group_name(config, group);
    if (error == ACTOR_OK) {
        error = open_quiet_link(&link, config);
    }
    if (error != ACTOR_OK) {
        return error;
    }
    uplink_omit_will(link->transport);
    const char *why = NULL;
    if (link->ops->join(link->transport, group) != 0) {
        why = "cannot open a connection; check the limits of this process";
    } else if (!deliver(link, howmany(sleep_ns, NS_PER_S), clock_boottime_ns() + timeout_ns)) {
        why = link->is_up ? "the broker has not answered in time" : link->down_reason;
    }
    if (why != NULL) {
        uplink_give_up(link->transport);
        config_error(&config->errors, NULL, "the report is not confirmed: %.400s", why);
        error = ACTOR_EIO;
    }
    link->ops->leave(link->transport, group);
    actor_link_free(link);
    return error;
}
