// SPDX-License-Identifier: MIT
// The files of a journal's directory, each named by the position of its first byte. All functions
// block, and return 0 or an errno.
#ifndef DAEMON_JOURNAL_SEGMENT_FILE_H
#define DAEMON_JOURNAL_SEGMENT_FILE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Creates the directory, and locks it for as long as `*fd` is open. Returns EWOULDBLOCK if another
// process keeps it locked.
int segment_file_lock(const char *directory, int *fd);

// Calls `found` for each file, in the order of their positions.
int segment_file_list(const char *directory,
                      void (*found)(void *context, uint64_t start, size_t len), void *context);

int segment_file_read(const char *directory, uint64_t start, char *text, size_t len);

// Makes the file hold `offset` of its present bytes, followed by `text`. Returns ESTALE if it has
// fewer.
int segment_file_write(const char *directory, uint64_t start, size_t offset, const char *text,
                       size_t len);

int segment_file_flush(const char *directory, uint64_t start, bool is_new);

int segment_file_remove_before(const char *directory, uint64_t position);

// Returns when the file was created, to the second, or 0 if that is unknown.
int64_t segment_file_birth_ms(const char *directory, uint64_t start);

#endif
