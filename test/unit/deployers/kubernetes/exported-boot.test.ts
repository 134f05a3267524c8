import assert from "node:assert/strict";
import test from "node:test";
import fc from "fast-check";
import { LISTEN_PLACEHOLDER, withAddresses } from "../../../../lib/deployers/kubernetes/supervisor/exported-boot.ts";
import { differenceFrom, restoredText } from "../../../../lib/deployers/kubernetes/supervisor/shared-text.ts";

test("any text can be restored from a shared base text and a diff against it", () => {
  const text = fc.string({ unit: fc.constantFrom("a", "b", ",", "\\n", "\\", "😀"), maxLength: 40 });
  fc.assert(
    fc.property(text, text, (shared, own) => restoredText(shared, differenceFrom(shared)(own)) === own),
    { seed: 1 },
  );
});

test("the diff between two exported nodes' configuration files doesn't grow with the size of their genesis", () => {
  const notes = Array.from({ length: 2_000 }, (_, pk) => ({ value: 1, pk }));
  const fileOf = (name: string) => JSON.stringify({ name, notes, again: name });
  assert.ok(JSON.stringify(differenceFrom(fileOf("a"))(fileOf("b"))).length < 100);
});

test("an exported node gets addresses in the form of its cluster's IP version", () => {
  const text = `${LISTEN_PLACEHOLDER} 240.0.0.1 http://240.0.0.1:80 /ip4/240.0.0.1/tcp 240.0.0.10`;
  const inCluster = (address: string) =>
    withAddresses(text, { "240.0.0.1": "node-1" }, "net", { NET_NODE_1_SERVICE_HOST: address });
  assert.equal(inCluster("192.0.2.7"), "0.0.0.0 192.0.2.7 http://192.0.2.7:80 /ip4/192.0.2.7/tcp 240.0.0.10");
  assert.equal(inCluster("fd00::7"), ":: fd00::7 http://[fd00::7]:80 /ip6/fd00::7/tcp 240.0.0.10");
});
