/* A client that keeps the duties of docs/internals/redis-protocol.md. Each switch in flaws.py removes one of them. */

inline send(kind) {
    printf("client %d sends ", _pid);
    printRequest(kind);
    printf("\n");
    requests[_pid] ! kind, me.hasPlace, (me.backLeft > 0);
    me.awaited[me.unanswered] = kind;
    me.leaseIfConfirmed[me.unanswered] = (me.phase == Releasing -> 0 : LEASE);
    me.unanswered++
}

inline acquire(kind) {
    me.phase = Acquiring;
    send(kind)
}

inline start() {
#ifdef BATCHED
    acquire(BATCHED_ACQUIRE)
#else
    acquire(ACQUIRE)
#endif
}

inline release() {
    me.phase = Releasing;
    send((me.needsFullRelease -> RELEASE : BATCHED_RELEASE))
}

/* The body returns, or the caller gives up. A claim whose outcome is unknown is withdrawn. */
inline stop() {
    printf("client %d stops\n", _pid);
#ifdef BATCHED
    me.needsFullRelease = (me.phase != Holding);
#else
    me.needsFullRelease = true;
#endif
#ifdef NO_WITHDRAWAL
    me.phase = (me.phase == MustAcquire && !me.hasPlace -> Done : MustRelease);
#else
    me.phase = MustRelease;
#endif
    me.leaseLeft = 0;
    me.hasPlace = false
}

/* A grant that arrives after its deadline is asked for again. */
inline takeGrant() {
    if
    :: me.leaseLeft > 0 ->
        printf("client %d HOLDS the lock with token %d\n", _pid, token);
        me.phase = Holding;
        exclusion = (token == tokenOf[_pid])
    :: else -> me.phase = MustAcquire
    fi
}

inline readMessage() {
    printf("client %d reads `granted` with token %d\n", _pid, token);
    if
#ifndef MESSAGE_IS_HINT
    :: me.phase == Waiting ->
#ifdef LEASE_FROM_MESSAGE
        me.leaseLeft = LEASE;
#endif
        takeGrant()
#endif
    :: else
    fi
}

/* A lease is counted from the sending of the request that confirms it. */
#ifdef LEASE_FROM_REPLY
#define confirmedLease LEASE
#else
#define confirmedLease me.leaseIfConfirmed[0]
#endif

inline readReplyToClaim() {
    if
    :: reply == GRANTED ->
        me.leaseLeft = confirmedLease;
        takeGrant()
    :: reply == QUEUED ->
        me.leaseLeft = confirmedLease;
        me.hasPlace = true;
        me.phase = Waiting
    :: else ->
        me.hasPlace = (reply == PLACED);
        me.phase = MustAcquire
    fi
}

inline readReplyToRelease() {
    me.needsFullRelease = true;
    me.phase = (reply == YES -> Done : MustRelease)
}

inline readReply() {
    request = me.awaited[0];
    printf("client %d reads the reply ", _pid);
    printReply(reply);
    printf("\n");
    if
    :: (request == ACQUIRE || request == BATCHED_ACQUIRE) && me.phase == Acquiring -> readReplyToClaim()
    :: request == HEARTBEAT && me.phase == Waiting -> readReplyToClaim()
    :: request == RENEW && holds(_pid) -> me.leaseLeft = (reply == YES -> confirmedLease : 0)
    :: request == RELEASE || request == BATCHED_RELEASE -> readReplyToRelease()
    :: else
    fi;
    me.awaited[0] = me.awaited[1];
    me.awaited[1] = 0;
    me.leaseIfConfirmed[0] = me.leaseIfConfirmed[1];
    me.leaseIfConfirmed[1] = 0;
    me.unanswered--
}

inline read(connection) {
    connection ? reply, token;
    if
    :: reply == MESSAGE -> readMessage()
    :: else -> readReply()
    fi
}

/* Replies and messages are lost, but requests may still arrive. */
inline loseConnection() {
    printf("client %d loses its connection\n", _pid);
    breaks++;
    me.isConnected = false;
    me.unanswered = 0;
    me.awaited[0] = 0;
    me.awaited[1] = 0;
    me.leaseIfConfirmed[0] = 0;
    me.leaseIfConfirmed[1] = 0;
    do
    :: len(replies[_pid]) > 0 -> replies[_pid] ? _, _
    :: len(messages[_pid]) > 0 -> messages[_pid] ? _, _
    :: else -> break
    od;
    if
    :: me.phase == Acquiring -> me.phase = MustAcquire
    :: me.phase == Releasing ->
        me.phase = MustRelease;
        me.needsFullRelease = true
    :: else
    fi
}

/* The new connection ends the former one, whose requests then never arrive. */
inline reconnect() {
    printf("client %d reconnects\n", _pid);
    do
    :: len(requests[_pid]) > 0 ->
        requests[_pid] ? request, sendsPlace, sendsBack
#ifdef NO_CLIENT_KILL
        ; formerRequests[_pid] ! request, sendsPlace, sendsBack
#endif
    :: else -> break
    od;
    me.isConnected = true;
    me.backLeft = PAUSE;
    subscribers = subscribers | flag(_pid)
}
