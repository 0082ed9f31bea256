// SPDX-License-Identifier: MIT
#include "resource.h"

#include <stdarg.h>
#include <stdio.h>

int64_t resource_timeout_ns(const struct resource *resource, const char *action)
{
    const json_t *timeouts = json_object_get(resource->definition, "timeouts");
    int64_t advertised_ns = (int64_t)(json_number_value(json_object_get(timeouts, action)) * 1e9);
    return advertised_ns > resource->timeout_ns ? advertised_ns : resource->timeout_ns;
}

enum resource_status resource_explain(struct resource *resource, enum resource_status status,
                                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(resource->cause, sizeof resource->cause, format, args);
    va_end(args);
    return status;
}
