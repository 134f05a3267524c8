/**
 * The assumptions that nomos-run makes about a node's configuration file. The node's program validates each setting
 * without starting a node.
 */

import type { Json } from "../../../model/json.ts";
import { merge } from "../../merge.ts";
import { refusalOf } from "../../real/program.ts";
import type { Tracing } from "../../real/tracing.ts";
import { clockConfig, machineConfig } from "../files/config.ts";
import { START } from "../files/files.ts";
import { returnConfig, timersConfig } from "../files/settings.ts";
import { downloadConfig, peeringConfig } from "../peering.ts";
import {
  type Assumption,
  assume,
  type Bench,
  differs,
  EVERY_RUN,
  FOLLOWER,
  LEADER,
  needing,
  peerIdOf,
} from "./bench.ts";
import { starts } from "./chain.ts";

const PLAIN: Tracing = {
  level: "INFO",
  filters: undefined,
  tracesUrl: undefined,
  tracesProtocol: undefined,
  metricsUrl: undefined,
  hasPlainNames: false,
  env: {},
};

/** Returns the settings with which a node follows the time server. */
export function timeSettings({ leader, timeServer, program }: Bench): Json {
  return merge(machineConfig(leader.bound, timeServer, PLAIN, program), clockConfig(timeServer, program));
}

function setting(name: string, usedBy: string, patchOf: (bench: Bench) => Json): Assumption {
  return assume(`the settings for ${name}`, usedBy, [], async (bench) => {
    const refusal = await refusalOf(bench.program.ask, START, bench.chain.filesOf(LEADER, patchOf(bench)));
    if (refusal !== null) throw differs(refusal);
  });
}

/**
 * The assumption that the program accepts the configuration files of some known release. There is nothing to check
 * here, because otherwise the test network wouldn't have been started.
 */
export const files = assume("the files of a known release", EVERY_RUN, [], async () => undefined);

export const providers = assume("the setting of a Blend provider", "Blend", [], async ({ blendRefusal }) => {
  if (blendRefusal !== null) throw differs(blendRefusal);
});

export const time = setting("a time server", EVERY_RUN, timeSettings);

/**
 * The assumption that the node's `--check-config` refuses unknown settings. All other settings are tested only with
 * that flag, which would prove nothing if it accepted everything.
 */
export const strictCheck = assume(
  "an unknown setting is refused",
  "all settings, nodeConfigPatch",
  [starts],
  async ({ program, chain }) => {
    const refusal = await refusalOf(program.ask, START, chain.filesOf(LEADER, { no_such_setting: true }));
    if (refusal === null) throw differs("--check-config accepts `no_such_setting`, so the node may ignore ours too");
  },
);

export const OF_FILES: readonly Assumption[] = [
  files,
  providers,
  time,
  needing(
    "fees",
    assume("the setting for metrics", "metrics, thresholds on them", [], async ({ program }) => {
      if (program.metricsForm === null) throw differs("it accepts no known form");
    }),
  ),
  setting("log filters and traces", "NOMOS_LOG_FILTER, traces", ({ leader, program }) => {
    const tracing: Tracing = { ...PLAIN, filters: { libp2p: "DEBUG" }, tracesUrl: "http://127.0.0.1:1" };
    return machineConfig(leader.bound, null, tracing, program);
  }),
  setting("fixed peers", "stars, chains, faults of links", ({ program, binding }) =>
    peeringConfig(program.dialect, binding, LEADER, [FOLLOWER]),
  ),
  setting("timers and returns", "node settings, explore", ({ program: { dialect } }) => {
    const timers = timersConfig({ offlineGraceMs: 60_000, peerSearchMs: 60_000, timeRequestMs: 2_000 }, dialect);
    return merge(timers, returnConfig({ bootstrapPeriodMs: 5_000 }, dialect, []));
  }),
  needing(
    "fees",
    setting(
      "a patient download",
      "initialDownload, explore",
      ({ program }) => returnConfig({ initialDownload: true }, program.dialect, []) ?? {},
    ),
  ),
  setting("an initial download", "start({ downloadFrom })", () => downloadConfig([peerIdOf(FOLLOWER)])),
];
