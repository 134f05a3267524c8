/** A fake `logos-blockchain-tools-genesis ceremony`, with the flags and the refusals of the recorded build. */
import { readFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { parse, stringify } from "yaml";
import { bodyRoot, noteIds, transactionHash } from "./chain/hashes.ts";
import { type Declaration, type Operation, ZERO_PROOF } from "./chain/types.ts";
import { text, u8, u32, ZERO } from "./crypto/bytes.ts";

/** The name of the flag for the faucet note, which later builds have renamed. */
const FAUCET = process.env["STAND_IN_FAUCET_FLAG"] ?? "faucet";
const REQUIRED = ["inscription-params", "stake-holders", "providers", FAUCET];

function fail(message: string): never {
  console.error(`Error: ${message}`);
  process.exit(1);
}

if (process.argv.includes("--help")) {
  console.log(`Usage: genesis ceremony [OPTIONS] ${REQUIRED.map((flag) => `--${flag} <FILE>`).join(" ")}`);
  process.exit(0);
}

const options = Object.fromEntries([...REQUIRED, "deployment"].map((flag) => [flag, { type: "string" } as const]));
const { values } = parseArgs({ options, allowPositionals: true });
const read = (flag: string) => parse(readFileSync(String(values[flag]), "utf8"), { logLevel: "silent" });

const faucet = read(FAUCET);
const holders: { zk_id: string; stake: number }[] = read("stake-holders");
const outputs = [...holders, { ...faucet, stake: faucet.funds }].map(({ zk_id, stake }) => ({
  value: stake,
  pk: zk_id,
}));
const transfer = { opcode: 0 as const, payload: { inputs: [], outputs } };
const notes = noteIds(transfer);

const providers: Declaration["payload"][] = read("providers");
if (providers.length === 0) fail("the genesis has no declarations");
const declarations = providers.map((provider): Declaration => {
  const note = notes[holders.findIndex(({ zk_id }) => zk_id === provider.zk_id)] ?? fail("a provider has no stake");
  return { opcode: 32, payload: { ...provider, locked_note_id: note } };
});

const { chain_id, genesis_time, entropy_sources } = read("inscription-params");
const nonce = entropy_sources?.[0] ?? fail("missing field `entropy_sources`");
const parameters = Buffer.concat([u8(chain_id.length), text(chain_id), u32(Date.parse(genesis_time) / 1_000)]);
const message = { channel_id: ZERO, inscription: parameters.toString("hex") + nonce, parent: ZERO, signer: ZERO };
const ops: Operation[] = [transfer, { opcode: 17, payload: message }, ...declarations];
const both = { ZkAndEd25519Sigs: { zk_sig: ZERO_PROOF, ed25519_sig: ZERO + ZERO } };
const proofs = [{ ZkSig: ZERO_PROOF }, { Ed25519Sig: ZERO + ZERO }, ...declarations.map(() => both)];

const deployment = read("deployment");
const block = deployment.cryptarchia.genesis_block;
block.header.body_root = bodyRoot([{ hash: transactionHash(ops) }]);
block.transactions = [{ mantle_tx: { ops }, ops_proofs: proofs }];
deployment.cryptarchia.faucet_pk = faucet.zk_id;
console.log(stringify(deployment, { aliasDuplicateObjects: false }));
