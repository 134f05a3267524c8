import { gzipSync } from "node:zlib";
import yaml from "yaml";
import { CodedError } from "../../core/errors.ts";
import type { DeployContext } from "../../model/backend/deployer.ts";
import { patched } from "../../model/backend/pod-patch.ts";
import type { PreparedNodes, RenderedFile } from "../../model/node/node-program.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { bootOf, IN_PODS } from "./boot.ts";
import type { Variables } from "./client/kubeconfig-files.ts";
import { type KubeObject, kubeObject } from "./client/resources.ts";
import { chartOf } from "./helm-release.ts";
import { podPrograms } from "./node-images.ts";
import {
  boundToService,
  closingPolicies,
  MOST_SECRET_BYTES,
  memberName,
  metadataOf,
  type PodShape,
  type Release,
  serviceOf,
  statefulSetOf,
} from "./objects.ts";
import { podSettings, releaseNames } from "./settings.ts";
import { EXPORTED, LISTEN_PLACEHOLDER, NODE_VARIABLE } from "./supervisor/exported-boot.ts";
import { differenceFrom } from "./supervisor/shared-text.ts";

/** Placeholders that are replaced with Helm template expressions after the objects are serialised. */
const MARKS = {
  release: "chart-release-name",
  image: "chart-image",
  pullPolicy: "chart-pull-policy",
  architecture: "chart-architecture",
} as const;
const ARCHITECTURE = "kubernetes.io/arch";
/** Helm refuses to load a larger file of a chart. */
const MOST_TEMPLATE_BYTES = 5 * 2 ** 20;
/** A safety factor for the estimated size of a release, because Helm compresses differently and stores more fields. */
const HELM_MARGIN = 1.03;

export type Exported = Pick<DeployContext, "plan" | "nodeKind" | "genesis" | "clock"> & {
  readonly prepared: PreparedNodes;
  readonly env: Variables;
  /** The nodes' variables whose values must stay out of the files. */
  readonly secrets: readonly string[];
};

/** The Secret that the user makes for the secret variables of an exported network. */
const USERS_SECRET = "nomos-node-env";

export function secretCommand(secrets: readonly string[]): string {
  const values = secrets.map((name) => `--from-literal=${name}="$${name}"`);
  return `run: kubectl create secret generic ${USERS_SECRET} ${values.join(" ")}`;
}

/** Returns a file for `kubectl apply` that boots a network without a runner. */
export async function manifestFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const { plan, env, clock } = network;
  const { release: name } = releaseNames("export", env);
  const settings = await podSettings(plan, env, clock);
  return [{ path: "network.yaml", content: await manifestOf(network, { name, labels: {}, settings }) }];
}

/** Returns the files of a Helm chart that boots a network without a runner. @throws CodedError NR-K8S-SIZE */
export async function chartFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const settings = await podSettings(network.plan, network.env, network.clock);
  const { name: image, pullPolicy, machines } = settings.ownImage;
  const architecture = machines?.[ARCHITECTURE];
  const ownImage = {
    name: MARKS.image,
    pullPolicy: MARKS.pullPolicy,
    hint: "",
    machines: { ...machines, ...(architecture && { [ARCHITECTURE]: MARKS.architecture }) },
  };
  const template = (await manifestOf(network, { name: MARKS.release, labels: {}, settings: { ...settings, ownImage } }))
    .replaceAll("{{", '{{ "{{" }}')
    .replaceAll(MARKS.release, "{{ .Release.Name }}")
    .replaceAll(MARKS.image, "{{ .Values.image }}")
    .replaceAll(MARKS.pullPolicy, "{{ .Values.pullPolicy }}")
    .replaceAll(MARKS.architecture, "{{ .Values.architecture }}");
  checkFitsHelm(template);
  return [
    { path: "Chart.yaml", content: asYaml(chartOf(network.plan)) },
    {
      path: "values.yaml",
      content: `# The image of nomos-run, with the supervisor and the embedded node.\n${asYaml({ image, pullPolicy, architecture })}`,
    },
    { path: "templates/network.yaml", content: template },
  ];
}

