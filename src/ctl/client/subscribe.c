// SPDX-License-Identifier: MIT
// Reads an agent's event stream through libcurl, and reconnects with backoff.
#include "subscribe.h"
#include "base/os/clock.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

enum { BACKOFF_MIN_MS = 5, BACKOFF_MAX_MS = 320, MISSING_MS = 2000, READS_MAX = 64 };
enum { OK = 200, NOT_FOUND = 404 };

// --- Receiving -----------------------------------------------------------------------------------

static void on_data(void *context, const char *data)
{
    struct subscription *subscription = context;
    json_t *event = json_loads(data, JSON_ALLOW_NUL, NULL);
    if (event != NULL) {
        subscription->events++;
        subscription->on_event(subscription->context, event);
    }
    json_decref(event);
}

static void append_error_body(struct subscription *subscription, const char *bytes, size_t len)
{
    size_t capacity = sizeof subscription->error_body - 1 - subscription->error_body_len;
    size_t more = len < capacity ? len : capacity;
    memcpy(subscription->error_body + subscription->error_body_len, bytes, more);
    subscription->error_body_len += more;
    subscription->error_body[subscription->error_body_len] = '\0';
}

static size_t on_bytes(char *bytes, size_t unit, size_t count, void *context)
{
    struct subscription *subscription = context;
    size_t len = unit * count;
    long status = 0;
    curl_easy_getinfo(subscription->request.handle, CURLINFO_RESPONSE_CODE, &status);
    if (status != OK) {
        append_error_body(subscription, bytes, len);
        return len;
    }
    return sse_read(&subscription->sse, bytes, len, on_data, subscription) ? len : 0;
}

// --- Connecting ----------------------------------------------------------------------------------

static int on_socket(void *context, curl_socket_t fd, curlsocktype purpose)
{
    struct subscription *subscription = context;
    (void)purpose;
    subscription->fd = fd;
    return CURL_SOCKOPT_OK;
}

static bool start_request(struct subscription *subscription)
{
    char path[1024] = "/v1/events";
    if (subscription->path != NULL) {
        snprintf(path, sizeof path, "%s", subscription->path);
    } else if (subscription->group != NULL) {
        char *group = curl_easy_escape(NULL, subscription->group, 0);
        snprintf(path, sizeof path, "/v1/events?group=%s", group != NULL ? group : "");
        curl_free(group);
    } else if (subscription->known_group != NULL) {
        char *group = curl_easy_escape(NULL, subscription->known_group, 0);
        snprintf(path, sizeof path, "/v1/events?sole=%s", group != NULL ? group : "");
        curl_free(group);
    }
    if (subscription->query != NULL) {
        size_t len = strlen(path);
        snprintf(path + len, sizeof path - len, "%c%s", strchr(path, '?') != NULL ? '&' : '?',
                 subscription->query);
    }
    if (subscription->multi == NULL) {
        subscription->multi = curl_multi_init();
        subscription->backoff = backoff_make(BACKOFF_MIN_MS, BACKOFF_MAX_MS);
    }
    if (subscription->multi == NULL ||
        !http_request_open(&subscription->request, subscription->agent, path,
                           subscription->error_text)) {
        return false;
    }
    if (subscription->replays_missed && subscription->sse.id[0] != '\0') {
        char header[SSE_ID_MAX_BYTES + 20];
        snprintf(header, sizeof header, "Last-Event-ID: %s", subscription->sse.id);
        http_request_add_header(&subscription->request, header);
    }
    subscription->error_body_len = 0;
    sse_restart(&subscription->sse);
    curl_easy_setopt(subscription->request.handle, CURLOPT_WRITEFUNCTION, on_bytes);
    curl_easy_setopt(subscription->request.handle, CURLOPT_WRITEDATA, subscription);
    curl_easy_setopt(subscription->request.handle, CURLOPT_SOCKOPTFUNCTION, on_socket);
    curl_easy_setopt(subscription->request.handle, CURLOPT_SOCKOPTDATA, subscription);
    curl_easy_setopt(subscription->request.handle, CURLOPT_FORBID_REUSE, 1L);
    curl_multi_add_handle(subscription->multi, subscription->request.handle);
    return true;
}

static void end_request(struct subscription *subscription)
{
    if (subscription->request.handle != NULL) {
        curl_multi_remove_handle(subscription->multi, subscription->request.handle);
        http_request_close(&subscription->request);
    }
}

