import { withoutUrlPasswords } from "../core/redaction.ts";
import { secretVariables } from "../core/secret-variables.ts";
import { type Hide, Secrets } from "../core/secrets.ts";

type Variables = Readonly<Record<string, string | undefined>>;

let secrets: Secrets | undefined;
/** The secrets of scenario files whose variables have left the environment. */
const kept: Record<string, string> = {};

/** Returns the secrets in this process's environment. */
export function ownSecrets(): Secrets {
  secrets ??= new Secrets({ ...process.env, ...kept });
  return secrets;
}

/** Reads the environment again when it is next needed: a scenario file may have added to it, from `.env` for example. */
export function forgetOwnSecrets(): void {
  secrets = undefined;
}

/** Keeps hiding the secrets among these variables. One whose name is taken, here or in `others`, gets a number. */
export function keepSecrets(variables: Variables, others: Variables): void {
  for (const [name, value] of Object.entries(secretVariables(variables))) {
    const free = freeName(name, value, { ...others, ...kept });
    if (kept[free] === undefined) forgetOwnSecrets();
    kept[free] = value;
  }
}

/** Returns a name under which a value can join these variables: `KEY`, `KEY_2` and so on. */
export function freeName(name: string, value: string, taken: Variables): string {
  let free = name;
  for (let number = 2; taken[free] && taken[free] !== value; number++) free = `${name}_${number}`;
  return free;
}

/** Returns a text as it may be printed: without this process's secrets, and without passwords in URLs. */
export function forOutput(text: string): string {
  return withoutUrlPasswords(ownSecrets().hide(text));
}

export const hideOwnSecrets: Hide = (value) => ownSecrets().hide(value);
