import { dirname } from "node:path";
import { testFastClock } from "../../process/host/fast-clock/clock-tests.ts";
import { GLIBCS } from "./library.ts";

for (const { version, loader } of GLIBCS) {
  testFastClock(`built for this machine, in programs with glibc ${version}`, [
    `-Wl,--dynamic-linker=${loader},-rpath=${dirname(loader)},--disable-new-dtags`,
    `-DGLIBC="${version}"`,
  ]);
}
