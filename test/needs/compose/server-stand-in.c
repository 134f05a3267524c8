/*
 * Stands in for Prometheus or Grafana: it answers each request with "ok". It listens where Grafana's variables say, or
 * else at the loopback port in its first argument.
 */
#include <arpa/inet.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const char ANSWER[] = "HTTP/1.1 200 OK\r\nContent-Length: 2\r\nConnection: close\r\n\r\nok";

static void *answer(void *argument) {
  int connection = (int)(long)argument;
  char request[4096];
  if (read(connection, request, sizeof request) > 0) send(connection, ANSWER, strlen(ANSWER), MSG_NOSIGNAL);
  close(connection);
  return NULL;
}

int main(int count, char **args) {
  if (strcmp(args[count - 1], "--version") == 0) return puts("prometheus, version 3.1.0 (branch: HEAD)") < 0;
  const char *host = count > 1 ? "127.0.0.1" : getenv("GF_SERVER_HTTP_ADDR");
  const char *port = count > 1 ? args[1] : getenv("GF_SERVER_HTTP_PORT");
  if (!host || !port) return 2;
  struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(port))};
  if (inet_pton(AF_INET, host, &address.sin_addr) != 1) return 2;
  int server = socket(AF_INET, SOCK_STREAM, 0);
  int yes = 1;
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(server, (struct sockaddr *)&address, sizeof address) != 0 || listen(server, 16) != 0) return 3;
  // A client may open a connection that it doesn't use, so each one gets a thread.
  for (pthread_t thread;;) {
    long connection = accept(server, NULL, NULL);
    if (connection >= 0 && pthread_create(&thread, NULL, answer, (void *)connection) == 0) pthread_detach(thread);
  }
}
