/* This part of the preloaded library finds the sockets whose events come in real time, and tells the keeper. */
#include "library.h"
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/stat.h>

/* Nothing tells whether a datagram will be answered, so time doesn't jump for this long after one. */
#define ANSWER_TIME (2 * SECOND)

void hold_file(uint64_t inode) {
  /* If the table is full, the keeper empties it with its next look. */
  do {
    for (int i = 0; i < MAX_NEW_FILES; i++) {
      uint64_t found = 0;
      if (atomic_compare_exchange_strong(&shared->new_files[i], &found, inode) || found == inode) return;
    }
    sched_yield();
  } while (getpgid(shared->keeper) >= 0);
}

static void hold_while_open(int file) {
  struct stat status;
  if (!fstat(file, &status)) hold_file(status.st_ino);
}

int setsockopt(int file, int level, int name, const void *value, socklen_t size) {
  REAL(setsockopt);
  int result = real(file, level, name, value, size);
  bool is_timeout = result == 0 && level == SOL_SOCKET && (name == SO_RCVTIMEO || name == SO_SNDTIMEO);
  if (is_timeout && timerisset((const struct timeval *)value)) hold_while_open(file);
  return result;
}

/* Nodes and services have loopback addresses of their own. Any server may listen on the usual one. */
enum place { NO_HOST, RUN, LOCALHOST, REMOTE };

static enum place place_of_ipv4(uint32_t host) {
  if (IN_MULTICAST(host) || host == INADDR_BROADCAST) return NO_HOST;
  if (host == INADDR_ANY || host >> 8 == INADDR_LOOPBACK >> 8) return LOCALHOST;
  return host >> 24 == IN_LOOPBACKNET ? RUN : REMOTE;
}

static enum place place_of(const void *address, socklen_t size) {
  const struct sockaddr_in *ipv4 = address;
  if (!address || size < sizeof *ipv4) return NO_HOST;
  if (ipv4->sin_family == AF_INET) return place_of_ipv4(ntohl(ipv4->sin_addr.s_addr));
  if (ipv4->sin_family != AF_INET6) return NO_HOST;
  const struct in6_addr *host = &((const struct sockaddr_in6 *)address)->sin6_addr;
  if (IN6_IS_ADDR_V4MAPPED(host)) return place_of_ipv4(ntohl(host->s6_addr32[3]));
  if (IN6_IS_ADDR_MULTICAST(host)) return NO_HOST;
  return IN6_IS_ADDR_LOOPBACK(host) || IN6_IS_ADDR_UNSPECIFIED(host) ? LOCALHOST : REMOTE;
}

/* Both families keep the port in the same place. */
int listen(int file, int backlog) {
  REAL(listen);
  if (real(file, backlog)) return -1;
  struct sockaddr_in6 own;
  socklen_t size = sizeof own;
  if (!getsockname(file, (struct sockaddr *)&own, &size) && place_of(&own, size) == LOCALHOST) shared->listeners[own.sin6_port] = getpid();
  return 0;
}

static bool leads_outside(int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  enum place place = place_of(address.__sockaddr__, size);
  if (place == RUN || place == REMOTE) return place == REMOTE;
  /* The run's time server takes datagrams on 127.0.0.1, and a log server never answers them. */
  int type;
  if (getsockopt(file, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type}) || type == SOCK_DGRAM) return false;
  if (place == LOCALHOST) return !shared->members[shared->listeners[address.__sockaddr_in__->sin_port]].has_clock;
  struct ucred server;
  return address.__sockaddr__->sa_family == AF_UNIX && !getsockopt(file, SOL_SOCKET, SO_PEERCRED, &server, &(socklen_t){sizeof server}) &&
         !shared->members[server.pid].has_clock;
}

/* While this call blocks, the keeper sees that by itself. */
int connect(int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(connect);
  int result = real(file, address, size), error = errno;
  if ((!result || error == EINPROGRESS || error == EINTR) && leads_outside(file, address, size)) hold_while_open(file);
  errno = error;
  return result;
}

static ssize_t await_answer(ssize_t sent, const void *address, socklen_t size) {
  if (sent >= 0 && place_of(address, size) == REMOTE) shared->answer_due = real_time() + ANSWER_TIME;
  return sent;
}

ssize_t sendto(int file, const void *data, size_t bytes, int flags, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(sendto);
  return await_answer(real(file, data, bytes, flags, address, size), address.__sockaddr__, size);
}

ssize_t sendmsg(int file, const struct msghdr *message, int flags) {
  REAL(sendmsg);
  ssize_t sent = real(file, message, flags);
  return sent < 0 ? sent : await_answer(sent, message->msg_name, message->msg_namelen);
}

/* The kernel delays acknowledgements in real time, so no data may wait for one. */
int socket(int domain, int type, int protocol) {
  REAL(socket);
  int file = real(domain, type, protocol);
  bool is_tcp = (domain == AF_INET || domain == AF_INET6) && (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_STREAM;
  if (file >= 0 && is_tcp) setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  return file;
}
