/*
 * traffic GUESTS ALL_GUESTS DATABASE_KB sends through Corosync what pmxcfs sends on a Proxmox VE node with GUESTS guests.
 * It follows dfsm.c, dcdb.c and status.c of pve-cluster 9.1:
 *
 *   - There are two process groups, one for the database and one for the status. A single thread serves both.
 *   - After each change of a group, every member sends its state: the index of the database, or the cluster log.
 *     No write completes until all states have arrived.
 *   - If a member has no database, the first member that has one sends it, and serves nothing else meanwhile.
 *   - pvestatd sends one message for each guest every ten seconds.
 *   - The HA manager writes its status every ten seconds, and each LRM renews its lock and then its watchdog.
 *
 * It also replaces a small file every second. It prints "write TIME" for each of those writes, and "renew TIME" for each
 * renewal of the watchdog. Times are milliseconds since 1970.
 */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include <corosync/cpg.h>
#include <corosync/quorum.h>

/* Sizes in bytes. */
#define SMALL          100
#define GUEST_STATUS   440          /* a key of 256 bytes, and a line of rrd data */
#define MANAGER_STATUS 88           /* for each guest */
#define CLUSTER_LOG    (128 * 1024) /* the whole buffer is sent, however empty it is */
#define INDEX_ENTRY    40
#define FILE_SIZE      10000

#define ROUND_MS     10000
#define RECONNECT_S  6
#define HAS_DATABASE "/var/lib/corosync/has-database"

enum type { NORMAL, SYNC_START, STATE, UPDATE, UPDATE_COMPLETE };

struct header {
	enum type type;
	int has_database;
	long long id; /* the count of a normal message, or the epoch of a synchronization */
};

struct group {
	cpg_handle_t handle;
	int members, states, synced, anyone_empty;
	unsigned lowest, leader;
	long long epoch, sent, delivered, completed;
	pthread_mutex_t sending;
};

static struct group database = { .sending = PTHREAD_MUTEX_INITIALIZER }, status = { .sending = PTHREAD_MUTEX_INITIALIZER };
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t progress = PTHREAD_COND_INITIALIZER;
static int guests, all_guests, files;
static _Atomic int quorate, is_manager;
static unsigned self;
static char filler[1 << 20];

static long long now_ms(void)
{
	struct timespec ts;

	clock_gettime(CLOCK_REALTIME, &ts);
	return ts.tv_sec * 1000LL + ts.tv_nsec / 1000000;
}

static void sleep_until(long long ms)
{
	long long left = ms - now_ms();

	if (left > 0)
		usleep(left * 1000);
}

static int has_database(void)
{
	return access(HAS_DATABASE, F_OK) == 0;
}

/* As in pmxcfs, a full queue is tried again for ten seconds. */
static int send_message(struct group *g, enum type type, long long id, size_t size)
{
	struct header h = { type, has_database(), id };
	struct iovec iov[2] = { { &h, sizeof h }, { filler, size } };
	cs_error_t e;

	for (int tries = 0; (e = cpg_mcast_joined(g->handle, CPG_TYPE_AGREED, iov, 2)) == CS_ERR_TRY_AGAIN && tries < 100; tries++)
		usleep(100000);
	return e == CS_OK;
}

/* pmxcfs leaves a group whose synchronization fails, and joins it again. */
static void send_or_leave(struct group *g, enum type type, long long id, size_t size)
{
	if (!send_message(g, type, id, size))
		exit(0);
}

static void complete_writes(struct group *g)
{
	pthread_mutex_lock(&lock);
	if (g->synced)
		g->completed = g->delivered;
	pthread_cond_broadcast(&progress);
	pthread_mutex_unlock(&lock);
}

static void received_all_states(struct group *g)
{
	if (g == &database && g->leader == self) {
		for (int i = 0; g->anyone_empty && i < files; i++)
			send_message(g, UPDATE, g->epoch, FILE_SIZE);
		send_or_leave(g, UPDATE_COMPLETE, g->epoch, 0);
	}
	g->synced = g == &status || has_database();
}

static void deliver(cpg_handle_t handle, const struct cpg_name *name, uint32_t node, uint32_t pid, void *message, size_t size)
{
	struct group *g = handle == database.handle ? &database : &status;
	struct header h;

	memcpy(&h, message, sizeof h);
	if (h.type == NORMAL && node == self) {
		g->delivered = h.id;
	} else if (h.type == SYNC_START && !g->synced) {
		g->epoch = h.id;
		g->states = g->anyone_empty = g->leader = 0;
		send_or_leave(g, STATE, h.id, g == &status ? CLUSTER_LOG : INDEX_ENTRY * (has_database() ? files + all_guests : 1));
	} else if (h.type == STATE && h.id == g->epoch) {
		g->anyone_empty |= !h.has_database;
		if (h.has_database && (g->leader == 0 || node < g->leader))
			g->leader = node;
		if (++g->states == g->members)
			received_all_states(g);
	} else if (h.type == UPDATE_COMPLETE && h.id == g->epoch) {
		close(creat(HAS_DATABASE, 0644));
		g->synced = 1;
	}
	complete_writes(g);
}

