import { invalidFlag } from "../../core/refusals.ts";
import type { Shard } from "../../suites/shard.ts";
import type { Arguments } from "../arguments.ts";

const MOST_SHARDS = 1_000;

/**
 * Reads `--shard i/n`.
 * @throws CodedError NR-CLI-VALUE
 */
export function readShard(args: Arguments): Shard | undefined {
  const written = args.value("shard");
  if (written === undefined) return undefined;
  const [, index = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(written)?.map(Number) ?? [];
  if (index >= 1 && index <= count && count <= MOST_SHARDS) return { index, count };
  throw invalidFlag(
    "--shard",
    written,
    `Write i/n, such as 2/4: i counts from 1 to n, and n is at most ${MOST_SHARDS}.`,
  );
}
