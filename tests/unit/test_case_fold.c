// SPDX-License-Identifier: MIT
// Tests the search without regard to letter case, with and without the C library's locale.
#include "daemon/base/case_fold.h"
#include "harness/test.h"

#include <locale.h>
#include <string.h>

static bool has_locale = true;

// NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp): the linker's names
locale_t __real_newlocale(int mask, const char *name, locale_t base);
locale_t __wrap_newlocale(int mask, const char *name, locale_t base);

locale_t __wrap_newlocale(int mask, const char *name, locale_t base)
{
    return has_locale ? __real_newlocale(mask, name, base) : (locale_t)0;
}
// NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp)

static void check_common_letters(void)
{
    static const char *const pairs[][2] = {
        {"PUMP-7 ÀÉÖØÞŸ", "pump-7 àéöøþÿ"},     {"STRASSE", "straße"},
        {"ĀČĘĞĶĹŁŇŐŠŰŹŽȘȚ", "āčęğķĺłňőšűźžșț"}, {"IŞIK İZMİR", "ışık izmir"},
        {"ΆΈΊΌΎΏ ΑΡΩ ΦΩΣ", "άέίόύώ αρω φως"},   {"ЁЇЏ АЯ Ґ", "ёїџ ая ґ"},
    };
    for (size_t i = 0; i < sizeof pairs / sizeof *pairs; i++) {
        ck_assert_msg(case_fold_contains(pairs[i][0], pairs[i][1]), "%s", pairs[i][0]);
        ck_assert_msg(case_fold_contains(pairs[i][1], pairs[i][0]), "%s", pairs[i][1]);
    }
    ck_assert(case_fold_contains("Große Küche Licht", "KÜCHE"));
    ck_assert(!case_fold_contains("Küche", "kuche"));
    ck_assert(!case_fold_contains("×", "÷"));
    ck_assert(!case_fold_contains("ā", "Ă"));
}

TEST(common_letters_match_without_a_locale)
{
    has_locale = false;
    check_common_letters();
    has_locale = true;
}

TEST(common_letters_match_with_the_locale)
{
    check_common_letters();
}

TEST(invalid_byte_matches_only_itself)
{
    ck_assert(case_fold_contains("A\xc3", "a\xc3"));
    ck_assert(!case_fold_contains("é", "\xc3"));
    ck_assert(!case_fold_contains("é", "\xe9"));
}

TEST(long_text_is_cut_inside_a_character)
{
    char text[CASE_FOLD_MAX_BYTES + 8] = "";
    memset(text, 'X', CASE_FOLD_MAX_BYTES - 1);
    memcpy(text + CASE_FOLD_MAX_BYTES - 1, "ß", sizeof "ß");
    ck_assert(case_fold_contains(text, "xx"));
    ck_assert(!case_fold_contains(text, "s"));
}
