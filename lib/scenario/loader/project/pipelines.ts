/** The pipelines that `init --ci` writes. */

import { quoteWord } from "../../../host/programs/command-words.ts";
import { PROJECT_FILE } from "./config.ts";

/** A file for a CI service. */
export interface Pipeline {
  /** Its path, relative to the root of the repository. */
  readonly file: string;
  /** @param scenarios the folder of the scenarios, relative to the root of the repository */
  text(scenarios: string): string;
  /** The path to use if the repository has another `file` already, and the way to switch it on there. */
  readonly beside?: { readonly file: string; readonly advice: string };
}

const RESULTS = "nomos-results";

/** Never takes nomos-run from a registry by its name alone, because anyone could publish a package of that name. */
const INSTALL = `if [ -n "\${NOMOS_RUN_URL:-}" ]; then
  mkdir -p .nomos/bin
  curl --fail --silent --show-error --location --output .nomos/bin/nomos-run "$NOMOS_RUN_URL"
  chmod +x .nomos/bin/nomos-run
elif [ -f package-lock.json ]; then
  npm ci
fi
export PATH="$PWD/.nomos/bin:$PWD/node_modules/.bin:$PATH"
if ! command -v nomos-run; then
  echo "nomos-run is missing: add it to package.json, or set NOMOS_RUN_URL to the address of its executable" >&2
  exit 1
fi`;

const HEAD = `# Runs all scenarios in two shards, keeps their run folders, and joins the results.
# nomos-run comes from the address in the variable NOMOS_RUN_URL, or else from package.json or the runner's PATH.`;

const NIGHTLY = `# Searches a node for bugs each night, once the variable NOMOS_NODE_URL has the address of its executable
# or of a release (.tar.gz).
# Findings can show how to stop nodes, so switch this on only where logs and artifacts are private.`;

/** Returns the script for a search. It detects an archive by content, because a URL can end with a token. */
const search = (budget: string) => `mkdir -p .nomos/bin
curl --fail --silent --show-error --location --output .nomos/bin/node-under-test "$NOMOS_NODE_URL"
if gzip --test <.nomos/bin/node-under-test 2>/dev/null; then
  mv .nomos/bin/node-under-test .nomos/node.tar.gz
  nomos-run task setup-node --archive=.nomos/node.tar.gz --dir=.nomos/node
  cp .nomos/node/logos-blockchain-node .nomos/bin/node-under-test
fi
chmod +x .nomos/bin/node-under-test
nomos-run explore --node-bin .nomos/bin/node-under-test --budget "\${NOMOS_SEARCH_BUDGET:-${budget}}" --out ${RESULTS}`;

const COMPARING = `# Compares the node of each proposed change with that of its base, once the variable NOMOS_NODE_BUILD has a command that
# builds the node and then prints its path. The log can show how to stop nodes; the summary leaves that out.`;

/**
 * Returns the script for a comparison. Both builds use one folder, so that the second is incremental.
 * @param base a shell expression for the base commit
 */
const compare = (base: string, config: string) => `mkdir -p .nomos/bin
build() {
  git checkout --quiet --force "$2"
  git submodule --quiet update --init --recursive --force
  if ! (set -o pipefail; bash -eo pipefail -c "$NOMOS_NODE_BUILD" | tee .nomos/built >&2); then
    echo "NOMOS_NODE_BUILD couldn't build $1 from the commit $2" >&2
    exit 1
  fi
  if ! cp "$(tail -n 1 .nomos/built)" ".nomos/bin/$1"; then
    echo "The last line that NOMOS_NODE_BUILD prints must be the path of the node" >&2
    exit 1
  fi
}
change=$(git rev-parse HEAD)
git fetch --quiet --depth=1 origin "${base}"
build node-old "${base}"
build node-new "$change"
nomos-run explore --node-bin .nomos/bin/node-new --against .nomos/bin/node-old \\
  --budget "\${NOMOS_COMPARE_BUDGET:-20m}" --out ${RESULTS}${config}`;

