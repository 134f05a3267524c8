/** Decides which names and values are secrets. */

export type Variables = Readonly<Record<string, string | undefined>>;

/** Endings of names that mean a secret: `token`, `apiToken`, `DB_PASSWORD`. */
const SECRET_NAME =
  /(^|[-_])(token|secret|password|passwd|passphrase|credentials|(api|access|private|secret)[-_]?key)$/i;

/** Returns true if the name of an option or a variable suggests a secret. */
export function isSecretName(name: string): boolean {
  return SECRET_NAME.test(inWords(name));
}

/** In variable names, such a word may also be joined to another or have a suffix: `PGPASSWORD`, `TOKEN_STAGING`. */
const SECRET_WORD =
  /(token|secret|password|passwd|passphrase|passcode|credential|mnemonic|seed_?phrase|(api|access|priv|private|secret|signing)_?key)s?(_|\d|$)|(^|_)(pass|pw|pin)$|._pwd$/i;
/** Words that also name harmless things, such as `CACHE_KEY`. The value decides whether such a variable is a secret. */
const DOUBTFUL_WORD =
  /(^|_)(keys?|auth|authorization|bearer|jwt|pass|pw|pat|cookie|dsn|webhook|login|licen[cs]e|salt|creds|headers)(_|\d|$)/i;
/** Names of variables that only locate, identify or count: `TOKEN_FILE`, `SECRET_NAME`, `TOKEN_AMOUNT`. */
const ABOUT_A_SECRET =
  /_(file|path|dir|sock|name|user|type|amount|count|limit|supply|ttl|decimals)$|(^|_)(max|min|num|total)_tokens$|(^|_)(public|pub)_?key/i;
/** Names of variables whose values look random, but say what was tested, or where. */
const PUBLIC_NAME =
  /^(NOMOS|LOGOS|CONSENSUS)_|^(USER|LOGNAME|HOSTNAME|SEED)$|(^|_)(sha|commit|ref|rev|branch|tag|version|image|log)$/i;
const MIN_DOUBTFUL_LENGTH = 12;

/** Returns true if a variable of this name may have a secret. */
export function maySuggestSecret(name: string): boolean {
  const words = inWords(name);
  return /^\w+$/.test(name) && !ABOUT_A_SECRET.test(words) && (SECRET_WORD.test(words) || DOUBTFUL_WORD.test(words));
}

/**
 * Returns the variables that are secrets: by their names, or because they hold a login or a key, as a URL can.
 * @param isTaken tells whether a scenario uses a variable. Such a variable also counts if it only might be a secret.
 */
export function secretVariables(
  env: Variables,
  isTaken: (name: string, value: string) => boolean = () => false,
): Readonly<Record<string, string>> {
  const isSecret = (name: string, value: string) => {
    if (!/^\w+$/.test(name) || isNoSecret(value)) return false;
    if (secretParts(value).length > 0) return true;
    const words = inWords(name);
    if (!maySuggestSecret(name))
      return !ABOUT_A_SECRET.test(words) && !PUBLIC_NAME.test(words) && looksRandom(value) && isTaken(name, value);
    if (SECRET_WORD.test(words)) return true;
    const isMixed = value.length >= MIN_DOUBTFUL_LENGTH && /\d|[a-z][A-Z]|^[A-Z]/.test(value) && !isOrdinary(value);
    return isMixed || (!isCommonplace(value) && isTaken(name, value));
  };
  return Object.fromEntries(
    Object.entries(env).flatMap(([name, value = ""]) => (isSecret(name, value) ? [[name, value]] : [])),
  );
}

/** Matches words that are as long as a password must usually be. Shorter ones are settings, such as `debug`. */
const PASSPHRASE = /^(?=.{8})[a-z]+([- ][a-z]+)*$/i;
/** Names of variables whose words many programs share, such as `production` or `localhost`. */
const SETTING_NAME = /(^|_)(env|host|mode|db|network|level|region|profile)$/i;

/** Returns true if this variable may hold a password of plain words, although its name doesn't say so. */
export function mayBePassphrase(name: string, value: string): boolean {
  const words = inWords(name);
  return (
    /^\w+$/.test(name) &&
    PASSPHRASE.test(value) &&
    !isCommonplace(value) &&
    !ABOUT_A_SECRET.test(words) &&
    !PUBLIC_NAME.test(words) &&
    !SETTING_NAME.test(words)
  );
}

