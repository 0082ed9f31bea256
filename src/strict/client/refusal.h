// SPDX-License-Identifier: MIT
// Explains why a call to a built-in object had the result OBJECTS_BAD.
#ifndef STRICT_CLIENT_REFUSAL_H
#define STRICT_CLIENT_REFUSAL_H

#include <stdbool.h>
#include <stddef.h>

// Writes into `text` why the call is invalid and how to correct it. The text does not name the
// object. Returns the length as snprintf() does.
int refusal_explain(const char *object, const char *operation, bool is_read, char *text,
                    size_t size);

#endif
