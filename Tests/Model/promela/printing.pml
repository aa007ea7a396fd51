/* The names of requests and replies, for the run that leads to a violation. */

inline printRequest(kind) {
    if
    :: kind == ACQUIRE -> printf("acquire")
    :: kind == HEARTBEAT -> printf("heartbeat")
    :: kind == RENEW -> printf("renew")
    :: kind == RELEASE -> printf("release")
    :: kind == BATCHED_ACQUIRE -> printf("batched acquire")
    :: else -> printf("batched release")
    fi
}

inline printReply(kind) {
    if
    :: kind == GRANTED -> printf("granted")
    :: kind == QUEUED -> printf("queued")
    :: kind == YES -> printf("yes")
    :: kind == NO -> printf("no")
    :: else -> printf("placed")
    fi
}

inline printHolders() {
    for (other : 0 .. CLIENTS - 1) {
        if
        :: tokenOf[other] != 0 -> printf("; client %d has token %d", other, tokenOf[other])
        :: else
        fi
    }
    printf("\n")
}
