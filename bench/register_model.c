// Three processes that make only the packets and syncs of three nodes with registers. See register_model.py.
//
// A SET is answered after two of three syncs, and a GET after a round trip to one peer. There are no keys, ballots,
// checksums or phase 1. A packet between processes is one number: the count of SETs so far, or minus that of GETs.
// Each read from a client must be one whole command, as with redis-benchmark without pipelining.

#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <unistd.h>

enum { NODES = 3, BLOCK = 4096, RECORD_BYTES = 150, WAITING_MAX = 1024, WRITE_MAX = 1 << 20, FILE_BYTES = 64 << 20 };

#define CHECK(call) ({ long result = (call); if (result < 0) err(1, "%s", #call); result; })

struct waiting { int clients[WAITING_MAX]; long received, sent, answered; };

static const char *folder;
static const int on = 1;

static int without_delay(int socket) {
    CHECK(setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on));
    return socket;
}

static void send_count(int link, long count) { CHECK(write(link, &count, sizeof count)); }

// Takes all counts that have arrived.
static void receive_counts(int link, long *sets, long *gets) {
    long counts[WAITING_MAX], bytes = CHECK(read(link, counts, sizeof counts));
    if (bytes == 0) exit(0);
    for (size_t i = 0; i < bytes / sizeof(long); i++) *(counts[i] > 0 ? sets : gets) = labs(counts[i]);
}

// Writes like the journal: past the page cache, into a file of zeros.
static void *run_acceptor(void *argument) {
    int link = (long)argument, file = CHECK(open(folder, O_TMPFILE | O_RDWR | O_DIRECT, 0600));
    char *zeros = memset(aligned_alloc(BLOCK, WRITE_MAX), 0, WRITE_MAX);
    for (long at = 0; at <= FILE_BYTES; at += WRITE_MAX) CHECK(write(file, zeros, WRITE_MAX));
    CHECK(fsync(file));
    for (long durable = 0;;) {
        long sets = 0, gets = 0;
        receive_counts(link, &sets, &gets);
        if (gets) send_count(link, -gets);
        if (sets) {
            long at = durable * RECORD_BYTES % FILE_BYTES, bytes = at % BLOCK + (sets - durable) * RECORD_BYTES;
            CHECK(pwrite(file, zeros, (bytes + BLOCK - 1) / BLOCK * BLOCK, at - at % BLOCK));
            CHECK(fdatasync(file));
            send_count(link, durable = sets);
        }
    }
}

static void watch(int events, int socket) {
    CHECK(epoll_ctl(events, EPOLL_CTL_ADD, socket, &(struct epoll_event){EPOLLIN, {.fd = socket}}));
}

static void answer(int client, const char *text) { CHECK(write(client, text, strlen(text))); }

static void take_command(int client, struct waiting *sets, struct waiting *gets) {
    char command[BLOCK];
    if (read(client, command, sizeof command) <= 0) {
        close(client);
        return;
    }
    char letter = command[strlen("*3\r\n$3\r\n")];
    struct waiting *queue = letter == 'S' ? sets : letter == 'G' ? gets : NULL;
    if (queue) queue->clients[queue->received++ % WAITING_MAX] = client;
    else answer(client, "-ERR\r\n-ERR\r\n"); // redis-benchmark begins with two CONFIG commands.
}

static void run_proposer(int listener, const int links[NODES]) {
    static struct waiting sets, gets;
    long durable[NODES] = {0}, confirmed = 0;
    char value[80];
    sprintf(value, "$64\r\n%064d\r\n", 0);
    int events = CHECK(epoll_create1(0));
    watch(events, listener);
    for (int node = 0; node < NODES; node++) watch(events, links[node]);
    for (;;) {
        struct epoll_event ready[WAITING_MAX];
        for (int count = CHECK(epoll_wait(events, ready, WAITING_MAX, -1)), i = 0; i < count; i++) {
            int socket = ready[i].data.fd, node = 0;
            while (node < NODES && links[node] != socket) node++;
            if (node < NODES) receive_counts(socket, &durable[node], &confirmed);
            else if (socket == listener) watch(events, without_delay(CHECK(accept(listener, NULL, NULL))));
            else take_command(socket, &sets, &gets);
        }
        for (int node = 0; node < NODES && sets.sent < sets.received; node++) send_count(links[node], sets.received);
        sets.sent = sets.received;
        if (gets.sent < gets.received) send_count(links[0], -(gets.sent = gets.received));
        while ((durable[0] > sets.answered) + (durable[1] > sets.answered) + (durable[2] > sets.answered) >= 2)
            answer(sets.clients[sets.answered++ % WAITING_MAX], "+OK\r\n");
        while (gets.answered < confirmed) answer(gets.clients[gets.answered++ % WAITING_MAX], value);
    }
}

int main(int count, char **arguments) {
    if (count != 3) errx(2, "usage: register_model PORT FOLDER");
    folder = arguments[2];
    struct sockaddr_in address = {AF_INET, htons(atoi(arguments[1])), {htonl(INADDR_LOOPBACK)}};
    int listener = CHECK(socket(AF_INET, SOCK_STREAM, 0)), links[NODES], own[2];
    CHECK(setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on));
    CHECK(bind(listener, (struct sockaddr *)&address, sizeof address));
    CHECK(listen(listener, WAITING_MAX));
    for (int node = 0; node < NODES - 1; node++) {
        if (CHECK(fork()) == 0) {
            CHECK(prctl(PR_SET_PDEATHSIG, SIGKILL));
            long link = without_delay(CHECK(socket(AF_INET, SOCK_STREAM, 0)));
            CHECK(connect(link, (struct sockaddr *)&address, sizeof address));
            run_acceptor((void *)link);
        }
        links[node] = without_delay(CHECK(accept(listener, NULL, NULL)));
    }
    pthread_t journal;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM, 0, own));
    if (pthread_create(&journal, NULL, run_acceptor, (void *)(long)own[0])) errx(1, "a thread cannot start");
    links[NODES - 1] = own[1];
    answer(STDOUT_FILENO, "ready\n");
    run_proposer(listener, links);
}
