// SPDX-License-Identifier: MIT
#include "http_client.h"

#include "asyncactor/actor.h"
#include "base/os/secret_file.h"
#include "base/os/standalone.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <uv.h>

enum { RESPONSE_MAX_BYTES = 65536, RESPONSE_KEPT_BYTES = 1024 };

// The library at run time may be newer than its headers were. An older one refuses the option.
#if LIBCURL_VERSION_NUM < 0x081400
#define CURLMOPT_QUICK_EXIT ((CURLMoption)(CURLOPTTYPE_LONG + 21))
#endif

static const char json_type[] = "Content-Type: application/json";

struct http_client {
    CURLM *multi;
    uv_loop_t *loop;
    uv_timer_t timer;
    struct stat bundle, folder; // of certificate authorities, at the last request
    uint64_t bundle_changed_ms; // the loop's time at which its last change was noticed, or 0
    uint64_t trust_serial;      // counts the changes of both
};

struct watch {
    uv_poll_t poll;
    struct http_client *client;
    curl_socket_t socket;
};

struct http_target {
    struct http_client *client;
    CURL *easy;
    bool is_https;
    CURLSH *verified;      // holds its connection and TLS sessions; NULL: none yet, or not https
    uint64_t trust_serial; // the client's, when `verified` was created
    struct curl_slist *headers;
    size_t response_bytes;
    char body[RESPONSE_KEPT_BYTES + 1];
    CURLcode result;
    char error[CURL_ERROR_SIZE];
    http_response_fn *on_response;
    bool (*is_outdated)(void *context);
    void *context;
    int64_t timeout_ms;
    bool uses_folder;                  // of certificate authorities, and not their bundle
    bool may_fall_back;                // the other of these two has not been tried for this request
    char first_error[CURL_ERROR_SIZE]; // why the first of them has refused the server, or empty
};

// --- Certificate authorities ---------------------------------------------------------------------
// A system has its authorities in one file, the bundle, and in a folder. Parsing the bundle blocks
// the loop for about 100 ms, and libcurl keeps the result only if no folder is set. A connection
// therefore uses one of the two, and a refused certificate is tried again with the other.

// Updates `last`, and returns whether it has described another state. A NULL path never changes.
static bool has_changed(const char *path, struct stat *last)
{
    const struct stat before = *last;
    if (path == NULL || stat(path, last) != 0) {
        *last = (struct stat){0};
    }
    return last->st_ino != before.st_ino || last->st_ctim.tv_sec != before.st_ctim.tv_sec ||
           last->st_ctim.tv_nsec != before.st_ctim.tv_nsec;
}

static void note_changes(struct http_client *client, const char *bundle, const char *folder)
{
    const bool had_bundle = client->bundle.st_ino != 0;
    if (has_changed(bundle, &client->bundle)) {
        client->trust_serial++;
        if (had_bundle) {
            client->bundle_changed_ms = uv_now(client->loop);
        }
    }
    if (has_changed(folder, &client->folder)) {
        client->trust_serial++;
    }
}

// Returns the greatest age of a parsed bundle that still equals the file.
static long bundle_age_s(const struct http_client *client)
{
    return (long)((uv_now(client->loop) - client->bundle_changed_ms) / 1000);
}

// Returns whether the system has both sources.
static bool set_authorities(const struct http_target *target)
{
    CURL *easy = target->easy;
    struct authorities system = standalone_authorities();
    const char *bundle = system.bundle, *folder = system.folder;
    if (folder == NULL) {
        curl_easy_getinfo(easy, CURLINFO_CAINFO, &bundle);
        curl_easy_getinfo(easy, CURLINFO_CAPATH, &folder);
    }
    note_changes(target->client, bundle, folder);
    curl_easy_setopt(easy, CURLOPT_CA_CACHE_TIMEOUT, bundle_age_s(target->client));

    bool has_both = bundle != NULL && folder != NULL;
    curl_easy_setopt(easy, CURLOPT_CAINFO, has_both && target->uses_folder ? NULL : bundle);
    curl_easy_setopt(easy, CURLOPT_CAPATH, has_both && !target->uses_folder ? NULL : folder);
    return has_both;
}

