// SPDX-License-Identifier: MIT
// Wraps the built-in transport of the URL argv[1], and passes it a configuration of the size of
// release 0.2.0 that ends before unmapped memory. Exits with 0 if the link opens.
#include <asyncactor/transport.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

static const struct actor_transport_ops *inner;

static int open_inner(struct actor_transport **transport,
                      const struct actor_transport_config *config, char *why, size_t why_size)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    size_t size = offsetof(struct actor_transport_config, is_encrypted);
    char *pages = mmap(NULL, 2 * page, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    char *first =
        mmap(pages, page, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0);
    return inner->open(transport, memcpy(first + page - size, config, size), why, why_size);
}

int main(int argc, char **argv)
{
    struct actor_link_config *config = actor_link_config_new();
    struct actor_link *link = NULL;
    inner = actor_transport_describe(argv[argc - 1])->ops;
    struct actor_transport_ops wrapper = *inner;
    wrapper.open = open_inner;
    actor_link_config_set_transport(config, &wrapper);
    actor_link_config_set_url(config, argv[argc - 1]);
    int error = actor_link_new(&link, config);
    actor_link_config_free(config);
    actor_link_free(link);
    return error != ACTOR_OK;
}
