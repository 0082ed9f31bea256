// SPDX-License-Identifier: MIT
#include "log.h"

#include "async_writer.h"
#include "base/os/atomic_file.h"
#include "base/os/clock.h"
#include "log_limit.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LOG_LINE_MAX = 2048, FAILURE_LINE_MAX = 1024 };

static struct async_writer writer;

static bool is_journal; // standard error is connected to the journal

// $JOURNAL_STREAM holds the device and inode of the journal's stream (systemd.exec(5)).
static bool find_journal(void)
{
    const char *named = getenv("JOURNAL_STREAM");
    struct stat status;
    char name[48] = "";
    if (fstat(STDERR_FILENO, &status) == 0) {
        snprintf(name, sizeof name, "%ju:%ju", (uintmax_t)status.st_dev, (uintmax_t)status.st_ino);
    }
    return named != NULL && strcmp(named, name) == 0;
}

static const char *level_name(enum actor_log_level level)
{
    switch (level) {
    case ACTOR_LOG_ERROR:
        return "error";
    case ACTOR_LOG_WARNING:
        return "warning";
    case ACTOR_LOG_NOTICE:
        return "notice";
    case ACTOR_LOG_INFO:
        return "info";
    case ACTOR_LOG_DEBUG:
        return "debug";
    }
    return "?";
}

// The journal adds its own timestamp and parses the <LEVEL> prefix.
static size_t print_line(char *out, enum actor_log_level level, const char *line)
{
    if (is_journal) {
        return (size_t)snprintf(out, LOG_LINE_MAX, "<%d>%s", (int)level, line);
    }
    return (size_t)snprintf(out, LOG_LINE_MAX, "%s %s: %s", utc_text(clock_realtime_ms()).text,
                            level_name(level), line);
}

static size_t format_lost(void *context, const struct lost_lines *lost, char *line)
{
    char message[80];
    (void)context;
    snprintf(message, sizeof message, "%" PRIu64 " log lines were dropped: the reader is too slow",
             lost->count);
    return print_line(line, ACTOR_LOG_WARNING, message);
}

void log_open(void)
{
    static const struct async_writer_ops ops = {.format_lost = format_lost};
    is_journal = find_journal();
    async_writer_open(&writer, STDERR_FILENO, &ops, NULL);
}

void log_line(void *context, enum actor_log_level level, const char *line)
{
    char text[LOG_LINE_MAX];
    (void)context;
    print_line(text, level, line);
    async_writer_write(&writer, &(struct line_stamp){0}, text);
}

// Applies the rate limit to one of the daemon's own warnings. The library's warnings go directly to
// log_line(), because the library limits them itself.
static bool admit_warning(char *line, size_t size)
{
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static struct log_limit limit;
    pthread_mutex_lock(&lock);
    bool is_admitted = log_limit_admit(&limit, line, size, clock_boottime_ns());
    pthread_mutex_unlock(&lock);
    return is_admitted;
}

void log_printf(enum actor_log_level level, const char *format, ...)
{
    char line[LOG_LINE_MAX - 16];
    va_list args;
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    if (level != ACTOR_LOG_WARNING || admit_warning(line, sizeof line)) {
        log_line(NULL, level, line);
    }
}

void log_flush(void)
{
    async_writer_flush(&writer);
}

// --- Persistent failures -------------------------------------------------------------------------

void log_failure_warn(struct log_failure *failure, const char *format, ...)
{
    char line[FAILURE_LINE_MAX];
    va_list args;
    failure->is_failing = true;
    if (!ratelimit_allow(&failure->limit, clock_boottime_ns())) {
        return;
    }
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    log_line(NULL, ACTOR_LOG_WARNING, line);
}

void log_failure_end(struct log_failure *failure, const char *format, ...)
{
    char line[FAILURE_LINE_MAX];
    va_list args;
    if (!failure->is_failing) {
        return;
    }
    *failure = (struct log_failure){0};
    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    log_line(NULL, ACTOR_LOG_NOTICE, line);
}

void log_file_outcome(const char *path, int error)
{
    char line[FAILURE_LINE_MAX];
    if (error == 0) {
        snprintf(line, sizeof line, "%s is writable again", path);
    } else if (error == ATOMIC_FILE_IRREGULAR) {
        snprintf(line, sizeof line, "%s cannot be replaced: not a regular file", path);
    } else {
        snprintf(line, sizeof line, "%s cannot be written: %s; the file is unchanged", path,
                 strerror(error));
    }
    log_line(NULL, error == 0 ? ACTOR_LOG_NOTICE : ACTOR_LOG_WARNING, line);
}
