/*
 * This library is preloaded into each process on a fast clock. Clocks then show the keeper's time. A timed wait
 * publishes its deadline and waits without a limit, until the keeper ends it with a signal.
 */
#include "library.h"
#include <fcntl.h>
#include <pthread.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/time.h>

struct shared *shared;
bool is_exact;
PER_THREAD struct timespec limit;
static PER_THREAD struct waiter *self;
/* The deadline of the wait that the thread is in, or 0. */
static PER_THREAD volatile nanos current;
/* The signals that the keeper is known to have sent, minus those that have arrived. */
static PER_THREAD _Atomic int owed;

static void on_wake(int signal) {
  (void)signal;
  owed--;
  limit = to_timespec(0);
}

/* The entry may be that of a killed thread with the same id, or of the program before an exec. */
static void forget_thread(void) {
  self = NULL;
  current = owed = 0;
  *own_entry() = (struct waiter){0};
}

void attach(void) {
  if (shared) return;
  const char *path = getenv("NOMOS_RUN_CLOCK_FILE");
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) {
    fputs("nomos-run: this process can't open the fast clock of its run; use --clock real\n", stderr);
    _exit(70);
  }
  close(file);
  is_exact = getenv("NOMOS_RUN_CLOCK_EXACT");
  sigaction(WAKE_SIGNAL, &(struct sigaction){.sa_handler = on_wake, .sa_flags = SA_RESTART}, NULL);
}

__attribute__((constructor)) static void on_load(void) {
  attach();
  forget_thread();
  forget_timers(getpid());
  announce_processes();
  pthread_atfork(NULL, NULL, forget_thread);
}

/* This form of fork calls no handlers. */
pid_t _Fork(void) {
  REAL(_Fork);
  pid_t child = real();
  if (child) return child;
  forget_thread();
  announce_self();
  return 0;
}

/* Daemons reset or ignore all signals, which must leave ours alone. Sanitizers call this before `attach` can work. */
int sigaction(int number, const struct sigaction *action, struct sigaction *old) {
  FIND(sigaction);
  if (number != WAKE_SIGNAL || !action || action->sa_handler == on_wake) return real(number, action, old);
  attach();
  if (action->sa_handler != SIG_DFL && action->sa_handler != SIG_IGN) refuse(getpid(), TAKES_SIGNAL);
  return real(number, NULL, old);
}

sighandler_t signal(int number, sighandler_t handler) {
  FIND(signal);
  if (number != WAKE_SIGNAL) return real(number, handler);
  return sigaction(number, &(struct sigaction){.sa_handler = handler}, NULL) ? SIG_ERR : SIG_DFL;
}

/* Clocks */

static bool is_time_of_day(clockid_t id) {
  return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_REALTIME_ALARM || id == CLOCK_TAI;
}

bool is_replaced(clockid_t id) {
  return id == CLOCK_MONOTONIC || id == CLOCK_MONOTONIC_COARSE || id == CLOCK_MONOTONIC_RAW || id == CLOCK_BOOTTIME ||
         id == CLOCK_BOOTTIME_ALARM || is_time_of_day(id);
}

static nanos offset_of(clockid_t id) { return is_time_of_day(id) ? shared->wall_offset : 0; }

static nanos read_real_clock(clockid_t id) {
  REAL(clock_gettime);
  struct timespec time;
  real(id, &time);
  return to_nanos(&time);
}

nanos real_time(void) { return read_real_clock(CLOCK_MONOTONIC); }
nanos lead_of_day(void) { return shared->now + shared->wall_offset - read_real_clock(CLOCK_REALTIME); }

/* Each reading takes a nanosecond, because programs divide by durations. */
static nanos read_clock(clockid_t id) {
  attach();
  return ++shared->now + offset_of(id);
}

int clock_gettime(clockid_t id, struct timespec *time) {
  REAL(clock_gettime);
  if (!is_replaced(id)) return real(id, time);
  *time = to_timespec(read_clock(id));
  return 0;
}

/* The time may be null. The header denies that, so under the usual name the compiler would drop the check. */
int time_of_day(struct timeval *time, void *zone) __asm__("gettimeofday");
int time_of_day(struct timeval *time, void *zone) {
  REAL(gettimeofday);
  if (zone) real(&(struct timeval){0}, zone);
  if (time) *time = to_timeval(read_clock(CLOCK_REALTIME));
  return 0;
}

time_t time(time_t *copy) {
  time_t now = read_clock(CLOCK_REALTIME) / SECOND;
  if (copy) *copy = now;
  return now;
}

int timespec_get(struct timespec *time, int base) {
  return base == TIME_UTC && !clock_gettime(CLOCK_REALTIME, time) ? base : 0;
}

/* Timed waits */

nanos after(nanos duration) { return read_clock(CLOCK_MONOTONIC) + duration; }
nanos at(clockid_t id, const struct timespec *time) { return to_nanos(time) - offset_of(id); }
nanos left_until(nanos deadline) {
  nanos left = deadline - shared->now;
  return left > 0 ? left : 0;
}

/* The kernel itself handles a timeout that is absent, zero or invalid. */
bool is_timed(const struct timespec *time) {
  return time && time->tv_nsec >= 0 && time->tv_nsec < SECOND && to_nanos(time) > 0;
}

struct waiter *own_entry(void) { return self ? self : (self = &shared->waiters[gettid()]); }

/* Returns true if the keeper has ended the wait before. A signal that is still on its way must not hit a later call. */
static bool publish(nanos deadline) {
  REAL(nanosleep);
  if (atomic_exchange(&own_entry()->deadline, deadline) != SIGNALLED) return false;
  int error = errno;
  for (owed++; owed > 0;) real(&(struct timespec){0, 100 * MICROSECOND}, NULL);
  errno = error;
  return true;
}

struct wait begin_wait(nanos deadline) {
  /* Many threads block all signals. */
  sigset_t wake;
  sigemptyset(&wake);
  sigaddset(&wake, WAKE_SIGNAL);
  pthread_sigmask(SIG_UNBLOCK, &wake, NULL);
  struct wait outer = {current, atomic_exchange(&own_entry()->is_parked, false)};
  current = deadline;
  publish(0);
  limit = to_timespec(left_until(deadline) ? FOREVER_SECONDS * SECOND : 0);
  if (limit.tv_sec) publish(deadline);
  return outer;
}

bool end_wait(struct wait outer) {
  current = 0;
  bool is_signalled = publish(0);
  if (outer.deadline) begin_wait(outer.deadline);
  self->is_parked = outer.is_parked;
  return is_signalled;
}

/* A handler that jumps away ends the wait that it has interrupted, so that no signal for it hits a later call. */
#define JUMP(name) \
  void name(sigjmp_buf target, int value) { \
    FIND(name); \
    if (current) begin_wait(0); \
    if (self) self->is_parked = self->is_in_epoll = false; \
    real(target, value); \
    abort(); \
  }

JUMP(longjmp)
JUMP(siglongjmp)
JUMP(__longjmp_chk)
