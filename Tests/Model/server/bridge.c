// Connects Spin's search to Redis, which runs step.lua. A step depends only on its question, so each distinct question is
// sent once. MODEL_SOCKET is the server's socket, and MODEL_STEP the SHA-1 of the loaded script.

#include "bridge.h"

#include <hiredis/hiredis.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

// After its snapshot, a question or an answer has only bytes.
enum {
    question_bytes = offsetof(struct question, evicted) + 1 - offsetof(struct question, request),
    answer_bytes = offsetof(struct answer, evicted) + 1 - offsetof(struct answer, reply),
};

// A hash table with linear probing. A free slot has the request 0.
static struct slot {
    struct question question;
    struct answer answer;
} *slots;
static size_t slot_count, used_slots;

static void fail(const char *reason) {
    fprintf(stderr, "the model's server has failed: %s\n", reason);
    exit(2);
}

static const unsigned char *bytes_of(const struct question *question) {
    return (const unsigned char *)question + offsetof(struct question, request);
}

static int is_same(const struct question *one, const struct question *other) {
    return one->snapshot == other->snapshot && memcmp(bytes_of(one), bytes_of(other), question_bytes) == 0;
}

static struct slot *slot_of(const struct question *question) {
    uint64_t hash = question->snapshot;
    for (int index = 0; index < question_bytes; index++) {
        hash = (hash + bytes_of(question)[index]) * 0x9e3779b97f4a7c15u;
    }
    size_t index = (hash >> 32) % slot_count;
    while (slots[index].question.request != 0 && !is_same(&slots[index].question, question)) {
        index = (index + 1) % slot_count;
    }
    return &slots[index];
}

static void grow_table(void) {
    struct slot *former = slots;
    size_t former_count = slot_count;
    slot_count = former ? 2 * former_count : 4096;
    slots = calloc(slot_count, sizeof(struct slot));
    if (!slots) fail("out of memory");
    for (size_t index = 0; index < former_count; index++) {
        if (former[index].question.request != 0) *slot_of(&former[index].question) = former[index];
    }
    free(former);
}

static struct answer run_step(struct question question) {
    static redisContext *server;
    if (!server) server = redisConnectUnix(getenv("MODEL_SOCKET"));
    if (!server) fail("out of memory");
    redisReply *reply = redisCommand(
        server, "EVALSHA %s 0 %d %b", getenv("MODEL_STEP"), question.snapshot, bytes_of(&question), (size_t)question_bytes);
    if (!reply) fail(server->errstr);
    if (reply->type == REDIS_REPLY_ERROR) fail(reply->str);
    if (reply->type != REDIS_REPLY_ARRAY || reply->elements != 1 + answer_bytes) fail("the answer is malformed");

    struct answer answer = {.snapshot = reply->element[0]->integer};
    unsigned char *bytes = (unsigned char *)&answer + offsetof(struct answer, reply);
    for (int index = 0; index < answer_bytes; index++) {
        bytes[index] = reply->element[1 + index]->integer;
    }
    freeReplyObject(reply);
    return answer;
}

const struct answer *ask_server(struct question question) {
    if (2 * used_slots >= slot_count) grow_table();
    struct slot *slot = slot_of(&question);
    if (slot->question.request == 0) {
        used_slots++;
        slot->question = question;
        slot->answer = run_step(question);
    }
    return &slot->answer;
}
