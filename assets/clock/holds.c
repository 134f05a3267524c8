/* This part of the keeper finds the waits that keep real time. Time doesn't jump while there is one. */
#include "keeper.h"
#include <linux/futex.h>
#include <sys/syscall.h>

/* The kernel may fire a timer this late. */
#define TIMER_SLACK (20 * MILLISECOND)
/* Older headers lack these calls. Their numbers are the same on all processors. */
enum { FUTEX_WAITV_CALL = 449, FUTEX_WAIT_CALL = 455 };

/* Open files whose events come in real time. */
static struct file {
  struct file *next;
  uint64_t inode;
  char path[48]; /* where in /proc it was last seen */
} *files;

/* Returns true if there were any. */
bool take_new_files(void) {
  bool has_news = false;
  for (int i = 0; i < MAX_NEW_FILES; i++) {
    if (!shared->new_files[i]) continue;
    uint64_t inode = atomic_exchange(&shared->new_files[i], 0);
    struct file *file = files;
    while (file && file->inode != inode) file = file->next;
    has_news = true;
    if (file) continue;
    require((file = malloc(sizeof *file)), "malloc");
    *file = (struct file){.next = files, .inode = inode};
    files = file;
  }
  return has_news;
}

static bool is_at_path(const struct file *file) {
  char name[40] = "anon_inode:[timerfd]", found[40] = "";
  if (file->inode != ANY_TIMERFD) snprintf(name, sizeof name, "socket:[%llu]", (unsigned long long)file->inode);
  return readlink(file->path, found, sizeof found - 1) > 0 && !strcmp(name, found);
}

/* A file can get another number, or go to another process. A process that hides its files may have it too. */
static bool is_open(struct file *file) {
  bool is_found = is_at_path(file);
  for (struct process *process = processes; process && !is_found; process = process->next) {
    if (process->kind != FOLLOWER) continue;
    snprintf(file->path, sizeof file->path, "/proc/%d/fd", process->pid);
    DIR *folder = opendir(file->path);
    if (!folder) {
      is_found = errno == EACCES && process->count && state_of(process->threads[0]) != 'Z';
      continue;
    }
    for (struct dirent *entry; !is_found && (entry = readdir(folder));) {
      snprintf(file->path, sizeof file->path, "/proc/%d/fd/%.12s", process->pid, entry->d_name);
      is_found = is_at_path(file);
    }
    closedir(folder);
  }
  return is_found;
}

/* A process may have woken and closed a file since it was seen asleep, so a closed one counts one last time. */
static bool has_file(void) {
  if (!files) return false;
  for (struct file *file; (file = files) && !is_open(file); free(file)) files = file->next;
  return true;
}

enum timeout { NONE, DURATION, DATE };

static enum timeout timeout_of(long call, const unsigned long arguments[6]) {
  switch (call) {
    case SYS_clock_nanosleep:
      if ((clockid_t)arguments[0] < 0 || arguments[0] == CLOCK_PROCESS_CPUTIME_ID) return NONE;
      return arguments[1] & TIMER_ABSTIME ? DATE : DURATION;
    case SYS_futex: return !arguments[3] ? NONE : ((int)arguments[1] & FUTEX_CMD_MASK) == FUTEX_WAIT ? DURATION : DATE;
    case FUTEX_WAITV_CALL: return arguments[3] ? DATE : NONE;
    case FUTEX_WAIT_CALL:
    case SYS_mq_timedsend:
    case SYS_mq_timedreceive: return arguments[4] ? DATE : NONE;
    case SYS_ppoll:
    case SYS_rt_sigtimedwait: return arguments[2] ? DURATION : NONE;
    case SYS_semtimedop: return arguments[3] ? DURATION : NONE;
    case SYS_pselect6:
    case SYS_recvmmsg:
    case SYS_io_getevents:
    case SYS_io_pgetevents: return arguments[4] ? DURATION : NONE;
#ifdef SYS_poll
    case SYS_poll: return (int)arguments[2] >= 0 ? DURATION : NONE;
    case SYS_select: return arguments[4] ? DURATION : NONE;
    case SYS_epoll_wait:
#endif
    /* An event loop that bypasses the library sets its timers in that way too, so it needs no timeout to count. */
    case SYS_epoll_pwait:
    case SYS_epoll_pwait2:
    case SYS_io_uring_enter:
    case SYS_connect:
    case SYS_close: /* with SO_LINGER */
    case SYS_nanosleep:
    case SYS_restart_syscall: return DURATION;
    default: return NONE;
  }
}

