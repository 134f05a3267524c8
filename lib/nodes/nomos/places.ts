/** The name of the KZG parameter file in a circuits folder. */
export const KZG_FILE = "kzgrs_test_params";

/** Paths inside the Rust framework's test images. Our images use the same paths. */
export const IN_IMAGES = {
  programs: "/usr/bin",
  circuits: "/opt/circuits",
  kzgFile: `/opt/nomos/kzg-params/${KZG_FILE}`,
} as const;

/** The name of the Rust framework's test image. */
export const TESTNET_IMAGE = "logos-blockchain-testing:local";
