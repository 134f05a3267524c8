- name: Note the build command for the cache's key
  run: mkdir -p .nomos && printf '%s\n' "$NOMOS_NODE_BUILD" >.nomos/build-command
