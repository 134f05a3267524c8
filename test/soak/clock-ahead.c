// Preloaded into a pod, this sets the time of day of Node 6 s ahead. All machines of the test cluster share one clock.
#include <sys/time.h>
#include <time.h>

int gettimeofday(struct timeval *restrict shown, void *restrict zone) {
  struct timespec now;
  timespec_get(&now, TIME_UTC);
  *shown = (struct timeval){now.tv_sec + 6, now.tv_nsec / 1000};
  return 0;
}
