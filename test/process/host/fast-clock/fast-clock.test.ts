import { testFastClock } from "./clock-tests.ts";

testFastClock("with the sanitizer for undefined behaviour");
