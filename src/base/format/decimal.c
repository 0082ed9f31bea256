// SPDX-License-Identifier: MIT
#include "decimal.h"

#include <stdio.h>
#include <string.h>

// Replaces the locale's decimal separator, which may be several bytes long, with a point.
static struct decimal with_point(struct decimal decimal)
{
    char *sign = decimal.text + strspn(decimal.text, "+-0123456789");
    size_t len = strcspn(sign, "+-0123456789e");
    if (len > 0 && sign[len] != '\0') {
        *sign = '.';
        memmove(sign + 1, sign + len, strlen(sign + len) + 1);
    }
    return decimal;
}

struct decimal decimal_fixed(double number, int digits)
{
    struct decimal decimal;
    snprintf(decimal.text, sizeof decimal.text, "%.*f", digits, number);
    return with_point(decimal);
}

struct decimal decimal_short(double number, int digits)
{
    struct decimal decimal;
    snprintf(decimal.text, sizeof decimal.text, "%.*g", digits, number);
    return with_point(decimal);
}
