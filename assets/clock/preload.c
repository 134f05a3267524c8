/*
 * This library is preloaded into each process on a fast clock. Clocks then show the keeper's time. A timed wait
 * publishes its deadline and waits without a limit, until the keeper ends it with a signal.
 */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* It would define some of these functions in the headers. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/futex.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <unistd.h>
#include "shared.h"

/* Declares `real` as the C library's function. Other libraries may call us before our constructor has run. */
#define REAL(name) \
  static __typeof__(name) *real; \
  if (!real) real = dlsym(RTLD_NEXT, #name); \
  attach()
/* This model needs no allocation, so a signal handler can use the variables. */
#define PER_THREAD static __thread __attribute__((tls_model("initial-exec")))

static struct shared *shared;
PER_THREAD struct waiter *self;
PER_THREAD volatile sig_atomic_t was_woken;
/* The timeout that the kernel gets. The signal clears it, so a wait also ends if it begins just after the signal. */
PER_THREAD struct timespec limit;

static void on_wake(int signal) {
  (void)signal;
  was_woken = true;
  limit = to_timespec(0);
}

static void forget_thread(void) { self = NULL; }

static void attach(void) {
  if (shared) return;
  const char *path = getenv("NOMOS_RUN_CLOCK_FILE");
  int file = path ? open(path, O_RDWR | O_CLOEXEC) : -1;
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  if (shared == MAP_FAILED) {
    fputs("nomos-run: this process can't open the fast clock of its run; use --clock real\n", stderr);
    _exit(70);
  }
  close(file);
  sigaction(WAKE_SIGNAL, &(struct sigaction){.sa_handler = on_wake, .sa_flags = SA_RESTART}, NULL);
}

__attribute__((constructor)) static void on_load(void) {
  attach();
  announce_processes(shared);
  pthread_atfork(NULL, NULL, forget_thread);
}

/* Clocks */

static bool counts_cpu(clockid_t id) { return id < 0 || id == CLOCK_PROCESS_CPUTIME_ID || id == CLOCK_THREAD_CPUTIME_ID; }

static nanos offset_of(clockid_t id) {
  return id == CLOCK_REALTIME || id == CLOCK_REALTIME_COARSE || id == CLOCK_TAI ? shared->wall_offset : 0;
}

/* Each reading takes a nanosecond, because programs divide by durations. */
static nanos read_clock(clockid_t id) {
  attach();
  return ++shared->now + offset_of(id);
}

int clock_gettime(clockid_t id, struct timespec *time) {
  REAL(clock_gettime);
  if (counts_cpu(id)) return real(id, time);
  *time = to_timespec(read_clock(id));
  return 0;
}

int gettimeofday(struct timeval *time, void *zone) {
  REAL(gettimeofday);
  if (zone) real(time, zone);
  struct timespec now = to_timespec(read_clock(CLOCK_REALTIME));
  TIMESPEC_TO_TIMEVAL(time, &now);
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

static nanos after(nanos duration) { return read_clock(CLOCK_MONOTONIC) + duration; }
static nanos at(clockid_t id, const struct timespec *time) { return to_nanos(time) - offset_of(id); }
static nanos left_until(nanos deadline) {
  nanos left = deadline - shared->now;
  return left > 0 ? left : 0;
}

/* The kernel itself handles a timeout that is absent, zero or invalid. */
static bool is_timed(const struct timespec *time) {
  return time && time->tv_nsec >= 0 && time->tv_nsec < SECOND && to_nanos(time) > 0;
}

static struct waiter *own_entry(void) { return self ? self : (self = &shared->waiters[gettid()]); }

static void begin_wait(nanos deadline) {
  /* Many threads block all signals. */
  sigset_t wake;
  sigemptyset(&wake);
  sigaddset(&wake, WAKE_SIGNAL);
  pthread_sigmask(SIG_UNBLOCK, &wake, NULL);
  was_woken = false;
  limit = to_timespec(left_until(deadline) ? FOREVER_SECONDS * SECOND : 0);
  own_entry()->deadline = limit.tv_sec ? deadline : 0;
}

/* Returns true if the keeper has ended the wait. A signal that is still on its way must not hit a later call. */
static bool end_wait(void) {
  REAL(nanosleep);
  int error = errno;
  bool is_signalled = atomic_exchange(&self->deadline, 0) == SIGNALLED;
  while (is_signalled && !was_woken) real(&limit, NULL);
  errno = error;
  return is_signalled;
}

/*
 * Waits for files. The C library's functions would copy `limit`, so this makes the system call itself. Like them, it
 * lets the thread be cancelled meanwhile.
 */
static int wait_for_files(nanos deadline, long call, const long arguments[6]) {
  REAL(syscall);
  int type;
  begin_wait(deadline);
  pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, &type);
  long count = real(call, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
  pthread_setcanceltype(type, NULL);
  return end_wait() && count < 0 && errno == EINTR ? 0 : (int)count;
}

#define MASK_BYTES (_NSIG / 8)

static long without_wake(const sigset_t *mask, sigset_t *copy) {
  if (!mask) return 0;
  *copy = *mask;
  sigdelset(copy, WAKE_SIGNAL);
  return (long)copy;
}

int epoll_pwait2(int epoll, struct epoll_event *events, int max, const struct timespec *timeout, const sigset_t *mask) {
  if (!is_timed(timeout)) return (int)syscall(SYS_epoll_pwait2, epoll, events, max, timeout, mask, MASK_BYTES);
  sigset_t copy;
  long arguments[6] = {epoll, (long)events, max, (long)&limit, without_wake(mask, &copy), MASK_BYTES};
  return wait_for_files(after(to_nanos(timeout)), SYS_epoll_pwait2, arguments);
}

int epoll_pwait(int epoll, struct epoll_event *events, int max, int ms, const sigset_t *mask) {
  REAL(epoll_pwait);
  struct timespec timeout = to_timespec(ms * MILLISECOND);
  return ms > 0 ? epoll_pwait2(epoll, events, max, &timeout, mask) : real(epoll, events, max, ms, mask);
}

int epoll_wait(int epoll, struct epoll_event *events, int max, int ms) { return epoll_pwait(epoll, events, max, ms, NULL); }

int ppoll(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *mask) {
  REAL(ppoll);
  if (!is_timed(timeout)) return real(files, count, timeout, mask);
  sigset_t copy;
  long arguments[6] = {(long)files, (long)count, (long)&limit, without_wake(mask, &copy), MASK_BYTES};
  return wait_for_files(after(to_nanos(timeout)), SYS_ppoll, arguments);
}

int poll(struct pollfd *files, nfds_t count, int ms) {
  struct timespec timeout = to_timespec(ms * MILLISECOND);
  return ppoll(files, count, ms < 0 ? NULL : &timeout, NULL);
}

/* Programs that were built with _FORTIFY_SOURCE call these names. */
int __poll_chk(struct pollfd *files, nfds_t count, int ms, size_t bytes) {
  if (bytes / sizeof *files < count) abort();
  return poll(files, count, ms);
}

int __ppoll_chk(struct pollfd *files, nfds_t count, const struct timespec *timeout, const sigset_t *mask, size_t bytes) {
  if (bytes / sizeof *files < count) abort();
  return ppoll(files, count, timeout, mask);
}

int pselect(int count, fd_set *reads, fd_set *writes, fd_set *errors, const struct timespec *timeout, const sigset_t *mask) {
  REAL(pselect);
  if (!is_timed(timeout)) return real(count, reads, writes, errors, timeout, mask);
  sigset_t copy;
  long sized_mask[2] = {without_wake(mask, &copy), MASK_BYTES};
  long arguments[6] = {count, (long)reads, (long)writes, (long)errors, (long)&limit, (long)sized_mask};
  int ready = wait_for_files(after(to_nanos(timeout)), SYS_pselect6, arguments);
  /* A signal leaves the sets as they were, but a timeout must clear them. */
  return ready ? ready : real(count, reads, writes, errors, &(struct timespec){0, 0}, NULL);
}

int select(int count, fd_set *reads, fd_set *writes, fd_set *errors, struct timeval *timeout) {
  if (!timeout) return pselect(count, reads, writes, errors, NULL, NULL);
  struct timespec left = {timeout->tv_sec + timeout->tv_usec / 1000000, timeout->tv_usec % 1000000 * MICROSECOND};
  nanos deadline = after(to_nanos(&left));
  int ready = pselect(count, reads, writes, errors, &left, NULL);
  left = to_timespec(left_until(deadline));
  TIMESPEC_TO_TIMEVAL(timeout, &left);
  return ready;
}

int clock_nanosleep(clockid_t id, int flags, const struct timespec *time, struct timespec *left) {
  REAL(clock_nanosleep);
  if (counts_cpu(id) || !is_timed(time)) return real(id, flags, time, left);
  nanos deadline = flags & TIMER_ABSTIME ? at(id, time) : after(to_nanos(time));
  begin_wait(deadline);
  int error = real(CLOCK_MONOTONIC, 0, &limit, NULL);
  if (end_wait()) return 0;
  if (error && left && !(flags & TIMER_ABSTIME)) *left = to_timespec(left_until(deadline));
  return error;
}

static int with_errno(int error) {
  if (error) errno = error;
  return error ? -1 : 0;
}

int nanosleep(const struct timespec *time, struct timespec *left) {
  return with_errno(clock_nanosleep(CLOCK_MONOTONIC, 0, time, left));
}

int usleep(useconds_t microseconds) {
  struct timespec time = to_timespec(microseconds * MICROSECOND);
  return nanosleep(&time, NULL);
}

unsigned sleep(unsigned seconds) {
  struct timespec time = {seconds, 0};
  return nanosleep(&time, &time) ? (unsigned)time.tv_sec : 0;
}

/* These are glibc's flags of a condition variable. */
static bool is_private(const pthread_cond_t *condition) { return !(condition->__data.__wrefs & 1); }
static bool is_monotonic(const pthread_cond_t *condition) { return condition->__data.__wrefs & 2; }

/* glibc goes on waiting after a signal, but it reads `limit` again. The same holds for locks and joins. */
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t id, const struct timespec *time) {
  REAL(pthread_cond_clockwait);
  begin_wait(at(id, time));
  self->is_parked = is_private(condition);
  int error = real(condition, mutex, CLOCK_MONOTONIC, &limit);
  self->is_parked = false;
  end_wait();
  return error;
}

int pthread_cond_timedwait(pthread_cond_t *condition, pthread_mutex_t *mutex, const struct timespec *time) {
  return pthread_cond_clockwait(condition, mutex, is_monotonic(condition) ? CLOCK_MONOTONIC : CLOCK_REALTIME, time);
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  return pthread_cond_clockwait(condition, mutex, CLOCK_MONOTONIC, &(struct timespec){FOREVER_SECONDS, 0});
}

/* Defines the two timed forms of a lock: one that names its clock, and one with the time of day. */
#define TIMED_LOCK(type, with_clock, with_day) \
  int with_clock(type *lock, clockid_t id, const struct timespec *time) { \
    REAL(with_clock); \
    begin_wait(at(id, time)); \
    int error = real(lock, CLOCK_MONOTONIC, &limit); \
    end_wait(); \
    return error; \
  } \
  int with_day(type *lock, const struct timespec *time) { return with_clock(lock, CLOCK_REALTIME, time); }

TIMED_LOCK(pthread_mutex_t, pthread_mutex_clocklock, pthread_mutex_timedlock)
TIMED_LOCK(pthread_rwlock_t, pthread_rwlock_clockrdlock, pthread_rwlock_timedrdlock)
TIMED_LOCK(pthread_rwlock_t, pthread_rwlock_clockwrlock, pthread_rwlock_timedwrlock)

int pthread_clockjoin_np(pthread_t thread, void **result, clockid_t id, const struct timespec *time) {
  REAL(pthread_clockjoin_np);
  if (!time) return real(thread, result, id, time);
  begin_wait(at(id, time));
  int error = real(thread, result, CLOCK_MONOTONIC, &limit);
  end_wait();
  return error;
}

int pthread_timedjoin_np(pthread_t thread, void **result, const struct timespec *time) {
  return pthread_clockjoin_np(thread, result, CLOCK_REALTIME, time);
}

int sem_clockwait(sem_t *semaphore, clockid_t id, const struct timespec *time) {
  REAL(sem_clockwait);
  begin_wait(at(id, time));
  int result = real(semaphore, CLOCK_MONOTONIC, &limit);
  return end_wait() && result < 0 ? with_errno(ETIMEDOUT) : result;
}

int sem_timedwait(sem_t *semaphore, const struct timespec *time) { return sem_clockwait(semaphore, CLOCK_REALTIME, time); }

/* Rust waits for a futex through this: its standard library with a deadline, and parking_lot with a duration. */
long syscall(long call, ...) {
  REAL(syscall);
  long a[6];
  va_list list;
  va_start(list, call);
  for (int i = 0; i < 6; i++) a[i] = va_arg(list, long);
  va_end(list);
  if (call == SYS_clock_gettime) return clock_gettime((clockid_t)a[0], (struct timespec *)a[1]);
  int command = (int)a[1] & FUTEX_CMD_MASK;
  bool waits = call == SYS_futex && (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET);
  if (!waits) return real(call, a[0], a[1], a[2], a[3], a[4], a[5]);

  const struct timespec *time = (const struct timespec *)a[3];
  clockid_t id = a[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  bool has_deadline = is_timed(time);
  if (has_deadline) begin_wait(command == FUTEX_WAIT ? after(to_nanos(time)) : at(id, time));
  own_entry()->is_parked = (a[1] & FUTEX_PRIVATE_FLAG) != 0;
  long result = real(call, a[0], a[1], a[2], has_deadline ? &limit : time, a[4], a[5]);
  self->is_parked = false;
  return has_deadline && end_wait() && result < 0 && errno == EINTR ? with_errno(ETIMEDOUT) : result;
}

/* Waits that only the kernel or another machine can end */

/* Keeps time from jumping while this file is open. If the table is full, other files already do that. */
static void hold_while_open(int file) {
  struct stat status;
  if (fstat(file, &status)) return;
  for (struct hold *hold = shared->holds; hold < shared->holds + MAX_HOLDS; hold++) {
    if (hold->pid == getpid() && hold->file == file && hold->inode == status.st_ino) return;
    if (!atomic_compare_exchange_strong(&hold->pid, &(int){0}, -1)) continue;
    hold->file = file;
    hold->inode = status.st_ino;
    hold->pid = getpid();
    return;
  }
}

int timerfd_settime(int file, int flags, const struct itimerspec *setting, struct itimerspec *old) {
  REAL(timerfd_settime);
  if (!is_timed(&setting->it_value)) return real(file, flags, setting, old);
  hold_while_open(file);
  if (!(flags & TFD_TIMER_ABSTIME)) return real(file, flags, setting, old);
  /* The size of a time tells its clock, because no machine has been up for decades. */
  clockid_t id = to_nanos(&setting->it_value) > shared->wall_offset ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  struct itimerspec relative = {setting->it_interval, to_timespec(left_until(at(id, &setting->it_value)) + 1)};
  return real(file, 0, &relative, old);
}

int setsockopt(int file, int level, int name, const void *value, socklen_t size) {
  REAL(setsockopt);
  int result = real(file, level, name, value, size);
  bool is_timeout = result == 0 && level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO);
  if (is_timeout && timerisset((const struct timeval *)value)) hold_while_open(file);
  return result;
}

static bool is_remote(__CONST_SOCKADDR_ARG address) {
  int family = address.__sockaddr__->sa_family;
  if (family == AF_INET) return ntohl(address.__sockaddr_in__->sin_addr.s_addr) >> 24 != IN_LOOPBACKNET;
  return family == AF_INET6 && !IN6_IS_ADDR_LOOPBACK(&address.__sockaddr_in6__->sin6_addr);
}

int connect(int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(connect);
  if (is_remote(address)) hold_while_open(file);
  return real(file, address, size);
}

/* The kernel delays acknowledgements in real time, so no data may wait for one. */
int socket(int domain, int type, int protocol) {
  REAL(socket);
  int file = real(domain, type, protocol);
  bool is_tcp = (domain == AF_INET || domain == AF_INET6) && (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_STREAM;
  if (file >= 0 && is_tcp) setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  return file;
}
