/* This part of the preloaded library replaces the timed waits of the C library. */
#include "library.h"
#include <linux/futex.h>
#include <mqueue.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <threads.h>

/*
 * Waits for files. The C library's functions would copy `limit`, so this makes the system call itself. Like them, it
 * lets the thread be cancelled meanwhile.
 */
static int wait_for_files(nanos deadline, long call, const long arguments[6]) {
  REAL(syscall);
  int type;
  struct wait outer = begin_wait(deadline);
  pthread_setcanceltype(PTHREAD_CANCEL_ASYNCHRONOUS, &type);
  long count = real(call, arguments[0], arguments[1], arguments[2], arguments[3], arguments[4], arguments[5]);
  pthread_setcanceltype(type, NULL);
  return end_wait(outer) && count < 0 && errno == EINTR ? 0 : (int)count;
}

#define MASK_BYTES (_NSIG / 8)

static long without_wake(const sigset_t *mask, sigset_t *copy) {
  if (!mask) return 0;
  *copy = *mask;
  sigdelset(copy, WAKE_SIGNAL);
  return (long)copy;
}

int epoll_pwait2(int epoll, struct epoll_event *events, int max, const struct timespec *timeout, const sigset_t *mask) {
  if (!timeout) return epoll_pwait(epoll, events, max, -1, mask);
  if (!is_timed(timeout)) return (int)syscall(SYS_epoll_pwait2, epoll, events, max, timeout, mask, MASK_BYTES);
  sigset_t copy;
  long arguments[6] = {epoll, (long)events, max, (long)&limit, without_wake(mask, &copy), MASK_BYTES};
  return wait_for_files(after(to_nanos(timeout)), SYS_epoll_pwait2, arguments);
}