// Neither an open connection nor a resumed session verifies the server again, so both end when the
// authorities change. libcurl can discard them only with the share that holds them. Returns false
// if out of memory.
static bool drop_outdated_trust(struct http_target *target)
{
    if (target->verified != NULL && target->trust_serial == target->client->trust_serial) {
        return true;
    }

    CURLSH *share = curl_share_init();
    if (share == NULL ||
        curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) != CURLSHE_OK ||
        curl_share_setopt(share, CURLSHOPT_SHARE, CURL_LOCK_DATA_SSL_SESSION) != CURLSHE_OK) {
        curl_share_cleanup(share);
        return false;
    }

    curl_easy_setopt(target->easy, CURLOPT_SHARE, share);
    curl_share_cleanup(target->verified);
    target->verified = share;
    target->trust_serial = target->client->trust_serial;
    return true;
}

// Repeats a request with the other source, in the rest of its time. The server has received nothing
// yet. Later requests begin with that source. Returns false if the result is final.
static bool fall_back(struct http_target *target, const char *error)
{
    bool is_refused = target->result == CURLE_PEER_FAILED_VERIFICATION ||
                      target->result == CURLE_SSL_CACERT_BADFILE;
    if (!is_refused || !target->may_fall_back) {
        return false;
    }
    target->may_fall_back = false;
    target->uses_folder = !target->uses_folder;
    set_authorities(target);
    snprintf(target->first_error, sizeof target->first_error, "%s", error);

    curl_off_t used_us = 0;
    curl_easy_getinfo(target->easy, CURLINFO_TOTAL_TIME_T, &used_us);
    long left_ms = (long)MAX(target->timeout_ms - used_us / 1000, 1);
    curl_easy_setopt(target->easy, CURLOPT_TIMEOUT_MS, left_ms);
    return curl_multi_add_handle(target->client->multi, target->easy) == CURLM_OK;
}

// Whether the last source does not have the server's authority. The other one may then know the
// real fault, such as an expired certificate.
static bool is_authority_unknown(CURL *easy)
{
    // These are OpenSSL's X509_V_ERR_ codes, from DEPTH_ZERO_SELF_SIGNED_CERT on.
    enum { FIRST_UNKNOWN = 18, LAST_UNKNOWN = 21 };
    long reason = 0;
    curl_easy_getinfo(easy, CURLINFO_SSL_VERIFYRESULT, &reason);
    return reason >= FIRST_UNKNOWN && reason <= LAST_UNKNOWN;
}

// --- Responses -----------------------------------------------------------------------------------

static void finish(CURL *easy, CURLcode result)
{
    struct http_target *target;
    long status = 0;
    char error[CURL_ERROR_SIZE];
    curl_easy_getinfo(easy, CURLINFO_PRIVATE, &target);
    curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status);
    snprintf(error, sizeof error, "%s",
             target->error[0] != '\0' ? target->error : curl_easy_strerror(result));
    target->result = result;
    curl_multi_remove_handle(target->client->multi, easy);
    if (fall_back(target, error)) {
        return;
    }

    if (target->first_error[0] != '\0' && is_authority_unknown(easy)) {
        snprintf(error, sizeof error, "%s", target->first_error);
    }
    if (result == CURLE_ABORTED_BY_CALLBACK) {
        snprintf(error, sizeof error, "%s", HTTP_OUTDATED);
    }
    target->on_response(target->context, (int)status, error);
}

static void finish_all(struct http_client *client)
{
    CURLMsg *message;
    int left;
    while ((message = curl_multi_info_read(client->multi, &left)) != NULL) {
        if (message->msg == CURLMSG_DONE) {
            finish(message->easy_handle, message->data.result);
        }
    }
}

static size_t on_bytes(const char *bytes, size_t size, size_t count, void *context)
{
    struct http_target *target = context;
    size_t kept = strlen(target->body);
    for (size_t i = 0; i < size * count && kept < RESPONSE_KEPT_BYTES; i++) {
        target->body[kept++] = (char)(bytes[i] != '\0' ? bytes[i] : ' ');
    }
    target->body[kept] = '\0';
    target->response_bytes += size * count;
    return target->response_bytes > RESPONSE_MAX_BYTES ? 0 : size * count;
}

// --- The loop ------------------------------------------------------------------------------------

