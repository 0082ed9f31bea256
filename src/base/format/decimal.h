// SPDX-License-Identifier: MIT
// Formats numbers with a decimal point regardless of the locale.
#ifndef BASE_FORMAT_DECIMAL_H
#define BASE_FORMAT_DECIMAL_H

struct decimal {
    char text[64];
};

// Equivalent to printf's %.*f and %.*g: `digits` counts decimal places and significant digits
// respectively. Supports numbers of up to 20 digits.
struct decimal decimal_fixed(double number, int digits);
struct decimal decimal_short(double number, int digits);

#endif
