// SPDX-License-Identifier: MIT
#include "commit.h"

#include <assert.h>

void raft_log_commit(struct raft *r, uint64_t index)
{
    assert(index <= r->keep.log.last);
    if (index > r->committed) {
        r->committed = index;
    }
}
