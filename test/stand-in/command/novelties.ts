/**
 * Adds to an answer what a later release might add: fields, and values of enumerations. Each choice follows from the
 * seed and from what it is about, so that all nodes and all routes say the same of a block.
 */
import { createHash } from "node:crypto";

type Fields = Record<string, unknown>;

const NEW_FIELDS = [7, "text", null, true, [1, 2], { inner: { deep: [] } }, -0.5];
/** The fields that hold a value of an enumeration. A new one may carry data, as a variant in Rust does. */
const ENUMERATIONS = ["state", "phase", "unit"];
const NEW_VALUES = ["Novel", { Novel: { since: 3 } }];
/** These objects have no fields, because their keys are ids or numbers. */
const MAPS = ["notes", "era_timings", "signatures", "/mantle/sdp/declarations", "/mantle/sdp/snapshot"];
const NEW_ID = "ee".repeat(32);
const NEW_EVENTS = [
  { Header: { Novel: { epoch: 3 } } },
  { Header: "Novel" },
  { Era: { Novel: { epoch: 3 } } },
  { Tx: { tx_hash: NEW_ID, op_id: [], payload: { Novel: { amount: 1 } } } },
  "Novel",
];

/** @param route the route's path, with any placeholder for an id */
export function withNovelties(seed: string, route: string, answer: string): string {
  /** Returns one of the choices for half of all subjects, and none for the others. */
  function drawn<T>(choices: readonly T[], ...subject: unknown[]): T[] {
    const digest = createHash("sha256")
      .update(JSON.stringify([seed, subject]))
      .digest();
    const at = digest.readUInt32LE() % (2 * choices.length);
    return choices.slice(at, at + 1);
  }

  function changed(value: unknown, name: string): unknown {
    if (ENUMERATIONS.includes(name)) return drawn(NEW_VALUES, name, answer)[0] ?? value;
    if (Array.isArray(value)) return value.map((item) => changed(item, `${name}[]`));
    if (typeof value !== "object" || value === null) return value;
    const object: Fields = Object.fromEntries(Object.entries(value).map(([key, item]) => [key, changed(item, key)]));
    if ("ops_proofs" in object) addOperation(object);
    // An object whose key has a capital letter is a variant, which has only that key.
    const keys = Object.keys(object);
    if (MAPS.includes(name) || keys.some((key) => /^[A-Z]/.test(key))) return object;
    for (const field of drawn(NEW_FIELDS, keys)) object["novel_field"] = field;
    return object;
  }

  function addOperation(transaction: Fields): void {
    const { hash, ops } = transaction["mantle_tx"] as { hash: string; ops: unknown[] };
    for (const opcode of drawn([80, 99, 255], hash)) {
      ops.push({ opcode, payload: { remark: "00" } });
      (transaction["ops_proofs"] as unknown[]).push({ NovelProof: "00" });
    }
  }

  const value = changed(JSON.parse(answer), route);
  if (route === "/mantle/status") {
    return JSON.stringify((value as unknown[]).map((status, at) => drawn(NEW_VALUES, at, answer)[0] ?? status));
  }
  if (route.endsWith("/events")) (value as unknown[]).push(...drawn(NEW_EVENTS, answer));
  if (route === "/mantle/sdp/declarations") {
    const [first] = Object.values(value as Record<string, Fields>);
    for (const service_type of first ? drawn(["NV"], route) : []) {
      const keys = { provider_id: NEW_ID, zk_id: NEW_ID, service_note_id: NEW_ID };
      (value as Fields)[NEW_ID] = { ...first, ...keys, service_type };
    }
  }
  return JSON.stringify(value);
}
