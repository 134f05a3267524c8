import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { entriesOf, parseYaml } from "./document.ts";

const SECRET_KEYS = ["!Zk", "!Ed25519", "mnemonic", "passphrase"];

/**
 * Returns the secret keys in a folder of user-supplied node files, each under the name of the placeholder that replaces
 * it in output.
 */
export async function secretsIn(folder: string): Promise<Record<string, string>> {
  // If a file can't be read, the run refuses it later, before any node gets a copy.
  const names = await readdir(folder).catch(() => []);
  const read = async (name: string) => parseYaml(await readFile(join(folder, name), "utf8"), name);
  const files = names
    .filter((name) => /^(node|keystore)-\d+\.yaml$/.test(name))
    .map((name) => read(name).catch(() => null));
  const secrets = entriesOf(await Promise.all(files)).flatMap(([key, value]) =>
    // Don't hide an all-zero key. It isn't secret, and hiding it would also hide the zero id of the genesis block's
    // parent.
    SECRET_KEYS.includes(key) && typeof value === "string" && /[^0]/.test(value) ? value : [],
  );
  return Object.fromEntries([...new Set(secrets)].map((secret, index) => [`NODE_FILES_${index + 1}_SECRET`, secret]));
}
