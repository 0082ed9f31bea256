// SPDX-License-Identifier: MIT
// The file in which a unicast link keeps the addresses of its peers' names across restarts. Each
// line is "NAME ADDRESS". A thread does the writing, because a disk may be slow or hang.
#ifndef TRANSPORTS_UDP_ADDRESS_FILE_H
#define TRANSPORTS_UDP_ADDRESS_FILE_H

struct address_file;

// Copies `path`. Returns NULL if out of memory.
struct address_file *address_file_new(const char *path);
// Frees the object; a pending write is still completed. Accepts NULL.
void address_file_free(struct address_file *file);

const char *address_file_path(const struct address_file *file);

// Calls `found` for each complete line. A missing or unreadable file counts as empty.
void address_file_read(const struct address_file *file,
                       void (*found)(void *context, const char *name, const char *ip),
                       void *context);

// Starts to replace the file atomically, and takes ownership of `text`, which comes from malloc().
// A pending older text is discarded.
void address_file_write(struct address_file *file, char *text);
// Returns the errno of the last finished write, or 0.
int address_file_error(struct address_file *file);

#endif
