/* The memory that the keeper of a fast clock shares with the processes of its run. All times are in nanoseconds. */
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <time.h>

typedef int64_t nanos;
#define MICROSECOND INT64_C(1000)
#define MILLISECOND INT64_C(1000000)
#define SECOND INT64_C(1000000000)
/* Longer times are cut to this, about 126 years, so that the sum of two can't overflow. */
#define FOREVER_SECONDS INT64_C(4000000000)

/* The keeper ends a timed wait with this signal. */
#define WAKE_SIGNAL (SIGRTMIN + 7)
/* It first replaces the deadline with this value, so that the thread knows that a signal is on its way. */
#define SIGNALLED INT64_C(-1)

#define MAX_THREAD_ID (1 << 22) /* PID_MAX_LIMIT of Linux */
#define MAX_ARRIVALS 256u
#define MAX_NEW_FILES 256
#define MAX_TIMERS 4096
/* This stands for the inode of any timerfd, because they have none of their own. */
#define ANY_TIMERFD UINT64_MAX

enum protocol { TCP, UDP };
enum refusal { NO_REFUSAL, TAKES_SIGNAL, HAS_MANY_TIMERS, WAITS_FOR_REAL_DATE };

struct shared {
  _Atomic nanos now;  /* the monotonic time. It comes first, because the runner reads it there */
  nanos wall_offset;  /* the time of day minus the monotonic time */
  int keeper;         /* its process id */

  /* A ring of processes that were announced. A daemon can't be found through its parent. */
  _Atomic unsigned arrived;
  _Atomic int arrivals[MAX_ARRIVALS];

  /* The inodes of files whose events come in real time. The keeper takes them from here, and leaves 0. */
  _Atomic uint64_t new_files[MAX_NEW_FILES];
  /* Until this real time, the answer to a datagram may come from outside the run. */
  _Atomic nanos answer_due;
  /* Until this one, the data of a service may wait for an acknowledgement. */
  _Atomic nanos acknowledgement_due;
  /* The process that last began to listen at each port of 127.0.0.1, for TCP and UDP. The keeper stands for the runner. */
  _Atomic int listeners[2][1 << 16];
  /* The id of a process that can't use the clock times 256, plus its `enum refusal`. */
  _Atomic int refusal;

  /* POSIX timers keep real time. No entry from `timer_count` on was ever used. */
  _Atomic int timer_count;
  struct timer {
    _Atomic int pid; /* 0 if the entry is free, and -1 while it is being filled */
    timer_t id;
    clockid_t clock;
    _Atomic nanos ends; /* the real time at which it last fires */
  } timers[MAX_TIMERS];

  /* The index is the thread's id. Only the pages that are used take memory. */
  struct waiter {
    _Atomic nanos deadline; /* 0 outside a timed wait */
    _Atomic int is_parked;  /* set in a wait that no other process can end */
    _Atomic int is_in_epoll; /* set in the library's epoll_wait without a timeout */
  } waiters[MAX_THREAD_ID];

  /* The index is the id of a process. So an alarm survives exec, and a child doesn't inherit it. */
  struct member {
    _Atomic nanos alarm; /* the time of its next SIGALRM, or 0 */
    _Atomic nanos interval;
    _Atomic bool has_clock;
    _Atomic bool is_exact;
  } members[MAX_THREAD_ID];
};

__attribute__((visibility("hidden"))) extern struct shared *shared;

static inline void refuse(int pid, enum refusal reason) { shared->refusal = pid * 256 + (int)reason; }

static inline void forget_timers(int pid) {
  for (int i = 0; i < shared->timer_count; i++)
    if (shared->timers[i].pid == pid) shared->timers[i].pid = 0;
}

static inline nanos to_nanos(const struct timespec *time) {
  if (time->tv_sec < 0) return 0;
  return time->tv_sec > FOREVER_SECONDS ? FOREVER_SECONDS * SECOND : time->tv_sec * SECOND + time->tv_nsec;
}

static inline struct timespec to_timespec(nanos time) { return (struct timespec){time / SECOND, time % SECOND}; }
