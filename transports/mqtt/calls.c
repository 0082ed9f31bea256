// SPDX-License-Identifier: MIT
// The library calls what is in other shared objects through a table of its own, as all of them do.
// Some of its entries are led here.
#include "calls.h"
#include "rest.h"
#include "waits.h"

#include <MQTTAsync.h>
#include <dlfcn.h>
#include <link.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

// --- What the library is to call ---------------------------------------------------------------

// In the place of getenv().
static char *find_variable(const char *name)
{
    bool is_proxy = strcmp(name, "http_proxy") == 0 || strcmp(name, "https_proxy") == 0;
    return is_proxy ? NULL : getenv(name);
}

// In the place of socket(): a packet does not wait until the broker has confirmed the one before.
static int open_prompt_socket(int domain, int type, int protocol)
{
    const int on = 1;
    int fd = socket(domain, type, protocol);
    if (fd >= 0) { // else errno says why
        setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
        mqtt_rest_count_socket(1);
    }
    return fd;
}

typedef void function_fn(void); // of any kind

// --- The table ---------------------------------------------------------------------------------

#if __ELF_NATIVE_CLASS == 64
#define SYMBOL_OF(info) ELF64_R_SYM(info)
#else
#define SYMBOL_OF(info) ELF32_R_SYM(info)
#endif

// NOLINTBEGIN(performance-no-int-to-ptr): that is how objects name places

// What an object says of itself. Addresses are absolute once it is loaded.
struct object {
    ElfW(Addr) base;
    const ElfW(Sym) * symbols;
    const char *names;
    const ElfW(Rela) * tables[2]; // of functions, and of other things
    size_t sizes[2];
    bool is_protected; // its table, since it was filled at the start
};

static struct object read_object(const struct link_map *map)
{
    struct object object = {.base = map->l_addr};
    for (const ElfW(Dyn) *entry = map->l_ld; entry->d_tag != DT_NULL; entry++) {
        const void *at = (const void *)entry->d_un.d_ptr;
        switch (entry->d_tag) {
        case DT_SYMTAB:
            object.symbols = at;
            break;
        case DT_STRTAB:
            object.names = at;
            break;
        case DT_JMPREL:
            object.tables[0] = at;
            break;
        case DT_PLTRELSZ:
            object.sizes[0] = entry->d_un.d_val / sizeof(ElfW(Rela));
            break;
        case DT_RELA:
            object.tables[1] = at;
            break;
        case DT_RELASZ:
            object.sizes[1] = entry->d_un.d_val / sizeof(ElfW(Rela));
            break;
        case DT_FLAGS:
            object.is_protected = (entry->d_un.d_val & DF_BIND_NOW) != 0;
            break;
        default:
            break;
        }
    }
    return object;
}

// The entry through which an object calls a function; NULL: there is none.
static void **find_entry(const struct object *object, const char *name)
{
    for (int table = 0; table < 2; table++) {
        bool is_there =
            object->tables[table] != NULL && object->symbols != NULL && object->names != NULL;
        for (size_t i = 0; is_there && i < object->sizes[table]; i++) {
            const ElfW(Rela) *entry = &object->tables[table][i];
            const ElfW(Sym) *symbol = &object->symbols[SYMBOL_OF(entry->r_info)];
            if (strcmp(object->names + symbol->st_name, name) == 0) {
                return (void **)(object->base + entry->r_offset);
            }
        }
    }
    return NULL;
}

static bool lead_to(const struct object *object, void **entry, function_fn *function)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    void *begin = (void *)((uintptr_t)entry / page * page);
    if (mprotect(begin, page, PROT_READ | PROT_WRITE) != 0) {
        return false;
    }
    memcpy(entry, &function, sizeof function);
    return !object->is_protected || mprotect(begin, page, PROT_READ) == 0;
}

// NOLINTEND(performance-no-int-to-ptr)

// Returns the object that has a function; NULL: it cannot be told.
static const struct link_map *find_object(function_fn *function)
{
    Dl_info info;
    const struct link_map *map = NULL;
    void *address;
    memcpy(&address, &function, sizeof address);
    return dladdr1(address, &info, (void **)&map, RTLD_DL_LINKMAP) != 0 ? map : NULL;
}

static bool lead(const struct object *object, const char *name, function_fn *function)
{
    void **entry = find_entry(object, name);
    return entry != NULL && lead_to(object, entry, function);
}

bool mqtt_calls_lead(void)
{
    const struct link_map *library = find_object((function_fn *)MQTTAsync_connect);
    const struct link_map *mine = find_object((function_fn *)mqtt_calls_lead);
    if (library == NULL || mine == NULL || library == mine || library->l_name[0] == '\0') {
        return false;
    }
    const struct object object = read_object(library);
    bool sees_close = lead(&object, "close", (function_fn *)mqtt_waits_close);
    if (sees_close) {
        lead(&object, "socket", (function_fn *)open_prompt_socket);
    }
    lead(&object, "poll", (function_fn *)mqtt_waits_poll);
    lead(&object, "usleep", (function_fn *)mqtt_waits_sleep);
    lead(&object, "pthread_cond_signal", (function_fn *)mqtt_waits_signal);
    if (lead(&object, "pthread_cond_timedwait", (function_fn *)mqtt_waits_await_signal) &&
        sees_close) {
        lead(&object, "writev", (function_fn *)mqtt_waits_write);
    }
    return lead(&object, "getenv", (function_fn *)find_variable);
}
