// SPDX-License-Identifier: MIT
// Other files own the parts of the state (see engine_state.h). This file accesses their fields
// through tables, and writes them only while restoring an engine, before its first step.
#include "checkpoint.h"

#include "core/base/engine_state.h"
#include "core/membership/ranks.h"

#include <string.h>

// --- Field tables --------------------------------------------------------------------------------

// How a field is encoded and validated.
enum form {
    FORM_NUMBER, // unsigned; at most `most`, unless `most` is 0
    FORM_SIGNED, // small enough for arithmetic without overflow, or equal to `other`
    FORM_FLAG,
    FORM_NODE, // an id in the node table, NODE_ABSENT or NODE_UNKNOWN
    FORM_TEXT, // raw bytes
};

struct member {
    const char *name;
    size_t offset;
    enum form form;
    uint8_t size;  // bytes per element
    uint16_t room; // array capacity, or 1; the preceding field holds an array's length
    uint64_t most;
    int64_t other;
};

// NOLINTBEGIN(bugprone-macro-parentheses): a member's name is no expression
#define SIZE(type, path) sizeof(((type *)0)->path)
#define MEMBER(type, path, form_, size_, room_, most_, other_)                           \
    {                                                                                    \
        .name = #path, .offset = offsetof(type, path), .form = (form_), .size = (size_), \
        .room = (room_), .most = (most_), .other = (other_)                              \
    }
#define ONE(type, path, form, most, other) \
    MEMBER(type, path, form, SIZE(type, path), 1, most, other)
#define MANY(type, path, form) \
    MEMBER(type, path, form, SIZE(type, path[0]), SIZE(type, path) / SIZE(type, path[0]), 0, 0)

#define NUMBER(path, most) ONE(struct engine, path, FORM_NUMBER, most, 0)
#define TIME(path) ONE(struct engine, path, FORM_SIGNED, 0, 0)
#define DUE(path) ONE(struct engine, path, FORM_SIGNED, 0, NEVER)
#define PAST(path) ONE(struct engine, path, FORM_SIGNED, 0, INT64_MIN)
#define FLAG(path) ONE(struct engine, path, FORM_FLAG, 1, 0)
#define NODE(path) ONE(struct engine, path, FORM_NODE, 0, 0)
#define PARAMS(path)                                                              \
    TIME(path.version), TIME(path.cycle_ns), TIME(path.gap_ns), TIME(path.nodes), \
        TIME(path.splits), TIME(path.n_hosts), FLAG(path.force_in)
#define VALUE(path) NUMBER(path.len, VALUE_MAX_BYTES), MANY(struct engine, path.cbor, FORM_TEXT)
#define RING(path) NUMBER(path.count, RING_MAX), MANY(struct engine, path.ids, FORM_NODE)
#define SENT(path) TIME(path.at_ns), FLAG(path.lone), VALUE(path.value)
#define ENTRY(path) NODE(path.who), NUMBER(path.turns_since, 0), FLAG(path.seen)
#define RENEWAL(path)                                                                          \
    DUE(path.sent_ns), TIME(path.end_ns), TIME(path.seq), TIME(path.epoch), NODE(path.deputy), \
        FLAG(path.is_late)
#define WAIT(path)                                                                   \
    NODE(path.who), NUMBER(path.nonce, NONCE_MAX), TIME(path.seq), TIME(path.epoch), \
        TIME(path.end_ns), DUE(path.gone_ns), FLAG(path.is_leader)
// NOLINTEND(bugprone-macro-parentheses)

_Static_assert(LEASE_WAITS_MAX == 8, "the table below lists each wait");

