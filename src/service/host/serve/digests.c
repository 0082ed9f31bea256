// SPDX-License-Identifier: MIT
#include "digests.h"

#include "base/os/ip_prefix.h"
#include "base/util/hash.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdlib.h>
#include <unistd.h>

enum { TREE_BYTES_MAX = 16 << 20, TREE_FILES_MAX = 4096, OPEN_DIRECTORIES_MAX = 16 };

// Parts are added up, so that their order does not matter.
static uint32_t finish(uint64_t sum)
{
    return (uint32_t)(murmur_mix(sum) % UINT32_MAX) + 1;
}

uint32_t digest_of_resource(const json_t *resource, bool has_arguments)
{
    static const char *const identity[] = {"kind", "name", "provider", "type"};
    static const char *const arguments[] = {"exec", "http", "params", "user"};
    const json_t *addresses = json_object_get(resource, "addresses");
    json_t *parts = json_array();
    for (size_t i = 0; i < sizeof identity / sizeof *identity; i++) {
        json_array_append(parts, json_object_get(resource, identity[i])); // ignores NULL
    }
    for (size_t i = 0; has_arguments && i < sizeof arguments / sizeof *arguments; i++) {
        json_array_append(parts, json_object_get(resource, arguments[i]));
    }
    char *text = json_dumps(parts, JSON_COMPACT | JSON_SORT_KEYS);
    uint64_t sum = fnv1a_text(text != NULL ? text : "");
    free(text);
    json_decref(parts);
    for (size_t i = 0; i < json_array_size(addresses); i++) {
        struct ip_prefix address = {0};
        ip_prefix_parse(&address, json_string_value(json_array_get(addresses, i)));
        sum += murmur_mix(fnv1a(FNV1A_BASIS + address.length, address.bytes, address.size));
    }
    return finish(sum);
}

// A global, because nftw() passes no user data.
static struct tree {
    uint64_t sum;
    size_t root_len, bytes, files;
} tree;

// A link to a regular file counts as that file, and any other entry only by its name. Returns 0 or
// an error number.
static int add_entry(const char *path, const struct stat *entry, int type, struct FTW *place)
{
    uint64_t hash = fnv1a(FNV1A_BASIS, path + tree.root_len, strlen(path + tree.root_len) + 1);
    struct stat target;
    ssize_t len = 0;
    (void)entry;
    (void)place;
    if (stat(path, &target) == 0 && S_ISREG(target.st_mode)) {
        char block[1 << 16];
        int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        if (fd < 0) {
            return errno;
        }
        while (tree.bytes <= TREE_BYTES_MAX && (len = read(fd, block, sizeof block)) > 0) {
            hash = fnv1a(hash, block, (size_t)len);
            tree.bytes += (size_t)len;
        }
        close(fd);
    }
    tree.sum += murmur_mix(hash);
    if (++tree.files > TREE_FILES_MAX || tree.bytes > TREE_BYTES_MAX) {
        return EFBIG;
    }
    return len < 0 ? EIO : type == FTW_DNR || type == FTW_NS ? EACCES : 0;
}

uint32_t digest_of_path(const char *path)
{
    char root[PATH_MAX];
    if (realpath(path, root) == NULL) {
        return 0;
    }
    tree = (struct tree){.root_len = strlen(root)};
    int error = nftw(root, add_entry, OPEN_DIRECTORIES_MAX, FTW_PHYS);
    errno = error > 0 ? error : errno;
    return error == 0 ? finish(tree.sum) : 0;
}