static bool read_proc(int pid, int thread, const char *name, char text[256]) {
  snprintf(text, 256, "/proc/%d/task/%d/%s", pid, thread, name);
  int file = open(text, O_RDONLY);
  ssize_t bytes = read(file, text, 255);
  if (file >= 0) close(file);
  /* The last byte is the end of the line. */
  text[bytes > 0 ? bytes - 1 : 0] = 0;
  return bytes > 0;
}

static bool is_terminal(int pid, int file) {
  char path[48], name[9] = "";
  snprintf(path, sizeof path, "/proc/%d/fd/%d", pid, file);
  return readlink(path, name, sizeof name - 1) > 0 && (!strcmp(name, "/dev/pts") || !strcmp(name, "/dev/tty"));
}

/* Returns the timeout of a wait that has bypassed the library. A thread that runs or hides its wait may have one. */
static enum timeout unknown_timeout(int pid, struct thread thread) {
  struct waiter *waiter = &shared->waiters[thread.id];
  if (waiter->deadline || waiter->is_parked || waiter->is_in_epoll) return NONE;
  char text[256], *rest;
  if (!read_proc(pid, thread.id, "syscall", text)) return strchr("ZX", state_of(thread)) ? NONE : DURATION;
  if (!strcmp(text, "running")) return DURATION;
  long call = (long)parse_number(text, &rest, 10);
  unsigned long arguments[6];
  for (int i = 0; i < 6; i++) arguments[i] = parse_number(rest, &rest, 16);
  /* A terminal has a timeout of its own. */
  if (call == SYS_read || call == SYS_readv) return is_terminal(pid, (int)arguments[0]) ? DURATION : NONE;
  return timeout_of(call, arguments);
}

static bool has_unknown_wait(struct process *process) {
  if (process->kind != FOLLOWER || process->is_stopped || process->is_plain) return false;
  process->is_plain = true;
  for (size_t i = 0; i < process->count; i++) {
    enum timeout timeout = unknown_timeout(process->pid, process->threads[i]);
    if (timeout != NONE) process->is_plain = false;
    /* Without the library, the date is a real one. If the process has run meanwhile, the wait may be the library's own. */
    if (timeout == DATE && shared->members[process->pid].has_clock && read_clock(process->cpu_clock) == process->cpu)
      refuse(process->pid, WAITS_FOR_REAL_DATE);
  }
  return !process->is_plain;
}

/* The real time is one from before the threads were seen asleep. */
bool is_held(nanos real_time) {
  bool has_hold = has_file() || shared->answer_due > real_time || shared->acknowledgement_due > real_time || shared->refusal;
  for (int i = 0; i < shared->timer_count; i++) has_hold |= shared->timers[i].pid && shared->timers[i].ends > real_time - TIMER_SLACK;
  for (struct process *process = processes; process; process = process->next)
    has_hold |= process->kind == COMMAND || has_unknown_wait(process);
  return has_hold;
}

/* Tells the runner once why the clock can't go on. */
void report_refusal(void) {
  static const char *const reasons[] = {
      [TAKES_SIGNAL] = "handles the signal SIGRTMIN+7, which ends the clock's waits",
      [HAS_MANY_TIMERS] = "has more POSIX timers than the clock can watch",
      [WAITS_FOR_REAL_DATE] = "sets a timer for a date with a direct system call",
  };
  static bool is_reported;
  int refusal = shared->refusal, pid = refusal / 256;
  if (!refusal || is_reported) return;
  is_reported = true;
  char name[256];
  dprintf(STDOUT_FILENO, "the program %s %s", read_proc(pid, pid, "comm", name) ? name : "of a node or service", reasons[refusal % 256]);
}
