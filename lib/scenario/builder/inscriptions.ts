import { InscriptionsOptionsSchema } from "../../workloads/traffic/inscriptions/options.ts";
import { WorkloadBuilder } from "./workload-builder.ts";

const { rate, channels, size } = InscriptionsOptionsSchema.entries;

/**
 * Configures inscriptions, which are messages stored on the chain in channels. They work with every kind of blockchain
 * node.
 */
export class InscriptionsBuilder extends WorkloadBuilder {
  /**
   * Sets the number of inscriptions per block over all channels.
   * @param perBlock above 0, can be a fraction; 1 by default
   * @example .rate(2)
   */
  rate(perBlock: number): this {
    delete this.component.options["per"];
    return this.set(this.rate, "rate", rate, perBlock);
  }

  /**
   * Sets the number of inscriptions per second over all channels.
   * @param perSecond above 0, can be a fraction
   * @example .ratePerSecond(1)
   */
  ratePerSecond(perSecond: number): this {
    this.component.options["per"] = "second";
    return this.set(this.ratePerSecond, "rate", rate, perSecond);
  }

  /**
   * Sets the number of channels.
   * @param count at least 1; by default twice as many as the rate needs, such as 12 for one message per block
   * @example .channels(8)
   */
  channels(count: number): this {
    return this.set(this.channels, "channels", channels, count);
  }

  /**
   * Sets the size of each message.
   * @param bytes 1 to 1,000,000; 100 by default
   * @example .size(500)
   */
  size(bytes: number): this {
    return this.set(this.size, "size", size, bytes);
  }
}
