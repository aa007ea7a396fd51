/* The state of the model. All times are in ticks. */

#if defined(FAILOVER) || defined(SENTINEL) || defined(REPLACEMENT)
#define SERVERS 2
#else
#define SERVERS 1
#endif

#ifndef POLL_AGE
#define POLL_AGE 0
#endif

/* The number of the snapshot without keys. */
#define EMPTY 0
/* The age of a server that started long before any client. */
#define ANCIENT 100

#define graceOf(c) ((c) == 0 -> GRACE_0 : GRACE_1)
#define smaller(a, b) ((a) < (b) -> (a) : (b))
/* No rule tells greater ages apart. */
#define countUp(ticks) ticks = (ticks < LONGEST_GRACE -> ticks + 1 : ticks)

/* The numbers of two snapshots. */
typedef Data {
    int keys;
    int mark
};

#define isEmpty(data) (data.keys == EMPTY && data.mark == EMPTY)

inline copy(source, destination) {
    destination.keys = source.keys;
    destination.mark = source.mark
}

inline erase(data) {
    data.keys = EMPTY;
    data.mark = EMPTY
}

typedef Server {
    Data memory;
    Data disk;
    /* What INFO shows. */
    byte restarts;
    byte age = ANCIENT;
    byte evicted;
    bit wasPromoted;
    bit wasFlushed
};
Server servers[SERVERS];

#define runOf(s) (1 + (s) + SERVERS * servers[s].restarts)

byte losses;
bit hasFailedOver;
/* The server that has the address, or that most sentinels name. It is also their config-epoch. */
bit named;
byte sinceNamed;

#ifdef SENTINEL
#define isPrimary(s) ((s) == 0 || hasFailedOver)
#else
#define isPrimary(s) ((s) == named)
#endif

/* A claim is Asking if it is neither new nor queued. It is Granted while its client keeps the lock without working. */
mtype = { New, Asking, Waiting, Granted, Working, Done, GrantMessage, FlushMessage };

typedef Client {
    mtype phase = New;
    bit hasPlace;
    /* For how long it relies on its last confirmed request. */
    byte leaseLeft;
    /* Whether that request was sent on the present connection. */
    bit isLeaseFromHere;
    /* Whether the server may have made its grant after an eviction that the client does not know of. */
    bit grantNeedsCheck;

    bit primary;
    /* The client does not notice when the server closes the connection. */
    bit isOpen;

    /* Whether its check stands, and what it has learned from it. */
    bit isChecked;
    byte pauseLeft;
    byte checkedEvicted;
    byte checkedRun;
    /* For how long it has not heard from the server of that check. */
    byte silence
};
Client clients[CLIENTS];

chan messages[CLIENTS] = [4] of { mtype };

#define me clients[_pid]
/* The latest poll lets a client do the most. So each has polled at the last moment at which its primary was named. */
#define pollAge(c) (clients[c].primary == named -> 0 : sinceNamed)
#define isConnectedTo(c, s) (clients[c].isOpen && clients[c].primary == (s))

/* These last for one step. They are cleared afterwards, so that they do not multiply the states. */
byte request, caller, target, targetRun, subscribers, other;
int subject;
bit sendsPlace, sendsPause, sendsEvict, sendsEpoch;
byte reply, newHolders, lossAge, reportedRun, reportedEvicted, published[3];
bit isRefused;
mtype message;

inline clearStep() {
    request = 0;
    caller = 0;
    target = 0;
    targetRun = 0;
    subscribers = 0;
    sendsPlace = 0;
    sendsPause = 0;
    sendsEvict = 0;
    sendsEpoch = 0;
    reply = 0;
    newHolders = 0;
    lossAge = 0;
    reportedRun = 0;
    reportedEvicted = 0;
    isRefused = 0;
    message = 0;
    for (other : 0 .. 2) {
        published[other] = 0
    }
    other = 0
}
