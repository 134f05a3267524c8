/*
 * Keeps the time of one run. If all threads of the run sleep, time jumps to the first deadline. Otherwise it follows
 * their CPU time, so it slows down while they wait for a CPU or the disk.
 *
 * The runner is the parent, and doesn't have the preloaded library. It sends commands to standard input, and gets a
 * zero byte on standard output when its deadline has come. Any text there says why the clock is refused.
 * The keeper ends with its input.
 */
#include "keeper.h"
#include <netinet/in.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>

/* lib/host/fast-clock/keeper.ts has the same numbers. */
enum command { SET_DEADLINE, SET_PACE, ADD_PROCESS, ADD_TCP_SERVER, ADD_UDP_SERVER };
enum pace { REAL_TIME, NO_JUMPS, JUMPS };
#define SHARED_FILE 4

/* Jumps end on multiples of this, so that close deadlines share one. */
#define GRAIN (5 * MILLISECOND)
/* While a thread computes, the time is updated at the next deadline, but within these limits. */
#define MIN_STEP (2 * MILLISECOND)
#define MAX_STEP (10 * MILLISECOND)
/* Hardly any thread that is woken sleeps again sooner. */
#define MIN_PAUSE (100 * MICROSECOND)
/* Time is at most this many times as slow as real time, so that a thread that hangs in the kernel misses its deadlines. */
#define MAX_SLOWDOWN 100
/* The kernel may hide for ever where a thread sleeps, so the keeper waits only this long for one that reaps a child. */
#define MAX_REAPING SECOND

/* The trial of the waits takes a few ms on an idle machine. */
#define MAX_TRIAL (20 * SECOND)

struct process *processes;
struct shared *shared;
static enum pace pace = REAL_TIME;
static nanos runner_deadline;
static int newest_id_file;
/* The real time at which a process last came or went, or 0 if all threads were seen to sleep since. */
static nanos changed_at;

void require(bool holds, const char *what) {
  if (holds) return;
  perror(what);
  exit(1);
}

static nanos least(nanos a, nanos b) { return a < b ? a : b; }
static nanos most(nanos a, nanos b) { return a > b ? a : b; }

/* Returns -1 for the clock of a process that has ended. */
nanos read_clock(clockid_t id) {
  struct timespec time;
  return clock_gettime(id, &time) ? -1 : to_nanos(&time);
}

/* Returns -1 if the thread has ended. Any other failure would hide a thread. */
static int open_proc(int pid, const char *thread, const char *name) {
  char path[320];
  snprintf(path, sizeof path, "/proc/%d/task/%s/%s", pid, thread, name);
  int file = open(path, O_RDONLY);
  require(file >= 0 || errno == ENOENT || errno == ESRCH, path);
  return file;
}

/* A later process may get the id of one that has ended. */
static void forget_member(int pid) {
  shared->members[pid] = (struct member){0};
  forget_timers(pid);
}

/* A new process goes to the end of the list, so that a pass over the list reaches it. */
static void add_process(int pid, enum kind kind) {
  struct process **end = &processes;
  while (*end && (*end)->pid != pid) end = &(*end)->next;
  if (*end && kind == FOLLOWER) (*end)->kind = kind;
  clockid_t clock;
  if (*end || pid == getpid()) return;
  if (clock_getcpuclockid(pid, &clock)) return forget_member(pid);
  require((*end = malloc(sizeof **end)), "malloc");
  **end = (struct process){.pid = pid, .kind = kind, .has_run = true, .cpu_clock = clock, .cpu = read_clock(clock)};
}

static void add_children(int pid, const char *thread, enum kind kind) {
  FILE *children = fdopen(open_proc(pid, thread, "children"), "r");
  if (!children) return;
  char *child = NULL;
  for (size_t size = 0; getdelim(&child, &size, ' ', children) > 0;) add_process((int)decimal(child), kind);
  free(child);
  fclose(children);
}

/* Adds the new threads and children of a process. There can be none until the machine has given out another id. */
static void list_threads(struct process *process) {
  char text[24] = "";
  require(pread(newest_id_file, text, sizeof text - 1, 0) > 0, "ns_last_pid");
  if (process->listed_at == decimal(text)) return;
  process->listed_at = decimal(text);
  DIR *folder = fdopendir(open_proc(process->pid, ".", "."));
  if (!folder) return;
  for (struct dirent *entry; (entry = readdir(folder));) {
    int id = (int)decimal(entry->d_name);
    if (!id) continue;
    if (process->kind == FOLLOWER) add_children(process->pid, entry->d_name, FOLLOWER);
    else if (id == processes->pid) add_children(id, entry->d_name, pace == REAL_TIME ? HELPER : COMMAND);
    size_t known = 0;
    while (known < process->count && process->threads[known].id != id) known++;
    if (known < process->count) continue;
    require((process->threads = reallocarray(process->threads, known + 1, sizeof(struct thread))), "realloc");
    process->threads[process->count++] = (struct thread){id, open_proc(process->pid, entry->d_name, "stat")};
  }
  closedir(folder);
}