/** Matches nothing but white space, a path, a filler such as a key of zeros, and what already stands for a secret. */
const NO_SECRET = /^\s*$|^[.~]?\/[a-z.]+(\/[\w.@-]+)*\/?$|^(0x)?(.)\3{15,}$|^\*+$|^\$[A-Z_]+$|\[(secret|redacted)\b/;

export function isNoSecret(value: string): boolean {
  return NO_SECRET.test(value);
}

/** Matches words in one case or in camel case, and a number with or without a unit. */
const PLAIN_PIECE = /^(.{0,6}|[A-Z]{1,19}|[A-Z]?[a-z]{2,19}([A-Z][a-z]{1,19}){0,4}|\d{1,13}[A-Za-z]{0,5})$/;
const MNEMONIC = /^([a-z]{3,8} ){11,23}[a-z]{3,8}$/;

function looksRandom(value: string): boolean {
  if (/^[.~]{0,2}\/[\w.@-]+\//.test(value) && !/[+=]/.test(value)) return false;
  return MNEMONIC.test(value) || value.split(/[^A-Za-z\d]+/).some((piece) => !PLAIN_PIECE.test(piece));
}

const ORDINARY = [
  /^.{0,5}$/s,
  // A word or a name, such as `sunshine`, `clean-stop` or `deadlineMs`.
  /^(?=.{0,24}$)([A-Z]?[a-z]+|[A-Z]+|[a-z]+([-.A-Z][a-z]+)+|sha256)$/,
  // A number, a version or an IP address.
  /^-?\d{1,11}$|^\d{1,6}(\.\d{1,6})+$/,
  /^(validator|executor)-\d+$/,
];
/** Values with fewer different characters occur by chance. */
const MIN_DIFFERENT = 4;

/** Returns true if a text may also be a name or a number of a run's own, so that it can't be replaced everywhere. */
export function isOrdinary(text: string): boolean {
  return ORDINARY.some((pattern) => pattern.test(text)) || new Set(text).size < MIN_DIFFERENT;
}

const COMMONPLACE =
  /^(.{0,2}|\d{3}|true|false|null|none|yes|off|passed|failed|error|inconclusive|interrupted|test|nodes?|secret|token|password|nomos(-run)?|(validator|executor)(-\d+)?)$/i;

/** Returns true if a text is part of most reports. To replace it in every sentence would give it away. */
export function isCommonplace(text: string): boolean {
  return COMMONPLACE.test(text);
}

const URLS = /(?<=\w):\/\/(?:([^\s/?#"'`<>]{1,1000})@)?[^\s/?#"'`<>]+([^\s"'`<>\\]*)/g;
/** A piece of a URL's path or query, unless it names a commit, a block or a file. */
const URL_PIECE =
  /(?<=[/=:])(?<!\b(?:commits?|blob|tree|raw|archive|blocks?|headers?|tx|transactions?|from|to)[/=])[\w%+~-]{16,}(?=$|[/?&#,;)])/g;
/** Matches `password=x` and `--password x` within a line, `"password": "x"`, and a line such as `password: x`. */
const SETTINGS = [
  /\b([\w-]{1,100})=([\w+/.~!@#%^:-]{1,4000}={0,2})(?=$|[\s"'`;&,\\])/g,
  /--([\w-]{1,100}) (?!-)([\w+/.~!@#%^:-]{1,4000}={0,2})(?=$|[\s"'`;\\])/g,
  /\b([\w-]{1,100})["']? {0,20}[:=] {0,20}["']([^"'\n$]+)["']/g,
  /^[ \t]{0,40}([\w-]{1,100}) {0,20}[:=] {0,20}([^\s"'$]+)\r?$/gm,
];
const LOGIN = /\b(Bearer|Basic)(?: |%20)([\w+/=.~-]{6,})/g;
const PRIVATE_KEY = /(?<=PRIVATE KEY-----\s{1,2})[\w+/=\s]{40,}?(?=\s*-----END)/g;

/** Returns the secrets within a longer text: the logins and keys of its URLs, headers and settings. */
export function secretParts(text: string): readonly string[] {
  if (!/[:= ]/.test(text)) return [];
  const found = [
    ...[...text.matchAll(URLS)].flatMap(([, login = "", rest = ""]) => {
      const [user = "", ...password] = login.split(":");
      const keys = [user, ...(rest.match(URL_PIECE) ?? [])].filter(looksRandom);
      return [password.join(":"), ...keys].flatMap((part) => [part, percentDecoded(part)]);
    }),
    ...SETTINGS.flatMap((setting) => [...text.matchAll(setting)]).flatMap(([, name = "", value = ""]) =>
      isSecretKey(name) && !isCommonplace(value) ? [value] : [],
    ),
    ...[...text.matchAll(LOGIN)].flatMap(([, scheme, token = ""]) => {
      const [, password] = /^[ -~]*?:([ -~]+)$/.exec(Buffer.from(token, "base64").toString()) ?? [];
      return scheme === "Basic" && password ? [token, password] : [token].filter(looksRandom);
    }),
    ...(text.match(PRIVATE_KEY) ?? []),
  ];
  return [...new Set(found)].filter((part) => !isNoSecret(part) && !part.includes("${"));
}

/** Returns true if the name of a setting says that its value is a secret. The name may be that of a variable. */
export function isSecretKey(name: string): boolean {
  return isSecretName(name) || (/^[A-Z]\w*$/.test(name) && maySuggestSecret(name) && SECRET_WORD.test(name));
}

function percentDecoded(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

export function inWords(name: string): string {
  return name.replace(/([a-z\d])([A-Z])/g, "$1_$2");
}
