import type { CliContext } from "./context.ts";

/** Most build servers set `CI`. Azure Pipelines, Jenkins, TeamCity and AWS CodeBuild may set only their own variable. */
const MARKS = ["GITHUB_ACTIONS", "TF_BUILD", "JENKINS_URL", "TEAMCITY_VERSION", "CODEBUILD_BUILD_ID"];

/** Returns true on a build server, where nobody watches or presses Ctrl-C. `CI=false` overrules the other variables. */
export function isCi(env: CliContext["env"]): boolean {
  const said = env["CI"]?.toLowerCase();
  return said ? said !== "0" && said !== "false" : MARKS.some((name) => env[name]);
}
