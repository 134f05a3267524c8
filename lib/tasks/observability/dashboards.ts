import { DASHBOARDS, type Graph } from "./graphs.ts";

/** Grafana's id of the data source of `setup-observability`. In another Grafana, the dashboards use the default one. */
export const DATA_SOURCE = "nomos-run";

const WIDTH = 12;
const HEIGHT = 8;

/** Returns the dashboards as files for Grafana: JSON by file name. */
export function dashboardFiles(): ReadonlyMap<string, string> {
  const json = (name: string, graphs: readonly Graph[]) => JSON.stringify(dashboard(name, graphs), null, 1);
  return new Map(Object.entries(DASHBOARDS).map(([name, graphs]) => [`${name}.json`, json(name, graphs)]));
}

function dashboard(name: string, graphs: readonly Graph[]) {
  const title = name.replaceAll("-", " ");
  return {
    uid: `nomos-run-${name}`,
    title: `Nomos: ${title}`,
    tags: ["nomos-run"],
    schemaVersion: 39,
    refresh: "5s",
    time: { from: "now-15m", to: "now" },
    templating: {
      list: [
        {
          name: "source",
          label: "Prometheus",
          type: "datasource",
          query: "prometheus",
          current: { value: DATA_SOURCE },
        },
      ],
    },
    panels: graphs.map(({ title: panel, names, query, by, unit = "none" }, i) => ({
      id: i + 1,
      type: "timeseries",
      title: panel,
      description: `Nodes that have this metric: ${Object.keys(names).join(", ")}`,
      datasource: { type: "prometheus", uid: "$source" },
      gridPos: { x: (i % 2) * WIDTH, y: Math.floor(i / 2) * HEIGHT, w: WIDTH, h: HEIGHT },
      fieldConfig: { defaults: { unit }, overrides: [] },
      targets: [{ refId: "A", expr: query, legendFormat: by === undefined ? "{{node}}" : `{{node}} {{${by}}}` }],
    })),
  };
}