// Omits the initial settings (config.params, config.value, config.enabled). The node table and the
// view's ranks have separate memory and are serialized separately below.
static const struct member of_engine[] = {
    NUMBER(config.nonce, NONCE_MAX),
    FLAG(config.locked),
    TIME(config.lease_ns),
    TIME(config.steady_lease_ns),
    FLAG(config.echoes),
    FLAG(config.lingers),
    NUMBER(config.takeover, TAKEOVER_SLOT),
    FLAG(config.has_roster),
    NUMBER(config.crowd, ENGINE_NODES_MAX),
    TIME(config.settle_ns),
    NUMBER(config.wish.prefer, PREFER_MAX),
    FLAG(config.wish.never),
    FLAG(config.wish.preempt),
    TIME(config.drain_ns),
    NUMBER(config.packet_max, MESSAGE_MAX_BYTES),
    NUMBER(config.view_max, MESSAGE_MAX_BYTES),
    PAST(now_ns),
    FLAG(self.enabled),
    VALUE(self.value),
    PARAMS(params),
    NUMBER(in_use.number, 0),
    FLAG(in_use.is_running),
    FLAG(in_use.is_shared),
    FLAG(in_use.told_locked),
    DUE(wake.armed_ns),
    TIME(wake.quiet_until_ns),
    TIME(wake.woke_until_ns),
    NUMBER(join.phase, PHASE_SILENT),
    FLAG(join.said_init),
    FLAG(join.spoke),
    FLAG(join.waits_for_pythons),
    FLAG(join.rival_starts),
    TIME(join.init_echoes),
    TIME(join.listen_start_ns),
    DUE(join.listen_end_ns),
    DUE(join.init_ns),
    DUE(join.ask_ns),
    TIME(join.rival_ns),
    DUE(own.due_ns),
    SENT(own.last),
    SENT(own.previous),
    NUMBER(own.contents, 0),
    NUMBER(own.slot, 0),
    FLAG(own.alone),
    DUE(say.vers_ns),
    DUE(say.introduce_ns),
    FLAG(say.introduce),
    FLAG(say.resigns),
    TIME(say.last_vers_ns),
    TIME(say.last_end_ns),
    NUMBER(told.slot, 0),
    NUMBER(told.good_nodes, 0),
    TIME(told.recover_ns),
    TIME(told.recovers),

    RING(turn.ring),
    RING(turn.before),
    TIME(turn.head.heard_ns),
    FLAG(turn.head.by_beacon),
    FLAG(turn.head.lone),
    FLAG(turn.head.in_time),
    FLAG(turn.head.again),
    NODE(turn.head.follower),
    NUMBER(turn.head.contents, 0),
    VALUE(turn.head.value),
    NUMBER(turn.slot, 0),
    DUE(turn.stands_ns),
    ENTRY(line.entry),
    ENTRY(line.entry_before),
    NODE(line.expected),
    FLAG(line.expects_surely),
    TIME(line.expected_by_ns),
    FLAG(line.lot_lost),
    NUMBER(hold.state, TURN_LEASE_RENEWING),
    NUMBER(hold.tag_slot, 0),
    DUE(hold.tag_end_ns),
    DUE(hold.pending_end_ns),
    TIME(hold.proof_ns),
    TIME(hold.said_ns),
    FLAG(hold.is_late),
    DUE(hold.prove_ns),
    DUE(hold.awake_ns),
    FLAG(hold.is_awake),
    FLAG(hold.may_inherit),
    FLAG(hold.is_heir),
    TIME(wait.came_ns),
    NODE(wait.last.who),
    TIME(wait.last.heard_ns),
    NODE(wait.before.who),
    TIME(wait.before.heard_ns),
    DUE(handover.since_ns),
    NODE(handover.heir),
    DUE(answer.at_ns),
    FLAG(answer.old),
    RING(answer.ring),
    VALUE(answer.value),
    PAST(answer.sent_ns),

    TIME(view.number),
    NUMBER(view.publisher_len, NAME_MAX_BYTES),
    MANY(struct engine, view.publisher, FORM_TEXT),
    FLAG(view.said),
    FLAG(view.said_settled),
    TIME(view.settled_ns),
    FLAG(view.none_noted),
    FLAG(view.is_wrong),
    NUMBER(places.count, MEMBERS_MAX),
    NUMBER(places.seen, 0),
    NUMBER(places.named, 0),
    DUE(index.end_ns),
    TIME(index.usable_ns),
    TIME(index.changed_ns),
    TIME(index.gave_up_ns),
    TIME(index.heard_ns),
    TIME(index.stale_until_ns),
    DUE(index.view_due_ns),
    NODE(index.view_of),
    FLAG(index.told_settling),
    TIME(publish.sent_ns),
    DUE(publish.due_ns),
    DUE(publish.answer_ns),
    FLAG(drain.was_settled),
    TIME(drain.settled_view),
    FLAG(drain.owes_unnamed),
    FLAG(drain.undrained),
    FLAG(drain.works_otherwise),
    DUE(drain.due_ns),
    TIME(drain.sent_ns),
    DUE(away.next_ns),

    NUMBER(lease.state, LEASE_STOPPING),
    TIME(lease.seq),
    TIME(lease.epoch),
    TIME(lease.first_epoch),
    TIME(lease.claimed_ns),
    FLAG(lease.is_forced),
    FLAG(lease.is_heir),
    TIME(lease.sent_ns),
    DUE(lease.send_ns),
    RENEWAL(lease.counted),
    RENEWAL(lease.oldest),
    RENEWAL(lease.newest),
    NODE(lease.confirmed_by),
    TIME(lease.confirmed_seq),
    TIME(lease.reported_ns),
    TIME(lease.reported_epoch),
    NODE(lease.successor),
    DUE(lease.confirm_by_ns),
    FLAG(lease.retains),
    WAIT(lease_waits.items[0]),
    WAIT(lease_waits.items[1]),
    WAIT(lease_waits.items[2]),
    WAIT(lease_waits.items[3]),
    WAIT(lease_waits.items[4]),
    WAIT(lease_waits.items[5]),
    WAIT(lease_waits.items[6]),
    WAIT(lease_waits.items[7]),
    TIME(lease_waits.overflow_ns),
    TIME(lease_waits.resumed_ns),
    TIME(lease_waits.missed_length_ns),
    TIME(lease_waits.length_ns),
    NODE(lease_waits.leader),
    NUMBER(lease_waits.leader_nonce, NONCE_MAX),
    TIME(lease_waits.leader_epoch),
    NODE(lease_waits.deputy),
    NODE(lease_waits.resumer),
    TIME(standby.blocked_ns),
    DUE(standby.spread_ns),
    TIME(standby.timer_ns),
    TIME(standby.inherit_by_ns),
    DUE(standby.wake_ns),
    DUE(standby.offer_ns),
    DUE(standby.relay_ns),
    TIME(standby.heard_seq),
    TIME(standby.heard_epoch),
    FLAG(standby.owes_answer),
    TIME(epoch.highest),
    TIME(epoch.of_beats),
    TIME(epoch.claimed),
    TIME(epoch.clock_offset_us),
    FLAG(older.all_use_lease),
    TIME(older.vers_ns),
    NODE(older.named),
    FLAG(older.is_sure),
    TIME(older.since_ns),
    TIME(older.told_ns),
    TIME(older.other_ns),
    DUE(older.report_ns),
    TIME(older.limit_ns),
    TIME(older.waits_end_ns),
};