static void on_timer(uv_timer_t *timer)
{
    struct http_client *client = timer->data;
    int running;
    curl_multi_socket_action(client->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    finish_all(client);
}

static int on_timer_request(CURLM *multi, long wait_ms, void *context)
{
    struct http_client *client = context;
    (void)multi;
    if (wait_ms < 0) {
        return uv_timer_stop(&client->timer);
    }
    uv_update_time(client->loop);
    return uv_timer_start(&client->timer, on_timer, (uint64_t)wait_ms, 0);
}

static void on_ready(uv_poll_t *poll, int status, int events)
{
    const struct watch *watch = poll->data;
    struct http_client *client = watch->client;
    int running, flags = status < 0 ? CURL_CSELECT_ERR : 0;
    flags |= (events & UV_READABLE) != 0 ? CURL_CSELECT_IN : 0;
    flags |= (events & UV_WRITABLE) != 0 ? CURL_CSELECT_OUT : 0;
    curl_multi_socket_action(client->multi, watch->socket, flags, &running);
    finish_all(client);
}

static void on_watch_closed(uv_handle_t *handle)
{
    free(handle->data);
}

static struct watch *watch_socket(struct http_client *client, curl_socket_t socket)
{
    struct watch *watch = calloc(1, sizeof *watch);
    if (watch == NULL || uv_poll_init(client->loop, &watch->poll, socket) != 0) {
        free(watch);
        return NULL;
    }
    watch->client = client;
    watch->socket = socket;
    watch->poll.data = watch;
    curl_multi_assign(client->multi, socket, watch);
    return watch;
}

static int on_socket_request(CURL *easy, curl_socket_t socket, int action, void *context,
                             void *socket_context)
{
    struct http_client *client = context;
    struct watch *watch = socket_context;
    (void)easy;
    if (action == CURL_POLL_REMOVE) {
        if (watch != NULL) {
            curl_multi_assign(client->multi, socket, NULL);
            uv_close((uv_handle_t *)&watch->poll, on_watch_closed);
        }
        return 0;
    }
    watch = watch != NULL ? watch : watch_socket(client, socket);
    int events = action == CURL_POLL_IN    ? UV_READABLE
                 : action == CURL_POLL_OUT ? UV_WRITABLE
                                           : UV_READABLE | UV_WRITABLE;
    return watch != NULL && uv_poll_start(&watch->poll, events, on_ready) == 0 ? 0 : -1;
}

// --- Opening and closing -------------------------------------------------------------------------

struct http_client *http_client_open(uv_loop_t *loop)
{
    struct http_client *client = calloc(1, sizeof *client);
    if (client == NULL || curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK ||
        (client->multi = curl_multi_init()) == NULL) {
        free(client);
        return NULL;
    }
    client->loop = loop;
    uv_timer_init(loop, &client->timer);
    client->timer.data = client;
    curl_multi_setopt(client->multi, CURLMOPT_SOCKETFUNCTION, on_socket_request);
    curl_multi_setopt(client->multi, CURLMOPT_SOCKETDATA, client);
    curl_multi_setopt(client->multi, CURLMOPT_TIMERFUNCTION, on_timer_request);
    curl_multi_setopt(client->multi, CURLMOPT_TIMERDATA, client);
    // Since libcurl 8.20, curl_multi_cleanup() would otherwise wait for all name lookups.
    curl_multi_setopt(client->multi, CURLMOPT_QUICK_EXIT, 1L);
    return client;
}

static void on_closed(uv_handle_t *handle)
{
    free(handle->data);
}

void http_client_close(struct http_client *client)
{
    if (client != NULL) {
        curl_multi_cleanup(client->multi);
        uv_close((uv_handle_t *)&client->timer, on_closed);
    }
}

// --- Requests ------------------------------------------------------------------------------------

// Configures the libcurl handle. CURLOPT_QUICK_EXIT keeps a timed-out request from blocking until
// libcurl's DNS thread has finished.
static void set_options(const struct http_target *target, const char *url)
{
    CURL *easy = target->easy;
    curl_easy_setopt(easy, CURLOPT_URL, url);
    curl_easy_setopt(easy, CURLOPT_PROTOCOLS_STR, "http,https");
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(easy, CURLOPT_QUICK_EXIT, 1L);
    curl_easy_setopt(easy, CURLOPT_HTTPHEADER, target->headers);
    curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, target->error);
    curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, on_bytes);
    curl_easy_setopt(easy, CURLOPT_WRITEDATA, target);
    curl_easy_setopt(easy, CURLOPT_PRIVATE, target);
}