/* A killed thread leaves its entry behind, and a later one may get its id. */
static void remove_thread(struct process *process, size_t index) {
  struct thread thread = process->threads[index];
  close(thread.stat);
  shared->waiters[thread.id] = (struct waiter){0};
  process->threads[index] = process->threads[--process->count];
}

static void remove_process(struct process **link) {
  struct process *process = *link;
  while (process->count) remove_thread(process, 0);
  forget_member(process->pid);
  *link = process->next;
  free(process->threads);
  free(process);
}

/* Returns the letter of proc(5), or X for a thread that has ended. */
char state_of(struct thread thread) {
  char text[48] = "";
  const char *name_end = pread(thread.stat, text, sizeof text - 1, 0) > 0 ? strrchr(text, ')') : NULL;
  return name_end ? name_end[2] : 'X';
}

static bool still_runs(struct process *process) {
  if (process->awake.id && state_of(process->awake) != 'R') process->awake.id = 0;
  return process->awake.id;
}

/* Returns true if a thread runs, waits for a CPU or the disk, or is held by a debugger. */
static bool has_busy_thread(struct process *process) {
  if (still_runs(process)) return true;
  for (size_t i = process->count; i-- > 0;) {
    struct thread thread = process->threads[i];
    /* These readings are the keeper's main cost. Only its own process wakes a parked thread; signals wake the first one. */
    bool is_parked = thread.id != process->pid && (process->kind == HELPER || shared->waiters[thread.id].is_parked);
    if (is_parked && !process->has_run) continue;
    char state = state_of(thread);
    if (state == 'X') remove_thread(process, i);
    else process->is_stopped = state == 'T';
    /* Ctrl-Z stops the runner, and the run must wait for it. */
    if (!strchr(process == processes ? "RDtT" : "RDt", state)) continue;
    process->awake = thread;
    return true;
  }
  return false;
}

/*
 * This also keeps two facts true. If `has_run` is false, the list of threads is complete, and all of them slept at the
 * CPU time `cpu`. If `listed_at` isn't 0, the list lacks no thread with an id up to that one.
 */
static bool is_busy(struct process *process, bool is_overdue) {
  bool is_awake = has_busy_thread(process);
  if (!process->has_run || (is_awake && !is_overdue)) return process->has_run = is_awake;
  size_t count = process->count;
  long listed_at = process->listed_at;
  list_threads(process);
  /* A thread gets its id before it appears in /proc. So a list is only complete if the process slept throughout. */
  if (process->listed_at != listed_at && (is_awake || process->count > count || has_busy_thread(process) ||
                                          read_clock(process->cpu_clock) != process->cpu)) {
    process->listed_at = 0;
    return true;
  }
  return process->has_run = is_awake;
}

/* A thread's state says that it sleeps while it reaps a child. Its wait channel is 0 then, as for any thread that runs. */
static bool is_reaping(void) {
  if (!changed_at) return false;
  bool is_recent = read_clock(CLOCK_MONOTONIC) - changed_at < MAX_REAPING;
  for (struct process *process = processes; process && is_recent; process = process->next) {
    for (struct thread *thread = process->threads; thread < process->threads + process->count; thread++) {
      if (shared->waiters[thread->id].is_parked) continue;
      char id[16], channel = 0;
      snprintf(id, sizeof id, "%d", thread->id);
      int file = open_proc(process->pid, id, "wchan");
      if (file < 0) continue;
      bool runs = read(file, &channel, 1) == 1 && channel == '0';
      close(file);
      if (runs && state_of(*thread) != 'Z') return true;
    }
  }
  changed_at = 0;
  return false;
}

/* Returns the CPU time that the run has used since the last call, and forgets the processes that have ended. */
static nanos cpu_used(void) {
  nanos used = 0;
  for (struct process **link = &processes, *process; (process = *link);) {
    nanos cpu = read_clock(process->cpu_clock);
    if (cpu < 0) {
      if (process == processes) exit(0);
      remove_process(link);
      changed_at = read_clock(CLOCK_MONOTONIC);
      used++;
      continue;
    }
    if (cpu > process->cpu) used += cpu - process->cpu;
    process->has_run |= cpu != process->cpu;
    process->is_plain &= cpu == process->cpu;
    process->cpu = cpu;
    link = &process->next;
  }
  return used;
}

