/* Clients of one lock on one Redis server, as docs/internals/redis-protocol.md describes them.
 *
 * A client can pause for any time between its requests, which also stands for a crash. Only a slow client can pause while
 * a request or a reply is under way.
 *
 * bounds.py defines the bounds:
 *   CLIENTS          2 or 3, each with one claim
 *   WRITERS          a bit for each client whose claim is exclusive
 *   READERS          a bit for each client whose claim is shared
 *   PERMITS          the limit of the semaphore that the others use
 *   SLOW             a bit for each client whose network delays and breaks
 *   BREAKS           how many connections break in one run
 *   GRANTS           a run ends with the grant after this many
 *   BATCHED          clients first try the scripts `free` and `share`
 *   ONE_MICROSECOND  the server's clock stands still between two ticks
 */

#include "protocol.pml"
#include "state.pml"
#include "properties.pml"
#include "server.pml"
#include "client.pml"

#define isRunning (issued <= GRANTS)

/* A fast network finishes its deliveries before anything else happens. */
#define hasTraffic(c) (len(requests[c]) + len(replies[c]) + len(messages[c]) > 0)
#define hasUrgentTraffic(c) (!isSlow(c) && hasTraffic(c))
#define isCalm (isRunning && !hasUrgentTraffic(0) && !hasUrgentTraffic(1) && !hasUrgentTraffic(CLIENTS - 1))
#define mayDeliver (isCalm || isRunning && hasUrgentTraffic(_pid))

/* Clients that are alike start in the order of their numbers. Other orders only mirror these runs. */
#define previous ((_pid + CLIENTS - 1) % CLIENTS)
#define isLikePrevious (_pid > 0 && isSlow(_pid) == isSlow(previous) && isSameMode(_pid, previous))
#define mayStart (me.phase == New && !(isLikePrevious && clients[previous].phase == New))

#define maySend (isCalm && me.isConnected && me.unanswered < 2)
#define mayBreak (isCalm && isSlow(_pid) && me.isConnected && breaks < BREAKS && me.phase != New && me.phase != Done)
#define wantsLock (me.phase == MustAcquire || me.phase == Acquiring || me.phase == Waiting || me.phase == Holding)

active [CLIENTS] proctype client() {
    do
    :: d_step { maySend && mayStart -> start() }
    :: d_step { maySend && me.phase == MustAcquire -> acquire(ACQUIRE) }
    :: d_step { maySend && me.phase == Waiting && me.unanswered == 0 -> send(HEARTBEAT) }
    :: d_step { maySend && holds(_pid) && me.awaited[0] != RENEW -> send(RENEW) }
    :: d_step { maySend && me.phase == MustRelease -> release() }
    :: d_step { isCalm && wantsLock -> stop(); finishStep() }

    :: d_step { mayDeliver && len(requests[_pid]) > 0 -> serve(requests[_pid], false, me.isConnected); finishStep() }
#ifdef BATCHED
    /* `free` has other code for a batch than for a single release. */
    :: d_step { mayDeliver && requests[_pid] ? [BATCHED_RELEASE, _, _] ->
        serve(requests[_pid], true, me.isConnected);
        finishStep()
    }
#endif
    :: d_step { mayDeliver && len(replies[_pid]) > 0 -> read(replies[_pid]); finishStep() }
#ifdef TWO_CONNECTIONS
    :: d_step { mayDeliver && len(messages[_pid]) > 0 -> read(messages[_pid]); finishStep() }
#endif

    /* The server may or may not notice that a connection broke. */
    :: d_step { mayBreak -> loseConnection() }
    :: d_step { mayBreak -> loseConnection(); unsubscribe(_pid) }
    :: d_step { isCalm && !me.isConnected -> reconnect(); finishStep() }
#ifdef NO_CLIENT_KILL
    :: d_step { isCalm && len(formerRequests[_pid]) > 0 -> serve(formerRequests[_pid], false, false); finishStep() }
#endif
    od
}

active proctype clock() {
    do
    :: d_step { isCalm ->
        for (other : 0 .. CLIENTS - 1) {
            countDown(clients[other].leaseLeft);
            countDown(clients[other].leaseIfConfirmed[0]);
            countDown(clients[other].leaseIfConfirmed[1]);
            countDown(clients[other].backLeft);
            countDown(aliveLeft[other])
        }
        request = TICK;
        callServer(0);
        printf("time passes");
        printHolders();
        finishStep()
    }
    od
}
