/*
 * The library relies on details of glibc and the kernel. So before a run gets the clock, the keeper starts its own
 * program with the library, and that tries each kind of wait for an hour.
 */
#include "keeper.h"
#include <linux/futex.h>
#include <poll.h>
#include <pthread.h>
#include <semaphore.h>
#include <sys/epoll.h>
#include <sys/prctl.h>
#include <sys/syscall.h>

#define HOUR 3600

/* Returns the id of the trial's process, which ends with the keeper at the latest. */
int start_trial(void) {
  char library[48], memory[64];
  snprintf(library, sizeof library, "LD_PRELOAD=/proc/%d/fd/3", getpid());
  snprintf(memory, sizeof memory, "NOMOS_RUN_CLOCK_FILE=/proc/%d/fd/4", getpid());
  int child = fork();
  require(child >= 0, "fork");
  if (child) return child;
  prctl(PR_SET_PDEATHSIG, (long)SIGKILL);
  execve("/proc/self/exe", (char *[]){"nomos-run-clock", "trial", NULL}, (char *[]){library, memory, NULL});
  perror("/proc/self/exe");
  _exit(1);
}

static const struct timespec *in_an_hour(clockid_t id) {
  static struct timespec time;
  time = to_timespec(read_clock(id) + HOUR * SECOND);
  return &time;
}

static int wait_for_condition(clockid_t id, pthread_mutex_t *mutex) {
  pthread_condattr_t attributes;
  pthread_cond_t condition;
  pthread_condattr_init(&attributes);
  pthread_condattr_setclock(&attributes, id);
  pthread_cond_init(&condition, &attributes);
  return pthread_cond_timedwait(&condition, mutex, in_an_hour(id));
}

static nanos began;

static void check(const char *wait, bool has_timed_out) {
  nanos now = read_clock(CLOCK_MONOTONIC), passed = (now - began) / SECOND;
  began = now;
  if (has_timed_out && passed >= HOUR && passed < HOUR + 60) return;
  fprintf(stderr, "%s doesn't follow the clock on this machine: a wait of %d s ended after %ld s", wait, HOUR, (long)passed);
  exit(1);
}

static void on_alarm(int number) { (void)number; }

int try_waits(void) {
  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
  pthread_mutex_lock(&mutex);
  sem_t semaphore;
  sem_init(&semaphore, 0, 0);
  signal(SIGALRM, on_alarm);
  began = read_clock(CLOCK_MONOTONIC);
  check("sleep", !sleep(HOUR));
  check("poll", !poll(NULL, 0, HOUR * 1000));
  check("select", !select(0, NULL, NULL, NULL, &(struct timeval){HOUR, 0}));
  check("epoll_wait", !epoll_wait(epoll_create1(0), &(struct epoll_event){0}, 1, HOUR * 1000));
  check("a monotonic condition variable", wait_for_condition(CLOCK_MONOTONIC, &mutex) == ETIMEDOUT);
  check("a condition variable", wait_for_condition(CLOCK_REALTIME, &mutex) == ETIMEDOUT);
  check("a mutex", pthread_mutex_timedlock(&mutex, in_an_hour(CLOCK_REALTIME)) == ETIMEDOUT);
  check("a semaphore", sem_timedwait(&semaphore, in_an_hour(CLOCK_REALTIME)) && errno == ETIMEDOUT);
  check("a futex", syscall(SYS_futex, &(int){0}, FUTEX_WAIT_PRIVATE, 0, &(struct timespec){HOUR, 0}) && errno == ETIMEDOUT);
  /* Time only jumps here if the kernel shows the keeper that `pause` has no timeout. */
  check("alarm", !alarm(HOUR) && pause());
  return 0;
}