function indented(text: string, blanks: number): string {
  return text.replace(/^/gm, " ".repeat(blanks));
}

/** Quotes a path for the shell, so that neither the shell nor the CI service reads its name as code. */
function pathWord(path: string): string {
  return quoteWord(path.replace(/^-/, "./-")).replaceAll("${{", () => "$''{{");
}

/** The job runs in the repository's root, from where it wouldn't find the project file of another folder. */
function configWords(folder: string): string {
  return folder === "." ? "" : ` --config ${pathWord(`${folder}/${PROJECT_FILE}`)}`;
}

function testWords(folder: string): string {
  return (folder === "." ? folder : pathWord(folder)) + configWords(folder);
}

const GITHUB_INSTALL = `      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with:
          node-version: 24
          package-manager-cache: false
      - name: Install nomos-run
        run: |
${indented(INSTALL, 10)}
          dirname "$(command -v nomos-run)" >>"$GITHUB_PATH"`;

function github(scenarios: string): string {
  return `${HEAD}
name: nomos-run

on:
  push:
    branches: [main, master]
  pull_request:
  workflow_dispatch:
  schedule:
    - cron: "17 1 * * *"

permissions:
  contents: read

env:
  # Pull requests from forks get no variables. To test them too, write the address itself here.
  NOMOS_RUN_URL: \${{ vars.NOMOS_RUN_URL }}

jobs:
  scenarios:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2] # add numbers for more shards
    env:
      SHARD: \${{ matrix.shard }}
    steps:
${GITHUB_INSTALL}
      - name: Run the scenarios
        env:
          SHARDS: \${{ strategy.job-total }}
        run: |
          nomos-run run ${testWords(scenarios)} --shard "$SHARD/$SHARDS" --out "${RESULTS}/shard-$SHARD" --reporter github
      - name: Keep the run folders
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: shard-\${{ matrix.shard }}
          path: |
            ${RESULTS}/shard-\${{ matrix.shard }}
            !${RESULTS}/shard-\${{ matrix.shard }}/latest
          overwrite: true
          retention-days: 14

  summary:
    needs: scenarios
    if: \${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
${GITHUB_INSTALL}
      - uses: actions/download-artifact@v8
        with:
          pattern: shard-*
          path: ${RESULTS}
      - name: Join the shards
        run: nomos-run summary ${RESULTS} --reporter junit=${RESULTS}/junit.xml
      - name: Show the JUnit report
        if: always()
        uses: mikepenz/action-junit-report@v6
        with:
          report_paths: ${RESULTS}/junit.xml
          annotate_only: true # needs no permission to write
          detailed_summary: true
          include_passed: true
      - name: Keep the summary
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${RESULTS}
          path: ${RESULTS}
          overwrite: true
          retention-days: 14

${indented(COMPARING, 2)}
  compare:
    if: github.event_name == 'pull_request' && vars.NOMOS_NODE_BUILD != ''
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      BASE: \${{ github.event.pull_request.base.sha }}
      NOMOS_NODE_BUILD: \${{ vars.NOMOS_NODE_BUILD }}
      NOMOS_COMPARE_BUDGET: \${{ vars.NOMOS_COMPARE_BUDGET }}
    steps:
${GITHUB_INSTALL}
      - name: Recall earlier comparisons
        uses: actions/cache/restore@v5
        with:
          path: nomos-findings
          key: nomos-compared-\${{ github.run_id }}-\${{ github.run_attempt }}
          restore-keys: nomos-compared-
      - name: Compare the builds
        run: |
${indented(compare("$BASE", configWords(scenarios)), 10)}
      - name: Remember this comparison
        if: always()
        uses: actions/cache/save@v5
        with:
          path: nomos-findings
          key: nomos-compared-\${{ github.run_id }}-\${{ github.run_attempt }}

${indented(NIGHTLY, 2)}
  search:
    if: (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && vars.NOMOS_NODE_URL != ''
    runs-on: ubuntu-latest
    timeout-minutes: 350 # raise it with the budget; only your own runners allow more than 6 hours
    env:
      NOMOS_NODE_URL: \${{ vars.NOMOS_NODE_URL }}
      NOMOS_SEARCH_BUDGET: \${{ vars.NOMOS_SEARCH_BUDGET }}
    steps:
${GITHUB_INSTALL}
      - name: Recall earlier searches
        uses: actions/cache/restore@v5
        with:
          path: nomos-findings
          key: nomos-findings-\${{ github.run_id }}-\${{ github.run_attempt }}
          restore-keys: nomos-findings-
      - name: Search for bugs
        run: |
${indented(search("5h"), 10)}
      - name: Remember this search
        if: always()
        uses: actions/cache/save@v5
        with:
          path: nomos-findings
          key: nomos-findings-\${{ github.run_id }}-\${{ github.run_attempt }}
      - name: Keep the findings
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: nomos-findings
          path: |
            nomos-findings
            ${RESULTS}/runs
          overwrite: true
          retention-days: 14
`;
}

