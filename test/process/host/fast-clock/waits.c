/* Waits in the way that its first argument names, for as many seconds as the second says. Prints the ms that passed. */
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <assert.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <gnu/libc-version.h>
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <setjmp.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/sem.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <sys/wait.h>
#include <termios.h>
#include <threads.h>
#include <time.h>
#include <unistd.h>

static int seconds;

static double ms_of(clockid_t id) {
  struct timespec now;
  clock_gettime(id, &now);
  return now.tv_sec * 1e3 + now.tv_nsec / 1e6;
}

static struct timespec *deadline(clockid_t id) {
  static struct timespec time;
  clock_gettime(id, &time);
  time.tv_sec += seconds;
  return &time;
}

static void *sleep_and_post(void *semaphore) {
  sleep(seconds);
  sem_post(semaphore);
  return NULL;
}

static void on_signal(int signal) {}

static void sleep_briefly(int signal) { sleep(1); }

static sigjmp_buf way_out;
static void jump_out(int signal) { siglongjmp(way_out, 1); }

static void *signal_often(void *condition) {
  for (int i = 0; i < 12; i++) usleep(1000), pthread_cond_signal(condition);
  return NULL;
}

static void *lock_for_ever(void *lock) {
  pthread_rwlock_wrlock(lock);
  pause();
  return NULL;
}

int __ppoll_chk(struct pollfd *, nfds_t, const struct timespec *, const sigset_t *, size_t);

static void connect_pair(int pair[2]) {
  struct sockaddr_in own = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
  int server = socket(AF_INET, SOCK_STREAM, 0);
  assert(!bind(server, &own, sizeof own) && !listen(server, 1) && !getsockname(server, &own, &(socklen_t){sizeof own}));
  assert(!connect(pair[0] = socket(AF_INET, SOCK_STREAM, 0), &own, sizeof own) && (pair[1] = accept(server, NULL, NULL)) >= 0);
}

#define WAY(name) if (!strcmp(arguments[1], name))

static int is_slow;

static void start_slowly(void) {
  while (is_slow && clock() < CLOCKS_PER_SEC * 3 / 10);
}

/* This runs before the clock's library. It delays a new process as a busy machine may, before it can announce itself. */
static void before_libraries(int count, char **arguments) {
  WAY("slow start") is_slow = 1;
  start_slowly();
  pthread_atfork(NULL, NULL, start_slowly);
}
__attribute__((section(".preinit_array"), used)) static void (*const first)(int, char **) = before_libraries;

