import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { task } from "../../plan/task.ts";
import { shownFolder } from "../releases.ts";
import { dashboardFiles } from "./dashboards.ts";

/** Writes the dashboards of `setup-observability` for a Grafana that somebody else runs. */
export const writeDashboards = task("write-dashboards", {
  description: "Write the dashboards of the nodes' metrics as files that Grafana can import",
  options: { dir: { summary: "folder to create", default: "dashboards" } },
  outputs: ({ options }) => ({ folder: options["dir"] as string }),
  // The dashboards are inputs, so that the task runs again if a new release changes the graphs.
  values: () => Object.fromEntries(dashboardFiles()),
  steps: () => ["write a JSON file for each dashboard"],
  recipe: "1",
  async run(ctx) {
    const folder = ctx.out["folder"] as string;
    const files = dashboardFiles();
    await mkdir(folder);
    for (const [name, content] of files) await writeFile(join(folder, name), content);
    ctx.note(
      `${files.size} dashboards are in ${shownFolder(ctx)}; in Grafana, import them under Dashboards, New, Import`,
    );
  },
});
