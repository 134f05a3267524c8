/* What the parts of the preloaded library share. */
#define _GNU_SOURCE
#undef _FORTIFY_SOURCE /* It would define some of the replaced functions in the headers. */
#include <dlfcn.h>
#include <errno.h>
#include <sys/time.h>
#include <unistd.h>
#include "shared.h"

/* Declares `real` as the C library's function. */
#define FIND(name) \
  static __typeof__(name) *real; \
  if (!real) real = dlsym(RTLD_NEXT, #name)
/* Other libraries may call us before our constructor has run. */
#define REAL(name) \
  FIND(name); \
  attach()
/* This model needs no allocation, so a signal handler can use the variables. */
#define PER_THREAD __thread __attribute__((tls_model("initial-exec")))

#pragma GCC visibility push(hidden)

/* True for a service. It gets none of the shortcuts that make the clock fast for the chain's nodes. */
extern bool is_exact;

void attach(void);
/* Announces this process, and from then on its children. */
void announce_processes(void);
void announce_self(void);

/* Returns false for the clocks of CPU time, and for unknown ones. */
bool is_replaced(clockid_t id);
nanos real_time(void);
/* Returns how far the time of day is ahead of the real one. */
nanos lead_of_day(void);
nanos after(nanos duration);
nanos at(clockid_t id, const struct timespec *time);
nanos left_until(nanos deadline);
bool is_timed(const struct timespec *time);

/* The timeout that the kernel gets. The signal clears it, so a wait also ends if it begins just after the signal. */
extern PER_THREAD struct timespec limit;
struct waiter *own_entry(void);
struct wait {
  nanos deadline;
  int is_parked;
};
/* Returns the wait that a signal handler has interrupted, if it is called in one. */
struct wait begin_wait(nanos deadline);
/* Goes back to that wait. Returns true if the keeper has ended this one. */
bool end_wait(struct wait outer);

/* Keeps time from jumping while any process of the run has this file open. */
void hold_file(uint64_t inode);

#pragma GCC visibility pop

static inline struct timeval to_timeval(nanos time) { return (struct timeval){time / SECOND, time % SECOND / MICROSECOND}; }

static inline int with_errno(int error) {
  if (error) errno = error;
  return error ? -1 : 0;
}
