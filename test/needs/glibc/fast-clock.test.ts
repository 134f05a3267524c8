import { testFastClock } from "../../unit/host/processes/fast-clock/clock-tests.ts";
import { GLIBC, GLIBC_LOADER } from "./library.ts";

testFastClock("built for this machine, in programs with glibc 2.41", [
  `-Wl,--dynamic-linker=${GLIBC_LOADER},-rpath=${GLIBC},--disable-new-dtags`,
  '-DGLIBC="2.41"',
]);
