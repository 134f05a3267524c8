# nomos-run comes from the address in the variable NOMOS_RUN_URL, or else from package.json or the runner's PATH.
name: nomos-run

on:
  push:
    branches: [main, master] # add the other branches that pull requests go to
  pull_request:
  merge_group:
  workflow_dispatch:
  schedule:
    - cron: "17 1 * * *"

permissions:
  contents: read

# A push to a pull request cancels the run of its earlier commit.
concurrency:
  group: nomos-run-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

env:
  # Pull requests from forks get no variables. To test them too, write the address itself here.
  NOMOS_RUN_URL: ${{ vars.NOMOS_RUN_URL }}
  #if node
  NOMOS_NODE_BUILD: >-
    ${{ vars.NOMOS_NODE_BUILD || '@BUILD@' }}
  #else
  NOMOS_NODE_BUILD: ${{ vars.NOMOS_NODE_BUILD }}
  #end

jobs:
  #if scenarios
  # Runs all scenarios in two shards, keeps their run folders, and joins the results.
  scenarios:
    name: scenarios
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: [1, 2] # add numbers for more shards
    env:
      SHARD: ${{ matrix.shard }}
      NOMOS_NODE_URL: ${{ vars.NOMOS_NODE_URL }}
    steps:
      #include github-checkout.yml
          submodules: recursive
      #include github-install.yml
      - name: Run the scenarios
        env:
          SHARDS: ${{ strategy.job-total }}
        run: |
          #include name-node.sh
          # Known races aren't confirmed for a new commit. The job compare finds out whether it has made one worse.
          nomos-run run @TESTS@@CONFIG@ --shard "$SHARD/$SHARDS" --tolerate-bug all --out "nomos-results/shard-$SHARD" --reporter github
      - name: Keep the run folders
        if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: shard-${{ matrix.shard }}
          path: |
            nomos-results/shard-${{ matrix.shard }}
            !nomos-results/shard-${{ matrix.shard }}/latest
          overwrite: true
          retention-days: 14

  summary:
    name: summary
    needs: scenarios
    if: ${{ !cancelled() }}
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      #include github-checkout.yml
      #include github-install.yml
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: shard-*
          path: nomos-results
      - name: Join the shards
        run: nomos-run summary nomos-results --reporter junit=nomos-results/junit.xml
      - name: Show the JUnit report
        if: always()
        uses: mikepenz/action-junit-report@d9f48fc87bc235f7e214acf696ca5abc0a986f16 # v6.4.2
        with:
          report_paths: nomos-results/junit.xml
          annotate_only: true # needs no permission to write
          detailed_summary: true
          include_passed: true
      - name: Keep the summary
        if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: nomos-results
          path: nomos-results
          overwrite: true
          retention-days: 14

  #end
  # Compares the node of each proposed change with that of its base. It needs a command in NOMOS_NODE_BUILD that builds
  # the node and then prints its path. A public log gets only the summary, which doesn't show how to stop nodes.
  compare:
    name: compare
    #if node
    if: github.event_name == 'pull_request' || github.event_name == 'merge_group'
    #else
    if: (github.event_name == 'pull_request' || github.event_name == 'merge_group') && vars.NOMOS_NODE_BUILD != ''
    #end
    runs-on: ubuntu-latest
    timeout-minutes: 180
    env:
      VISIBILITY: ${{ github.event.repository.visibility }}
      QUEUE_BASE: ${{ github.event.merge_group.base_sha }}
      NOMOS_COMPARE_BUDGET: ${{ vars.NOMOS_COMPARE_BUDGET }}
    steps:
      #include github-checkout.yml
          fetch-depth: 0 # in a merge queue that rebases, the base can be many commits back
          submodules: recursive
      #include github-install.yml
      #include github-command.yml
      - name: Restore the compiled dependencies
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          #include github-cargo.yml
          restore-keys: nomos-cargo-${{ runner.os }}-${{ runner.arch }}-
      - name: Recall earlier comparisons
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: nomos-findings
          key: nomos-compared-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nomos-compared-
      - name: Compare the builds
        run: |
          # A pull request is checked out as a merge into its target. The base in its event can be hours older than that.
          base=$(git rev-parse --verify "${QUEUE_BASE:-HEAD^1}")
          visibility=${VISIBILITY:-}
          #include compare.sh
      - name: Remember this comparison
        if: always()
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: nomos-findings
          key: nomos-compared-${{ github.run_id }}-${{ github.run_attempt }}

  # Compiles the node's dependencies whenever they change. Pull requests share only the caches of their target branch.
  # The schedule serves the default branch, whatever its name.
  dependencies:
    name: dependencies
    #if node
    if: github.event_name == 'push' || github.event_name == 'schedule'
    #else
    if: (github.event_name == 'push' || github.event_name == 'schedule') && vars.NOMOS_NODE_BUILD != ''
    #end
    runs-on: ubuntu-latest
    timeout-minutes: 120
    steps:
      #include github-checkout.yml
          submodules: recursive
      #include github-command.yml
      - id: cache
        uses: actions/cache@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          #include github-cargo.yml
          lookup-only: true
      - name: Build the node
        if: steps.cache.outputs.cache-hit != 'true' && hashFiles('Cargo.lock') != ''
        run: bash -eo pipefail -c "${NOMOS_NODE_BUILD//$'\r'/}"

  # Searches a node for bugs each night, once the variable NOMOS_NODE_URL has the address of its executable
  # or of a release (.tar.gz).
  # Findings can show how to stop nodes, so this job doesn't run in a public repository.
  search:
    name: search
    if: >-
      (github.event_name == 'schedule' || github.event_name == 'workflow_dispatch') && vars.NOMOS_NODE_URL != ''
      && github.event.repository.visibility != 'public'
    runs-on: ubuntu-latest
    timeout-minutes: 350 # raise it with the budget; only your own runners allow more than 6 hours
    env:
      NOMOS_NODE_URL: ${{ vars.NOMOS_NODE_URL }}
      NOMOS_SEARCH_BUDGET: ${{ vars.NOMOS_SEARCH_BUDGET }}
    steps:
      #include github-checkout.yml
      #include github-install.yml
      - name: Recall earlier searches
        uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: nomos-findings
          key: nomos-findings-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: nomos-findings-
      - name: Search for bugs
        run: |
          budget=${NOMOS_SEARCH_BUDGET:-5h}
          #include search.sh
      - name: Remember this search
        if: always()
        uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
        with:
          path: nomos-findings
          key: nomos-findings-${{ github.run_id }}-${{ github.run_attempt }}
      - name: Keep the findings
        if: always()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: nomos-findings
          path: |
            nomos-findings
            nomos-results/runs
            nomos-results/search.html
          overwrite: true
          retention-days: 14
