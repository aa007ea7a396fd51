/* What must hold after every step. Each property has a variable, whose name Spin prints when it fails. */

bit exclusion = 1;
bit increasing_tokens = 1;
bit no_leak = 1;
bit order_of_waiters = 1;
bit hand_over = 1;

/* The order of waiters is tracked here, from requests and replies alone, and never read from the server's queue. */

/* A bit for each claim that the server has queued, and that has not been granted or withdrawn since. */
byte waiters;
/* A bit for each claim that has reached the server. */
byte arrived;
/* For each claim: the waiters that were queued when its first request arrived. */
byte earlier[CLIENTS];
/* For how many ticks each waiter counts as alive without another heartbeat. */
byte aliveLeft[CLIENTS];

#define liveWaiter(c) (has(waiters, c) && aliveLeft[c] > 0 -> flag(c) : 0)
#define liveWaiters (liveWaiter(0) | liveWaiter(1) | liveWaiter(CLIENTS - 1))
#define isNewHolder(c) (tokenOf[c] != 0 && tokenOf[c] != formerTokenOf[c])

#define holder(c) (tokenOf[c] != 0 -> flag(c) : 0)
#define holders (holder(0) | holder(1) | holder(2))
#define holderCount ((tokenOf[0] != 0) + (tokenOf[1] != 0) + (tokenOf[2] != 0))
/* Whether only readers hold the lock, or only claims for permits. Both are true of a free lock. */
#define hasOnlyReaders ((holders & ~READERS) == 0)
#define hasOnlyPermits ((holders & (READERS | WRITERS)) == 0)
/* Whether a claim could be granted beside the present holders. */
#define fits(c) (isWriter(c) -> holders == 0 : (isReader(c) -> hasOnlyReaders : hasOnlyPermits && holderCount < PERMITS))
#define isBlockedWaiter(c) (liveWaiter(c) != 0 && !fits(c))
#define hasBlockedWaiter (isBlockedWaiter(0) || isBlockedWaiter(1) || isBlockedWaiter(CLIENTS - 1))

inline forgetWaiter(c) {
    waiters = waiters & ~flag(c);
    aliveLeft[c] = 0;
    for (count : 0 .. CLIENTS - 1) {
        earlier[count] = earlier[count] & ~flag(c)
    }
}

/* Called before the server runs a request. */
inline noteRequest() {
    if
    :: !has(arrived, caller) ->
        arrived = arrived | flag(caller);
        earlier[caller] = waiters
    :: else
    fi;
    if
    :: request == RELEASE -> forgetWaiter(caller)
    /* A waiter that was skipped needs its QUEUED to regain its place. */
    :: request == ACQUIRE && !sendsPlace && aliveLeft[caller] == 0 -> forgetWaiter(caller)
    :: else
    fi
}

/* Called after the server has run a request. */
inline checkGrants() {
    if
    :: reply == QUEUED ->
        waiters = waiters | flag(caller);
        aliveLeft[caller] = (has(subscribers, caller) -> LEASE : 0)
    :: else
    fi;
    /* Readers and permits can be granted together, so all of them leave the queue before any is judged. */
    for (other : 0 .. CLIENTS - 1) {
        if
        :: isNewHolder(other) -> forgetWaiter(other)
        :: else
        fi
    }
    count = issued;
    for (other : 0 .. CLIENTS - 1) {
        if
        :: isNewHolder(other) ->
            increasing_tokens = increasing_tokens && tokenOf[other] > count;
            increasing_tokens = increasing_tokens && tokenOf[other] != tokenOf[(other + 1) % CLIENTS];
            order_of_waiters = order_of_waiters && (earlier[other] & liveWaiters) == 0;
            issued = (tokenOf[other] > issued -> tokenOf[other] : issued)
        :: else
        fi
    }
    /* A release or a withdrawal must not leave live waiters that all fit, except in the pause after an outage. */
    if
    :: (request == RELEASE || request == BATCHED_RELEASE && reply == YES) && !isPaused ->
        hand_over = (liveWaiters == 0 || hasBlockedWaiter)
    :: else
    fi
}

/* The server's holders are compatible, and a client before its deadline is one of them. */
inline checkExclusion() {
    exclusion = exclusion && (holderCount <= 1 || hasOnlyReaders || hasOnlyPermits && holderCount <= PERMITS);
    for (other : 0 .. CLIENTS - 1) {
        exclusion = exclusion && !(holds(other) && tokenOf[other] == 0)
    }
}

/* Once a release is confirmed, the server has nothing of that claim. */
inline checkLeaks() {
    for (other : 0 .. CLIENTS - 1) {
        no_leak = no_leak && !(clients[other].phase == Done && has(known, other))
    }
}

inline finishStep() {
    checkExclusion();
    checkLeaks();
    assert(exclusion);
    assert(increasing_tokens);
    assert(no_leak);
#ifndef ONE_MICROSECOND
    /* A place is a time, so the queue cannot restore the order of claims that arrived in the same microsecond. */
    assert(order_of_waiters);
#endif
    assert(hand_over);
    clearStep()
}
