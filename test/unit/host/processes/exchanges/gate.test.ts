import { spawnSync } from "node:child_process";
import test from "node:test";
import { compareExchanges } from "./compare.ts";

test(
  "random exchanges with resets and half-closed connections end through a gate as they do directly (slow)",
  { skip: process.platform !== "linux" || (spawnSync("python3", ["--version"]).error && "needs Python") },
  compareExchanges,
);
