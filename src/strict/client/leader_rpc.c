// SPDX-License-Identifier: MIT
// Sends requests to the leader, and serves them on the leader.
#include "leader_rpc.h"

#include "strict/number.h"
#include "strict/replica/raft_codec.h"

enum { QUESTION_BYTES = 18, REPLY_BYTES = 18 };

void asks_init(struct asks *a, struct member *member,
               void (*on_reply)(void *context, const struct reply *reply), void *context)
{
    *a = (struct asks){.member = member, .on_reply = on_reply, .context = context};
}

// --- Serving requests on the leader --------------------------------------------------------------

static void answer(struct asks *a, const struct asked *asked, enum raft_refusal refusal,
                   uint64_t index)
{
    struct reply reply = {asked->ask, asked->ticket, refusal, index};
    uint8_t bytes[REPLY_BYTES] = {(uint8_t)reply.ask, (uint8_t)refusal};
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    if (asked->from == member_id(a->member)) {
        a->on_reply(a->context, &reply);
        return;
    }
    number_put(bytes + 2, reply.ticket, 8);
    number_put(bytes + 10, reply.index, 8);
    wire_send(member_wire(a->member), asked->from, FRAME_TOLD, &body, 1);
}

static void keep(struct asks *a, struct asked asked)
{
    if (a->count == ASKS_MAX) {
        answer(a, &asked, RAFT_BUSY, 0);
        return;
    }
    a->list[a->count++] = asked;
}

static bool is_tagged(const struct asks *a)
{
    int64_t until_ns = raft_tagged_until_ns(member_raft(a->member));
    return until_ns != 0 && member_now_ns() < until_ns;
}

static void read_sure(struct asks *a, struct asked asked)
{
    asked.at = ++a->ticket;
    keep(a, asked);
    member_input(a->member, (struct raft_input){.type = RAFT_IN_READ, .ticket = asked.at});
}

static void change(struct asks *a, struct asked asked, const struct question *question)
{
    struct raft_input input = {.type = RAFT_IN_CHANGE, .change = {question->id, question->role}};
    enum raft_refusal refusal = member_input(a->member, input);
    if (refusal != RAFT_TAKEN) {
        answer(a, &asked, refusal, 0);
        return;
    }
    asked.at = raft_last(member_raft(a->member));
    keep(a, asked);
}

static void switch_version(struct asks *a, struct asked asked, uint32_t version)
{
    uint8_t command[16];
    size_t len = objects_command_version(command, sizeof command, version);
    enum raft_refusal refusal = member_propose(a->member, command, len, &asked.at);
    if (refusal == RAFT_TAKEN) {
        keep(a, asked);
    } else {
        answer(a, &asked, refusal, 0);
    }
}

static void serve(struct asks *a, uint64_t from, const struct question *question)
{
    struct asked asked = {question->ask, from, question->ticket, 0};
    if (!raft_leads(member_raft(a->member))) {
        answer(a, &asked, RAFT_NOT_LEADER, 0);
        return;
    }
    switch (question->ask) {
    case ASK_LEASE:
        if (is_tagged(a)) {
            answer(a, &asked, RAFT_TAKEN, member_applied(a->member));
            return;
        }
        read_sure(a, asked);
        return;
    case ASK_READ:
        read_sure(a, asked);
        return;
    case ASK_SIGN: {
        bool lives =
            is_tagged(a) && objects_sign(member_objects(a->member), question->id, member_now_ns());
        answer(a, &asked, lives ? RAFT_TAKEN : RAFT_NO_CHANGE, member_applied(a->member));
        return;
    }
    case ASK_CHANGE:
        change(a, asked, question);
        return;
    case ASK_TRANSFER: {
        struct raft_input input = {.type = RAFT_IN_TRANSFER, .id = question->id};
        answer(a, &asked, member_input(a->member, input), 0);
        return;
    }
    case ASK_VERSION:
        switch_version(a, asked, (uint32_t)question->id);
        return;
    case ASK_KINDS:
        return;
    }
}

// Responds to and removes all pending reads up to `ticket`.
static void answer_reads(struct asks *a, uint64_t ticket, enum raft_refusal refusal)
{
    for (uint32_t i = 0; i < a->count;) {
        struct asked asked = a->list[i];
        bool is_read = asked.ask == ASK_READ || asked.ask == ASK_LEASE;
        if (!is_read || asked.at > ticket) {
            i++;
            continue;
        }
        a->list[i] = a->list[--a->count];
        answer(a, &asked, refusal, member_applied(a->member));
    }
}

void asks_told(struct asks *a, const struct raft_effect *effect)
{
    if (effect->type == RAFT_READY) {
        answer_reads(a, effect->ticket, RAFT_TAKEN);
    } else if (effect->type == RAFT_UNREADY) {
        answer_reads(a, UINT64_MAX, RAFT_NOT_LEADER);
    }
}

void asks_round(struct asks *a)
{
    const struct raft *raft = member_raft(a->member);
    for (uint32_t i = 0; i < a->count;) {
        struct asked asked = a->list[i];
        bool is_over = raft_committed(raft) >= asked.at;
        bool is_entry = asked.ask == ASK_CHANGE || asked.ask == ASK_VERSION;
        if (!is_entry || (!is_over && raft_leads(raft))) {
            i++;
            continue;
        }
        a->list[i] = a->list[--a->count];
        answer(a, &asked, is_over ? RAFT_TAKEN : RAFT_NOT_LEADER, asked.at);
    }
}

// --- Sending requests and receiving frames -------------------------------------------------------

bool asks_send(struct asks *a, const struct question *question)
{
    const struct raft *raft = member_raft(a->member);
    uint8_t bytes[QUESTION_BYTES] = {(uint8_t)question->ask, (uint8_t)question->role};
    if (raft_leads(raft)) {
        serve(a, member_id(a->member), question);
        return true;
    }
    number_put(bytes + 2, question->ticket, 8);
    number_put(bytes + 10, question->id, 8);
    uv_buf_t body = uv_buf_init((char *)bytes, sizeof bytes);
    return raft_leader(raft) != 0 &&
           wire_send(member_wire(a->member), raft_leader(raft), FRAME_ASK, &body, 1);
}

bool asks_hear_question(struct asks *a, uint64_t from, const uint8_t *body, size_t len)
{
    if (len != QUESTION_BYTES || body[0] >= ASK_KINDS || body[1] > RAFT_NO_MEMBER) {
        return false;
    }
    serve(a, from,
          &(struct question){.ask = (enum ask)body[0],
                             .role = (enum raft_role)body[1],
                             .ticket = number_get(body + 2, 8),
                             .id = number_get(body + 10, 8)});
    return true;
}

bool asks_hear_reply(struct asks *a, const uint8_t *body, size_t len)
{
    if (len != REPLY_BYTES || body[0] >= ASK_KINDS || body[1] > RAFT_LAST_VOTER) {
        return false;
    }
    a->on_reply(a->context, &(struct reply){.ask = (enum ask)body[0],
                                            .refusal = (enum raft_refusal)body[1],
                                            .ticket = number_get(body + 2, 8),
                                            .index = number_get(body + 10, 8)});
    return true;
}