#undef NUMBER
#undef TIME
#undef PAST
#undef FLAG
#define NUMBER(path, most) ONE(struct node, path, FORM_NUMBER, most, 0)
#define TIME(path) ONE(struct node, path, FORM_SIGNED, 0, 0)
#define PAST(path) ONE(struct node, path, FORM_SIGNED, 0, INT64_MIN)
#define FLAG(path) ONE(struct node, path, FORM_FLAG, 1, 0)

// Omits the fields that nodes_restore() recomputes.
static const struct member of_node[] = {
    TIME(seen_ns),
    NUMBER(ready, READY_NO),
    NUMBER(incarnation, 0),
    TIME(gone_ns),
    TIME(word_ns),
    FLAG(ours),
    FLAG(heard),
    FLAG(is_older),
    FLAG(gone),
    FLAG(keeps_turns),
    FLAG(has_left),
    FLAG(present),
    FLAG(member),
    FLAG(was_member),
    FLAG(timed_out),
    NUMBER(known_slot, 0),
    NUMBER(sent_slot, 0),
    NUMBER(missed, 0),
    TIME(came_ns),
    TIME(spoke_ns),
    TIME(told_ns),
    FLAG(is_before_time),
    TIME(deaf_ns),
    NUMBER(shares_set, 0),
    FLAG(is_away),
    PAST(hist_ns),
    NUMBER(place, MEMBERS_MAX),
    FLAG(seen),
    FLAG(denied),
    NUMBER(viewless, 0),
    NUMBER(wish.prefer, PREFER_MAX),
    FLAG(wish.never),
    FLAG(wish.preempt),
    TIME(back_by_ns),
    TIME(silent_ns),
    TIME(named_end_ns),
    NUMBER(lease_support, SUPPORT_YES),
    TIME(drained_view),
    TIME(owned_view),
};

