/* What happens to the servers, and the passing of time. */

inline ageSnapshot(number) {
    if
    :: number != EMPTY -> apply(number)
    :: else
    fi
}

inline passTick() {
    printf("time passes\n");
#ifdef SENTINEL
    if
    :: named == 1 -> countUp(sinceNamed)
    :: else
    fi;
#endif
    request = TICK;
    for (target : 0 .. SERVERS - 1) {
        countUp(servers[target].age);
        ageSnapshot(servers[target].memory.keys);
        ageSnapshot(servers[target].memory.mark);
        /* Expiries are absolute times, so keys get older on a disk too. */
        ageSnapshot(servers[target].disk.keys);
        ageSnapshot(servers[target].disk.mark)
    }
    for (other : 0 .. CLIENTS - 1) {
        countDown(clients[other].leaseLeft);
        countDown(clients[other].pauseLeft);
        clients[other].isLeaseFromHere = (clients[other].isLeaseFromHere && clients[other].leaseLeft > 0);
        if
        :: clients[other].checkedRun != 0 -> countUp(clients[other].silence)
        :: else
        fi;
        if
        :: clients[other].phase == Working && (clients[other].leaseLeft == 0 || hasPollExpired(other)) -> finish(other)
        :: else
        fi
    }
}

inline closeConnections(s) {
    for (other : 0 .. CLIENTS - 1) {
        clients[other].isOpen = (clients[other].isOpen && clients[other].primary != s)
    }
}

/* After the last loss no disk is read, so their contents must not multiply the states. */
inline countLoss() {
    losses++;
    for (other : 0 .. SERVERS - 1) {
        if
        :: losses == LOSSES -> erase(servers[other].disk)
        :: else
        fi
    }
}

inline save(s) {
    printf("server %d: saves a snapshot\n", s);
    copy(servers[s].memory, servers[s].disk)
}

inline forgetHistory(s) {
    servers[s].age = 0;
    servers[s].evicted = 0;
    servers[s].wasPromoted = false;
    servers[s].wasFlushed = false;
    closeConnections(s)
}

inline restart(s) {
    servers[s].restarts++;
    forgetHistory(s);
    countLoss()
}

inline restartEmpty(s) {
    printf("server %d: restarts empty\n", s);
    erase(servers[s].memory);
    restart(s)
}

inline restartWithAllData(s) {
    printf("server %d: restarts with all its data\n", s);
    restart(s)
}

inline restartFromSnapshot(s) {
    printf("server %d: restarts from its snapshot\n", s);
    copy(servers[s].disk, servers[s].memory);
    restart(s)
}

inline flush(s) {
    printf("server %d: is flushed\n", s);
    erase(servers[s].memory);
    servers[s].wasFlushed = true;
    for (other : 0 .. CLIENTS - 1) {
        if
        :: isConnectedTo(other, s) -> messages[other] ! FlushMessage
        :: else
        fi
    }
    countLoss()
}

/* If the key does not exist, this stands for the eviction of another application's key. */
inline evict(s, kind) {
    request = kind;
    if
    :: request == EVICT_LOCK -> printf("server %d: evicts the lock\n", s)
    :: request == EVICT_QUEUE -> printf("server %d: evicts the queue\n", s)
    :: else -> printf("server %d: evicts the hash\n", s)
    fi;
    apply(servers[s].memory.keys);
    servers[s].evicted++;
    countLoss()
}

inline evictMark(s) {
    printf("server %d: evicts the mark\n", s);
    servers[s].memory.mark = EMPTY;
    servers[s].evicted++;
    countLoss()
}

/* Only the last copy before a promotion matters, so a run has one. */
inline replicate() {
    printf("server 1: copies server 0\n");
    copy(servers[0].memory, servers[1].memory)
}

inline moveAddress() {
    printf("server 1: takes over the address\n");
    named = 1;
    erase(servers[0].memory);
    erase(servers[0].disk);
    forgetHistory(0)
}

inline promote() {
    printf("server 1: is promoted\n");
    hasFailedOver = true;
    servers[1].wasPromoted = true
}

inline nameReplica() {
    printf("sentinels: most name server 1\n");
    named = 1
}

#define haveAllChecked (clients[0].checkedRun != 0 && clients[1].checkedRun != 0)

inline replace() {
    hasFailedOver = true;
    moveAddress()
}
