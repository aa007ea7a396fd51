/* Two clients of one lock on Redis servers that lose data.
 *
 * A request and its reply are one step here; the model of the queue delays them. Messages can be read late. A client can
 * stall for any time between its steps, which also stands for a crash or a partition. It can check its server at any time.
 *
 * bounds.py defines the bounds:
 *   CLIENTS, WRITERS, READERS         as in the model of the queue
 *   GRACE_0, GRACE_1, LONGEST_GRACE   the clients' restart graces, in ticks
 *   LEASE         in ticks
 *   LOSSES        how many restarts, flushes and evictions a run has
 *   RESTARTS      a server restarts, empty or with all its data
 *   SNAPSHOTS     a server restarts, empty or from a snapshot of any age
 *   FLUSHES       a server is flushed
 *   EVICTIONS     a server evicts any one key
 *   FAILOVER      a replica that may lack any recent writes takes over the address of the primary, which stops
 *   SENTINEL      such a replica is promoted, and most sentinels name it later. The former primary goes on
 *   REPLACEMENT   an old, empty server takes over the address, once every client has checked the former one
 *   STRANGER      another client, without a grace, lets the server hand the lock over at any time
 *   POLL_AGE      how many ticks old the poll may be with which a client starts work; 0 unless defined
 */

#include "protocol.pml"
#include "state.pml"
#include "properties.pml"
#include "server.pml"
#include "client.pml"
#include "faults.pml"

/* A run ends when only one client is left. */
#define isRunning (clients[0].phase != Done && clients[1].phase != Done)
#define maySend (isRunning && me.isOpen)

/* Clients that are alike claim in the order of their numbers. Other orders only mirror these runs. */
#define areAlike (isSameMode(0, 1) && GRACE_0 == GRACE_1)
#define mayClaim (maySend && !(_pid == 1 && areAlike && clients[0].phase == New))

#define hasLiveGrant ((me.phase == Granted || me.phase == Working) && me.leaseLeft > 0)

active [CLIENTS] proctype client() {
    do
    :: d_step { isRunning && !me.isOpen -> connect(); finishStep() }
    :: d_step { maySend -> check(); finishStep() }
#ifdef SENTINEL
    :: d_step { isRunning && me.primary != named -> moveToNewPrimary(); finishStep() }
#endif

    :: d_step { mayClaim && me.phase == New -> claim(BATCHED_ACQUIRE); finishStep() }
    :: d_step { mayClaim && me.phase != Working && !hasLiveGrant -> claim(ACQUIRE); finishStep() }
    :: d_step { maySend && me.phase == Waiting -> claim(HEARTBEAT); finishStep() }
    :: d_step { maySend && hasLiveGrant -> renew(); finishStep() }
    :: d_step { maySend && me.phase != New -> release(); finishStep() }

    :: d_step { isRunning && len(messages[_pid]) > 0 -> readMessage(); finishStep() }
    :: d_step { isRunning && mayStartWork -> startWork(); finishStep() }
    od
}

#define mayFailOver (isRunning && !hasFailedOver)

active proctype world() {
    do
    :: d_step { isRunning -> passTick(); finishStep() }
#ifdef STRANGER
    :: d_step { isRunning -> handOverForStranger(); finishStep() }
#endif

#ifdef FAILOVER
    :: d_step { mayFailOver && isEmpty(servers[1].memory) -> replicate() }
    :: d_step { mayFailOver -> promote(); moveAddress(); finishStep() }
#endif
#ifdef SENTINEL
    /* No client reaches the replica before it is named. So an early promotion also stands for a replica that lags. */
    :: d_step { mayFailOver -> replicate(); promote() }
    :: d_step { isRunning && hasFailedOver && named == 0 -> nameReplica() }
#endif
#ifdef REPLACEMENT
    :: d_step { mayFailOver && haveAllChecked -> replace(); finishStep() }
#endif
    od
}

#define it (_pid - CLIENTS - 1)
#define mayLose (isRunning && losses < LOSSES && isPrimary(it))

active [SERVERS] proctype server() {
    do
#if defined(RESTARTS) || defined(SNAPSHOTS)
    :: d_step { mayLose -> restartEmpty(it); finishStep() }
#endif
#ifdef RESTARTS
    :: d_step { mayLose -> restartWithAllData(it); finishStep() }
#endif
#ifdef SNAPSHOTS
    :: d_step { mayLose && isEmpty(servers[it].disk) -> save(it) }
    :: d_step { mayLose && !isEmpty(servers[it].disk) -> restartFromSnapshot(it); finishStep() }
#endif
#ifdef FLUSHES
    :: d_step { mayLose -> flush(it); finishStep() }
#endif
#ifdef EVICTIONS
    :: d_step { mayLose -> evict(it, EVICT_LOCK); finishStep() }
    :: d_step { mayLose -> evict(it, EVICT_QUEUE); finishStep() }
    :: d_step { mayLose -> evict(it, EVICT_CLIENTS); finishStep() }
    :: d_step { mayLose -> evictMark(it); finishStep() }
#endif
    /* A loop needs an option, also in a search without such losses. */
    :: false
    od
}