/* Takes the runner's commands and the processes that were announced. Returns true if there were any. */
static bool take_news(void) {
  int64_t commands[64][2];
  ssize_t bytes = read(STDIN_FILENO, commands, sizeof commands);
  if (bytes == 0 || (bytes < 0 && errno != EAGAIN)) exit(0);
  for (ssize_t i = 0; i < bytes / (ssize_t)sizeof *commands; i++) {
    int64_t command = commands[i][0], value = commands[i][1];
    if (command == SET_DEADLINE) runner_deadline = value;
    if (command == ADD_PROCESS) add_process((int)value, FOLLOWER);
    if (command == ADD_TCP_SERVER) shared->listeners[TCP][htons((uint16_t)value)] = getpid();
    if (command == ADD_UDP_SERVER) shared->listeners[UDP][htons((uint16_t)value)] = getpid();
    if (command != SET_PACE) continue;
    /* The pace decides the kind of the runner's new children, so list those that it has now. */
    list_threads(processes);
    /* The runner may be making a child just now, so that list can be incomplete. */
    processes->listed_at = 0;
    pace = (enum pace)value;
  }
  bool has_news = take_new_files() || bytes > 0;
  for (unsigned i = 0; i < MAX_ARRIVALS; i++) {
    if (!shared->arrivals[i]) continue;
    add_process(atomic_exchange(&shared->arrivals[i], 0), FOLLOWER);
    changed_at = read_clock(CLOCK_MONOTONIC);
    has_news = true;
  }
  return has_news;
}

/* Sends SIGALRM if it is due. Returns its time, or INT64_MAX if the process has no alarm. */
static nanos ring_alarm(struct process *process, nanos now) {
  struct member *member = &shared->members[process->pid];
  nanos due = member->alarm, interval = member->interval;
  if (!due || due > now) return due ? due : INT64_MAX;
  nanos next = interval ? now + interval - (now - due) % interval : 0;
  if (atomic_compare_exchange_strong(&member->alarm, &due, next)) kill(process->pid, SIGALRM);
  process->has_run = true;
  return now;
}

/* Ends the waits that are due. Returns the first deadline, including theirs, or INT64_MAX if there is none. */
static nanos wake_due(void) {
  nanos now = shared->now, first = runner_deadline ? runner_deadline : INT64_MAX;
  for (struct process *process = processes; process; process = process->next) {
    if (process->kind != FOLLOWER) continue;
    first = least(first, ring_alarm(process, now));
    if (process->is_stopped) continue;
    for (size_t i = 0; i < process->count; i++) {
      int id = process->threads[i].id;
      nanos deadline = shared->waiters[id].deadline;
      if (deadline <= 0) continue;
      first = least(first, deadline);
      if (deadline > now || !atomic_compare_exchange_strong(&shared->waiters[id].deadline, &deadline, SIGNALLED)) continue;
      /* The kernel checks that the thread belongs to this process. */
      tgkill(process->pid, id, WAKE_SIGNAL);
      process->has_run = true;
      process->awake = process->threads[i];
    }
  }
  if (runner_deadline && runner_deadline <= now) {
    runner_deadline = 0;
    if (processes->count) processes->awake = processes->threads[0];
    require(write(STDOUT_FILENO, "", 1) == 1, "write");
  }
  return first;
}

/* Time stops at each deadline of a service, so this cuts a duration that would pass one. */
static nanos up_to_exact_deadline(nanos duration) {
  nanos now = shared->now;
  for (struct process *process = processes; process; process = process->next) {
    struct member *member = &shared->members[process->pid];
    if (!member->is_exact || process->is_stopped) continue;
    for (size_t i = 0; i <= process->count; i++) {
      nanos deadline = i < process->count ? shared->waiters[process->threads[i].id].deadline : member->alarm;
      if (deadline > 0) duration = least(duration, most(0, deadline - now));
    }
  }
  return duration;
}

static void rest(nanos duration) { nanosleep(&(struct timespec){0, duration}, NULL); }

/*
 * A whole look is futile while a thread is known to run. Each pause is a share of the time that the work has lasted, so
 * a busy machine adds few of them.
 */
static void wait_for_known_work(nanos began, nanos until) {
  nanos now = read_clock(CLOCK_MONOTONIC);
  for (struct process *process = processes; process;) {
    rest(most(MIN_PAUSE, least((now - began) / 3, until - now)));
    if ((now = read_clock(CLOCK_MONOTONIC)) >= until) return;
    while (process && !still_runs(process)) process = process->next;
  }
}

