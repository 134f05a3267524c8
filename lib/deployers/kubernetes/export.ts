import yaml from "yaml";
import type { Variables } from "../../host/kubernetes/kubeconfig-files.ts";
import type { DeployContext } from "../../model/deployer.ts";
import type { PreparedNodes, RenderedFile } from "../../model/node-program.ts";
import { chainStartAfter } from "../managed/chain-start.ts";
import { bootOf, IN_PODS } from "./boot.ts";
import { chartOf } from "./helm-release.ts";
import { podPrograms } from "./node-images.ts";
import { boundToService, type PodShape, type Release, secretOf, serviceOf, statefulSetOf } from "./objects.ts";
import { podSettings, releaseNames } from "./settings.ts";

/** Placeholders that are replaced with Helm template expressions after the objects are serialised. */
const MARKS = { release: "chart-release-name", image: "chart-image", pullPolicy: "chart-pull-policy" } as const;

export type Exported = Pick<DeployContext, "plan" | "nodeKind" | "genesis" | "clock"> & {
  readonly prepared: PreparedNodes;
  readonly env: Variables;
};

/** Returns a file for `kubectl apply` that boots a network without a runner. */
export async function manifestFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const { plan, env, clock } = network;
  const { release: name } = releaseNames("export", env);
  const settings = await podSettings(plan, env, clock);
  return [{ path: "network.yaml", content: await manifestOf(network, { name, labels: {}, settings }) }];
}

/** Returns the files of a Helm chart that boots a network without a runner. */
export async function chartFiles(network: Exported): Promise<readonly RenderedFile[]> {
  const settings = await podSettings(network.plan, network.env, network.clock);
  const { name: image, pullPolicy } = settings.ownImage;
  const ownImage = { name: MARKS.image, pullPolicy: MARKS.pullPolicy, hint: "" };
  const template = (await manifestOf(network, { name: MARKS.release, labels: {}, settings: { ...settings, ownImage } }))
    .replaceAll("{{", '{{ "{{" }}')
    .replaceAll(MARKS.release, "{{ .Release.Name }}")
    .replaceAll(MARKS.image, "{{ .Values.image }}")
    .replaceAll(MARKS.pullPolicy, "{{ .Values.pullPolicy }}");
  return [
    { path: "Chart.yaml", content: asYaml(chartOf(network.plan)) },
    {
      path: "values.yaml",
      content: `# The image of nomos-run, with the supervisor and the embedded node.\n${asYaml({ image, pullPolicy })}`,
    },
    { path: "templates/network.yaml", content: template },
  ];
}

/**
 * Services have no addresses until they are created, so the files contain placeholders from a reserved range, which the
 * supervisors replace.
 */
async function manifestOf({ plan, nodeKind, prepared, genesis, clock }: Exported, release: Release): Promise<string> {
  const { nodes } = plan.topology;
  const bound = nodes.map(({ name, index }) => boundToService(name, `240.0.${index >> 8}.${index & 255}`));
  const binding = { runId: "export", chainStartMs: chainStartAfter(0, nodeKind, plan), nodes: bound };
  const placeholders = Object.fromEntries(bound.map(({ host, name }) => [host, name]));
  const { render } = await prepared.bind(binding, { genesis, gateway: "127.0.0.1", needs: [], ...IN_PODS });
  const programOf = podPrograms(release.settings, clock);
  const objects = nodes.map((node) => serviceOf(release, node, nodeKind.name));
  for (const node of nodes) {
    const rendered = render(node);
    const program = await programOf(rendered.program);
    const shape: PodShape = { name: node.name, role: node.role, image: program.image, autostart: "always" };
    objects.push(
      secretOf(release, shape, { boot: { ...bootOf({ plan, binding, node }, rendered, program), placeholders } }),
      statefulSetOf(release, shape, 1),
    );
  }
  return objects.map((object) => `---\n${asYaml(object)}`).join("");
}

/** Kubernetes reads YAML 1.1, in which more words have a special meaning. */
function asYaml(value: object): string {
  return yaml.stringify(value, {
    version: "1.1",
    defaultStringType: "QUOTE_DOUBLE",
    defaultKeyType: "PLAIN",
    lineWidth: 0,
    aliasDuplicateObjects: false,
  });
}
