/* What both models share. */

c_decl {
    \#include "bridge.h"
}

/* Requests and replies. The files in server/ use the same numbers. */
#define ACQUIRE 1
#define HEARTBEAT 2
#define RENEW 3
#define RELEASE 4
#define BATCHED_ACQUIRE 5
#define BATCHED_RELEASE 6
#define CHECK 7

/* What happens to a server's keys without a request. */
#define TICK 8
#define EVICT_LOCK 9
#define EVICT_QUEUE 10
#define EVICT_CLIENTS 11

#define GRANTED 1
#define QUEUED 2
#define YES 3
#define NO 4
/* A batched claim was not granted, and got a place to join the queue at. */
#define PLACED 5
/* Not a reply, but the message `granted`. */
#define MESSAGE 6

#define flag(c) (1 << (c))
#define has(set, c) (((set) >> (c)) & 1)
#define isWriter(c) has(WRITERS, c)
#define isReader(c) has(READERS, c)
#define isSameMode(a, b) (isWriter(a) == isWriter(b) && isReader(a) == isReader(b))
#define countDown(ticks) ticks = (ticks > 0 -> ticks - 1 : 0)

inline printRequest(kind) {
    if
    :: kind == ACQUIRE -> printf("acquire")
    :: kind == HEARTBEAT -> printf("heartbeat")
    :: kind == RENEW -> printf("renew")
    :: kind == RELEASE -> printf("release")
    :: kind == BATCHED_ACQUIRE -> printf("batched acquire")
    :: kind == BATCHED_RELEASE -> printf("batched release")
    :: else -> printf("mark")
    fi
}

inline printReply(kind) {
    if
    :: kind == GRANTED -> printf("granted")
    :: kind == QUEUED -> printf("queued")
    :: kind == YES -> printf("yes")
    :: kind == NO -> printf("no")
    :: else -> printf("placed")
    fi
}
