/*
 * This part of the preloaded library tells the keeper about new processes. A parent may end before its child has had a
 * CPU, and nothing would then lead the keeper to that child. So both announce it.
 */
#include "library.h"
#include <fcntl.h>
#include <pthread.h>
#include <sys/prctl.h>

static void announce(int pid) { shared->arrivals[shared->arrived++ % MAX_ARRIVALS] = pid; }

void announce_self(void) {
  int error = errno;
  /* Without this, Yama hides from the keeper in which system call a thread sleeps. */
  prctl(PR_SET_PTRACER, (long)shared->keeper, 0L, 0L, 0L);
  shared->members[getpid()].has_clock = true;
  shared->members[getpid()].is_exact = is_exact;
  announce(getpid());
  errno = error;
}

/* This also runs at the exit, because vfork and posix_spawn call no handlers. It must be safe in a signal handler. */
__attribute__((destructor)) static void announce_newest_child(void) {
  int error = errno, newest = 0, digits = 0;
  int file = shared ? open("/proc/thread-self/children", O_RDONLY | O_CLOEXEC) : -1;
  char text[256];
  /* A space follows each id, and the newest comes last. */
  for (ssize_t bytes; file >= 0 && (bytes = read(file, text, sizeof text)) > 0;) {
    for (ssize_t i = 0; i < bytes; i++) {
      if (text[i] == ' ') newest = digits;
      digits = text[i] == ' ' ? 0 : 10 * digits + text[i] - '0';
    }
  }
  if (file >= 0) close(file);
  if (newest) announce(newest);
  errno = error;
}

void announce_processes(void) {
  announce_self();
  pthread_atfork(NULL, announce_newest_child, announce_self);
}
