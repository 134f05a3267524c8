import { DataAvailabilityOptionsSchema } from "../../workloads/traffic/data-availability/capacity.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

const { channels, blobRate, headroomPercent, blobSize, pipeline } = DataAvailabilityOptionsSchema.entries;

/** Configures inscriptions and blobs: one inscription per channel, and blobs on all channels in turn. Needs an executor. */
export class DataAvailabilityBuilder extends WorkloadBuilder {
  /**
   * Sets the total number of channels. It is not a rate: the name comes from the Rust framework.
   * @param count at least 1; 1 by default. `headroomPercent` adds more
   * @example .channelRate(2)
   */
  channelRate(count: number): this {
    return this.set(this.channelRate, "channels", channels, count);
  }

  /**
   * Sets the number of blobs per block over all channels.
   * @param perBlock above 0, can be a fraction; 1 by default. Refused if the channels can't carry it: each carries
   *   `pipeline` messages per block on nodes with predictable message ids, and about 0.15 on real nodes
   * @example .blobRate(0.5)
   */
  blobRate(perBlock: number): this {
    return this.set(this.blobRate, "blobRate", blobRate, perBlock);
  }

  /**
   * Opens additional channels.
   * @param percent of the channels, rounded up; 20 by default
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
   * Limits the messages in flight per channel. Only matters on nodes with predictable message ids.
   * @param depth 1 to 64; 4 by default
   * @example .pipeline(8)
   */
  pipeline(depth: number): this {
    return this.set(this.pipeline, "pipeline", pipeline, depth);
  }
}
