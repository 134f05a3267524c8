/** Tests plant incompatibilities: a stand-in refuses the state and the blocks of one that has another format. */

export const STATE_FORMAT = process.env["STAND_IN_STATE_FORMAT"] || "0";

/** One hexadecimal digit, which fills the proofs of its blocks. */
export const BLOCK_FORMAT = process.env["STAND_IN_BLOCK_FORMAT"] || "0";
