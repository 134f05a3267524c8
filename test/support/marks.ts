/**
 * Test options that decide when a test runs, as in `test(title, SLOW, body)`. The test's folder decides how it runs.
 */

/** `scripts/test` sets this variable to the marks that it leaves out, separated by commas. */
export const LEFT_OUT_MARKS = "TEST_MARKS_LEFT_OUT";

export const MARKS = ["slow", "thorough"] as const;
export type Mark = (typeof MARKS)[number];

export const MAIN_PATH_TAG = "main";

// Node's filter of tags can select tests, but can't leave any out. So these marks skip the test, with their name as the reason.
function leftOut(mark: Mark): { readonly skip?: Mark } {
  return process.env[LEFT_OUT_MARKS]?.split(",").includes(mark) ? { skip: mark } : {};
}

/** Marks the main path of a feature. A plain `scripts/test` runs it even in a folder of slow tests. */
export const MAIN_PATH = { tags: [MAIN_PATH_TAG] };

/** Marks a test that takes more than a second or two. It needs `scripts/test --all`. */
export const SLOW = leftOut("slow");

/** Marks a slow test of an unusual setup, or a costly variant of another test. It needs `scripts/test --thorough`, or `--only`. */
export const THOROUGH = leftOut("thorough");