static void members_changed(cpg_handle_t handle, const struct cpg_name *name, const struct cpg_address *members, size_t count,
	const struct cpg_address *left, size_t left_count, const struct cpg_address *joined, size_t joined_count)
{
	struct group *g = handle == database.handle ? &database : &status;

	g->members = count;
	g->epoch = 0;
	g->synced = count == 1;
	g->lowest = -1;
	for (size_t i = 0; i < count; i++)
		if (members[i].nodeid < g->lowest)
			g->lowest = members[i].nodeid;

	is_manager = g->lowest == self;
	if (count > 1 && g->lowest == self)
		send_or_leave(g, SYNC_START, now_ms() << 16 | (rand() & 0xffff), 0);
	complete_writes(g);
}

static void quorum_changed(quorum_handle_t handle, uint32_t has_quorum, uint64_t ring, uint32_t count, uint32_t *members)
{
	quorate = has_quorum;
}

/* One operation on /etc/pve ends when its own message has been delivered. */
static int operate(size_t size)
{
	if (!quorate)
		return 0;

	pthread_mutex_lock(&database.sending);
	long long id = ++database.sent;
	int sent = send_message(&database, NORMAL, id, size);
	pthread_mutex_unlock(&database.sending);

	pthread_mutex_lock(&lock);
	while (sent && database.completed < id)
		pthread_cond_wait(&progress, &lock);
	pthread_mutex_unlock(&lock);
	return sent && quorate;
}

/* file_set_contents creates a file, writes it, and renames it. */
static int replace_file(size_t size)
{
	return operate(SMALL) && operate(size) && operate(SMALL);
}

static void *writer(void *unused)
{
	for (;;) {
		long long began = now_ms();

		if (replace_file(SMALL))
			printf("write %lld\n", now_ms());
		sleep_until(began + 1000);
	}
	return NULL;
}

static void *lrm(void *unused)
{
	for (;;) {
		long long began = now_ms();

		if (!operate(SMALL)) {
			sleep(5);
			continue;
		}
		printf("renew %lld\n", now_ms());
		replace_file(SMALL);
		sleep_until(began + ROUND_MS);
	}
	return NULL;
}

static void *manager(void *unused)
{
	for (;;) {
		long long began = now_ms();

		if (is_manager && operate(SMALL))
			replace_file(SMALL + MANAGER_STATUS * all_guests);
		sleep_until(began + ROUND_MS);
	}
	return NULL;
}

static void *pvestatd(void *unused)
{
	for (usleep(rand() % ROUND_MS * 1000);;) {
		long long began = now_ms();

		for (int i = 0; i < guests + 4; i++) /* the node and its storages too */
			send_message(&status, NORMAL, 0, GUEST_STATUS);
		sleep_until(began + ROUND_MS);
	}
	return NULL;
}

static int join(struct group *g, const char *name)
{
	cpg_callbacks_t callbacks = { deliver, members_changed };
	struct cpg_name group = { .length = strlen(name) };
	cs_error_t e;
	int fd;

	strcpy(group.value, name);
	if (cpg_initialize(&g->handle, &callbacks) != CS_OK || cpg_local_get(g->handle, &self) != CS_OK)
		exit(0);
	while ((e = cpg_join(g->handle, &group)) == CS_ERR_TRY_AGAIN)
		usleep(100000);
	if (e != CS_OK || cpg_fd_get(g->handle, &fd) != CS_OK)
		exit(0);
	return fd;
}

/* Serves until Corosync goes away. */
static void serve(void)
{
	quorum_callbacks_t callbacks = { quorum_changed };
	quorum_handle_t quorum;
	uint32_t type;
	pthread_t thread;
	struct pollfd fds[3] = { { .events = POLLIN }, { .events = POLLIN }, { .events = POLLIN } };

	srand(now_ms() ^ clock());
	if (quorum_initialize(&quorum, &callbacks, &type) != CS_OK || quorum_trackstart(quorum, CS_TRACK_CHANGES) != CS_OK ||
	    quorum_fd_get(quorum, &fds[0].fd) != CS_OK)
		return;
	fds[1].fd = join(&database, "database");
	fds[2].fd = join(&status, "status");

	pthread_create(&thread, NULL, writer, NULL);
	pthread_create(&thread, NULL, lrm, NULL);
	pthread_create(&thread, NULL, manager, NULL);
	pthread_create(&thread, NULL, pvestatd, NULL);

	while (poll(fds, 3, -1) >= 0)
		if (quorum_dispatch(quorum, CS_DISPATCH_ALL) != CS_OK || cpg_dispatch(database.handle, CS_DISPATCH_ALL) != CS_OK ||
		    cpg_dispatch(status.handle, CS_DISPATCH_ALL) != CS_OK)
			return;
}

int main(int argc, char **argv)
{
	if (argc != 4)
		return 2;
	guests = atoi(argv[1]);
	all_guests = atoi(argv[2]);
	files = atoi(argv[3]) * 1000LL / FILE_SIZE;
	setvbuf(stdout, NULL, _IOLBF, 0);

	for (;; sleep(RECONNECT_S)) {
		if (fork() == 0) {
			serve();
			exit(0);
		}
		wait(NULL);
	}
}
