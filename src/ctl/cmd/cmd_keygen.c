// SPDX-License-Identifier: MIT
// Generates a 256-bit key and writes the key in hexadecimal.
#include "base/util/hex.h"
#include "handlers.h"
#include "rest.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/random.h>
#include <unistd.h>

enum { KEY_BYTES = 32 };

static bool write_key(int fd)
{
    unsigned char key[KEY_BYTES];
    char text[2 * KEY_BYTES + 1];
    if (getrandom(key, sizeof key, 0) != (ssize_t)sizeof key) {
        return false;
    }
    hex_encode(text, key, sizeof key);
    return dprintf(fd, "%s\n", text) == (int)sizeof text;
}

static int fail_write(const char *path)
{
    fprintf(stderr, "actorctl: cannot write a key to %s: %s\n", path, strerror(errno));
    return STATUS_REFUSED;
}

// Writes a random key to a new file with mode 0600, or to standard output if no file is named.
int cmd_keygen(const struct agent *agent, const struct args *args)
{
    const char *path = args->count > 0 ? args->arguments[0] : NULL;
    (void)agent;
    if (path == NULL) {
        return write_key(STDOUT_FILENO) ? STATUS_OK : fail_write("standard output");
    }
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail_write(path);
    }
    int status = write_key(fd) && fsync(fd) == 0 ? STATUS_OK : fail_write(path);
    close(fd);
    if (status != STATUS_OK) {
        unlink(path);
    }
    return status;
}
