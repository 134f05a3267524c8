/** Keeps the secrets of scenario files and of `--node-env` hidden, even if several have the same name. */

import { secretVariables } from "../../core/secret-variables.ts";
import { forgetOwnSecrets, keptSecrets } from "../own-secrets.ts";

type Variables = Readonly<Record<string, string | undefined>>;

/** Keeps redacting the secrets among these variables. A name that is taken, here or in `others`, gets a number. */
export function keepSecrets(variables: Variables, others: Variables): void {
  for (const [name, value] of Object.entries(secretVariables(variables))) {
    const free = freeName(name, value, { ...others, ...keptSecrets });
    if (keptSecrets[free] === undefined) forgetOwnSecrets();
    keptSecrets[free] = value;
  }
}

/** Returns a name under which a value can join these variables: `KEY`, `KEY_2` and so on. */
export function freeName(name: string, value: string, taken: Variables): string {
  let free = name;
  for (let number = 2; taken[free] && taken[free] !== value; number++) free = `${name}_${number}`;
  return free;
}
