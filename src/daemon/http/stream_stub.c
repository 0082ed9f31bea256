// SPDX-License-Identifier: MIT
// Without libmicrohttpd no runner can register, so these are never called.
#include "stream.h"

void stream_send_event(struct stream *stream, const char *json)
{
    (void)stream;
    (void)json;
}

void stream_end(struct stream *stream)
{
    (void)stream;
}

bool stream_has_unread(const struct stream *stream)
{
    (void)stream;
    return false;
}

pid_t stream_reader(const struct stream *stream)
{
    (void)stream;
    return 0;
}