function gitlab(scenarios: string): string {
  return `${HEAD}
.nomos-run:
  image: node:24-trixie # released nodes need the C library of Debian 13
  before_script:
    - |
${indented(INSTALL, 6)}

nomos-run:scenarios:
  extends: .nomos-run
  parallel: 2 # the number of shards
  timeout: 1h
  script:
    - |
      shard="\${CI_NODE_INDEX:-1}"
      nomos-run run ${testWords(scenarios)} --shard "$shard/\${CI_NODE_TOTAL:-1}" --out "${RESULTS}/shard-$shard"
  artifacts:
    when: always
    expire_in: 14 days
    paths: [${RESULTS}]

nomos-run:summary:
  extends: .nomos-run
  needs: ["nomos-run:scenarios"]
  when: always
  script:
    - nomos-run summary ${RESULTS} --reporter junit=${RESULTS}/junit.xml
  artifacts:
    when: always
    expire_in: 14 days
    paths: [${RESULTS}]
    reports:
      junit: ${RESULTS}/junit.xml

${COMPARING}
nomos-run:compare:
  extends: .nomos-run
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $NOMOS_NODE_BUILD
  needs: []
  timeout: 3h
  cache: { key: "nomos-compared-$CI_MERGE_REQUEST_IID", paths: [nomos-findings], when: always }
  script:
    - |
${indented(compare("$CI_MERGE_REQUEST_DIFF_BASE_SHA", configWords(scenarios)), 6)}
  artifacts:
    when: always
    expire_in: 14 days
    expose_as: comparison
    paths: [${RESULTS}/comparison.md]

${NIGHTLY}
# It runs in the project's pipeline schedules.
nomos-run:search:
  extends: .nomos-run
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" && $NOMOS_NODE_URL
  needs: []
  timeout: 3h # raise both limits with the budget; only your own runners allow more than 3 hours
  variables:
    RUNNER_SCRIPT_TIMEOUT: 170m # leaves time to save the findings, which a job that times out doesn't do
  cache: { key: nomos-findings, paths: [nomos-findings], when: always }
  script:
    - |
${indented(search("140m"), 6)}
  artifacts:
    when: always
    expire_in: 14 days
    paths: [nomos-findings, ${RESULTS}/runs]
`;
}

const INCLUDED = "nomos-run.gitlab-ci.yml";

export const PIPELINES: ReadonlyMap<string, Pipeline> = new Map([
  ["github", { file: ".github/workflows/nomos-run.yml", text: github }],
  [
    "gitlab",
    {
      file: ".gitlab-ci.yml",
      text: gitlab,
      beside: { file: INCLUDED, advice: `to run it, add to .gitlab-ci.yml: include: [{ local: ${INCLUDED} }]` },
    },
  ],
]);
