// Connects Spin's search to Redis, which runs step.lua. A step depends only on its question, so each distinct question is
// sent once. MODEL_SOCKET is the server's socket, and MODEL_STEP the SHA-1 of the loaded script.

#include "bridge.h"

#include <hiredis/hiredis.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

enum { slot_bits = 24, slot_count = 1 << slot_bits, answer_length = 11 };

// A hash table with linear probing. No question has the key 0, since requests are counted from 1.
static struct slot {
    uint64_t key;
    struct answer answer;
} slots[slot_count];
static long used_slots;

static void fail(const char *reason) {
    fprintf(stderr, "the model's server has failed: %s\n", reason);
    exit(2);
}

static uint64_t key_of(struct question question) {
    uint64_t flags = question.sends_place | question.sends_back << 1 | question.is_in_batch << 2;
    return (uint64_t)question.snapshot << 32 | question.request << 24 | question.client << 16 | question.subscribers << 8 | flags;
}

static struct slot *slot_of(uint64_t key) {
    // Fibonacci hashing.
    uint64_t index = key * 0x9e3779b97f4a7c15u >> (64 - slot_bits);
    while (slots[index].key != 0 && slots[index].key != key) index = (index + 1) % slot_count;
    return &slots[index];
}

static struct answer run_step(struct question question) {
    static redisContext *server;
    if (!server) server = redisConnectUnix(getenv("MODEL_SOCKET"));
    if (!server) fail("out of memory");
    redisReply *reply = redisCommand(
        server, "EVALSHA %s 0 %d %d %d %d %d %d %d", getenv("MODEL_STEP"), question.snapshot, question.request, question.client,
        question.sends_place, question.sends_back, question.is_in_batch, question.subscribers);
    if (!reply) fail(server->errstr);
    if (reply->type == REDIS_REPLY_ERROR) fail(reply->str);
    if (reply->type != REDIS_REPLY_ARRAY || reply->elements != answer_length) fail("the answer is malformed");

    struct answer answer = {
        .snapshot = reply->element[0]->integer,
        .reply = reply->element[1]->integer,
        .token = reply->element[2]->integer,
        .known = reply->element[3]->integer,
        .is_paused = reply->element[4]->integer,
    };
    for (int client = 0; client < 3; client++) {
        answer.token_of[client] = reply->element[5 + client]->integer;
        answer.published[client] = reply->element[8 + client]->integer;
    }
    freeReplyObject(reply);
    return answer;
}

const struct answer *ask_server(struct question question) {
    uint64_t key = key_of(question);
    struct slot *slot = slot_of(key);
    if (slot->key == 0) {
        used_slots++;
        if (used_slots > slot_count / 2) fail("too many distinct steps");
        slot->key = key;
        slot->answer = run_step(question);
    }
    return &slot->answer;
}