static int64_t now_ms(void)
{
    return clock_monotonic_ns() / NS_PER_MS;
}

static void parse_error_body(struct subscription *subscription)
{
    json_t *error_body = json_loads(subscription->error_body, 0, NULL);
    const char *cause = json_string_value(json_object_get(error_body, "error"));
    snprintf(subscription->error_text, sizeof subscription->error_text,
             "the agent rejected the request: %.400s",
             cause != NULL ? cause : subscription->error_body);
    json_decref(error_body);
}

// Decides how to treat a 404 response. An agent that is stopping or reloading briefly has no
// groups, so the error is permanent only if it lasts for MISSING_MS and no event has ever arrived.
static enum subscription_state classify_not_found(struct subscription *subscription)
{
    subscription->missing_ms = subscription->missing_ms != 0 ? subscription->missing_ms : now_ms();
    if (now_ms() - subscription->missing_ms < MISSING_MS) {
        return SUBSCRIPTION_OK;
    }
    return subscription->events > 0 ? SUBSCRIPTION_RETRY : SUBSCRIPTION_REFUSED;
}

// Decides what to do after the event stream's request has ended. A stream that had been established
// is requested again at once: either the agent has exited, which the new request detects, or it has
// dropped a slow reader. The first few unexplained failures are not reported, because an exiting
// agent may accept a connection and send no response.
static enum subscription_state classify_end(struct subscription *subscription, CURLcode result)
{
    long status = 0;
    curl_easy_getinfo(subscription->request.handle, CURLINFO_RESPONSE_CODE, &status);
    subscription->missing_ms = status == NOT_FOUND ? subscription->missing_ms : 0;
    if (status == OK) {
        backoff_reset(&subscription->backoff);
        return SUBSCRIPTION_OK;
    }
    int64_t delay_ms = (int64_t)backoff_take_ms(&subscription->backoff);
    subscription->next_ms = now_ms() + delay_ms;
    if (status >= 400) {
        parse_error_body(subscription);
        return status == NOT_FOUND ? classify_not_found(subscription)
               : status < 500      ? SUBSCRIPTION_REFUSED
                                   : SUBSCRIPTION_RETRY;
    }
    http_request_error(&subscription->request, subscription->agent, result,
                       subscription->error_text);
    if (http_request_found_no_agent(&subscription->request, result)) {
        return SUBSCRIPTION_NO_AGENT;
    }
    return delay_ms < BACKOFF_MAX_MS ? SUBSCRIPTION_OK : SUBSCRIPTION_RETRY;
}

static enum subscription_state check_completion(struct subscription *subscription)
{
    int left = 0;
    enum subscription_state state = SUBSCRIPTION_OK;
    const CURLMsg *message = curl_multi_info_read(subscription->multi, &left);
    if (message != NULL && message->msg == CURLMSG_DONE) {
        state = classify_end(subscription, message->data.result);
        end_request(subscription);
    }
    return state;
}

// Reads the available input and delivers its events. Returns whether there were any.
static bool read_pending(struct subscription *subscription)
{
    unsigned first = subscription->events, before = 0;
    int running = 0, reads = 0;
    do {
        before = subscription->events;
        curl_multi_perform(subscription->multi, &running);
    } while (subscription->events != before && ++reads < READS_MAX);
    return subscription->events != first;
}

enum subscription_state subscription_wait(struct subscription *subscription,
                                          struct curl_waitfd *others, unsigned count,
                                          int timeout_ms)
{
    int wait_ms = timeout_ms;
    int64_t backoff_ms = subscription->next_ms - now_ms();
    if (subscription->request.handle == NULL && backoff_ms <= 0 && !start_request(subscription)) {
        return SUBSCRIPTION_REFUSED;
    }
    if (subscription->request.handle != NULL) {
        bool has_events = read_pending(subscription);
        enum subscription_state state = check_completion(subscription);
        if (has_events || subscription->request.handle == NULL) {
            return state;
        }
    } else if (backoff_ms < timeout_ms) {
        wait_ms = (int)backoff_ms;
    }
    curl_multi_poll(subscription->multi, others, count, wait_ms, NULL);
    return SUBSCRIPTION_OK;
}

bool subscription_is_open(const struct subscription *subscription)
{
    return subscription->request.handle != NULL;
}

void subscription_close(struct subscription *subscription)
{
    end_request(subscription);
    curl_multi_cleanup(subscription->multi);
    sse_free(&subscription->sse);
    subscription->multi = NULL;
}
