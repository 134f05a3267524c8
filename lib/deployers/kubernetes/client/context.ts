import { KubeConfig } from "@kubernetes/client-node/dist/config.js";

export interface KubeContext {
  readonly name: string;
  readonly server: string;
  /** The context's default namespace. */
  readonly namespace: string;
  readonly config: KubeConfig;
}
