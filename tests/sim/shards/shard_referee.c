// SPDX-License-Identifier: MIT
#include "shard_referee.h"

#include "sim/world/xalloc.h"

#include <stdarg.h>
#include <sys/param.h>

const char *shard_violation_name(enum shard_violation violation)
{
    static const char *const names[] = {"overlap", "epoch", "balance", "pause",
                                        "moves",   "slow",  "step"};
    return names[violation];
}

void shard_referee_report(struct shard_referee *referee, int64_t now_ns,
                          enum shard_violation violation, const char *format, ...)
{
    char detail[80], *first = referee->first[violation];
    va_list args;
    va_start(args, format);
    vsnprintf(detail, sizeof detail, format, args);
    va_end(args);
    if (first[0] == '\0') {
        snprintf(first, sizeof *referee->first, "%s at %.3f: %s", shard_violation_name(violation),
                 (double)now_ns / 1e9, detail);
    }
    if (referee->trace != NULL) {
        fprintf(referee->trace, "VIOLATION %s: %s\n", shard_violation_name(violation), detail);
    }
}

static void remove_ended(struct shard_referee *referee, int64_t now_ns)
{
    for (size_t i = referee->count; i-- > 0;) {
        const struct shard_work *work = &referee->works[i];
        if (work->end_ns <= now_ns) {
            if (referee->last[work->shard].epoch == work->epoch) {
                referee->last[work->shard].end_ns = work->end_ns;
            }
            referee->works[i] = referee->works[--referee->count];
        }
    }
}

static void compare_with_last(struct shard_referee *referee, int64_t now_ns,
                              const struct shard_work *work)
{
    const struct shard_work *last = &referee->last[work->shard];
    if (last->epoch == 0 || last->layout != work->layout) {
        return;
    }
    if (work->epoch <= last->epoch && !referee->is_lossy) {
        shard_referee_report(referee, now_ns, SHARD_OLD_EPOCH, "shard %u on host %d after host %d",
                             work->shard, work->host, last->host);
    }
    if (referee->faulty_host >= 0 && work->host == last->host &&
        work->host != referee->faulty_host) {
        shard_referee_report(referee, now_ns, SHARD_PAUSED, "shard %u restarts on host %d",
                             work->shard, work->host);
    }
    if (now_ns - last->end_ns > referee->longest_pause_ns) {
        referee->longest_pause_ns = now_ns - last->end_ns;
    }
}

void shard_referee_start(struct shard_referee *referee, int64_t now_ns, struct shard_work work)
{
    remove_ended(referee, now_ns);
    for (size_t i = 0; i < referee->count && !referee->is_lossy; i++) {
        const struct shard_work *other = &referee->works[i];
        if (other->shard == work.shard || other->layout != work.layout) {
            shard_referee_report(referee, now_ns,
                                 other->is_in_last_step ? SHARD_STEP : SHARD_OVERLAP,
                                 "shard %u on hosts %d and %d", work.shard, other->host, work.host);
        }
    }
    compare_with_last(referee, now_ns, &work);
    if (referee->count == referee->capacity) {
        referee->capacity = 2 * referee->capacity + 64;
        referee->works = xreallocarray(referee->works, referee->capacity, sizeof *referee->works);
    }
    referee->works[referee->count++] = referee->last[work.shard] = work;
    referee->starts++;
}

void shard_referee_renew(struct shard_referee *referee, int64_t now_ns, int host, uint32_t process,
                         int64_t until_ns)
{
    for (size_t i = 0; i < referee->count; i++) {
        struct shard_work *work = &referee->works[i];
        if (work->host == host && work->process == process && work->end_ns > now_ns &&
            !work->is_in_last_step) {
            work->end_ns = until_ns;
        }
    }
}

void shard_referee_stop(struct shard_referee *referee, int64_t now_ns, int host, uint32_t shard,
                        int64_t epoch, int64_t step_ns)
{
    for (size_t i = 0; i < referee->count; i++) {
        struct shard_work *work = &referee->works[i];
        if (work->host == host && work->shard == shard && work->epoch == epoch &&
            work->end_ns > now_ns) {
            work->end_ns = MIN(work->end_ns, now_ns + step_ns);
            work->is_in_last_step = true;
        }
    }
}

uint32_t shard_referee_load(const struct shard_referee *referee, int64_t now_ns, int host)
{
    uint32_t load = 0;
    for (size_t i = 0; i < referee->count; i++) {
        load += referee->works[i].host == host && referee->works[i].end_ns > now_ns;
    }
    return load;
}

void shard_referee_check_balance(struct shard_referee *referee, int64_t now_ns, uint32_t count,
                                 uint64_t members)
{
    struct shard_set running = {0};
    uint32_t least = count, most = 0, total = 0;
    remove_ended(referee, now_ns);
    for (size_t i = 0; i < referee->count; i++) {
        shard_set_add(&running, referee->works[i].shard);
    }
    for (int host = 0; host < SHARD_HOSTS_MAX; host++) {
        if ((members >> host & 1) != 0) {
            uint32_t load = shard_referee_load(referee, now_ns, host);
            least = load < least ? load : least;
            most = load > most ? load : most;
            total += load;
        }
    }
    if (shard_set_count(&running) != count || referee->count != count || total != count ||
        most > least + 1) {
        shard_referee_report(referee, now_ns, SHARD_UNBALANCED,
                             "%u of %u shards run, %u to %u on a member", shard_set_count(&running),
                             count, least, most);
    }
}
