// SPDX-License-Identifier: MIT
#include "address_file.h"

#include "base/os/thread.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

enum { LINES_MAX = 1024, LINE_BYTES = 320 };

struct address_file {
    pthread_mutex_t lock; // protects the next four fields
    char *pending;        // the text to write next, or NULL
    bool is_writing;      // the thread runs
    bool is_abandoned;    // the thread must free the object
    int error;
    char path[];
};

struct address_file *address_file_new(const char *path)
{
    size_t size = strlen(path) + 1;
    struct address_file *file = calloc(1, sizeof *file + size);
    if (file != NULL) {
        pthread_mutex_init(&file->lock, NULL);
        memcpy(file->path, path, size);
    }
    return file;
}

static void dispose(struct address_file *file)
{
    pthread_mutex_destroy(&file->lock);
    free(file->pending);
    free(file);
}

void address_file_free(struct address_file *file)
{
    if (file == NULL) {
        return;
    }
    pthread_mutex_lock(&file->lock);
    file->is_abandoned = true;
    bool is_idle = !file->is_writing;
    pthread_mutex_unlock(&file->lock);
    if (is_idle) {
        dispose(file);
    }
}

const char *address_file_path(const struct address_file *file)
{
    return file->path;
}

void address_file_read(const struct address_file *file,
                       void (*found)(void *context, const char *name, const char *ip),
                       void *context)
{
    char line[LINE_BYTES];
    int fd = open(file->path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    FILE *stream = fd >= 0 ? fdopen(fd, "r") : NULL;
    if (stream == NULL) {
        if (fd >= 0) {
            close(fd);
        }
        return;
    }
    for (int i = 0; i < LINES_MAX && fgets(line, sizeof line, stream) != NULL; i++) {
        char *space = strchr(line, ' '), *end = strchr(line, '\n');
        if (space != NULL && end != NULL) {
            *space = *end = '\0';
            found(context, line, space + 1);
        }
    }
    fclose(stream);
}

// Flushes the text before the rename, because the file is needed most after a power cut. Returns 0
// or an errno.
static int replace(const char *path, const char *text)
{
    char temporary[PATH_MAX];
    snprintf(temporary, sizeof temporary, "%s.new", path);
    unlink(temporary);
    FILE *stream = fopen(temporary, "wxe");
    if (stream == NULL) {
        return errno;
    }
    fchmod(fileno(stream), 0640); // a file system without modes may refuse this
    bool is_done = fputs(text, stream) >= 0 && fflush(stream) == 0 && fsync(fileno(stream)) == 0 &&
                   rename(temporary, path) == 0;
    int error = is_done ? 0 : errno;
    fclose(stream);
    return error;
}

static void *write_pending(void *context)
{
    struct address_file *file = context;
    pthread_mutex_lock(&file->lock);
    while (file->pending != NULL) {
        char *text = file->pending;
        file->pending = NULL;
        pthread_mutex_unlock(&file->lock);
        int error = replace(file->path, text);
        free(text);
        pthread_mutex_lock(&file->lock);
        file->error = error;
    }
    file->is_writing = false;
    bool is_abandoned = file->is_abandoned;
    pthread_mutex_unlock(&file->lock);
    if (is_abandoned) {
        dispose(file);
    }
    return NULL;
}

void address_file_write(struct address_file *file, char *text)
{
    pthread_mutex_lock(&file->lock);
    free(file->pending);
    file->pending = text;
    file->is_writing = file->is_writing || thread_start_detached(write_pending, file);
    if (!file->is_writing) {
        file->error = EAGAIN;
    }
    pthread_mutex_unlock(&file->lock);
}

int address_file_error(struct address_file *file)
{
    pthread_mutex_lock(&file->lock);
    int error = file->error;
    pthread_mutex_unlock(&file->lock);
    return error;
}
