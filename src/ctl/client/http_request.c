// SPDX-License-Identifier: MIT
// HTTP requests through libcurl: options, bearer token and error messages.
#include "http_request.h"

#include "base/os/secret_file.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { DEFAULT_TIMEOUT_S = 10 };

static bool is_path(const char *endpoint)
{
    return strchr(endpoint, '/') != NULL;
}

void http_request_add_header(struct http_request *request, const char *header)
{
    struct curl_slist *headers = curl_slist_append(request->headers, header);
    if (headers != NULL) {
        request->headers = headers;
        curl_easy_setopt(request->handle, CURLOPT_HTTPHEADER, headers);
    }
}

// Sends the first line of the file as the bearer token.
static bool add_token(struct http_request *request, const char *file,
                      char error_text[ERROR_MAX_BYTES])
{
    static const char scheme[] = "Authorization: Bearer ";
    char header[sizeof scheme + SECRET_MAX];
    memcpy(header, scheme, sizeof scheme);
    const char *error = secret_file_read_token(file, SECRET_WAIT, header + sizeof scheme - 1);
    if (error == NULL) {
        http_request_add_header(request, header);
    } else {
        snprintf(error_text, ERROR_MAX_BYTES, "cannot read a token from %s: %s", file, error);
    }
    explicit_bzero(header, sizeof header);
    return error == NULL;
}

bool http_request_open(struct http_request *request, const struct agent *agent, const char *path,
                       char error_text[ERROR_MAX_BYTES])
{
    char url[2048];
    bool has_socket = is_path(agent->endpoint);
    *request = (struct http_request){.handle = curl_easy_init()};
    if (request->handle == NULL) {
        snprintf(error_text, ERROR_MAX_BYTES, "out of memory");
        return false;
    }
    snprintf(url, sizeof url, "http://%s%s", has_socket ? "localhost" : agent->endpoint, path);
    curl_easy_setopt(request->handle, CURLOPT_URL, url);
    curl_easy_setopt(request->handle, CURLOPT_PROTOCOLS_STR, "http");
    curl_easy_setopt(request->handle, CURLOPT_PROXY, "");
    curl_easy_setopt(request->handle, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(request->handle, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(request->handle, CURLOPT_CONNECTTIMEOUT, (long)DEFAULT_TIMEOUT_S);
    if (has_socket) {
        curl_easy_setopt(request->handle, CURLOPT_UNIX_SOCKET_PATH, agent->endpoint);
    } else if (agent->token_file != NULL && !add_token(request, agent->token_file, error_text)) {
        http_request_close(request);
        return false;
    }
    return true;
}

void http_request_close(struct http_request *request)
{
    curl_easy_cleanup(request->handle);
    curl_slist_free_all(request->headers);
    *request = (struct http_request){0};
}

// --- Errors --------------------------------------------------------------------------------------

static long system_error(const struct http_request *request)
{
    long error = 0;
    curl_easy_getinfo(request->handle, CURLINFO_OS_ERRNO, &error);
    return error;
}

bool http_request_found_no_agent(const struct http_request *request, CURLcode result)
{
    long error = system_error(request);
    return result == CURLE_COULDNT_CONNECT && (error == ECONNREFUSED || error == ENOENT);
}

void http_request_error(const struct http_request *request, const struct agent *agent,
                        CURLcode result, char error_text[ERROR_MAX_BYTES])
{
    long error = system_error(request);
    if (http_request_found_no_agent(request, result)) {
        snprintf(error_text, ERROR_MAX_BYTES, "no agent answers at %s", agent->endpoint);
    } else {
        snprintf(error_text, ERROR_MAX_BYTES, "cannot reach the agent at %s: %s", agent->endpoint,
                 result == CURLE_COULDNT_CONNECT && error != 0 ? strerror((int)error)
                                                               : curl_easy_strerror(result));
    }
}

// --- Blocking requests ---------------------------------------------------------------------------

struct response {
    size_t len;
    char *text;
};

static size_t on_body(char *bytes, size_t unit, size_t count, void *context)
{
    struct response *response = context;
    size_t len = unit * count;
    char *text = realloc(response->text, response->len + len + 1);
    if (text == NULL) {
        return 0;
    }
    memcpy(text + response->len, bytes, len);
    response->text = text;
    response->len += len;
    text[response->len] = '\0';
    return len;
}

char *http_request_send(const struct agent *agent, const char *method, const char *path,
                        const char *body, long *status, char error_text[ERROR_MAX_BYTES])
{
    struct http_request request;
    struct response response = {0};
    if (!http_request_open(&request, agent, path, error_text)) {
        return NULL;
    }
    curl_easy_setopt(request.handle, CURLOPT_CUSTOMREQUEST, method);
    curl_easy_setopt(request.handle, CURLOPT_TIMEOUT,
                     agent->response_timeout_s > 0 ? agent->response_timeout_s
                                                   : (long)DEFAULT_TIMEOUT_S);
    curl_easy_setopt(request.handle, CURLOPT_WRITEFUNCTION, on_body);
    curl_easy_setopt(request.handle, CURLOPT_WRITEDATA, &response);
    if (body != NULL) {
        http_request_add_header(&request, "Content-Type: application/json");
        curl_easy_setopt(request.handle, CURLOPT_POSTFIELDS, body);
    }
    CURLcode result = curl_easy_perform(request.handle);
    curl_easy_getinfo(request.handle, CURLINFO_RESPONSE_CODE, status);
    if (result != CURLE_OK || response.text == NULL) {
        http_request_error(&request, agent, result, error_text);
        free(response.text);
        response.text = NULL;
    }
    http_request_close(&request);
    return response.text;
}
