/* The server: a real Redis runs the product's scripts. See server/bridge.c. */

inline printHolders() {
    for (other : 0 .. CLIENTS - 1) {
        if
        :: tokenOf[other] != 0 -> printf("; client %d has token %d", other, tokenOf[other])
        :: else
        fi
    }
    printf("\n")
}

/* Runs `request` for a client, and updates the snapshot and all that is read from it. */
inline callServer(c) {
    caller = c;
    c_code {
        struct question question = {
            .snapshot = now.snapshot,
            .request = now.request,
            .client = now.caller,
            .sends_place = now.sendsPlace,
            .sends_back = now.sendsBack,
            .is_in_batch = now.isInBatch,
            .subscribers = now.subscribers,
        };
        const struct answer *answer = ask_server(question);
        now.snapshot = answer->snapshot;
        now.reply = answer->reply;
        now.token = answer->token;
        now.known = answer->known;
        now.isPaused = answer->is_paused;
        memcpy(now.formerTokenOf, now.tokenOf, 3);
        memcpy(now.tokenOf, answer->token_of, 3);
        memcpy(now.published, answer->published, 3);
    }
}

/* The next request of a connection arrives. Messages come before the reply, and are lost without a connection. */
inline serve(connection, inBatch, isAnswered) {
    connection ? request, sendsPlace, sendsBack;
    isInBatch = inBatch;
    caller = _pid;
    noteRequest();
    callServer(_pid);
    printf("server: answers ");
    printRequest(request);
    printf(" of client %d with ", _pid);
    printReply(reply);
    printHolders();
    for (other : 0 .. CLIENTS - 1) {
        if
        :: published[other] != 0 && clients[other].isConnected ->
            printf("server: publishes token %d to client %d\n", published[other], other);
            messages[other] ! MESSAGE, published[other]
        :: else
        fi
    }
    if
    :: isAnswered -> replies[_pid] ! reply, token
    :: else
    fi;
    checkGrants()
}

inline unsubscribe(c) {
    printf("server: sees that client %d is gone\n", c);
    subscribers = subscribers & ~flag(c);
    aliveLeft[c] = 0
}
