// SPDX-License-Identifier: MIT
// The state of the shard rules. It has memory of its own, so that an engine without shards does not
// pay for it. core/checkpoint.c lists the fields.
#ifndef CORE_SHARDS_SHARD_DATA_H
#define CORE_SHARDS_SHARD_DATA_H

#include "shards.h"

enum { SHARD_RECORDS_MAX = 256, SHARD_PENDING_MAX = 16 };

// The last message of another process (rule N1).
struct shard_record {
    size_t name_len;
    char name[NAME_MAX_BYTES];
    uint64_t nonce;
    int64_t seq, layout;
    int64_t overdue_ns, end_ns;
    bool is_ready;
    struct shard_set owns, wants;
};

struct shard_records {
    uint32_t count;
    struct shard_record items[SHARD_RECORDS_MAX]; // sorted by name and nonce
};

// What this node knows about one shard that it wants or owns.
struct shard {
    int64_t
        listed_ns;   // when the first message with the shard in its present set was sent, or NEVER
    int64_t take_ns; // a gap after the first want has counted, or NEVER (rule N4)
    int64_t epoch;
    uint64_t taker;   // the nonce of the target, while that wants the shard; else 0 (rule N5)
    int64_t asked_ns; // since when `taker` has been seen to want the shard
    int64_t held_ns;  // a stopped shard stays listed until this time (rules N5, N6)
};

struct shards {
    struct shard_setup setup; // `count` is 0 until INPUT_SHARDS
    int64_t gap_ns;           // the gap from which the times below derive
    int64_t step_ns;          // the longest step of work that was allowed (rule N5)
    bool is_linked, is_ready;
    bool has_logged_layout;
    bool is_urgent;  // the next message is due at once (rule N8)
    bool has_news;   // the next message is due within gap/8
    int64_t quit_ns; // when a node that cannot stay ready stops its remaining shards, or NEVER
    int64_t listen_end_ns, silence_end_ns; // rule N2
    int64_t until_ns;
    // Rule N9:
    int64_t announced_ns; // the `for` of the last message
    uint32_t voter_count;
    int64_t voters_ns[VOTERS_MAX]; // until when each voter vouches for this node
    int64_t majority_ns;           // until when a majority does
    int64_t seq, epoch;
    int64_t sent_ns, counted_ns; // send times of the last message, and of the last that counts
    uint32_t pending_count;
    int64_t pending_ns[SHARD_PENDING_MAX]; // send times of the messages that do not count yet
    int64_t ack_request_ns, due_ns;
    struct shard_set owns, wants;
    // Parts of `owns`. A shard in neither waits for its first message to count.
    struct shard_set working, stopping;
    // The part of `stopping` that the application has yet to release. Without `retains`, the part
    // that hold_for_steps() has yet to see.
    struct shard_set busy;

    // The effects of the current step point here. Only `owned` and `until_ns` outlast it.
    struct shard_report report;
    uint8_t bitmaps[2][SHARD_BITMAP_MAX];

    struct shard items[SHARDS_MAX];
    struct shard_records records;
};

#endif