int main(int count, char **arguments) {
#ifdef GLIBC
  assert(!strcmp(gnu_get_libc_version(), GLIBC));
#endif
  seconds = atoi(arguments[2]);
  struct timespec span = {seconds, 0};
  struct timeval old_span = {seconds, 0};
  int pair[2], word = 0, epoll = epoll_create1(0);
  socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
  struct pollfd silent = {pair[0], POLLIN};
  struct epoll_event event;
  fd_set set;
  FD_ZERO(&set);
  FD_SET(pair[0], &set);
  sigset_t all;
  sigfillset(&all);
  pthread_t thread;
  pthread_cond_t condition = PTHREAD_COND_INITIALIZER;
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&mutex);
  sem_t semaphore;
  sem_init(&semaphore, 0, 0);
  char bytes[8];
  double began = ms_of(CLOCK_MONOTONIC);

  WAY("sleep") assert(sleep(seconds) == 0);
  WAY("usleep") assert(usleep(seconds * 1000000u) == 0);
  WAY("nanosleep") assert(nanosleep(&span, NULL) == 0);
  WAY("clock_nanosleep") assert(clock_nanosleep(CLOCK_REALTIME, TIMER_ABSTIME, deadline(CLOCK_REALTIME), NULL) == 0);
  WAY("epoll_wait") assert(epoll_wait(epoll, &event, 1, seconds * 1000) == 0);
  WAY("epoll_pwait") assert(epoll_pwait(epoll, &event, 1, seconds * 1000, &all) == 0);
  WAY("poll") assert(poll(&silent, 1, seconds * 1000) == 0 && !silent.revents);
  WAY("ppoll") assert(ppoll(&silent, 1, &span, &all) == 0);
  WAY("select") assert(select(pair[0] + 1, &set, NULL, NULL, &old_span) == 0 && !timerisset(&old_span));
  WAY("pselect") assert(pselect(pair[0] + 1, &set, NULL, NULL, &span, &all) == 0 && !FD_ISSET(pair[0], &set));
  WAY("condition") assert(pthread_cond_timedwait(&condition, &mutex, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
  WAY("monotonic condition") {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&condition, &attributes);
    assert(pthread_cond_timedwait(&condition, &mutex, deadline(CLOCK_MONOTONIC)) == ETIMEDOUT);
  }
  WAY("mutex") assert(pthread_mutex_timedlock(&mutex, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
  if (!strncmp(arguments[1], "shared lock", 11) || !strcmp(arguments[1], "join")) {
    static pthread_rwlock_t lock = PTHREAD_RWLOCK_INITIALIZER;
    pthread_create(&thread, NULL, lock_for_ever, &lock);
    while (!pthread_rwlock_tryrdlock(&lock)) pthread_rwlock_unlock(&lock), usleep(1000);
    WAY("shared lock to read") assert(pthread_rwlock_timedrdlock(&lock, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
    WAY("shared lock to write") assert(pthread_rwlock_timedwrlock(&lock, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
    WAY("join") assert(pthread_timedjoin_np(thread, NULL, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
  }
  WAY("fortified ppoll") assert(__ppoll_chk(&silent, 1, &span, NULL, sizeof silent) == 0);
  WAY("semaphore") assert(sem_timedwait(&semaphore, deadline(CLOCK_REALTIME)) < 0 && errno == ETIMEDOUT);
  WAY("futex") assert(syscall(SYS_futex, &word, FUTEX_WAIT_PRIVATE, 0, &span) < 0 && errno == ETIMEDOUT);
  WAY("futex with a deadline") {
    assert(syscall(SYS_futex, &word, FUTEX_WAIT_BITSET_PRIVATE, 0, deadline(CLOCK_MONOTONIC), NULL, ~0) < 0);
    assert(errno == ETIMEDOUT);
  }
  WAY("thread with blocked signals") {
    pthread_sigmask(SIG_BLOCK, &all, NULL);
    pthread_create(&thread, NULL, sleep_and_post, &semaphore);
    sem_wait(&semaphore);
  }
  WAY("daemon") {
    if (!fork()) _exit(fork() || sleep(seconds) || write(pair[1], "", 1));
    wait(NULL);
    assert(poll(&silent, 1, 2000 * seconds) == 1);
  }
  WAY("forked orphan") {
    if (!fork()) {
      is_slow = 1;
      _exit(fork() || sleep(seconds) || write(pair[1], "", 1));
    }
    assert(wait(NULL) > 0 && poll(&silent, 1, 2000 * seconds) == 1);
  }
  WAY("spawned orphan") {
    char *command[] = {arguments[0], "slow start", arguments[2], NULL};
    if (!fork()) exit(dup2(pair[1], STDOUT_FILENO) < 0 || posix_spawn(NULL, command[0], NULL, NULL, command, environ));
    assert(wait(NULL) > 0 && poll(&silent, 1, 2000 * seconds) == 1);
  }
  WAY("slow start") assert(sleep(seconds) == 0);
  WAY("interrupted sleep") {
    signal(SIGUSR1, on_signal);
    if (!fork()) _exit(sleep(seconds) || kill(getppid(), SIGUSR1));
    span.tv_sec *= 2;
    assert(nanosleep(&span, &span) < 0 && errno == EINTR && labs(span.tv_sec - seconds) <= 1);
  }

  /* glibc counts signals beside a condition's flags. */
  WAY("signalled condition") {
    struct timespec *end = deadline(CLOCK_REALTIME);
    pthread_create(&thread, NULL, signal_often, &condition);
    while (!pthread_cond_timedwait(&condition, &mutex, end));
  }
  WAY("odd arguments") {
    void *volatile nothing = NULL;
    assert(gettimeofday(nothing, NULL) == 0 && clock_gettime(99, &span) < 0 && errno == EINVAL);
    sleep(seconds);
  }
  WAY("reset signals") {
    for (int i = 1; i < NSIG; i++) signal(i, SIG_DFL);
    sleep(seconds);
  }
  WAY("own handler") signal(SIGRTMIN + 7, on_signal), pause();
  WAY("_Fork") {
    usleep(1);
    if (!_Fork()) _exit(sleep(seconds));
    wait(NULL);
  }
  signal(SIGALRM, on_signal);
  WAY("alarm") assert(alarm(5) == 0 && alarm(seconds) == 5 && sleep(2 * seconds) > 0 && alarm(0) == 0);
  WAY("interval timer") {
    setitimer(ITIMER_REAL, &(struct itimerval){{seconds / 4, 0}, {seconds / 4, 0}}, NULL);
    for (int i = 0; i < 4; i++) assert(sleep(seconds) > 0);
  }
  WAY("alarm across exec") {
    if (!fork()) _exit(alarm(seconds) || execlp("sleep", "sleep", "7000", NULL));
    assert(wait(&word) > 0 && WTERMSIG(word) == SIGALRM);
  }
  WAY("wait in a handler") {
    signal(SIGUSR1, sleep_briefly);
    if (!fork()) _exit(sleep(5) || kill(getppid(), SIGUSR1));
    assert(pthread_cond_timedwait(&condition, &mutex, deadline(CLOCK_REALTIME)) == ETIMEDOUT);
  }
  WAY("jump from a handler") {
    signal(SIGALRM, jump_out);
    if (!fork()) _exit(sleep(seconds) || write(pair[1], "", 1));
    if (!sigsetjmp(way_out, 1)) alarm(5), sleep(10), abort();
    assert(poll(&silent, 1, -1) == 1);
  }
  cnd_t c11_condition;
  mtx_t c11_mutex;
  cnd_init(&c11_condition), mtx_init(&c11_mutex, mtx_timed), mtx_lock(&c11_mutex);
  WAY("C11 sleep") assert(thrd_sleep(&span, NULL) == 0);
  WAY("C11 condition") assert(cnd_timedwait(&c11_condition, &c11_mutex, deadline(CLOCK_REALTIME)) == thrd_timedout);
  WAY("C11 mutex") assert(mtx_timedlock(&c11_mutex, deadline(CLOCK_REALTIME)) == thrd_timedout);
  WAY("sigtimedwait") assert(sigtimedwait(&all, NULL, &span) < 0 && errno == EAGAIN);
  WAY("message queue") {
    char name[32];
    sprintf(name, "/fast-clock-test-%d", getpid());
    mqd_t queue = mq_open(name, O_CREAT | O_EXCL | O_RDWR, 0600, &(struct mq_attr){.mq_maxmsg = 1, .mq_msgsize = 1});
    assert(queue >= 0 && !mq_unlink(name));
    assert(mq_timedreceive(queue, bytes, 1, NULL, deadline(CLOCK_REALTIME)) < 0 && errno == ETIMEDOUT);
  }
  WAY("ended timers") {
    timer_t timers[2];
    for (int i = 0; i < 2; i++)
      assert(!timer_create(CLOCK_MONOTONIC, NULL, &timers[i]) && !timer_settime(timers[i], 0, &(struct itimerspec){span, span}, NULL));
    timer_delete(timers[0]);
    timer_settime(timers[1], 0, &(struct itimerspec){0}, NULL);
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &old_span, sizeof old_span);
    close(pair[0]);
    sleep(seconds);
  }
  if (!strncmp(arguments[1], "own server", 10)) {
    struct sockaddr_in own = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}};
    int server = socket(AF_INET, SOCK_STREAM, 0);
    assert(!bind(server, &own, sizeof own) && !listen(server, 1) && !getsockname(server, &own, &(socklen_t){sizeof own}));
    struct sockaddr_in6 mapped = {AF_INET6, own.sin_port};
    inet_pton(AF_INET6, "::ffff:127.0.0.1", &mapped.sin6_addr);
    WAY("own server") assert(!connect(socket(AF_INET, SOCK_STREAM, 0), &own, sizeof own));
    else assert(!connect(socket(AF_INET6, SOCK_STREAM, 0), &mapped, sizeof mapped));
    sleep(seconds);
  }
  /* The asker gets its port without `bind`. Two real seconds for each datagram would outlast the test. */
  WAY("own datagrams") {
    struct sockaddr_in own = {AF_INET, 0, {htonl(INADDR_LOOPBACK)}}, from;
    int server = socket(AF_INET, SOCK_DGRAM, 0), asker = socket(AF_INET, SOCK_DGRAM, 0);
    assert(!bind(server, &own, sizeof own) && !getsockname(server, &own, &(socklen_t){sizeof own}));
    for (int i = 0; i < 360; i++) {
      assert(sendto(asker, "", 1, 0, &own, sizeof own) == 1 && recvfrom(server, bytes, 1, 0, &from, &(socklen_t){sizeof from}) == 1);
      assert(sendto(server, "", 1, 0, &from, sizeof from) == 1 && recv(asker, bytes, 1, 0) == 1);
      poll(NULL, 0, began + seconds * 1000.0 * (i + 1) / 360 - ms_of(CLOCK_MONOTONIC) + 1);
    }
  }
  if (!strcmp(arguments[1], "datagram") || !strcmp(arguments[1], "connected datagram")) {
    struct sockaddr_in server = {AF_INET, htons(atoi(arguments[3])), {htonl(INADDR_LOOPBACK)}};
    struct pollfd asker = {socket(AF_INET, SOCK_DGRAM, 0), POLLIN};
    WAY("datagram") assert(sendto(asker.fd, "", 1, 0, &server, sizeof server) == 1);
    WAY("connected datagram") assert(!connect(asker.fd, &server, sizeof server) && write(asker.fd, "", 1) == 1);
    assert(poll(&asker, 1, seconds * 1000) == 1);
  }
  WAY("stamped datagram") {
    struct { struct cmsghdr header; struct timeval time; } stamp;
    sleep(seconds);
    socketpair(AF_UNIX, SOCK_DGRAM, 0, pair);
    assert(!setsockopt(pair[0], SOL_SOCKET, SO_TIMESTAMP, &(int){1}, sizeof(int)) && write(pair[1], "", 1) == 1);
    assert(recvmsg(pair[0], &(struct msghdr){.msg_control = &stamp, .msg_controllen = sizeof stamp}, 0) == 0);
    assert(labs(time(NULL) - stamp.time.tv_sec) < 60);
  }
  WAY("short sleeps") for (int i = 0; i < 1000; i++) usleep(1000);
  /* Each second write waits 40 ms for the acknowledgement of the first. */
  WAY("delayed acknowledgements") {
    connect_pair(pair);
    for (int i = 0; i < 20; i++) {
      assert(write(pair[0], "", 1) == 1 && write(pair[0], "", 1) == 1 && recv(pair[1], bytes, 2, MSG_WAITALL) == 2);
      assert(write(pair[1], "", 1) == 1 && read(pair[0], bytes, 1) == 1);
    }
  }
  WAY("lingering close") {
    static char much[1 << 16];
    connect_pair(pair);
    while (send(pair[0], much, sizeof much, MSG_DONTWAIT) > 0);
    setsockopt(pair[0], SOL_SOCKET, SO_LINGER, &(struct linger){1, seconds}, sizeof(struct linger));
    close(pair[0]);
  }
  WAY("terminal timeout") {
    int master = posix_openpt(O_RDWR | O_NOCTTY), terminal = unlockpt(master) ? -1 : open(ptsname(master), O_RDWR | O_NOCTTY);
    struct termios mode;
    assert(!tcgetattr(terminal, &mode));
    cfmakeraw(&mode);
    mode.c_cc[VMIN] = 0, mode.c_cc[VTIME] = 10 * seconds;
    assert(!tcsetattr(terminal, TCSANOW, &mode) && read(terminal, bytes, 1) == 0);
  }

  WAY("POSIX timer") {
    timer_t timer;
    timer_create(CLOCK_REALTIME, NULL, &timer);
    timer_settime(timer, TIMER_ABSTIME, &(struct itimerspec){.it_value = *deadline(CLOCK_REALTIME)}, NULL);
    assert(sleep(100 * seconds) > 0);
  }
  WAY("last of many sockets") {
    int others[300];
    for (int i = 0; i < 300; i++) setsockopt(others[i] = socket(AF_UNIX, SOCK_STREAM, 0), SOL_SOCKET, SO_RCVTIMEO, &old_span, sizeof old_span);
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &old_span, sizeof old_span);
    for (int i = 0; i < 300; i++) close(others[i]);
    assert(read(pair[0], bytes, 1) < 0 && errno == EAGAIN);
  }
  WAY("inherited socket") {
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &old_span, sizeof old_span);
    if (!fork()) _exit(read(pair[0], bytes, 1));
    close(pair[0]);
    wait(NULL);
  }
  WAY("direct sleep") assert(syscall(SYS_nanosleep, &span, NULL) == 0);
  WAY("direct wait for a date") {
    long (*direct)(long, ...) = dlsym(dlopen("libc.so.6", RTLD_NOW), "syscall");
    direct(SYS_clock_nanosleep, CLOCK_REALTIME, TIMER_ABSTIME, deadline(CLOCK_REALTIME), NULL);
  }
  WAY("semtimedop") {
    int semaphores = semget(IPC_PRIVATE, 1, 0600), result = semtimedop(semaphores, &(struct sembuf){0, -1}, 1, &span);
    assert(!semctl(semaphores, 0, IPC_RMID) && result < 0);
  }
  WAY("timerfd") {
    int timer = timerfd_create(CLOCK_REALTIME, 0);
    timerfd_settime(timer, TFD_TIMER_ABSTIME, &(struct itimerspec){.it_value = *deadline(CLOCK_REALTIME)}, NULL);
    assert(read(timer, bytes, 8) == 8);
  }
  WAY("socket timeout") {
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &old_span, sizeof old_span);
    assert(read(pair[0], bytes, 1) < 0 && errno == EAGAIN);
  }

  WAY("compute") while (ms_of(CLOCK_PROCESS_CPUTIME_ID) < 100 * seconds);
  WAY("spin beside a sleeper") {
    pthread_create(&thread, NULL, sleep_and_post, &semaphore);
    while (sem_trywait(&semaphore));
  }
  /* The kernel shows a thread as asleep while it reaps a child. */
  WAY("reaping") {
    /* After this, the run's next deadline is seconds away. */
    sleep(5);
    began = ms_of(CLOCK_MONOTONIC);
    for (int i = 0; i < 1000; i++) {
      if (!fork()) {
        while (ms_of(CLOCK_PROCESS_CPUTIME_ID) < 1);
        _exit(0);
      }
      assert(wait(NULL) > 0);
    }
  }
  /* Somebody always has work here, so one jump would end a wait. */
  WAY("ping-pong") {
    if (!fork()) {
      close(pair[0]);
      while (read(pair[1], bytes, 1) == 1 && write(pair[1], bytes, 1) == 1);
      _exit(0);
    }
    for (int i = 0; i < 5000; i++) {
      assert(write(pair[0], "", 1) == 1 && poll(&silent, 1, seconds * 1000) == 1 && read(pair[0], bytes, 1) == 1);
      if (i % 100 == 0) assert(system("true") == 0);
    }
  }

  struct timeval day;
  assert(timespec_get(&span, TIME_UTC) && labs(span.tv_sec - time(NULL)) <= 1);
  gettimeofday(&day, NULL);
  assert(labs(day.tv_sec - time(NULL)) <= 1);
  printf("%.0f %ld\n", ms_of(CLOCK_MONOTONIC) - began, day.tv_sec);
}
