// A node that answers every request. The tests find its lines by their marks.
#include <arpa/inet.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "registry/src/index-0123456789abcdef/dependency.h"

static void claim(void) { // claim begins
  puts("claim 1");
  puts("claim 2");
  puts("claim 3");
} // claim ends

static void answer(int client) {
  static const char text[] = "HTTP/1.1 200 OK\r\nconnection: close\r\ncontent-length: 2\r\n\r\n{}";
  char request[4096];
  if (read(client, request, sizeof request) > 0) write(client, text, strlen(text));
  close(client);
}

static void greet(void) {
  puts("started"); // each start
}

int main(int count, char **words) {
  if (count != 3 || inet_addr(words[1]) == INADDR_NONE) return puts("logos-blockchain-node 0.0.0") < 0;
  greet();
  if (getenv("CLAIM")) claim();
  if (getenv("DEPEND")) depend();
  signal(SIGPIPE, SIG_IGN);
  int yes = 1, server = socket(AF_INET, SOCK_STREAM, 0);
  struct sockaddr_in address = {AF_INET, htons(atoi(words[2])), {inet_addr(words[1])}};
  setsockopt(server, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  if (bind(server, (struct sockaddr *)&address, sizeof address) < 0) return 1;
  listen(server, 16);
  for (;;) answer(accept(server, NULL, NULL));
}
