/* This part of the preloaded library replaces timers. An alarm follows the clock, and the others keep it from jumping. */
#include "library.h"
#include <sys/timerfd.h>

static bool is_valid(struct timeval time) { return time.tv_sec >= 0 && time.tv_usec >= 0 && time.tv_usec < 1000000; }
static nanos from_timeval(struct timeval time) { return to_nanos(&(struct timespec){time.tv_sec, time.tv_usec * MICROSECOND}); }

/* An alarm that is set never shows zero. */
static struct itimerval alarm_setting(nanos due, nanos interval) {
  nanos left = left_until(due);
  return (struct itimerval){to_timeval(interval), to_timeval(due && left < MICROSECOND ? MICROSECOND : left)};
}

int getitimer(__itimer_which_t which, struct itimerval *setting) {
  REAL(getitimer);
  if (which != ITIMER_REAL || !setting) return real(which, setting);
  struct member *member = &shared->members[getpid()];
  *setting = alarm_setting(member->alarm, member->interval);
  return 0;
}

int setitimer(__itimer_which_t which, const struct itimerval *setting, struct itimerval *old) {
  REAL(setitimer);
  if (which != ITIMER_REAL) return real(which, setting, old);
  struct itimerval next = setting ? *setting : (struct itimerval){0};
  if (!is_valid(next.it_value) || !is_valid(next.it_interval)) return with_errno(EINVAL);
  struct member *member = &shared->members[getpid()];
  nanos due = atomic_exchange(&member->alarm, 0), duration = from_timeval(next.it_value);
  if (old) *old = alarm_setting(due, member->interval);
  member->interval = duration ? from_timeval(next.it_interval) : 0;
  if (duration) member->alarm = after(duration);
  return 0;
}

/* Returns the time that was left of the alarm before. */
static nanos set_alarm(nanos duration, nanos interval) {
  struct itimerval old = {0};
  setitimer(ITIMER_REAL, &(struct itimerval){to_timeval(interval), to_timeval(duration)}, &old);
  return from_timeval(old.it_value);
}

unsigned alarm(unsigned seconds) {
  nanos left = set_alarm(seconds * SECOND, 0);
  return left && left < SECOND ? 1 : (unsigned)((left + SECOND / 2) / SECOND);
}

useconds_t ualarm(useconds_t duration, useconds_t interval) {
  return (useconds_t)(set_alarm(duration * MICROSECOND, interval * MICROSECOND) / MICROSECOND);
}

/* The kernel would compare a date of the fast clock with real time, so it gets a duration. */
static struct itimerspec from_now(clockid_t id, const struct itimerspec *setting) {
  return (struct itimerspec){setting->it_interval, to_timespec(left_until(at(id, &setting->it_value)) + 1)};
}

int timerfd_settime(int file, int flags, const struct itimerspec *setting, struct itimerspec *old) {
  REAL(timerfd_settime);
  if (!setting || !is_timed(&setting->it_value)) return real(file, flags, setting, old);
  hold_file(ANY_TIMERFD);
  if (!(flags & TFD_TIMER_ABSTIME)) return real(file, flags, setting, old);
  /* The size of a time tells its clock, because no machine has been up for decades. */
  struct itimerspec relative = from_now(to_nanos(&setting->it_value) > shared->wall_offset ? CLOCK_REALTIME : CLOCK_MONOTONIC, setting);
  return real(file, 0, &relative, old);
}

/* glibc also has these functions with an older type of timer, and dlsym may find those. */
#define REAL_TIMER(name) \
  static __typeof__(name) *real; \
  if (!real) real = dlvsym(RTLD_NEXT, #name, "GLIBC_2.3.3"); \
  if (!real) real = dlsym(RTLD_NEXT, #name); \
  attach()

/* Returns null for a timer of CPU time. */
static struct timer *find_timer(timer_t id) {
  for (int i = 0, pid = getpid(); i < shared->timer_count; i++)
    if (shared->timers[i].pid == pid && shared->timers[i].id == id) return &shared->timers[i];
  return NULL;
}

int timer_create(clockid_t clock, struct sigevent *event, timer_t *id) {
  REAL_TIMER(timer_create);
  int result = real(clock, event, id);
  if (result || !is_replaced(clock)) return result;
  for (int i = 0; i < MAX_TIMERS; i++) {
    struct timer *timer = &shared->timers[i];
    atomic_compare_exchange_strong(&shared->timer_count, &(int){i}, i + 1);
    if (!atomic_compare_exchange_strong(&timer->pid, &(int){0}, -1)) continue;
    timer->id = *id;
    timer->clock = clock;
    timer->ends = 0;
    timer->pid = getpid();
    return 0;
  }
  refuse(getpid(), HAS_MANY_TIMERS);
  return 0;
}

int timer_settime(timer_t id, int flags, const struct itimerspec *setting, struct itimerspec *old) {
  REAL_TIMER(timer_settime);
  struct timer *timer = find_timer(id);
  if (!timer || !setting) return real(id, flags, setting, old);
  bool is_set = is_timed(&setting->it_value);
  struct itimerspec relative = is_set && flags & TIMER_ABSTIME ? from_now(timer->clock, setting) : *setting;
  /* The timer may fire at once, and its handler may set it again. That later setting must stay. */
  nanos pending = INT64_MAX - real_time(), before = atomic_exchange(&timer->ends, pending);
  int result = real(id, 0, &relative, old);
  nanos ends = !is_set ? 0 : is_timed(&relative.it_interval) ? INT64_MAX : real_time() + to_nanos(&relative.it_value);
  atomic_compare_exchange_strong(&timer->ends, &pending, result ? before : ends);
  return result;
}

int timer_delete(timer_t id) {
  REAL_TIMER(timer_delete);
  struct timer *timer = find_timer(id);
  if (timer) timer->pid = 0;
  return real(id);
}
