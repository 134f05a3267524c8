import assert from "node:assert/strict";
import test from "node:test";
import { parse } from "yaml";
import { hexToBytes } from "../../../../lib/core/bytes.ts";
import { type KeyedNode, nodeConfig, serviceAddresses } from "../../../../lib/nodes/nomos/config.ts";
import { genesisDocument, genesisOf, type Service } from "../../../../lib/nodes/nomos/genesis.ts";
import { nodeKeys } from "../../../../lib/nodes/nomos/keys.ts";
import { toYaml } from "../../../../lib/nodes/real/yaml.ts";
import { recordedText } from "./recorded.ts";

const tags = ["Genesis", "ZkAndEd25519Sigs", "Zk", "Ed25519"];
const customTags = tags.flatMap((tag) => [
  { tag: `!${tag}`, resolve: (text: string) => ({ tag, text }) },
  { tag: `!${tag}`, collection: "map" as const },
]);

/** Secret identities of the nodes in the recorded networks. */
const IDS = [
  "a13ec9d7616200ab8fca42e24cac1e66f49e473908b666c2936cba5e024fa80c",
  "6f10a873162832d9566aa226f2c2d674dd7242a19dbae74ac01071e64d177f29",
  "f9cbcd2328be624b01ce8ac7152cacb994b6839e1436582073b5dc4747a4853c",
];
/** Parses a configuration, and normalises the durations that the node accepts in several formats. */
function read(text: string): ReturnType<typeof parse> {
  return parse(text.replace(/"(\d+)\.0+"/g, '"$1.0"').replace(/: \[(\d+), 0\]/g, ': "$1.0"'), { customTags });
}

const CASES: readonly [file: string, index: number, network: string, executors: number][] = [
  ["validator.yaml", 0, "127.77.3", 0],
  ["validator-with-blobs.yaml", 0, "127.77.10", 1],
  ["executor.yaml", 2, "127.77.10", 1],
];
for (const [file, index, network, executors] of CASES) {
  test(`nomos-run reproduces a configuration that worked with a real node: ${file}`, () => {
    const expected = read(recordedText(file));
    const nodes = IDS.map((id, n): KeyedNode => {
      const host = `${network}.${n + 1}`;
      const ports = { peerPort: 3_000, blendPort: 3_400, daPort: 3_300, apiPort: 18_080, testingPort: 18_081 };
      const role = n < IDS.length - executors ? "validator" : "executor";
      return { role, addresses: { host, ...ports }, keys: nodeKeys(hexToBytes(id)) };
    });
    const services: Service[] = executors > 0 ? ["DA", "BN"] : ["BN"];
    const parts = nodes.map(({ keys, addresses }) => ({ keys, stake: 1_000, addresses: serviceAddresses(addresses) }));
    const { genesis_tx } = expected.cryptarchia.service.starting_state;
    // Proofs are randomised, so reuse the recorded ones.
    const proofs = genesis_tx.ops_proofs.slice(1).map(({ zk_sig }: { zk_sig: never }) => zk_sig);
    const [year, day, hour, minute, second] = expected.time.chain_start_time;
    const config = nodeConfig(
      nodes[index] as KeyedNode,
      nodes.filter((_, n) => n !== index),
      {
        consensus: { slotMs: 2_000, k: 10, f: 0.9 },
        startMs: Date.UTC(year, 0, day, hour, minute, second),
        genesisTx: genesisDocument(genesisOf(parts, services, []), proofs),
        kzgFile: "/kzgrs_test_params/kzgrs_test_params",
      },
      false,
    );
    assert.deepEqual(read(toYaml(config)), expected);
  });
}

test("a restarted nomos node is configured to finish its initial download quickly, before the next fault can stop its peer", () => {
  const addresses = { host: "127.77.3.1", peerPort: 1, blendPort: 2, daPort: 3, apiPort: 4, testingPort: 5 };
  const [node, ...peers] = IDS.map(
    (id): KeyedNode => ({ role: "validator", addresses, keys: nodeKeys(hexToBytes(id)) }),
  );
  const chain = { consensus: { slotMs: 2_000, k: 10, f: 0.9 }, startMs: 0, genesisTx: {}, kzgFile: "/kzg" };
  const { ibd } = read(toYaml(nodeConfig(node as KeyedNode, peers, chain, true))).cryptarchia.network.bootstrap;
  assert.equal(ibd.peers.length, peers.length);
  assert.deepEqual(ibd.delay_before_new_download, { secs: 1, nanos: 0 });
});
