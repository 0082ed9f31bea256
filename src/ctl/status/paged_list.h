// SPDX-License-Identifier: MIT
// Reads all pages of a list in the selected group.
#ifndef CTL_STATUS_PAGED_LIST_H
#define CTL_STATUS_PAGED_LIST_H

#include "ctl/cmd/rest.h"

// `resource` has a query, and `key` names the rows in each page. `print` gets the last page and all
// rows. Both functions return the exit status.
int paged_list(const struct agent *agent, const struct args *args, const char *resource,
               const char *key,
               int (*print)(const struct args *args, const json_t *page, json_t *rows));

#endif
