/* The memory that the keeper of a fast clock shares with the processes of its run. All times are in nanoseconds. */
#include <signal.h>
#include <stdatomic.h>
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
#define MAX_HOLDS 64

struct shared {
  _Atomic nanos now;  /* the monotonic time. It comes first, because the runner reads it there */
  nanos wall_offset;  /* the time of day minus the monotonic time */

  /* A ring of processes that were announced. A daemon can't be found through its parent. */
  _Atomic unsigned arrived;
  _Atomic int arrivals[MAX_ARRIVALS];

  /* Open files whose events come in real time. Time doesn't jump while there is one. */
  struct hold {
    _Atomic int pid; /* 0 if the entry is free, and -1 while it is being filled */
    int file;
    uint64_t inode;
  } holds[MAX_HOLDS];

  /* The index is the thread's id. Only the pages that are used take memory. */
  struct waiter {
    _Atomic nanos deadline; /* 0 outside a timed wait */
    _Atomic int is_parked;  /* set in a wait that no other process can end */
  } waiters[MAX_THREAD_ID];
};

/* The library calls this once. It announces the process, and from then on its children. */
__attribute__((visibility("hidden"))) void announce_processes(struct shared *memory);

static inline nanos to_nanos(const struct timespec *time) {
  if (time->tv_sec < 0) return 0;
  return time->tv_sec > FOREVER_SECONDS ? FOREVER_SECONDS * SECOND : time->tv_sec * SECOND + time->tv_nsec;
}

static inline struct timespec to_timespec(nanos time) { return (struct timespec){time / SECOND, time % SECOND}; }
