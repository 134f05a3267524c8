import { counted } from "../evidence/text.ts";
import { blobFate, nodeFate, txFate } from "./fates.ts";
import type { Culprit, History } from "./history.ts";
import { during, shortId } from "./words.ts";

/** Describes a culprit in one sentence. */
export function culpritText({ subject, faults, of }: Culprit, history: History): string {
  if ("tx" in of) return txFate(of.tx, history);
  if ("blob" in of) return blobFate(of.blob, history);
  if ("node" in of) return nodeFate(of.node, history);
  if ("gap" in of) return of.gap.text;
  const { count, example, reason } = of.refused;
  const when = during(history.faults.filter(({ name }) => faults.includes(name)));
  return `${subject} refused ${counted(count, "transaction")}, such as ${shortId(example)}${when}: ${reason}`;
}
