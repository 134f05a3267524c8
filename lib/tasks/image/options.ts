export type Option = "tag" | "archive" | "bundle" | "tar" | "packages" | "base" | "circuits" | "kzg" | "testnet-image";
