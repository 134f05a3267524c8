import { spawnSync } from "node:child_process";
import test from "node:test";
import { compareExchanges } from "../../../process/host/exchanges/compare.ts";

test(
  "random TCP exchanges with resets and half-closes end the same way through the proxy as directly",
  { skip: process.platform !== "linux" || (spawnSync("python3", ["--version"]).error && "needs Python") },
  compareExchanges,
);
