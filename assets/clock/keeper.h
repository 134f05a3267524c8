/* What the parts of the keeper share. */
#define _GNU_SOURCE
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "shared.h"

enum kind {
  FOLLOWER, /* it has the preloaded library, and so have its children */
  HELPER,   /* it keeps real time, but only reacts to others: the runner, its guardian, and its other early children */
  COMMAND   /* the runner has started it since. It keeps real time, so time doesn't jump while it lives */
};

struct thread {
  int id;
  int stat; /* its open file in /proc */
};

extern struct process {
  struct process *next;
  int pid;
  enum kind kind;
  bool is_stopped; /* by a signal */
  bool has_run;    /* since all its threads were last seen asleep */
  bool is_plain;   /* no thread was in a wait of real time, and none has run since */
  long listed_at;  /* the machine's newest thread id when its threads were listed */
  clockid_t cpu_clock;
  nanos cpu;
  size_t count;
  struct thread *threads;
  struct thread awake; /* the last one that was seen busy, or was woken */
} *processes; /* The runner comes first. */

/* With newer headers, the usual names of this function and of scanf would need glibc 2.38. */
unsigned long parse_number(const char *text, char **end, int base) __asm__("strtoul");
static inline long decimal(const char *text) { return (long)parse_number(text, NULL, 10); }

/* keeper.c */
void require(bool holds, const char *what);
char state_of(struct thread thread);
nanos read_clock(clockid_t id);

/* holds.c */
bool take_new_files(void);
bool is_held(nanos real_time);
void report_refusal(void);

/* trial.c */
int start_trial(void);
int try_waits(void);
