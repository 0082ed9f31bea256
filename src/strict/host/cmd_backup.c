// SPDX-License-Identifier: MIT
#include "cmd_backup.h"

#include "results.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { HTTP_OK = 200 };
enum { EXPORT_S = 60 }; // default time limit for the agent to copy its database

struct download {
    struct agent agent;
    char path[512]; // URL path of the group's /strict resource
    const char *file;
    FILE *out;        // the temporary file that receives the download
    json_int_t id;    // the agent's ID for the exported copy
    json_int_t bytes; // total size of the exported copy
    json_t *response; // the agent's response to the export, or NULL
};

static int fail_file(const char *file, int error)
{
    return fail(STATUS_REFUSED, "cannot write the backup to %.400s: %s", file, strerror(error));
}

// Prints the error message contained in the agent's response, and returns the exit status.
static int fail_response(const json_t *response)
{
    static const char *const keys[] = {"error", "answer", "result"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        const char *cause = json_string_value(json_object_get(response, keys[i]));
        if (cause != NULL) {
            return fail(STATUS_REFUSED, "%s", cause);
        }
    }
    return fail(STATUS_REFUSED, "invalid response: the server is not an actord agent");
}

// --- Requests ------------------------------------------------------------------------------------

static int start_export(struct download *download)
{
    char error_text[ERROR_MAX_BYTES];
    long code = 0;
    char *text = http_request_send(&download->agent, "POST", download->path, "{\"do\": \"export\"}",
                                   &code, error_text);
    if (text == NULL) {
        return fail(STATUS_NO_AGENT, "%s", error_text);
    }
    json_t *response = json_loads(text, 0, NULL);
    int status = STATUS_OK;
    if (json_unpack(response, "{s:{s:I, s:I}}", "answer", "id", &download->id, "bytes",
                    &download->bytes) != 0) {
        status = fail_response(response);
    }
    download->response = response;
    free(text);
    return status;
}

// Downloads the next part of the backup, starting at `offset`, and writes it to `part`.
static int request_part(const struct download *download, json_int_t offset, FILE *part, long *code)
{
    struct http_request request;
    char error_text[ERROR_MAX_BYTES], body[128];
    if (!http_request_open(&request, &download->agent, download->path, error_text)) {
        return fail(STATUS_NO_AGENT, "%s", error_text);
    }
    snprintf(body, sizeof body, "{\"do\": \"download\", \"what\": %lld, \"offset\": %lld}",
             (long long)download->id, (long long)offset);
    http_request_add_header(&request, "Content-Type: application/json");
    curl_easy_setopt(request.handle, CURLOPT_POSTFIELDS, body);
    curl_easy_setopt(request.handle, CURLOPT_TIMEOUT, download->agent.response_timeout_s);
    curl_easy_setopt(request.handle, CURLOPT_WRITEDATA, part);
    CURLcode result = curl_easy_perform(request.handle);
    curl_easy_getinfo(request.handle, CURLINFO_RESPONSE_CODE, code);
    if (result != CURLE_OK) {
        http_request_error(&request, &download->agent, result, error_text);
    }
    http_request_close(&request);
    return result == CURLE_OK ? STATUS_OK : fail(STATUS_NO_AGENT, "%s", error_text);
}

// --- The file ------------------------------------------------------------------------------------

static int append_part(const struct download *download, json_int_t *offset)
{
    char *bytes = NULL;
    size_t len = 0;
    long code = 0;
    FILE *part = open_memstream(&bytes, &len);
    if (part == NULL) {
        return fail_file(download->file, errno);
    }
    int status = request_part(download, *offset, part, &code);
    fclose(part);
    if (status == STATUS_OK && (code != HTTP_OK || len == 0)) {
        json_t *response = json_loadb(bytes, len, 0, NULL);
        status = fail_response(response);
        json_decref(response);
    } else if (status == STATUS_OK && fwrite(bytes, 1, len, download->out) != len) {
        status = fail_file(download->file, errno);
    }
    *offset += (json_int_t)len;
    free(bytes);
    return status;
}

// Calls fsync() on the file's directory, so that the rename survives a crash. Errors are ignored,
// because a directory may be writable but not readable.
static void sync_directory(const char *file)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s", file);
    int fd = open(dirname(path), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (fd >= 0) {
        fsync(fd);
        close(fd);
    }
}

static int transfer(struct download *download, const char *temporary)
{
    int status = start_export(download);
    for (json_int_t offset = 0; status == STATUS_OK && offset < download->bytes;) {
        status = append_part(download, &offset);
    }
    if (status != STATUS_OK) {
        return status;
    }
    if (fflush(download->out) != 0 || fsync(fileno(download->out)) != 0 ||
        rename(temporary, download->file) != 0) {
        return fail_file(download->file, errno);
    }
    sync_directory(download->file);
    return STATUS_OK;
}

// Creates a temporary file next to `file`. Returns NULL and sets errno on a failure, to EEXIST if
// `file` already exists.
static FILE *open_temporary(const char *file, char temporary[PATH_MAX])
{
    struct stat about;
    if (lstat(file, &about) == 0) {
        errno = EEXIST;
        return NULL;
    }
    if (snprintf(temporary, PATH_MAX, "%s.unfinished-XXXXXX", file) >= PATH_MAX) {
        errno = ENAMETOOLONG;
        return NULL;
    }
    int fd = mkostemp(temporary, O_CLOEXEC);
    return fd >= 0 ? fdopen(fd, "w") : NULL;
}

// Reports a written backup as the agent does when it writes the file. Returns the exit status.
static int report_written(json_t *response, bool is_json)
{
    if (is_json) {
        json_object_set_new(response, "answer", json_null());
        json_object_set_new(response, "index", json_integer(0));
        json_dumpf(response, stdout, 0);
        putchar('\n');
    }
    return results_print_warning(response);
}

bool cmd_backup_download(const struct agent *agent, const struct args *args, const char *file,
                         int *status)
{
    struct download download = {.agent = *agent, .file = file};
    char temporary[PATH_MAX];
    if (!rest_group_path(agent, args, "/strict", download.path, sizeof download.path, status)) {
        return true;
    }
    download.agent.response_timeout_s = args->timeout_s > 0 ? (long)args->timeout_s + 1 : EXPORT_S;
    download.out = open_temporary(file, temporary);
    if (download.out == NULL && errno == EACCES && file[0] == '/') {
        fputs("actorctl: this user may not write to that directory, so the agent writes the file "
              "itself; its sandbox must allow that path\n",
              stderr);
        return false;
    }
    if (download.out == NULL) {
        *status = fail_file(file, errno);
        return true;
    }
    *status = transfer(&download, temporary);
    fclose(download.out);
    if (*status != STATUS_OK) {
        unlink(temporary);
    } else {
        *status = report_written(download.response, args->is_json);
    }
    json_decref(download.response);
    return true;
}