enum {
    OF_ENGINE = sizeof of_engine / sizeof *of_engine,
    OF_NODE = sizeof of_node / sizeof *of_node,
};

static uint64_t hash_names(uint64_t hash, const struct member *members, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        hash = hash_mix(hash ^ name_hash(name_of(members[i].name)) ^ members[i].room);
    }
    return hash;
}

uint64_t checkpoint_format_hash(void)
{
    return hash_names(hash_names(0, of_engine, OF_ENGINE), of_node, OF_NODE);
}

// --- Varints -------------------------------------------------------------------------------------

// Numbers are LEB128 varints: seven bits per byte, lowest first; the last byte is below 128.
struct out {
    uint8_t *at, *end;
    bool is_full;
};

static void put_number(struct out *out, uint64_t number)
{
    bool is_last = false;
    while (!is_last && out->at < out->end) {
        is_last = number < 128;
        *out->at++ = (uint8_t)(is_last ? number : (number & 127) | 128);
        number >>= 7;
    }
    out->is_full |= !is_last;
}

static void put_text(struct out *out, const char *text, size_t len)
{
    if (len > (size_t)(out->end - out->at)) {
        out->is_full = true;
    } else {
        memcpy(out->at, text, len);
        out->at += len;
    }
}

struct in {
    const uint8_t *at, *end;
    bool is_bad;
};

static uint64_t take_number(struct in *in)
{
    uint64_t number = 0;
    bool is_last = false;
    for (int shift = 0; !is_last && shift < 64 && in->at < in->end; shift += 7) {
        number |= (uint64_t)(*in->at & 127) << shift;
        is_last = *in->at++ < 128;
    }
    in->is_bad |= !is_last;
    return number;
}

static const char *take_text(struct in *in, size_t len)
{
    const char *text = (const char *)in->at;
    if (len > (size_t)(in->end - in->at)) {
        in->is_bad = true;
        return NULL;
    }
    in->at += len;
    return text;
}

// Zigzag encoding, which keeps small negative numbers short.
static uint64_t fold(int64_t number)
{
    return ((uint64_t)number << 1) ^ (number < 0 ? UINT64_MAX : 0);
}

static int64_t unfold(uint64_t number)
{
    return (int64_t)((number >> 1) ^ ((number & 1) != 0 ? UINT64_MAX : 0));
}

// --- Fields --------------------------------------------------------------------------------------

static uint64_t load(const char *from, size_t size, bool is_signed)
{
    uint8_t small;
    uint16_t middle;
    uint32_t word;
    uint64_t number;
    switch (size) {
    case sizeof small:
        memcpy(&small, from, sizeof small);
        return small;
    case sizeof middle:
        memcpy(&middle, from, sizeof middle);
        return middle;
    case sizeof word:
        memcpy(&word, from, sizeof word);
        return is_signed ? (uint64_t)(int64_t)(int32_t)word : word;
    default:
        memcpy(&number, from, sizeof number);
        return number;
    }
}

