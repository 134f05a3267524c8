/*
 * This part of the preloaded library tells the keeper about new processes. A parent may end before its child has had a
 * CPU, and nothing would then lead the keeper to that child. So both announce it.
 */
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <unistd.h>
#include "shared.h"

static struct shared *shared;

static void announce(int pid) { shared->arrivals[shared->arrived++ % MAX_ARRIVALS] = pid; }
static void announce_self(void) { announce(getpid()); }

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

void announce_processes(struct shared *memory) {
  shared = memory;
  announce_self();
  pthread_atfork(NULL, announce_newest_child, announce_self);
}