static void set_up(nanos wall_offset) {
  require(syscall(SYS_epoll_pwait2, -1, NULL, 1, NULL, NULL, 0) < 0 && errno != ENOSYS && errno != EPERM, "epoll_pwait2 of Linux 5.11");
  require(access("/proc/thread-self/children", R_OK) == 0, "/proc/thread-self/children");
  /* This file has no name, so nothing is left of it however the run ends. */
  int file = dup2(memfd_create("nomos-run-clock", 0), SHARED_FILE);
  require(file >= 0 && ftruncate(file, sizeof *shared) == 0, "memfd_create");
  shared = mmap(NULL, sizeof *shared, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  require(shared != MAP_FAILED, "mmap");
  require((newest_id_file = open("/proc/sys/kernel/ns_last_pid", O_RDONLY)) >= 0, "/proc/sys/kernel/ns_last_pid");
  require(fcntl(STDIN_FILENO, F_SETFL, O_NONBLOCK) == 0, "fcntl");
  shared->now = read_clock(CLOCK_MONOTONIC);
  shared->wall_offset = wall_offset;
  shared->keeper = getpid();
  shared->members[getpid()].has_clock = true;
  /* The keeper shouldn't take the CPU from a thread only to see that it runs. It also works without this. */
  sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

/* Returns once the trial's process has ended, with its status. Without a trial, it never returns. */
static int keep_time(int trial) {
  nanos began = shared->now = read_clock(CLOCK_MONOTONIC);
  nanos last_look = shared->now, last_jump = last_look;
  for (int64_t looks = 1;; looks++) {
    int status;
    if (trial && waitpid(trial, &status, WNOHANG) > 0) return status;
    if (trial && last_look - began > MAX_TRIAL) kill(trial, SIGKILL);
    if (!trial) report_refusal();
    take_news();
    nanos used = cpu_used();
    int busy = 0;
    /* A process that never sleeps can have new threads too, and they need to be woken. */
    for (struct process *process = processes; process; process = process->next) busy += is_busy(process, looks % 8 == 0);
    if (!busy) busy = is_reaping();
    bool is_free = !busy && pace == JUMPS && !is_held(last_look);
    /* A thread that ran during this look may have woken one that had already been seen asleep. */
    nanos meanwhile = busy ? 0 : cpu_used();
    bool is_idle = !busy && !meanwhile && !take_news();
    bool may_jump = is_idle && is_free;

    nanos real = read_clock(CLOCK_MONOTONIC) - last_look;
    last_look += real;
    /* Computing takes as long as it would with a core for each process, and never longer than it really took. */
    nanos computed = least(real, (used + meanwhile) / (busy ? busy : 1) + real / MAX_SLOWDOWN);
    /* If the keeper itself had to wait for a CPU, it has woken nobody meanwhile, so that time must not count. */
    nanos step = least(is_idle && !may_jump ? real : computed, 2 * MAX_STEP);
    /* The kernel delays an acknowledgement in real time, however busy the machine is. */
    if (shared->acknowledgement_due > last_look - real) step = real;
    shared->now += pace == REAL_TIME ? real : processes->is_stopped ? 0 : up_to_exact_deadline(step);

    nanos first = wake_due(), now = shared->now;
    if (may_jump && first > now && first - now < FOREVER_SECONDS / 2 * SECOND) {
      shared->now += up_to_exact_deadline((first + GRAIN - 1) / GRAIN * GRAIN - now);
      wake_due();
      looks = 0;
      last_jump = last_look;
    }
    wait_for_known_work(last_jump, last_look + up_to_exact_deadline(most(MIN_STEP, least(first - shared->now, MAX_STEP))));
  }
}

int main(int count, char **arguments) {
  require(count == 2, "usage: keeper WALL_OFFSET");
  if (!strcmp(arguments[1], "trial")) return try_waits();
  set_up(decimal(arguments[1]));

  add_process(start_trial(), FOLLOWER);
  require(processes, "the trial's CPU clock");
  pace = JUMPS;
  int status = keep_time(processes->pid);
  if (WIFSIGNALED(status)) fputs("its trial of timed waits hangs or crashes on this machine", stderr);
  if (status) return 1;
  remove_process(&processes);

  add_process(getppid(), HELPER);
  require(processes, "the runner's CPU clock");
  pace = REAL_TIME;
  /* The first byte tells the runner that the clock is ready. */
  runner_deadline = 1;
  return keep_time(0);
}
