/* The servers: a real Redis runs the product's scripts for each of them. See server/bridge.c. */

/* Applies `request` to a snapshot, as the server `target`. A question has only the fields that its request needs, since
 * each distinct one costs a round trip. */
inline apply(snapshot) {
    subject = snapshot;
    targetRun = runOf(target);
    c_code {
        struct question question = {
            .snapshot = now.subject,
            .request = now.request,
            .client = now.caller,
            .subscribers = now.subscribers,
            .sends_place = now.sendsPlace,
            .sends_pause = now.sendsPause,
            .sends_evict = now.sendsEvict,
        };
        if (now.sendsEvict) {
            question.checked_evicted = now.clients[now.caller].checkedEvicted;
            question.evicted = now.servers[now.target].evicted;
        }
        if (now.request == CHECK) {
            question.sends_epoch = now.sendsEpoch;
            question.epoch = now.target;
            question.checked_run = now.clients[now.caller].checkedRun;
            question.silence = now.clients[now.caller].silence;
            question.run = now.targetRun;
            question.age = now.servers[now.target].age;
            question.was_promoted = now.servers[now.target].wasPromoted;
            question.was_flushed = now.servers[now.target].wasFlushed;
            question.evicted = now.servers[now.target].evicted;
        }
        const struct answer *answer = ask_server(question);
        now.subject = answer->snapshot;
        now.reply = answer->reply;
        now.newHolders = answer->new_holders;
        now.isRefused = answer->is_refused;
        now.lossAge = answer->loss_age;
        now.reportedRun = answer->run;
        now.reportedEvicted = answer->evicted;
        memcpy(now.published, answer->published, 3);
    };
    snapshot = subject;
    subject = 0
}

/* The server `target` runs `request` for `caller`. */
inline serve() {
    for (other : 0 .. CLIENTS - 1) {
        subscribers = subscribers | (isConnectedTo(other, target) -> flag(other) : 0)
    }
    if
    :: request == CHECK -> apply(servers[target].memory.mark)
    :: else -> apply(servers[target].memory.keys)
    fi;
    for (other : 0 .. CLIENTS - 1) {
        if
        :: has(newHolders, other) -> noteGrant(other)
        :: else
        fi;
        if
        :: published[other] != 0 ->
            printf("server %d: publishes a grant to client %d\n", target, other);
            messages[other] ! GrantMessage
        :: else
        fi
    }
}

/* The release of an unknown claim runs the hand-over. So this stands for any request of a client without a grace, or with
 * one that has ended. */
inline handOverForStranger() {
    printf("client without a grace sends release to server %d\n", named);
    request = RELEASE;
    caller = CLIENTS;
    target = named;
    serve()
}
