// What the model asks the server. step.lua explains the fields.

struct question {
    int snapshot;
    unsigned char request;
    unsigned char client;
    unsigned char sends_place;
    unsigned char sends_back;
    unsigned char is_in_batch;
    unsigned char subscribers;
};

struct answer {
    int snapshot;
    unsigned char reply;
    unsigned char token;
    unsigned char known;
    unsigned char is_paused;
    unsigned char token_of[3];
    unsigned char published[3];
};

// Ends the process if the server fails, or if a script does.
const struct answer *ask_server(struct question question);
