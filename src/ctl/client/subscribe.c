// SPDX-License-Identifier: MIT
// Reads an agent's event stream through libcurl, and reconnects with backoff.
#include "subscribe.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

enum { AGAIN_MIN_MS = 5, AGAIN_MAX_MS = 320, MISSING_MS = 2000, READS_MAX = 64 };
enum { OK = 200, NOT_FOUND = 404 };

// --- Receiving -----------------------------------------------------------------------------------

static void on_data(void *context, const char *data)
{
    struct news *news = context;
    json_t *event = json_loads(data, JSON_ALLOW_NUL, NULL);
    if (event != NULL) {
        news->events++;
        news->on_event(news->context, event);
    }
    json_decref(event);
}

static void keep_refusal(struct news *news, const char *bytes, size_t len)
{
    size_t room = sizeof news->refusal - 1 - news->refusal_len;
    size_t more = len < room ? len : room;
    memcpy(news->refusal + news->refusal_len, bytes, more);
    news->refusal_len += more;
    news->refusal[news->refusal_len] = '\0';
}

static size_t on_bytes(char *bytes, size_t unit, size_t count, void *context)
{
    struct news *news = context;
    size_t len = unit * count;
    long status = 0;
    curl_easy_getinfo(news->request.handle, CURLINFO_RESPONSE_CODE, &status);
    if (status != OK) {
        keep_refusal(news, bytes, len);
        return len;
    }
    return sse_read(&news->sse, bytes, len, on_data, news) ? len : 0;
}

// --- Connecting ----------------------------------------------------------------------------------

static int on_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
    struct news *news = context;
    (void)purpose;
    news->fd = fd;
    return CURL_SOCKOPT_OK;
}

static bool ask(struct news *news)
{
    char path[512] = "/v1/events";
    if (news->path != NULL) {
        snprintf(path, sizeof path, "%s", news->path);
    } else if (news->group != NULL) {
        char *group = curl_easy_escape(NULL, news->group, 0);
        snprintf(path, sizeof path, "/v1/events?group=%s", group != NULL ? group : "");
        curl_free(group);
    }
    if (news->query != NULL) {
        size_t len = strlen(path);
        snprintf(path + len, sizeof path - len, "%c%s", news->group != NULL ? '&' : '?',
                 news->query);
    }
    news->multi = news->multi != NULL ? news->multi : curl_multi_init();
    if (news->multi == NULL || !request_open(&news->request, news->agent, path, news->why)) {
        return false;
    }
    if (news->catches_up && news->sse.id[0] != '\0') {
        char header[SSE_ID_MAX_BYTES + 20];
        snprintf(header, sizeof header, "Last-Event-ID: %s", news->sse.id);
        request_add_header(&news->request, header);
    }
    news->refusal_len = 0;
    sse_restart(&news->sse);
    curl_easy_setopt(news->request.handle, CURLOPT_WRITEFUNCTION, on_bytes);
    curl_easy_setopt(news->request.handle, CURLOPT_WRITEDATA, news);
    curl_easy_setopt(news->request.handle, CURLOPT_SOCKOPTFUNCTION, on_socket);
    curl_easy_setopt(news->request.handle, CURLOPT_SOCKOPTDATA, news);
    curl_easy_setopt(news->request.handle, CURLOPT_FORBID_REUSE, 1L);
    curl_multi_add_handle(news->multi, news->request.handle);
    return true;
}

static void end_request(struct news *news)
{
    if (news->request.handle != NULL) {
        curl_multi_remove_handle(news->multi, news->request.handle);
        request_close(&news->request);
    }
}

static int64_t now_ms(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * INT64_C(1000) + now.tv_nsec / 1000000;
}

static void read_refusal(struct news *news)
{
    json_t *refusal = json_loads(news->refusal, 0, NULL);
    const char *sentence = json_string_value(json_object_get(refusal, "error"));
    snprintf(news->why, sizeof news->why, "the agent refuses: %.400s",
             sentence != NULL ? sentence : news->refusal);
    json_decref(refusal);
}

// An agent that stops or reloads has no groups for a while. A missing group is fatal only if the
// group stays missing and no event has ever arrived.
static enum news_state judge_missing(struct news *news)
{
    news->missing_ms = news->missing_ms != 0 ? news->missing_ms : now_ms();
    if (now_ms() - news->missing_ms < MISSING_MS) {
        return NEWS_FINE;
    }
    return news->events > 0 ? NEWS_TROUBLE : NEWS_REFUSED;
}

// A stream that was established is requested again without backoff: either the agent has exited,
// which the new request detects, or the agent has dropped a slow reader. An exiting agent may still
// accept a connection and send no response.
static enum news_state judge_end(struct news *news, CURLcode result)
{
    long status = 0;
    curl_easy_getinfo(news->request.handle, CURLINFO_RESPONSE_CODE, &status);
    news->missing_ms = status == NOT_FOUND ? news->missing_ms : 0;
    if (status == OK) {
        news->pause_ms = 0;
        return NEWS_FINE;
    }
    news->pause_ms = news->pause_ms == 0             ? AGAIN_MIN_MS
                     : news->pause_ms < AGAIN_MAX_MS ? 2 * news->pause_ms
                                                     : AGAIN_MAX_MS;
    news->next_ms = now_ms() + news->pause_ms;
    if (status >= 400) {
        read_refusal(news);
        return status == NOT_FOUND ? judge_missing(news)
               : status < 500      ? NEWS_REFUSED
                                   : NEWS_TROUBLE;
    }
    request_explain(&news->request, news->agent, result, news->why);
    if (request_found_nobody(&news->request, result)) {
        return NEWS_NOBODY;
    }
    return news->pause_ms < AGAIN_MAX_MS ? NEWS_FINE : NEWS_TROUBLE;
}

static enum news_state look_for_end(struct news *news)
{
    int left = 0;
    enum news_state state = NEWS_FINE;
    const CURLMsg *message = curl_multi_info_read(news->multi, &left);
    if (message != NULL && message->msg == CURLMSG_DONE) {
        state = judge_end(news, message->data.result);
        end_request(news);
    }
    return state;
}

// Returns whether any event was delivered.
static bool read_pending(struct news *news)
{
    unsigned first = news->events, before = 0;
    int running = 0, reads = 0;
    do {
        before = news->events;
        curl_multi_perform(news->multi, &running);
    } while (news->events != before && ++reads < READS_MAX);
    return news->events != first;
}

enum news_state news_wait(struct news *news, struct curl_waitfd *others, unsigned count,
                          int timeout_ms)
{
    int patience_ms = timeout_ms;
    int64_t pause_ms = news->next_ms - now_ms();
    if (news->request.handle == NULL && pause_ms <= 0 && !ask(news)) {
        return NEWS_REFUSED;
    }
    if (news->request.handle != NULL) {
        bool has_events = read_pending(news);
        enum news_state state = look_for_end(news);
        if (has_events || news->request.handle == NULL) {
            return state;
        }
    } else if (pause_ms < timeout_ms) {
        patience_ms = (int)pause_ms;
    }
    curl_multi_poll(news->multi, others, count, patience_ms, NULL);
    return NEWS_FINE;
}

bool news_is_open(const struct news *news)
{
    return news->request.handle != NULL;
}

void news_close(struct news *news)
{
    end_request(news);
    curl_multi_cleanup(news->multi);
    sse_free(&news->sse);
    news->multi = NULL;
}
