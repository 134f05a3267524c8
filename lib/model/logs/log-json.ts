/** The names that common loggers give to the parts of an event. */
const NAMES = {
  time: ["timestamp", "time", "ts", "@timestamp"],
  level: ["level", "severity", "lvl"],
  module: ["target", "logger", "module"],
  message: ["message", "msg", "log"],
} as const;
/** Bunyan and pino number their levels. */
const LEVELS: Readonly<Record<string, string>> = { 40: "WARN", 50: "ERROR", 60: "FATAL" };

/** Returns a line of JSON as the same logger would write it in text, so that one set of patterns reads both. */
export function asTextLine(line: string): string {
  const event = objectIn(line);
  if (!event) return line;
  const { fields, ...outer } = event;
  const rest = new Map(Object.entries(isObject(fields) ? { ...outer, ...fields } : event));
  const take = (names: readonly string[]) => {
    const name = names.find((one) => ["string", "number"].includes(typeof rest.get(one))) ?? "";
    const text = String((rest.get(name) as string | number | undefined) ?? "").trimEnd();
    rest.delete(name);
    return text;
  };
  const [time, level, module, message] = [take(NAMES.time), take(NAMES.level), take(NAMES.module), take(NAMES.message)];
  if (message === "") return line;
  // A record without a log level is a container runtime's wrapper around a whole line, so return that line as it is.
  if (level === "") return message;
  const others = [...rest].flatMap(([name, value]) =>
    isObject(value) || Array.isArray(value) ? [] : `${name}=${JSON.stringify(value)}`,
  );
  const head = [time, LEVELS[level] ?? level.toUpperCase(), module && `${module}:`];
  return [...head, message, ...others].filter((part) => part !== "").join(" ");
}

function objectIn(line: string): Readonly<Record<string, unknown>> | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    return JSON.parse(line) as Record<string, unknown>;
  } catch {
    // The JSON may be incomplete because another log line interrupted it. The caller then reads the line as plain text.
    return undefined;
  }
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}
