import { withoutUrlPasswords } from "../core/redaction.ts";
import { type Hide, Secrets } from "../core/secrets.ts";

let secrets: Secrets | undefined;
/**
 * Secrets that scenario files set earlier. They must stay hidden although their variables are no longer in the
 * environment.
 */
export const keptSecrets: Record<string, string> = {};

/** Returns the secrets in this process's environment. */
export function ownSecrets(): Secrets {
  secrets ??= new Secrets({ ...process.env, ...keptSecrets });
  return secrets;
}

/** Reads the environment again when it is next needed: a scenario file may have added to it, from `.env` for example. */
export function forgetOwnSecrets(): void {
  secrets = undefined;
}

/** Returns a text as it may be printed: without this process's secrets, and without passwords in URLs. */
export function forOutput(text: string): string {
  return withoutUrlPasswords(ownSecrets().hide(text));
}

export const hideOwnSecrets: Hide = (value) => ownSecrets().hide(value);