int epoll_pwait(int epoll, struct epoll_event *events, int max, int ms, const sigset_t *mask) {
  REAL(epoll_pwait);
  struct timespec timeout = to_timespec(ms * MILLISECOND);
  if (ms > 0) return epoll_pwait2(epoll, events, max, &timeout, mask);
  own_entry()->is_in_epoll = true;
  int count = real(epoll, events, max, ms, mask);
  own_entry()->is_in_epoll = false;
  return count;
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
  if (!is_replaced(id) || !is_timed(time)) return real(id, flags, time, left);
  nanos deadline = flags & TIMER_ABSTIME ? at(id, time) : after(to_nanos(time));
  struct wait outer = begin_wait(deadline);
  int error = real(CLOCK_MONOTONIC, 0, &limit, NULL);
  if (end_wait(outer)) return 0;
  if (error && left && !(flags & TIMER_ABSTIME)) *left = to_timespec(left_until(deadline));
  return error;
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

/* Versions of glibc keep the flags of a condition variable in different places, so a new one shows which bit to read. */
static bool has_flag(const pthread_cond_t *condition, int (*set)(pthread_condattr_t *, int), int value) {
  pthread_condattr_t attributes;
  pthread_cond_t sample;
  pthread_condattr_init(&attributes);
  set(&attributes, value);
  pthread_cond_init(&sample, &attributes);
  int common = 0;
  for (size_t i = 0; i < sizeof sample; i++) common |= sample.__size[i] & condition->__size[i];
  return common;
}

static bool is_private(const pthread_cond_t *condition) {
  return !has_flag(condition, pthread_condattr_setpshared, PTHREAD_PROCESS_SHARED);
}

static bool is_monotonic(const pthread_cond_t *condition) { return has_flag(condition, pthread_condattr_setclock, CLOCK_MONOTONIC); }

/* glibc goes on waiting after a signal, but it reads `limit` again. The same holds for locks and joins. */
int pthread_cond_clockwait(pthread_cond_t *condition, pthread_mutex_t *mutex, clockid_t id, const struct timespec *time) {
  REAL(pthread_cond_clockwait);
  struct wait outer = begin_wait(at(id, time));
  own_entry()->is_parked = is_private(condition);
  int error = real(condition, mutex, CLOCK_MONOTONIC, &limit);
  end_wait(outer);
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
    struct wait outer = begin_wait(at(id, time)); \
    int error = real(lock, CLOCK_MONOTONIC, &limit); \
    end_wait(outer); \
    return error; \
  } \
  int with_day(type *lock, const struct timespec *time) { return with_clock(lock, CLOCK_REALTIME, time); }

TIMED_LOCK(pthread_mutex_t, pthread_mutex_clocklock, pthread_mutex_timedlock)
TIMED_LOCK(pthread_rwlock_t, pthread_rwlock_clockrdlock, pthread_rwlock_timedrdlock)
TIMED_LOCK(pthread_rwlock_t, pthread_rwlock_clockwrlock, pthread_rwlock_timedwrlock)

int pthread_clockjoin_np(pthread_t thread, void **result, clockid_t id, const struct timespec *time) {
  REAL(pthread_clockjoin_np);
  if (!time) return real(thread, result, id, time);
  struct wait outer = begin_wait(at(id, time));
  int error = real(thread, result, CLOCK_MONOTONIC, &limit);
  end_wait(outer);
  return error;
}

int pthread_timedjoin_np(pthread_t thread, void **result, const struct timespec *time) {
  return pthread_clockjoin_np(thread, result, CLOCK_REALTIME, time);
}

int sem_clockwait(sem_t *semaphore, clockid_t id, const struct timespec *time) {
  REAL(sem_clockwait);
  struct wait outer = begin_wait(at(id, time));
  int result = real(semaphore, CLOCK_MONOTONIC, &limit);
  return end_wait(outer) && result < 0 ? with_errno(ETIMEDOUT) : result;
}

int sem_timedwait(sem_t *semaphore, const struct timespec *time) { return sem_clockwait(semaphore, CLOCK_REALTIME, time); }

/* The threads of C11 are those of POSIX, but glibc's own calls don't come through this library. */
static int as_c11(int error) { return !error ? thrd_success : error == ETIMEDOUT ? thrd_timedout : thrd_error; }

int cnd_timedwait(cnd_t *condition, mtx_t *mutex, const struct timespec *time) {
  return as_c11(pthread_cond_timedwait((pthread_cond_t *)condition, (pthread_mutex_t *)mutex, time));
}

int mtx_timedlock(mtx_t *mutex, const struct timespec *time) { return as_c11(pthread_mutex_timedlock((pthread_mutex_t *)mutex, time)); }

int thrd_sleep(const struct timespec *time, struct timespec *left) { return !nanosleep(time, left) ? 0 : errno == EINTR ? -1 : -2; }

int sigtimedwait(const sigset_t *signals, siginfo_t *info, const struct timespec *timeout) {
  REAL(sigtimedwait);
  if (!is_timed(timeout)) return real(signals, info, timeout);
  sigset_t copy;
  without_wake(signals, &copy);
  struct wait outer = begin_wait(after(to_nanos(timeout)));
  int result = real(&copy, info, &limit);
  return end_wait(outer) && result < 0 ? with_errno(EAGAIN) : result;
}

/* The kernel starts these two again after the signal, and reads `limit` again. */
ssize_t mq_timedreceive(mqd_t queue, char *message, size_t bytes, unsigned *priority, const struct timespec *time) {
  REAL(mq_timedreceive);
  if (!is_timed(time)) return real(queue, message, bytes, priority, time);
  struct wait outer = begin_wait(at(CLOCK_REALTIME, time));
  ssize_t result = real(queue, message, bytes, priority, &limit);
  end_wait(outer);
  return result;
}

int mq_timedsend(mqd_t queue, const char *message, size_t bytes, unsigned priority, const struct timespec *time) {
  REAL(mq_timedsend);
  if (!is_timed(time)) return real(queue, message, bytes, priority, time);
  struct wait outer = begin_wait(at(CLOCK_REALTIME, time));
  int result = real(queue, message, bytes, priority, &limit);
  end_wait(outer);
  return result;
}

/* Rust waits for a futex through this: its standard library with a deadline, and parking_lot with a duration. */
long syscall(long call, ...) {
  REAL(syscall);
  long a[6];
  va_list list;
  va_start(list, call);
  for (int i = 0; i < 6; i++) a[i] = va_arg(list, long);
  va_end(list);
  if (call == SYS_clock_gettime) return clock_gettime((clockid_t)a[0], (struct timespec *)a[1]);
  if (call == SYS_gettimeofday && a[0]) return gettimeofday((void *)a[0], (void *)a[1]);
  if (call == SYS_clock_nanosleep) return with_errno(clock_nanosleep((clockid_t)a[0], (int)a[1], (void *)a[2], (void *)a[3]));
  if (call == SYS_timerfd_settime) return timerfd_settime((int)a[0], (int)a[1], (void *)a[2], (void *)a[3]);
  if (call == SYS_setitimer) return setitimer((__itimer_which_t)a[0], (void *)a[1], (void *)a[2]);
  if (call == SYS_getitimer) return getitimer((__itimer_which_t)a[0], (void *)a[1]);
#ifdef SYS_alarm
  if (call == SYS_alarm) return alarm((unsigned)a[0]);
#endif
  int command = (int)a[1] & FUTEX_CMD_MASK;
  bool waits = call == SYS_futex && (command == FUTEX_WAIT || command == FUTEX_WAIT_BITSET);
  if (!waits) return real(call, a[0], a[1], a[2], a[3], a[4], a[5]);

  const struct timespec *time = (const struct timespec *)a[3];
  clockid_t id = a[1] & FUTEX_CLOCK_REALTIME ? CLOCK_REALTIME : CLOCK_MONOTONIC;
  bool has_deadline = is_timed(time);
  struct wait outer = {0};
  if (has_deadline) outer = begin_wait(command == FUTEX_WAIT ? after(to_nanos(time)) : at(id, time));
  own_entry()->is_parked = (a[1] & FUTEX_PRIVATE_FLAG) != 0;
  long result = real(call, a[0], a[1], a[2], has_deadline ? &limit : time, a[4], a[5]);
  own_entry()->is_parked = false;
  return has_deadline && end_wait(outer) && result < 0 && errno == EINTR ? with_errno(ETIMEDOUT) : result;
}
