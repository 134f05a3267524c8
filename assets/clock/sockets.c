/* This part of the preloaded library finds the sockets whose events come in real time, and tells the keeper. */
#include "library.h"
#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/uio.h>

/* Nothing tells whether a datagram will be answered, so time doesn't jump for this long after one. */
#define ANSWER_TIME (2 * SECOND)
/* The kernel delays an acknowledgement by at most 200 ms. */
#define ACKNOWLEDGEMENT_TIME (220 * MILLISECOND)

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
static void claim_port(int file, enum protocol protocol) {
  struct sockaddr_in6 own;
  socklen_t size = sizeof own;
  if (!getsockname(file, (struct sockaddr *)&own, &size) && place_of(&own, size) == LOCALHOST) shared->listeners[protocol][own.sin6_port] = getpid();
}

static enum protocol protocol_of(int file) {
  int type;
  return !getsockopt(file, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type}) && type == SOCK_DGRAM ? UDP : TCP;
}

int listen(int file, int backlog) {
  REAL(listen);
  if (real(file, backlog)) return -1;
  claim_port(file, TCP);
  return 0;
}

int bind(int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(bind);
  if (real(file, address, size)) return -1;
  if (protocol_of(file) == UDP) claim_port(file, UDP);
  return 0;
}

static bool is_outside(const void *address, socklen_t size, enum protocol protocol) {
  enum place place = place_of(address, size);
  if (place != LOCALHOST) return place == REMOTE;
  return !shared->members[shared->listeners[protocol][((const struct sockaddr_in *)address)->sin_port]].has_clock;
}

static bool leads_outside(int file, const struct sockaddr *address, socklen_t size) {
  enum protocol protocol = protocol_of(file);
  if (protocol == UDP) claim_port(file, UDP);
  /* A node's only local server outside the run is one for its logs. */
  if (protocol == UDP && !is_exact) return place_of(address, size) == REMOTE;
  if (address->sa_family != AF_UNIX) return is_outside(address, size, protocol);
  /* The system's log takes datagrams, and never answers them. */
  struct ucred server;
  return protocol == TCP && !getsockopt(file, SOL_SOCKET, SO_PEERCRED, &server, &(socklen_t){sizeof server}) && !shared->members[server.pid].has_clock;
}

/* While this call blocks, the keeper sees that by itself. */
int connect(int file, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(connect);
  int result = real(file, address, size), error = errno;
  if ((!result || error == EINPROGRESS || error == EINTR) && leads_outside(file, address.__sockaddr__, size)) hold_while_open(file);
  errno = error;
  return result;
}

/* The checks of a service would slow a node down, which sends very many datagrams. */
static ssize_t after_sending(ssize_t sent, int file, const void *address, socklen_t size) {
  if (sent < 0) return sent;
  int error = errno, unsent;
  if (place_of(address, size) == REMOTE || (is_exact && is_outside(address, size, UDP))) shared->answer_due = real_time() + ANSWER_TIME;
  /* A socket without `bind` gets its port with its first datagram. */
  if (is_exact && address) claim_port(file, UDP);
  if (is_exact && !address && !ioctl(file, SIOCOUTQNSD, &unsent) && unsent) shared->acknowledgement_due = real_time() + ACKNOWLEDGEMENT_TIME;
  errno = error;
  return sent;
}

ssize_t sendto(int file, const void *data, size_t bytes, int flags, __CONST_SOCKADDR_ARG address, socklen_t size) {
  REAL(sendto);
  return after_sending(real(file, data, bytes, flags, address, size), file, address.__sockaddr__, size);
}

ssize_t sendmsg(int file, const struct msghdr *message, int flags) {
  REAL(sendmsg);
  ssize_t sent = real(file, message, flags);
  return sent < 0 ? sent : after_sending(sent, file, message->msg_name, message->msg_namelen);
}

ssize_t send(int file, const void *data, size_t bytes, int flags) {
  REAL(send);
  return after_sending(real(file, data, bytes, flags), file, NULL, 0);
}

/* Sanitizers call these two before `attach` can work. */
ssize_t write(int file, const void *data, size_t bytes) {
  FIND(write);
  return after_sending(real(file, data, bytes), file, NULL, 0);
}

ssize_t writev(int file, const struct iovec *parts, int count) {
  FIND(writev);
  return after_sending(real(file, parts, count), file, NULL, 0);
}

/* The kernel stamps a packet with the real time of day. Only its real age can be kept. */
ssize_t recvmsg(int file, struct msghdr *message, int flags) {
  REAL(recvmsg);
  ssize_t bytes = real(file, message, flags);
  for (struct cmsghdr *part = bytes < 0 ? NULL : CMSG_FIRSTHDR(message); part; part = CMSG_NXTHDR(message, part)) {
    bool is_stamp = part->cmsg_level == SOL_SOCKET && (part->cmsg_type == SO_TIMESTAMP || part->cmsg_type == SO_TIMESTAMPNS);
    if (!is_stamp || part->cmsg_len < CMSG_LEN(sizeof(struct timespec))) continue;
    struct timespec *stamp = (struct timespec *)CMSG_DATA(part);
    nanos unit = part->cmsg_type == SO_TIMESTAMP ? MICROSECOND : 1;
    *stamp = to_timespec(stamp->tv_sec * SECOND + stamp->tv_nsec * unit + lead_of_day());
    stamp->tv_nsec /= unit;
  }
  return bytes;
}

/* The kernel delays acknowledgements in real time, so no data of a node may wait for one. */
int socket(int domain, int type, int protocol) {
  REAL(socket);
  int file = real(domain, type, protocol);
  bool is_tcp = (domain == AF_INET || domain == AF_INET6) && (type & ~(SOCK_NONBLOCK | SOCK_CLOEXEC)) == SOCK_STREAM;
  if (file >= 0 && is_tcp && !is_exact) setsockopt(file, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
  return file;
}
