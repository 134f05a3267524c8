export interface OtherVariable {
  readonly name: string;
  readonly meaning: string;
  readonly isSecret?: true;
}

/** Conventional variables that the command line reads besides the program's own. */
export const OTHER_VARIABLES: readonly OtherVariable[] = [
  { name: "NO_COLOR", meaning: "turns off colours unless it is empty (no-color.org)" },
  { name: "FORCE_COLOR", meaning: "turns on colours even without a terminal; 0 or false turns them off" },
  { name: "TERM", meaning: "`dumb` turns off colours and the live panel" },
  { name: "COLUMNS", meaning: "width of output that goes to a file or a pipe (default: 120)" },
  { name: "CI", meaning: "makes plain the default reporter, even on a terminal" },
  { name: "BROWSER", meaning: "browser that report --open uses (default: the system's browser)" },
  {
    name: "OTEL_EXPORTER_OTLP_PROTOCOL",
    meaning: "`grpc` or `http/protobuf`, for this program's traces (default: grpc if the port is 4317)",
  },
  { name: "OTEL_EXPORTER_OTLP_TRACES_PROTOCOL", meaning: "overrides `OTEL_EXPORTER_OTLP_PROTOCOL`" },
  { name: "OTEL_SDK_DISABLED", meaning: "`true` turns off this program's traces" },
  { name: "OTEL_TRACES_EXPORTER", meaning: "`none` turns off this program's traces" },
  {
    name: "XDG_CACHE_HOME",
    meaning: "cache folder; compiled scenarios are in its nomos-run subfolder (default: $HOME/.cache)",
  },
  { name: "HOME", meaning: "home folder; compiled scenarios are in its .cache/nomos-run" },
  {
    name: "NOMOS_METRICS_QUERY_HEADERS",
    meaning: "headers for Prometheus, such as `Authorization=Bearer TOKEN`; never recorded",
    isSecret: true,
  },
  { name: "GITHUB_STEP_SUMMARY", meaning: "file that --reporter github appends its table to" },
  { name: "GITHUB_WORKSPACE", meaning: "base folder for the file names in --reporter github" },
];
