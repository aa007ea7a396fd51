// SPDX-License-Identifier: Apache-2.0
//
// A TCP proxy between two loopback ports that delays all bytes, as a network does.
//
//   delay PORT SERVER_PORT MICROSECONDS_EACH_WAY [log]
//
// A new connection first waits one round trip, for TCP's handshake. The proxy prints "ready" when it listens. With `log`
// it then prints a line for each packet: its kind, and when it entered and left, in nanoseconds of the wall clock.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { MAX_SOCKETS = 1024, MAX_PACKETS = 16384, MAX_PACKET_SIZE = 65536, SECOND = 1000000000 };

enum kind { CONNECT, ACCEPT, REQUEST, REPLY, END };
static const char *const kind_names[] = {"connect", "accept", "request", "reply"};

struct packet {
    enum kind kind;
    int source;
    int64_t entered;
    char *bytes;
    size_t size;
};

struct side {
    int other;
    enum kind sends;
    bool has_ended;
};

// All packets have the same delay, so one ring keeps them in the order in which they are due.
static struct packet packets[MAX_PACKETS];
static size_t first, count;
static struct side sides[MAX_SOCKETS];
static int poller;
static int64_t delay;
static bool logs;

static void require(bool condition, const char *problem) {
    if (condition) return;
    fprintf(stderr, "delay: %s\n", problem);
    exit(1);
}

static int checked(int result, const char *call) {
    if (result >= 0) return result;
    perror(call);
    exit(1);
}

// The wall clock, since the log is compared with the output of date(1).
static int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_REALTIME, &time);
    return (int64_t)time.tv_sec * SECOND + time.tv_nsec;
}

static struct sockaddr_in loopback(const char *port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(atoi(port)), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

static void watch(int socket) {
    struct epoll_event event = {.events = EPOLLIN, .data.fd = socket};
    checked(epoll_ctl(poller, EPOLL_CTL_ADD, socket, &event), "epoll_ctl");
}

static void enqueue(struct packet packet) {
    require(count < MAX_PACKETS, "too many packets in flight");
    packet.entered = now();
    packets[(first + count) % MAX_PACKETS] = packet;
    count++;
}

static void add_side(int socket, int other, enum kind sends) {
    require(socket < MAX_SOCKETS, "too many connections");
    int on = 1;
    struct timeval timeout = {.tv_sec = 10};
    checked(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on), "setsockopt");
    checked(setsockopt(socket, SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout), "setsockopt");
    sides[socket] = (struct side){.other = other, .sends = sends};
}

static void accept_client(int listener, struct sockaddr_in target) {
    int client = checked(accept(listener, NULL, NULL), "accept");
    int server = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
    checked(connect(server, (struct sockaddr *)&target, sizeof target), "connect");
    add_side(client, server, REQUEST);
    add_side(server, client, REPLY);
    enqueue((struct packet){.kind = CONNECT, .source = client});
}

static void receive(int source) {
    static char buffer[MAX_PACKET_SIZE];
    struct packet packet = {.kind = sides[source].sends, .source = source};
    ssize_t size = read(source, buffer, sizeof buffer);
    if (size > 0) {
        packet.size = (size_t)size;
        packet.bytes = malloc(packet.size);
        require(packet.bytes != NULL, "out of memory");
        memcpy(packet.bytes, buffer, packet.size);
    } else {
        packet.kind = END;
        checked(epoll_ctl(poller, EPOLL_CTL_DEL, source, NULL), "epoll_ctl");
    }
    enqueue(packet);
}

// Blocks while the receiver's buffer is full. Bytes for a receiver that has gone are dropped.
static void send_all(int target, const char *bytes, size_t size) {
    while (size > 0) {
        ssize_t sent = send(target, bytes, size, MSG_NOSIGNAL);
        if (sent < 0) {
            require(errno == EPIPE || errno == ECONNRESET, "a receiver does not read");
            return;
        }
        bytes += sent;
        size -= (size_t)sent;
    }
}

static void end_stream(int source, int target) {
    shutdown(target, SHUT_WR);
    sides[source].has_ended = true;
    if (!sides[target].has_ended) return;
    close(source);
    close(target);
}

static void deliver(struct packet packet) {
    int target = sides[packet.source].other;
    if (packet.kind == END) {
        // Not logged: a client does not wait for the answer to its close.
        end_stream(packet.source, target);
        return;
    }
    // The line comes first, so that it is in the log before anything that the packet causes.
    if (logs) printf("%s %lld %lld\n", kind_names[packet.kind], (long long)packet.entered, (long long)now());
    if (packet.kind == CONNECT) {
        enqueue((struct packet){.kind = ACCEPT, .source = target});
    } else if (packet.kind == ACCEPT) {
        watch(packet.source);
        watch(target);
    } else {
        send_all(target, packet.bytes, packet.size);
        free(packet.bytes);
    }
}

// Returns the time until the next packet is due.
static struct timespec deliver_due_packets(void) {
    while (count > 0) {
        struct packet packet = packets[first];
        int64_t rest = packet.entered + delay - now();
        if (rest > 0) return (struct timespec){.tv_sec = rest / SECOND, .tv_nsec = rest % SECOND};
        first = (first + 1) % MAX_PACKETS;
        count--;
        deliver(packet);
    }
    return (struct timespec){.tv_sec = 3600};
}

int main(int argc, char **argv) {
    require(argc == 4 || argc == 5, "usage: delay PORT SERVER_PORT MICROSECONDS_EACH_WAY [log]");
    struct sockaddr_in address = loopback(argv[1]);
    struct sockaddr_in target = loopback(argv[2]);
    delay = atoll(argv[3]) * 1000;
    logs = argc == 5;
    // By default the kernel lets a timer be 50 microseconds late.
    checked(prctl(PR_SET_TIMERSLACK, 1UL), "prctl");

    int listener = checked(socket(AF_INET, SOCK_STREAM, 0), "socket");
    checked(bind(listener, (struct sockaddr *)&address, sizeof address), "bind");
    checked(listen(listener, MAX_SOCKETS), "listen");
    poller = checked(epoll_create1(0), "epoll_create1");
    watch(listener);
    setlinebuf(stdout);
    puts("ready");

    for (;;) {
        // The timeout of epoll_wait has only whole milliseconds.
        struct timespec timeout = deliver_due_packets();
        struct pollfd any = {.fd = poller, .events = POLLIN};
        if (ppoll(&any, 1, &timeout, NULL) <= 0) continue;
        struct epoll_event events[MAX_SOCKETS];
        int ready = epoll_wait(poller, events, MAX_SOCKETS, 0);
        for (int i = 0; i < ready; i++) {
            if (events[i].data.fd == listener) {
                accept_client(listener, target);
            } else {
                receive(events[i].data.fd);
            }
        }
    }
}