// Returns false if the number does not fit into `size` bytes.
static bool store(char *to, size_t size, bool is_signed, uint64_t number)
{
    uint8_t small = (uint8_t)number;
    uint16_t middle = (uint16_t)number;
    uint32_t word = (uint32_t)number;
    switch (size) {
    case sizeof small:
        memcpy(to, &small, sizeof small);
        break;
    case sizeof middle:
        memcpy(to, &middle, sizeof middle);
        break;
    case sizeof word:
        memcpy(to, &word, sizeof word);
        break;
    default:
        memcpy(to, &number, sizeof number);
        break;
    }
    return load(to, size, is_signed) == number;
}

static void put_one(struct out *out, const char *from, const struct member *m)
{
    uint64_t number = load(from, m->size, m->form == FORM_SIGNED);
    if (m->form == FORM_SIGNED) {
        number = fold((int64_t)number);
    } else if (m->form == FORM_NODE) {
        number = fold((int32_t)number);
    }
    put_number(out, number);
}

static void put_members(struct out *out, const void *from, const struct member *members,
                        size_t count)
{
    uint64_t before = 0;
    for (const struct member *m = members; m < members + count && !out->is_full; m++) {
        const char *at = (const char *)from + m->offset;
        uint64_t there = m->room > 1 ? before : 1;
        if (m->form == FORM_TEXT) {
            put_text(out, at, (size_t)there);
            continue;
        }
        for (uint64_t i = 0; i < there; i++) {
            put_one(out, at + i * m->size, m);
        }
        before = load(at, m->size, false);
    }
}

// Reads one element and returns whether it is valid. `used` bounds node ids.
static bool take_one(struct in *in, char *to, const struct member *m, node_id used)
{
    uint64_t number = take_number(in);
    if (m->form == FORM_SIGNED) {
        int64_t time = unfold(number);
        return store(to, m->size, true, (uint64_t)time) &&
               ((time > INT64_MIN / 2 && time < INT64_MAX / 2) || time == m->other);
    }
    if (m->form == FORM_NODE) {
        node_id id = (node_id)unfold(number);
        return store(to, m->size, false, id) &&
               (id < used || id == NODE_ABSENT || id == NODE_UNKNOWN);
    }
    return store(to, m->size, false, number) && (m->most == 0 || number <= m->most);
}

static void take_members(struct in *in, void *to, const struct member *members, size_t count,
                         node_id used)
{
    uint64_t before = 0;
    for (const struct member *m = members; m < members + count && !in->is_bad; m++) {
        char *at = (char *)to + m->offset;
        uint64_t there = m->room > 1 ? before : 1;
        const char *text = m->form == FORM_TEXT ? take_text(in, (size_t)there) : NULL;
        if (text != NULL) {
            memcpy(at, text, (size_t)there);
        }
        for (uint64_t i = 0; m->form != FORM_TEXT && i < there && !in->is_bad; i++) {
            in->is_bad |= !take_one(in, at + i * m->size, m, used);
        }
        before = m->form != FORM_TEXT ? load(at, m->size, false) : 0;
    }
}

// --- Node table, least recently seen first -------------------------------------------------------

static void put_nodes(struct out *out, const struct nodes *nodes)
{
    put_number(out, nodes->capacity);
    put_number(out, nodes->used);
    put_number(out, nodes->count);
    for (node_id id = nodes->oldest; id != NODE_ABSENT && !out->is_full;
         id = nodes_get(nodes, id)->newer) {
        struct name name = nodes_name(nodes, id);
        put_number(out, id);
        put_number(out, name.len);
        put_text(out, name.text, name.len);
        put_members(out, nodes_get(nodes, id), of_node, OF_NODE);
    }
}

