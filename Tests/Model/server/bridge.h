// What a model asks the server. step.lua has the fields in the same order. One that a step does not need is 0.

struct question {
    int snapshot;
    unsigned char request;
    unsigned char client;
    // A bit for each subscribed client.
    unsigned char subscribers;

    // Whether the request has a QUEUED, has `back`, is in a batch, has `pause`, and has `evict`; and the N of `evict`.
    unsigned char sends_place;
    unsigned char sends_back;
    unsigned char is_in_batch;
    unsigned char sends_pause;
    unsigned char sends_evict;
    unsigned char checked_evicted;

    // The arguments of `mark`. The silence is in ticks.
    unsigned char sends_epoch;
    unsigned char epoch;
    unsigned char checked_run;
    unsigned char silence;

    // What INFO shows. The age is in ticks.
    unsigned char run;
    unsigned char age;
    unsigned char was_promoted;
    unsigned char was_flushed;
    unsigned char evicted;
};

struct answer {
    int snapshot;
    unsigned char reply;
    unsigned char token;
    // A bit for each claim that the server knows.
    unsigned char known;
    // Whether the queue has the pause after an outage.
    unsigned char is_paused;
    // The token with which each client holds the lock, and the one that was published to it.
    unsigned char token_of[3];
    unsigned char published[3];
    // A bit for each claim that this step has made a holder.
    unsigned char new_holders;
    // Whether the reply has HANDS 2.
    unsigned char is_refused;

    // The reply of `mark`. The age of the loss is in ticks.
    unsigned char loss_age;
    unsigned char run;
    unsigned char evicted;
};

// Ends the process if the server fails, or if a script does. The answer is valid until the next call.
const struct answer *ask_server(struct question question);
