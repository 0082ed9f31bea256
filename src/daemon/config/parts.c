// SPDX-License-Identifier: MIT
#include "parts.h"

#include <stddef.h>

const char *part_absence(enum part part)
{
    static const char *const messages[PART_DIRECTORY + 1] = {
        [PART_CORE] = NULL,
#ifdef WITHOUT_SERVICE
        [PART_SERVICE] = "this build has no service failover (configured with --disable-service)",
#endif
#ifdef WITHOUT_STRICT
        [PART_STRICT] = "this build has no strict groups (configured with --disable-strict)",
#endif
#ifdef WITHOUT_DIRECTORY
        [PART_DIRECTORY] = "this build has no peer directory (configured with --disable-directory)",
#endif
    };
    return messages[part];
}
