import { DataAvailabilityOptionsSchema } from "../../workloads/traffic/data-availability/capacity.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

const { channels, blobRate, headroomPercent, blobSize, pipeline } = DataAvailabilityOptionsSchema.entries;

/** Configures inscriptions and blobs: one inscription per channel, and blobs on all channels in turn. Needs an executor. */
export class DataAvailabilityBuilder extends WorkloadBuilder {
  /**
   * Sets the total number of channels. Despite its name, which comes from the original Rust test framework,
   * `channelRate` sets no rate.
   * @param count at least 1; 1 by default. `headroomPercent` adds more
   * @example .channelRate(2)
   */
  channelRate(count: number): this {
    return this.set(this.channelRate, "channels", channels, count);
  }

  /**
   * Sets the number of blobs per block over all channels.
   * @param perBlock above 0, can be a fraction; 1 by default. The scenario is refused if its channels can't carry that
   *   rate. Each channel carries `pipeline` messages per block on nodes with predictable message ids, and about 0.15 on
   *   real nodes
   * @example .blobRate(0.5)
   */
  blobRate(perBlock: number): this {
    return this.set(this.blobRate, "blobRate", blobRate, perBlock);
  }

  /**
   * Opens additional channels.
   * @param percent the number of additional channels as a percentage of `channelRate`, rounded up; 20 by default
   * @example .headroomPercent(50)
   */
  headroomPercent(percent: number): this {
    return this.set(this.headroomPercent, "headroomPercent", headroomPercent, percent);
  }

  /**
   * Sets the size of each blob.
   * @param bytes at least 1, at most 2.8 MiB; 248 by default
   * @example .blobSize(64_000)
   */
  blobSize(bytes: number): this {
    return this.set(this.blobSize, "blobSize", blobSize, bytes);
  }

  /**
   * Limits how many messages of one channel may be pending at once. The limit matters only on nodes whose message ids
   * are known in advance.
   * @param depth 1 to 64; 4 by default
   * @example .pipeline(8)
   */
  pipeline(depth: number): this {
    return this.set(this.pipeline, "pipeline", pipeline, depth);
  }
}
