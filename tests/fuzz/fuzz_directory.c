// SPDX-License-Identifier: MIT
// Fuzzes the directory: what members announce, what strangers say and what was written before. Each
// node is there once, readers get JSON, and no stranger changes a member.
#include "directory/render.h"

#include <assert.h>
#include <jansson.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { TEXTS = 4 };

static void check(const struct directory *directory)
{
    char *text = render_peers(directory, "g", 7), *hosts = render_hosts(directory);
    json_t *sheet = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
    assert(json_array_size(json_object_get(sheet, "peers")) == directory->count + 1);
    for (size_t i = 1; i < directory->count; i++) {
        assert(strcmp(directory->nodes[i - 1]->name, directory->nodes[i]->name) < 0);
    }
    for (const char *line = hosts; *line != '\0'; line = strchr(line, '\n') + 1) {
        assert(strcspn(line, " ") < strcspn(line, "\n"));
        assert(strcspn(strchr(line, ' ') + 1, " \n") == strcspn(strchr(line, ' ') + 1, "\n"));
    }
    json_decref(sheet);
    free(hosts);
    free(text);
}

// As roll.c makes it: a name, an identifier and an address that were checked.
static void tell(struct directory *directory, char *const *texts, bool here, int64_t now_ms)
{
    const struct actor_event peer = {.member = texts[0][0] != '\0' ? texts[0] : "a",
                                     .uuid = texts[1][0] != '\0' ? texts[1] : "a",
                                     .ip = here ? "10.0.0.1" : NULL,
                                     .here = here,
                                     .addresses = texts[2],
                                     .tags = texts[3],
                                     .since_ms = now_ms};
    directory_update_peer(directory, &peer);
}

static void speak(struct directory *directory, char *const *texts, int64_t now_ms)
{
    const char *uuid = texts[0][0] != '\0' ? texts[0] : "a";
    const struct directory_node *node = directory_find(directory, uuid);
    bool is_member = node != NULL && node->is_member && !node->is_unconfirmed;
    directory_touch_legacy(directory, uuid, "6.6.6.6", now_ms, now_ms);
    assert(!is_member || strcmp(directory_find(directory, uuid)->ip, "6.6.6.6") != 0);
}

static void take_over(struct directory *directory, const char *text)
{
    json_t *node = json_loads(text, 0, NULL);
    directory_restore(directory, node);
    json_decref(node);
}

// Cuts a text off the front, which a line's end closes. All of them are UTF-8.
static char *cut(const uint8_t **data, size_t *size, size_t most)
{
    const uint8_t *end = memchr(*data, '\n', *size);
    size_t len = end != NULL ? (size_t)(end - *data) : *size;
    char *text = strndup((const char *)*data, len < most ? len : most);
    assert(text != NULL);
    for (char *c = text; *c != '\0'; c++) {
        *c = (char)((unsigned char)*c < ' ' || (unsigned char)*c > '~' ? 'x' : *c);
    }
    *data += len + (end != NULL);
    *size -= len + (end != NULL);
    return text;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct directory *directory = directory_new();
    int64_t now_ms = 1;
    directory_set_self(directory, "me", "{}", now_ms);
    while (size > 1) {
        char *texts[TEXTS];
        uint8_t what = *data++;
        size--;
        for (int i = 0; i < TEXTS; i++) {
            texts[i] = cut(&data, &size, i < 2 ? 64 : 4096);
        }
        if (what % 4 == 0) {
            take_over(directory, texts[3]);
        } else if (what % 4 == 1) {
            speak(directory, texts, ++now_ms);
        } else {
            tell(directory, texts, what % 4 == 2, ++now_ms);
        }
        check(directory);
        for (int i = 0; i < TEXTS; i++) {
            free(texts[i]);
        }
    }
    directory_expire_unconfirmed(directory, now_ms);
    check(directory);
    directory_free(directory);
    return 0;
}
