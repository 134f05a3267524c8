// Its path is like that of a crate from a registry, so no report may have its lines.
static void depend(void) {
  puts("depend");
}
