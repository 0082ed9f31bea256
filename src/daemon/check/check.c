// SPDX-License-Identifier: MIT
// The output of actord --check: errors, failover bounds and effective settings.
#include "check.h"
#include "asyncactor/client.h"
#include "daemon/modules/modules.h"

#include "base/util/time_units.h"
#include "check_lease.h"
#include "check_members.h"
#include "check_register.h"
#include "check_station.h"
#include "check_strict.h"
#include "check_voting.h"
#include "daemon/base/log.h"
#include "daemon/config/job_settings.h"
#include "daemon/config/raw_values.h"
#include "mistakes.h"
#include "preflight.h"

#include "asyncactor/transport.h"
#include "asyncactor/voting.h"

#include <stdio.h>
#include <string.h>

static double seconds(int64_t ns)
{
    return (double)ns / 1e9;
}

// Converts a time limit to seconds, rounded up to a tenth, or to a hundredth below one second.
static double bound(int64_t ns)
{
    int64_t step_ns = ns < NS_PER_S ? 10 * NS_PER_MS : 100 * NS_PER_MS;
    int64_t steps = (ns + step_ns - 1) / step_ns;
    return seconds(steps * step_ns);
}

static void print_failover(int64_t silent_ns, int64_t orderly_ns)
{
    printf("  failover, process killed: at most %g s\n", bound(silent_ns));
    printf("  failover, host silent: at most %g s\n", bound(silent_ns));
    printf("  failover, orderly stop: at most %g s\n", bound(orderly_ns));
}

// Prints the timing of a Raft group. Failover takes at most three election timeouts: a follower
// starts an election within two, and an election without a winner is repeated within 3/4 of a
// timeout. The packet rate follows from ten heartbeats per timeout, each with a response.
static void print_strict(const struct settings *settings, const struct group_settings *group)
{
    int64_t failover_ns = 3 * group->election_ns;
    double election = seconds(group->election_ns);
    printf("group %s: strict, election %g s, lease %g s\n", group->name, election, 0.9 * election);
    print_failover(failover_ns, failover_ns);
    printf("  idle packets: %.1f per second for each follower\n", 20 / election);
    printf("  these bounds hold while a majority is connected, messages and disk writes are fast, "
           "and the vote splits at most once\n");
    check_strict_print_guarantees(settings, group);
}

static void print_turns(const struct actor_times *times, bool is_prompt, bool has_lists)
{
    printf("  next turn, process killed: at most %g s\n",
           bound(is_prompt ? times->told_turn_ns : times->turn_ns));
    printf("  next turn, host silent: at most %g s\n", bound(times->turn_ns));
    printf("  two nodes hold the turn only during a partition, one on each side, or for at most %g "
           "s after a message took longer than %g s\n",
           seconds(times->cycle_ns), seconds(times->gap_ns));
    printf("  %.0f turns a day; each costs the whole group one beacon%s\n", times->turns_a_day,
           has_lists ? " and one member list" : "");
}

static void print_group(const struct settings *settings, const struct group_settings *group)
{
    const struct actor_config *config = group->config;
    bool is_prompt = !settings->lacks_crash_detection && !settings->is_encrypted &&
                     group->takeover == ACTOR_TAKEOVER_AT_ONCE;
    int64_t prompt_ns = actor_config_steady_time(config, ACTOR_TIME_FAILOVER_PROMPT);
    int64_t silent_ns = actor_config_steady_time(config, ACTOR_TIME_FAILOVER_SILENT);
    int64_t watchdog_ns = 0;
    CALL_REVIEWS(add_takeover_wait, settings, group->name, &watchdog_ns);
    silent_ns += watchdog_ns;
    double heartbeat = seconds(actor_config_steady_time(config, ACTOR_TIME_HEARTBEAT));
    struct actor_times times;
    actor_config_times(config, &times);
    printf("group %s: cycle %g s, gap %g s, settle %.4g s, lease %g s\n", group->name,
           seconds(times.cycle_ns), seconds(times.gap_ns), seconds(times.settle_ns),
           seconds(actor_config_steady_time(config, ACTOR_TIME_LEASE)));
    unsigned voters = actor_config_voters(config);
    bool has_leader = !settings_never_leads(settings, group);
    bool has_lists = has_leader && !settings->is_minimal; // rule S3
    if (has_leader) {
        print_failover(silent_ns, prompt_ns);
    } else if (group->never_leads) {
        printf("  no steady leader while all members have the setting never\n");
    } else {
        printf("  no steady leader under the profile minimal, until an agent has a job\n");
        actor_config_set_never(group->config, true); // for the times of a leave
    }
    if (watchdog_ns > 0) {
        printf("  the first two bounds include %g s for the old leader's watchdog or disks\n",
               seconds(watchdog_ns));
    }
    if (has_leader && voters == 0) {
        check_lease_print(settings, group);
    }
    check_voting_print(settings, group);
    printf("  idle packets: %.1f per second%s\n",
           (voters > 0 ? voters : has_leader) / heartbeat +
               (has_lists ? 2 : 1) * times.turns_a_day / 86400,
           settings->added_link_count > 0 ? " on each link" : "");
    if (settings->added_link_count > 0) {
        printf("  %d links: the loss of one changes no role, and the bounds hold while any link "
               "connects all nodes\n",
               1 + settings->added_link_count);
    }
    printf("  the failover bounds hold while messages take less than a quarter gap (%g s)\n",
           seconds(times.gap_ns / 4));
    print_turns(&times, is_prompt, has_lists);
    check_members_print(settings, group);
    if (settings->is_encrypted) {
        printf("  all packets are encrypted: Python nodes cannot take part, and a killed process "
               "is treated like a silent host\n");
    }
}

