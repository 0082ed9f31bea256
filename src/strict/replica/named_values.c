// SPDX-License-Identifier: MIT
// Caches the store's named values (small key-value metadata) in memory, and tracks which of them
// still have to be written.
#include "named_values.h"

#include <stdlib.h>
#include <string.h>

// Returns the position of a name in the list, or `count` if it is unknown. A deleted value keeps
// its position.
static size_t position_of(const struct named_values *values, const char *name)
{
    size_t i = 0;
    while (i < values->count && strcmp(values->list[i].name, name) != 0) {
        i++;
    }
    return i;
}

const struct store_value *named_values_find(const struct named_values *values, const char *name)
{
    size_t i = position_of(values, name);
    return i < values->count && values->list[i].data != NULL ? &values->list[i] : NULL;
}

static bool is_same(const struct store_value *old, const struct store_value *value)
{
    if (old == NULL || value->data == NULL) {
        return old == NULL && value->data == NULL;
    }
    return old->len == value->len && memcmp(old->data, value->data, old->len) == 0;
}

static bool add_element(struct named_values *values)
{
    struct store_value *list = realloc(values->list, (values->count + 1) * sizeof *list);
    if (list != NULL) {
        values->list = list;
        list[values->count++] = (struct store_value){0};
    }
    return list != NULL;
}

bool named_values_set(struct named_values *values, const struct store_value *value)
{
    if (is_same(named_values_find(values, value->name), value)) {
        return true;
    }
    size_t i = position_of(values, value->name);
    uint8_t *copy = value->data != NULL ? calloc(value->len + 1, 1) : NULL;
    if ((value->data != NULL && copy == NULL) || (i == values->count && !add_element(values))) {
        free(copy);
        return false;
    }
    if (copy != NULL) {
        memcpy(copy, value->data, value->len);
    }
    free((void *)values->list[i].data);
    if (i >= values->changed) {
        values->list[i] = values->list[values->changed];
        i = values->changed++;
    }
    values->list[i] = *value;
    values->list[i].data = copy;
    return true;
}

void named_values_free(struct named_values *values)
{
    for (size_t i = 0; i < values->count; i++) {
        free((void *)values->list[i].data);
    }
    free(values->list);
}