struct http_target *http_target_new(struct http_client *client, const char *url, int64_t timeout_ms,
                                    http_response_fn *on_response, void *context)
{
    char agent[64];
    struct http_target *target = calloc(1, sizeof *target);
    if (target == NULL || (target->easy = curl_easy_init()) == NULL) {
        free(target);
        return NULL;
    }
    target->client = client;
    target->is_https = strncasecmp(url, "https:", strlen("https:")) == 0;
    target->on_response = on_response;
    target->context = context;
    target->timeout_ms = timeout_ms;
    target->headers = curl_slist_append(NULL, json_type);
    snprintf(agent, sizeof agent, "actord/%s", actor_version());
    curl_easy_setopt(target->easy, CURLOPT_USERAGENT, agent);
    set_options(target, url);
    return target;
}

void http_target_forbid_reuse(struct http_target *target)
{
    curl_easy_setopt(target->easy, CURLOPT_FORBID_REUSE, 1L);
}

// NOLINTNEXTLINE(readability-non-const-parameter): libcurl defines the type
static int on_connected(void *context, char *ip, char *local_ip, int port, int local_port)
{
    const struct http_target *target = context;
    (void)ip;
    (void)local_ip;
    (void)port;
    (void)local_port;
    return target->is_outdated(target->context) ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

void http_target_drop_outdated(struct http_target *target, bool (*is_outdated)(void *context))
{
    target->is_outdated = is_outdated;
    curl_easy_setopt(target->easy, CURLOPT_PREREQFUNCTION, on_connected);
    curl_easy_setopt(target->easy, CURLOPT_PREREQDATA, target);
}

void http_target_free(struct http_target *target)
{
    if (target != NULL) {
        curl_multi_remove_handle(target->client->multi, target->easy);
        curl_easy_cleanup(target->easy);
        curl_share_cleanup(target->verified);
        curl_slist_free_all(target->headers);
        free(target);
    }
}

bool http_target_send(struct http_target *target, const char *json)
{
    target->response_bytes = 0;
    target->body[0] = '\0';
    target->error[0] = '\0';
    target->first_error[0] = '\0';
    target->may_fall_back = set_authorities(target);
    if (target->is_https && !drop_outdated_trust(target)) {
        return false;
    }
    curl_easy_setopt(target->easy, CURLOPT_TIMEOUT_MS, (long)target->timeout_ms);
    if (json != NULL && curl_easy_setopt(target->easy, CURLOPT_COPYPOSTFIELDS, json) != CURLE_OK) {
        return false;
    }
    return curl_multi_add_handle(target->client->multi, target->easy) == CURLM_OK;
}

// Returns NULL if out of memory.
static struct curl_slist *split_headers(char *lines)
{
    struct curl_slist *list = curl_slist_append(NULL, json_type);
    while (list != NULL && lines != NULL && lines[0] != '\0') {
        struct curl_slist *longer = curl_slist_append(list, strsep(&lines, "\n"));
        if (longer == NULL) {
            curl_slist_free_all(list);
        }
        list = longer;
    }
    return list;
}

// Returns NULL, or the cause of a failure.
static const char *load_headers(struct http_target *target, const char *path)
{
    char lines[SECRET_MAX];
    const char *error = secret_file_read_headers(path, lines);
    struct curl_slist *list = error == NULL ? split_headers(lines) : NULL;
    explicit_bzero(lines, sizeof lines);
    if (list == NULL) {
        return error != NULL ? error : "out of memory";
    }
    curl_easy_setopt(target->easy, CURLOPT_HTTPHEADER, list);
    curl_slist_free_all(target->headers);
    target->headers = list;
    return NULL;
}

const char *http_target_post(struct http_target *target, const char *json, const char *header_file)
{
    const char *error = header_file != NULL ? load_headers(target, header_file) : NULL;
    if (error != NULL) {
        snprintf(target->error, sizeof target->error, "cannot read its header-file: %s", error);
        return target->error;
    }
    return http_target_send(target, json) ? NULL : "out of memory";
}

int64_t http_target_retry_after_s(const struct http_target *target)
{
    curl_off_t seconds = 0;
    curl_easy_getinfo(target->easy, CURLINFO_RETRY_AFTER, &seconds);
    return seconds > 0 ? seconds : 0;
}

bool http_target_timed_out_after_sending(const struct http_target *target)
{
    curl_off_t sent = 0;
    curl_easy_getinfo(target->easy, CURLINFO_SIZE_UPLOAD_T, &sent);
    return target->result == CURLE_OPERATION_TIMEDOUT && sent > 0;
}

const char *http_target_body(const struct http_target *target)
{
    return target->body;
}