static bool is_broker(const char *url)
{
    const struct actor_transport_info *info = actor_transport_describe(url);
    return info != NULL && info->set_pace != NULL;
}

static void print_retries(const struct settings *settings)
{
    bool has_broker = is_broker(raw_values_text(settings->raw_values, "transport"));
    for (int i = 0; i < settings->added_link_count; i++) {
        has_broker |= is_broker(settings->added_links[i]);
    }
    int64_t failed_ns = 0, refused_ns = 0;
    actor_link_config_retry_delays(settings->link, settings_has_work(settings), &failed_ns,
                                   &refused_ns);
    if (has_broker) {
        printf("longest delay between connection attempts: %g s, or %g s after a refused login or "
               "certificate\n",
               bound(failed_ns), bound(refused_ns));
    }
}

// --- Effective settings --------------------------------------------------------------------------

// Prints a URL with its password masked. In an HTTP URL the path and query are masked too, because
// they may contain a token.
static void print_url(const char *url)
{
    const char *slashes = strstr(url, "://");
    if (slashes == NULL || strncmp(url, "local:", 6) == 0) {
        fputs(printable_text(url).text, stdout);
        return;
    }
    const char *host = slashes + 3, *at = strrchr(host, '@');
    const char *colon = at != NULL ? memchr(host, ':', (size_t)(at - host)) : NULL;
    char text[PRINTABLE_MAX_BYTES];
    const char *rest = colon != NULL ? at : host;
    size_t len = strncmp(url, "http", 4) == 0 ? strcspn(rest, "/?") : strlen(rest);
    snprintf(text, sizeof text, "%.*s%s%.*s%s", (int)((colon != NULL ? colon : host) - url), url,
             colon != NULL ? ":***" : "", (int)len, rest, rest[len] != '\0' ? "/***" : "");
    fputs(printable_text(text).text, stdout);
}

static void print_values(const struct raw_values *raw_values, const char *group)
{
    for (int i = 0; i < options_count; i++) {
        const struct option_def *setting = &options_table[i];
        for (int j = 0;
             j < raw_values->count && !setting->is_command_line_only && setting->section == NULL;
             j++) {
            const struct raw_value *raw = &raw_values->all[j];
            if (raw->setting != setting || !raw_values_is_effective(raw_values, raw, group)) {
                continue;
            }
            printf("  %s = ", option_key(setting));
            if (setting->is_secret) {
                print_url(raw->text);
            } else {
                fputs(printable_text(raw->text).text, stdout);
            }
            if (strcmp(raw->where, JOB_DEFAULT) == 0) {
                puts(" (" JOB_DEFAULT ")");
            } else {
                puts(raw->rank == FROM_PROFILE ? " (from the profile)" : "");
            }
        }
    }
}

static void print_watch_list(const char *key, const struct watch_list *list)
{
    for (int i = 0; list->items[i] != NULL; i++) {
        if (i == 0) {
            printf(", %s", key);
        }
        printf("%c%s", i == 0 ? ' ' : '|', printable_text(list->items[i]).text);
    }
}

static void print_watch(const struct watch *watch)
{
    printf("  watch %s", printable_text(watch->topic).text);
    if (watch->family != NULL) {
        printf(", family %s", watch->family);
    }
    if (watch->every_s != 0) {
        printf(", every %u s", (unsigned)watch->every_s);
    }
    char gateway[WATCH_TEXT_BYTES];
    if (watch->is_named_by_prefix && watch_name(watch, watch->topic, gateway)) {
        printf(", name %s", printable_text(gateway).text);
    } else if (watch->name != NULL) {
        printf(", name %s", printable_text(watch->name).text);
    }
    print_watch_list("names", &watch->names);
    print_watch_list("online", &watch->online);
    print_watch_list("asleep", &watch->asleep);
    print_watch_list("offline", &watch->offline);
    print_watch_list("tag", &watch->tags);
    puts(watch->ignores_wills ? ", no wills" : "");
}

