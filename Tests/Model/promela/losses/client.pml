/* A client that keeps the rules of the restart grace. Each switch in flaws.py removes one of them. */

#define grace graceOf(_pid)
#define hasPassed (me.isChecked && me.pauseLeft == 0)

#ifdef EVICTIONS
#define canEvict true
#else
#define canEvict false
#endif

/* A holder relies on any lease for only one grace. */
#ifdef LEASE_IN_FULL
#define reliance LEASE
#else
#define reliance smaller(LEASE, grace)
#endif

#if defined(SENTINEL) && !defined(NO_POLL_DEADLINE)
#define hasPollExpired(c) (pollAge(c) >= graceOf(c))
#else
#define hasPollExpired(c) false
#endif

/* A holder can move to the new primary and renew there, while its lease ends on the former one, which then grants the lock
 * again. So the poll with which work starts must be recent. */
#if defined(SENTINEL) && defined(START_WITH_OLD_POLL)
#define isPollRecent (pollAge(_pid) < grace)
#elif defined(SENTINEL)
#define isPollRecent (pollAge(_pid) <= POLL_AGE)
#else
#define isPollRecent true
#endif

#ifdef WORK_IN_PAUSE
#define isPauseOver true
#else
#define isPauseOver hasPassed
#endif

#define hasUsableGrant (me.phase == Granted && me.leaseLeft > 0 && me.isLeaseFromHere && !me.grantNeedsCheck)
#define mayStartWork (hasUsableGrant && isPauseOver && isPollRecent)

inline dropMessages(c) {
    do
    :: len(messages[c]) > 0 -> messages[c] ? _
    :: else -> break
    od
}

inline dropCheck(c) {
    clients[c].isChecked = false;
    clients[c].pauseLeft = 0;
    clients[c].checkedEvicted = 0
}

inline dropConnection(c) {
    dropMessages(c);
    dropCheck(c);
    clients[c].isOpen = false;
    clients[c].isLeaseFromHere = false
}

/* A server that no client can reach must not multiply the states. */
inline forgetFormerPrimary() {
    if
    :: clients[0].primary == 1 && clients[1].primary == 1 ->
        erase(servers[0].memory);
        erase(servers[0].disk)
    :: else
    fi
}

inline finish(c) {
    printf("client %d stops\n", c);
    dropConnection(c);
    clients[c].phase = Done
}

inline moveToNewPrimary() {
    printf("client %d polls: most sentinels name server %d\n", _pid, named);
#ifndef MOVE_WITH_SHORT_LEASE
    /* The former primary must keep the lock until no client starts work there any more. */
    me.leaseLeft = (me.leaseLeft > POLL_AGE -> me.leaseLeft : 0);
#endif
#ifndef POLL_EXTENDS_LEASE
    me.leaseLeft = smaller(me.leaseLeft, grace - smaller(pollAge(_pid), grace));
#endif
    dropConnection(_pid);
    me.primary = named;
    forgetFormerPrimary();
    if
    :: me.phase == Working && me.leaseLeft == 0 -> finish(_pid)
    :: else
    fi
}

inline readFlushMessage() {
    printf("client %d hears of the flush\n", _pid);
#ifndef FLUSH_MESSAGE_IGNORED
    dropCheck(_pid)
#endif
}

inline readMessage() {
    messages[_pid] ? message;
    if
    :: message == FlushMessage -> readFlushMessage()
    :: message == GrantMessage && me.phase == Waiting ->
        printf("client %d reads `granted`\n", _pid);
        me.phase = Granted;
        me.hasPlace = false;
#ifndef MESSAGE_NEEDS_NO_CHECK
        me.grantNeedsCheck = canEvict
#endif
    :: else
    fi
}

/* Messages come before the reply, which is newer than any `granted` among them. */
inline send(kind) {
    request = kind;
    caller = _pid;
    target = me.primary;
    printf("client %d sends ", _pid);
    printRequest(request);
    printf(" to server %d\n", target);
    serve();
    checkGrants();
    do
    :: messages[_pid] ? [FlushMessage] ->
        messages[_pid] ? _;
        readFlushMessage()
    :: messages[_pid] ? [GrantMessage] -> messages[_pid] ? _
    :: else -> break
    od;
    me.silence = 0
}

inline check() {
    send(CHECK);
    me.isChecked = true;
    me.pauseLeft = grace - smaller(lossAge, grace);
    me.checkedEvicted = reportedEvicted;
    me.grantNeedsCheck = false;
#ifdef REPLACEMENT
    /* Elsewhere a client sends no RUN, as a new one would. That can only lead to fewer pauses. */
    me.checkedRun = reportedRun;
#endif
    printf("client %d pauses for %d ticks\n", _pid, me.pauseLeft)
}

inline connect() {
    dropConnection(_pid);
#ifdef SENTINEL
    sendsEpoch = true;
#else
    me.primary = named;
#endif
    printf("client %d connects to server %d\n", _pid, me.primary);
    me.isOpen = true;
    check()
}

inline addConditions() {
    sendsPause = !hasPassed;
    sendsEvict = (hasPassed && canEvict)
}

inline confirmLease() {
    me.leaseLeft = reliance;
    me.isLeaseFromHere = true
}

inline dropLease() {
    me.leaseLeft = 0;
    me.isLeaseFromHere = false
}

/* `evict` stops new grants only. A repeated claim also gets one that another client has handed over since an eviction, and
 * only the reply to a heartbeat then has HANDS. */
#ifdef REPEATED_CLAIM_NEEDS_NO_CHECK
#define provesNoEviction sendsEvict
#else
#define provesNoEviction (sendsEvict && (me.phase == New || request == HEARTBEAT))
#endif

inline claim(kind) {
    sendsPlace = me.hasPlace;
    addConditions();
    send(kind);
    printf("client %d reads the reply ", _pid);
    printReply(reply);
    printf("\n");
#ifndef REFUSAL_IGNORED
    if
    :: isRefused && !sendsPause -> dropCheck(_pid)
    :: else
    fi;
#endif
    me.grantNeedsCheck = (reply == GRANTED && canEvict && !provesNoEviction);
    if
    :: reply == GRANTED ->
        me.phase = Granted;
        me.hasPlace = false;
        confirmLease()
    :: reply == QUEUED ->
        me.phase = Waiting;
        me.hasPlace = true;
        confirmLease()
    :: else ->
        me.phase = Asking;
        me.hasPlace = (reply == PLACED)
    fi
}

inline renew() {
    send(RENEW);
    if
    :: reply == YES -> confirmLease()
    :: reply == NO && me.phase == Working -> finish(_pid)
    :: else ->
        printf("client %d has lost its grant\n", _pid);
        me.phase = Asking;
        me.grantNeedsCheck = false;
        dropLease()
    fi
}

inline release() {
#ifndef RELEASE_WITHOUT_PAUSE
    addConditions();
#endif
    send(RELEASE);
    finish(_pid)
}

inline startWork() {
    printf("client %d WORKS\n", _pid);
    me.phase = Working;
    checkExclusion()
}
