/* The state of the model. */

/* In ticks. server/time.lua has their length. */
#define LEASE 2
#define PAUSE 2

#define isSlow(c) has(SLOW, c)

mtype = { New, MustAcquire, Acquiring, Waiting, Holding, MustRelease, Releasing, Done };

typedef Client {
    mtype phase = New;
    /* Ticks until the lease's deadline. */
    byte leaseLeft;
    /* The requests without a reply: their number, their kinds, and the rest of a lease that started when each was sent. */
    byte unanswered;
    byte awaited[2];
    byte leaseIfConfirmed[2];
    bit isConnected = 1;
    /* Whether it knows its QUEUED. */
    bit hasPlace;
    /* Whether its next release must use the script `release`. */
    bit needsFullRelease;
    /* For how many ticks it still adds `back` to its requests. */
    byte backLeft
};
Client clients[CLIENTS];

#define me clients[_pid]
#define holds(c) (clients[c].phase == Holding && clients[c].leaseLeft > 0)

/* The kind, whether it has a QUEUED, and whether it has `back`. */
chan requests[CLIENTS] = [2] of { byte, bit, bit };
#ifdef NO_CLIENT_KILL
chan formerRequests[CLIENTS] = [2] of { byte, bit, bit };
#endif

/* The kind, and a token. */
chan replies[CLIENTS] = [6] of { byte, byte };
#ifdef TWO_CONNECTIONS
chan messages[CLIENTS] = [4] of { byte, byte };
#else
#define messages replies
#endif

byte breaks;

/* The server's keys, as the number of a snapshot. */
int snapshot;
/* A bit for each client that the server sees as subscribed. */
byte subscribers = 7;

/* What the snapshot says. Tokens are counted from 1. */
byte tokenOf[3];
/* A bit for each claim that holds the lock, is in the queue, or has a heartbeat. */
byte known;
bit isPaused;
/* The highest token so far. */
byte issued;

/* These last for one step. They are cleared afterwards, so that they do not multiply the states. */
byte request, reply, token, caller, other, count;
bit sendsPlace, sendsBack, isInBatch;
byte formerTokenOf[3], published[3];

inline clearStep() {
    request = 0;
    reply = 0;
    token = 0;
    caller = 0;
    count = 0;
    sendsPlace = 0;
    sendsBack = 0;
    isInBatch = 0;
    for (other : 0 .. 2) {
        formerTokenOf[other] = 0;
        published[other] = 0
    }
    other = 0
}