static void take_node(struct in *in, struct nodes *nodes)
{
    uint64_t id = take_number(in), len = take_number(in);
    struct name name = {NULL, len <= NAME_MAX_BYTES ? (size_t)len : 0};
    name.text = take_text(in, name.len);
    if (in->is_bad || !name_is_valid(name) || id >= nodes->used ||
        !nodes_restore(nodes, (node_id)id, name)) {
        in->is_bad = true;
        return;
    }
    take_members(in, nodes_get(nodes, (node_id)id), of_node, OF_NODE, nodes->used);
}

static void take_nodes(struct in *in, struct nodes *nodes, void *memory)
{
    uint64_t capacity = take_number(in), used = take_number(in), count = take_number(in);
    if (in->is_bad || capacity < ENGINE_NODES_MIN || capacity > ENGINE_NODES_MAX ||
        used > capacity || count > used) {
        in->is_bad = true;
        return;
    }
    nodes_init(nodes, memory, (uint32_t)capacity, (uint32_t)capacity);
    nodes->used = (node_id)used;
    for (uint64_t i = 0; i < count && !in->is_bad; i++) {
        take_node(in, nodes);
    }
    nodes_rebuild_free_list(nodes);
    in->is_bad |= nodes->free == SELF || nodes->used == SELF;
}

// --- Ranks of the view ---------------------------------------------------------------------------

static const struct member of_place = {.name = "place", .form = FORM_NODE, .size = sizeof(node_id)};

static void put_places(struct out *out, const struct engine *e)
{
    for (uint32_t i = 0; i < e->places.count; i++) {
        put_one(out, (const char *)&e->places.ids[i], &of_place);
    }
}

static void take_places(struct in *in, struct engine *e)
{
    in->is_bad |= e->places.count * sizeof(node_id) > ranks_bytes(e->nodes.room);
    for (uint32_t i = 0; i < e->places.count && !in->is_bad; i++) {
        in->is_bad |= !take_one(in, (char *)&e->places.ids[i], &of_place, e->nodes.used);
    }
}

// --- Whole checkpoint ----------------------------------------------------------------------------

size_t checkpoint_write(const struct engine *e, uint8_t *bytes, size_t size)
{
    struct out out = {.at = bytes, .end = bytes + size};
    put_nodes(&out, &e->nodes);
    put_members(&out, e, of_engine, OF_ENGINE);
    put_places(&out, e);
    return out.is_full ? 0 : (size_t)(out.at - bytes);
}

// Checks that each node's rank and the view's array of ids refer to each other.
static bool places_agree(const struct engine *e)
{
    uint32_t placed = 0;
    for (uint32_t rank = 0; rank < e->nodes.count; rank++) {
        node_id id = e->nodes.order[rank];
        uint16_t place = nodes_get(&e->nodes, id)->place;
        if (place > e->places.count || (place > 0 && e->places.ids[place - 1] != id)) {
            return false;
        }
        placed += place > 0;
    }
    for (uint32_t i = 0; i < e->places.count; i++) {
        placed -= e->places.ids[i] != NODE_ABSENT;
    }
    return placed == 0;
}

struct engine *checkpoint_read(void *memory, const uint8_t *bytes, size_t len,
                               uint32_t (*draw)(void *context), void *draw_context)
{
    struct engine *e = memory;
    struct in in = {.at = bytes, .end = bytes + len};
    char *tables = (char *)memory + engine_bytes(0);
    take_nodes(&in, &e->nodes, tables);
    e->places.ids = (node_id *)(tables + nodes_bytes(e->nodes.room));
    take_members(&in, e, of_engine, OF_ENGINE, e->nodes.used);
    take_places(&in, e);
    if (in.is_bad || in.at != in.end || params_validate(&e->params) != NULL || !places_agree(e)) {
        return NULL;
    }
    e->config.name = nodes_name(&e->nodes, SELF);
    e->config.capacity = e->nodes.capacity;
    e->config.draw = draw;
    e->config.draw_context = draw_context;
    return e;
}

int64_t checkpoint_time_ns(const struct engine *e)
{
    return e->now_ns;
}
