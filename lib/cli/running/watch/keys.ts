export type Key = "all" | "failed" | "quit";

const KEYS: Readonly<Record<string, Key>> = {
  "\r": "all",
  a: "all",
  f: "failed",
  q: "quit",
  // Ctrl-C and Ctrl-D
  "\u0003": "quit",
  "\u0004": "quit",
};

export const KEYS_HELP = "a runs all, f the failed ones, q quits";

/** Listens for single keys until the result is disposed of. Returns null without a terminal. */
export function listenForKeys(onKey: (key: Key) => void): Disposable | null {
  const input = process.stdin;
  if (!input.isTTY) return null;
  const onData = (data: Buffer) => {
    const key = KEYS[data.toString().charAt(0)];
    if (key) onKey(key);
  };
  // A terminal that has closed also sends a signal, which ends the watch.
  if (input.listenerCount("error") === 0) input.on("error", () => undefined);
  input.setRawMode(true).on("data", onData).resume();
  return { [Symbol.dispose]: () => void input.off("data", onData).setRawMode(false).pause() };
}
