import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { TestContext } from "node:test";
import { ZERO } from "../stand-in/crypto/bytes.ts";
import { zkPublicKey } from "../stand-in/crypto/keys.ts";
import { STAND_IN } from "./logos-node.ts";
import { scratch } from "./program.ts";

const STAND_INS = dirname(STAND_IN);
const RECORDED = resolve(import.meta.dirname, "../unit/nodes/logos/recorded/deployment.yaml");

interface Changes {
  /** The public key that the build derives from the secret 0. */
  readonly publicKey?: string;
  /** The content of `inscribe.yaml`. */
  readonly parameters?: string;
  /** The genesis tool's flag for the faucet note, which doesn't count as stake. */
  readonly faucet?: string;
}

/** Creates a built checkout of the stand-in, with a version that no release has. Returns its folder. */
export function standInCheckout(t: TestContext, changes: Changes = {}): string {
  const { publicKey = zkPublicKey(ZERO), parameters = `entropy_sources: ["${ZERO}"]` } = changes;
  const { faucet = "faucet" } = changes;
  const folder = scratch(t);
  const inputs = "deployment/ceremony/genesis/standalone";
  const files = {
    "target/debug/logos-blockchain-node": `#!/bin/sh
case "$1" in
  --version) printf 'logos-blockchain-node 0.9.0\\ncommit:  abc1234\\n';;
  init-config) echo '${publicKey}: !Zk ${ZERO}' > keystore.yaml;;
  *) exec ${STAND_IN} "$@";;
esac
`,
    "target/debug/logos-blockchain-tools-genesis": `#!/bin/sh
export STAND_IN_FAUCET_FLAG=${faucet}
stand_ins=${STAND_INS}
. "$stand_ins/start.sh"
start genesis-tool "$@"
`,
    [`${inputs}/deployment-template.yaml`]: readFileSync(RECORDED, "utf8"),
    [`${inputs}/inscribe.yaml`]: parameters,
    [`${inputs}/stakeholders.yaml`]: "[]",
    [`${inputs}/providers.yaml`]: "[]",
    [`${inputs}/${faucet.replaceAll("-", "_")}.yaml`]: "funds: 18446744073709551615",
  };
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content, { mode: 0o755 });
  }
  return folder;
}
