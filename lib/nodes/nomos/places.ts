/** File name of the KZG parameters in folders of circuits. */
export const KZG_FILE = "kzgrs_test_params";

/** Paths in the test images of the Rust framework, and in ours. */
export const IN_IMAGES = {
  programs: "/usr/bin",
  circuits: "/opt/circuits",
  kzgFile: `/opt/nomos/kzg-params/${KZG_FILE}`,
} as const;
