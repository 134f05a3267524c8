/** Endings of names that mean a secret: `token`, `apiToken`, `DB_PASSWORD`. */
const SECRET_NAME =
  /(^|[-_])(token|secret|password|passwd|passphrase|credentials|(api|access|private|secret)[-_]?key)$/i;

/** Returns true if the name of an option or a variable suggests a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(inWords(name));
}

/** In variable names, such a word may also be joined to another or have a suffix: `PGPASSWORD`, `TOKEN_STAGING`. */
const SECRET_WORD =
  /(token|secret|password|passwd|passphrase|credential|mnemonic|seed_?phrase|(api|access|priv|private|secret|signing)_?key)s?(_|\d|$)/i;
/** Words that also name harmless things, such as `CACHE_KEY`. The value decides whether such a variable is a secret. */
const DOUBTFUL_WORD = /(^|_)(keys?|auth|authorization|bearer|jwt|pass|pw|pat|cookie|dsn|webhook)(_|\d|$)|._pwd$/i;
/** Names of variables that only locate or identify a secret: `TOKEN_FILE`, `SECRET_NAME`. */
const ABOUT_A_SECRET = /_(file|path|dir|sock|name|user|type)$|(^|_)(public|pub)_?key/i;
const MIN_DOUBTFUL_LENGTH = 12;

/** Returns true if a variable of this name may have a secret. */
export function maySuggestSecret(name: string): boolean {
  const words = inWords(name);
  return /^\w+$/.test(name) && !ABOUT_A_SECRET.test(words) && (SECRET_WORD.test(words) || DOUBTFUL_WORD.test(words));
}

/** Returns the variables whose names suggest a secret, and whose values can be told from ordinary text. */
export function secretVariables(env: Readonly<Record<string, string | undefined>>): Readonly<Record<string, string>> {
  const found = Object.keys(env)
    .filter(maySuggestSecret)
    .map((name) => [name, env[name] ?? ""] as const)
    .filter(([, value]) => !isOrdinary(value.trim()))
    .filter(([name, value]) => SECRET_WORD.test(inWords(name)) || looksRandom(value));
  return Object.fromEntries(found);
}

function looksRandom(value: string): boolean {
  return value.length >= MIN_DOUBTFUL_LENGTH && /\d|[a-z][A-Z]|^[A-Z]/.test(value);
}

const ORDINARY = [
  /^.{0,5}$/s,
  // One word, such as `password` or `inconclusive`.
  /^([A-Z]?[a-z]{1,12}|[A-Z]{1,12})$/,
  // A number, a version or an IP address.
  /^-?\d{1,11}$|^\d{1,6}(\.\d{1,6})+$/,
  // A path.
  /^[.~]?\/[a-z.]+(\/[\w.@-]+)*\/?$/,
  /^(nomos-run|(validator|executor)-\d+)$/,
];
/** Values with fewer different characters are fillers, such as a key of zeros. */
const MIN_DIFFERENT = 4;

/** Returns true if a text is too ordinary to treat as a secret, because hiding it would garble names and messages. */
export function isOrdinary(text: string): boolean {
  return ORDINARY.some((pattern) => pattern.test(text)) || new Set(text).size < MIN_DIFFERENT;
}

function inWords(name: string): string {
  return name.replace(/([a-z\d])([A-Z])/g, "$1_$2");
}
