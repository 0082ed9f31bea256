// SPDX-License-Identifier: MIT
// Appends encoded Redis commands to a buffer.
#include "resp_commands.h"

#include <hiredis/hiredis.h>
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

enum { WORDS_MAX = 16 };

void resp_commands_add(struct resp_commands *commands, size_t count, const char *const *words)
{
    char *one = NULL;
    // The return type differs between hiredis versions.
    long long len = count <= INT_MAX
                        ? redisFormatCommandArgv(&one, (int)count, (const char **)words, NULL)
                        : -1;
    char *bytes = len > 0 ? realloc(commands->bytes, commands->len + (size_t)len) : NULL;
    if (bytes != NULL) {
        memcpy(bytes + commands->len, one, (size_t)len);
        commands->bytes = bytes;
        commands->len += (size_t)len;
        commands->count++;
    }
    commands->has_failed |= bytes == NULL;
    free(one);
}

void resp_commands_add_words(struct resp_commands *commands, const char *word, ...)
{
    const char *words[WORDS_MAX];
    size_t count = 0;
    va_list more;
    va_start(more, word);
    for (; word != NULL && count < WORDS_MAX; word = va_arg(more, const char *)) {
        words[count++] = word;
    }
    va_end(more);
    resp_commands_add(commands, count, words);
}

void resp_commands_free(struct resp_commands *commands)
{
    free(commands->bytes);
    *commands = (struct resp_commands){0};
}
