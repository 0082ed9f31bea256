// SPDX-License-Identifier: MIT
#include "resource.h"

#include <stdarg.h>
#include <stdio.h>

enum resource_status resource_explain(struct resource *resource, enum resource_status status,
                                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(resource->cause, sizeof resource->cause, format, args);
    va_end(args);
    return status;
}