/** Helm stores the template and its result in one Secret, compressed and in base64. */
function checkFitsHelm(template: string): void {
  const bytes = Buffer.from(template);
  const stored =
    gzipSync(JSON.stringify([bytes.toString("base64"), template]), { level: 9 }).length * (4 / 3) * HELM_MARGIN;
  const [what, size, most] =
    stored > MOST_SECRET_BYTES
      ? ["release", stored, MOST_SECRET_BYTES]
      : ["template", bytes.length, MOST_TEMPLATE_BYTES];
  if (size <= most) return;
  const message = `Helm couldn't install this chart: its ${what} takes about ${Math.ceil(size / 1_024)} KiB, and Helm allows ${most / 1_024} KiB`;
  throw new CodedError("NR-K8S-SIZE", message, { hint: "Export it with --k8s, or use fewer wallets or nodes." });
}

/**
 * Services have no addresses until they are created, so the files contain placeholders from a reserved range, which the
 * supervisors replace.
 */
async function manifestOf(network: Exported, release: Release): Promise<string> {
  const { plan, nodeKind, prepared, genesis, clock, secrets } = network;
  const { nodes } = plan.topology;
  const bound = nodes.map(({ name, index }) => ({
    ...boundToService(name, `240.0.${index >> 8}.${index & 255}`),
    listen: LISTEN_PLACEHOLDER,
  }));
  const binding = { runId: "export", chainStartMs: chainStartAfter(0, nodeKind, plan), nodes: bound };
  const placeholders = Object.fromEntries(bound.map(({ host, name }) => [host, name]));
  const { render } = await prepared.bind(binding, { genesis, gateway: "127.0.0.1", needs: [], ...IN_PODS });
  const programOf = podPrograms(release.settings, clock);
  const objects = [
    ...closingPolicies(release, "network.pods"),
    ...nodes.map((node) => serviceOf(release, node, nodeKind.name)),
  ];
  let shared: ReturnType<typeof sharedFiles> | undefined;
  for (const node of nodes) {
    const rendered = render(node);
    const program = await programOf(rendered.program);
    const shape: PodShape = { name: node.name, role: node.role, image: program.image, autostart: "always" };
    const boot = JSON.stringify({ ...bootOf({ plan, binding, node }, rendered, program), placeholders });
    shared ??= sharedFiles(release, boot);
    const own = secretsOf(release, shape, EXPORTED.own, JSON.stringify(shared.differenceOf(boot)));
    objects.push(...own, withSecrets(statefulSetOf(release, shape, 1), [...shared.secrets, ...own], secrets));
  }
  return [...(shared?.secrets ?? []), ...objects].map((object) => `---\n${asYaml(object)}`).join("");
}

function sharedFiles(release: Release, boot: string) {
  const secrets = secretsOf(release, { name: "shared.files", role: "helper" }, EXPORTED.shared, boot);
  return { secrets, differenceOf: differenceFrom(boot) };
}

/** Compresses a text into as many Secrets as it needs. */
function secretsOf(release: Release, owner: Pick<PodShape, "name" | "role">, file: string, text: string): KubeObject[] {
  const packed = gzipSync(text, { level: 9 });
  return Array.from({ length: Math.ceil(packed.length / MOST_SECRET_BYTES) }, (_, i) => {
    const name = memberName(release, i === 0 ? owner.name : `${owner.name}.${i}`);
    const piece = packed.toString("base64", i * MOST_SECRET_BYTES, (i + 1) * MOST_SECRET_BYTES);
    return kubeObject("Secret", { ...metadataOf(release, owner), name }, { data: { [`${file}.${i}`]: piece } });
  });
}

/** Mounts these Secrets together, in place of the pod's single one, and adds the variables from the user's Secret. */
function withSecrets(
  statefulSet: KubeObject,
  secrets: readonly KubeObject[],
  variables: readonly string[],
): KubeObject {
  const sources = secrets.map(({ metadata: { name } }) => ({ secret: { name } }));
  const volumes = [{ name: "secret", secret: null, projected: { sources } }];
  const env = variables.map((key) => ({
    name: NODE_VARIABLE + key,
    valueFrom: { secretKeyRef: { name: USERS_SECRET, key } },
  }));
  const spec = { volumes, ...(env.length > 0 && { containers: [{ name: "node", env }] }) };
  return patched(statefulSet, { spec: { template: { spec } } }) as KubeObject;
}

/** Write YAML 1.1, which Kubernetes reads. More words have a special meaning in that version and need quotes. */
function asYaml(value: object): string {
  return yaml.stringify(value, {
    version: "1.1",
    defaultStringType: "QUOTE_DOUBLE",
    defaultKeyType: "PLAIN",
    lineWidth: 0,
    aliasDuplicateObjects: false,
  });
}
