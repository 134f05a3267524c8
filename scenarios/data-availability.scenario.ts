import { scenario } from "nomos-run";

/** Sends blobs on a few channels. They must be included in the chain, and the nodes must serve them. */
export default scenario("data-availability")
  .topologyWith((t) => t.networkFull().validators(3).executors(2))
  .daWith((da) => da.channelRate(2).blobRate(3).headroomPercent(20)) // blobs per block, over all channels
  .expectConsensusLiveness()
  .withRunDuration("90s")
  .build();
