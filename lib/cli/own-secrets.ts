/** The secrets that this process has met. Each stays hidden, also when its variable is gone or has another value. */
import type { Variables } from "../core/secret-variables.ts";
import { type Hide, Secrets } from "../core/secrets.ts";

/** Matches the start of JSON or XML. */
const DOCUMENT = /^(\{["\n]|\[["\n{]|<\?xml)/;

let secrets = new Secrets({});
let code: ReadonlyMap<string, { readonly text: string }> = new Map();
/** The inputs of `secrets`. The user's code may change the environment at any time, from `.env` for example. */
let seen = { env: "", files: 0 };

/** Returns the secrets of this process. @param env the environment of a command that has its own */
export function ownSecrets(env: Variables = process.env): Secrets {
  const now = { env: JSON.stringify(process.env), files: code.size };
  const isSameEnv = now.env === seen.env;
  if (!isSameEnv) secrets = new Secrets({ ...process.env }, Object.entries(secrets.variables));
  if (!isSameEnv || now.files !== seen.files) {
    const files = [...code].slice(isSameEnv ? seen.files : 0).filter(([url]) => !url.includes("/node_modules/"));
    secrets = secrets.withCode(files.map(([, { text }]) => text));
  }
  seen = now;
  return env === process.env ? secrets : new Secrets(env, Object.entries(secrets.variables));
}

/** Looks for secrets in the user's files from now on, each as soon as it is in this map by its URL. */
export function followCode(files: typeof code): void {
  code = files;
}

/** Hides further secrets for the rest of this process. */
export function keepSecrets(add: (known: Secrets) => Secrets = (known) => known): void {
  secrets = add(ownSecrets());
}

/** Returns a text as it may be printed. The values in a document were hidden before it was written. */
export function forOutput(text: string): string {
  return DOCUMENT.test(text) ? ownSecrets().hideInDocument(text) : ownSecrets().hide(text);
}

export const hideOwnSecrets: Hide = (value) => ownSecrets().hide(value);