// Prints the action of a hook or health check. A program's arguments may be secret, so only their
// number is printed.
static void print_action(const struct hook_action *task, const char *name)
{
    int count = 0;
    while (task->words != NULL && task->words[count] != NULL) {
        count++;
    }
    if (task->words != NULL) {
        printf(": %s with %d argument%s", hook_program_name(task).text, count - 1,
               count == 2 ? "" : "s");
    } else {
        printf(": %s", name);
    }
    printf(", timeout %g s\n", seconds(task->timeout_ns));
}

static void print_actions(const struct group_settings *group)
{
    for (int i = 0; i < group->hook_count; i++) {
        const char *separator = "  on ";
        for (int type = 0; type < 64; type++) {
            if ((group->hooks[i].events >> type & 1) != 0) {
                printf("%s%s", separator, hook_event_name((enum actor_event_type)type));
                separator = ",";
            }
        }
        print_action(&group->hooks[i].task, hook_receiver_name(&group->hooks[i].task).text);
    }
    for (int i = 0; i < group->check_count; i++) {
        const struct health_check *check = &group->checks[i];
        printf("  check every %g s, rise %d, fall %d", seconds(check->interval_ns), check->rise,
               check->fall);
        fputs(check->is_optional ? ", optional" : "", stdout);
        print_action(&check->task, hook_action_name(&check->task).text);
    }
    for (int i = 0; i < group->watches.count; i++) {
        print_watch(&group->watches.all[i]);
    }
}

static void print_settings(const struct settings *settings)
{
    printf("settings of the agent (others have their defaults):\n");
    print_values(settings->raw_values, NULL);
    for (int i = 0; i < settings->group_count; i++) {
        printf("settings of group %s:\n", settings->groups[i].name);
        print_values(settings->raw_values, settings->groups[i].name);
        print_actions(&settings->groups[i]);
        CALL_REVIEWS(print_group, settings, settings->groups[i].name);
    }
}

// --- Entry points --------------------------------------------------------------------------------

static void log_and_clear(struct diagnostics *diagnostics, enum actor_log_level level)
{
    for (int i = 0; i < diagnostics->count && i < DIAGNOSTICS_MAX; i++) {
        log_line(NULL, level, diagnostics->lines[i]);
    }
    diagnostics_clear(diagnostics);
}

void check_warn_if_unconfigured(const struct settings *settings)
{
    if (settings->is_unconfigured && settings->log_level >= ACTOR_LOG_WARNING) {
        log_line(NULL, ACTOR_LOG_WARNING,
                 "no group and no transport are configured, so this node joins the group "
                 "\"default\" on this host only; set them in " SETTINGS_FILE
                 ", or with --group and --transport");
    }
}

void check_warn_of_mistakes(const struct settings *settings)
{
    struct diagnostics warnings = {0};
    if (settings->check || settings->log_level >= ACTOR_LOG_WARNING) {
        mistakes_find(settings, &warnings);
        log_and_clear(&warnings, ACTOR_LOG_WARNING);
    }
}

bool check_run(const struct settings *settings)
{
    struct diagnostics errors = {0}, warnings = {0};
    preflight(settings, &errors, &warnings);
    CALL_REVIEWS(check, settings, NULL, &errors);
    bool is_valid = errors.count == 0;
    if (is_valid) {
        CALL_REVIEWS(inspect, settings, &warnings);
    }
    log_and_clear(&errors, ACTOR_LOG_ERROR);
    log_and_clear(&warnings, ACTOR_LOG_WARNING);
    check_warn_of_mistakes(settings);
    if (!is_valid) {
        return false;
    }
    check_warn_if_unconfigured(settings);
    check_strict_warn(settings);
    check_voting_warn(settings);
    check_lease_warn(settings);
    for (int i = 0; i < settings->group_count; i++) {
        if (settings->is_station) {
            check_station_print(settings, &settings->groups[i]);
        } else if (settings->groups[i].is_strict) {
            print_strict(settings, &settings->groups[i]);
        } else {
            print_group(settings, &settings->groups[i]);
        }
        check_register_print(settings, &settings->groups[i]);
    }
    print_retries(settings);
    print_settings(settings);
    return true;
}
