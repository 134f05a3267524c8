name: test

on:
  push:
    branches: [main]
  pull_request:
  # The nightly run adds the tests marked THOROUGH, and runs each series at its full length.
  schedule:
    - cron: "17 2 * * *"

permissions:
  contents: read

# A push to a pull request cancels the run of its earlier commit.
concurrency:
  group: test-${{ github.event.pull_request.number || github.run_id }}
  cancel-in-progress: true

jobs:
  # The tests of Docker, Kubernetes and the other components need root on Debian. .ci/run runs them there.
  test:
    name: test
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ github.event_name == 'schedule' && 240 || 60 }}
    steps:
      - uses: actions/checkout@d23441a48e516b6c34aea4fa41551a30e30af803 # v6.1.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
        with:
          node-version: 24
          package-manager-cache: false
      - name: Run the checks and tests
        run: scripts/test "$EXTENT"
        env:
          EXTENT: ${{ github.event_name == 'schedule' && '--thorough' || '--all' }}
      - name: Build the website
        run: |
          npm ci --ignore-scripts --no-audit --no-fund --prefix site
          npm run build --prefix site
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: test-results
          path: test-results
          overwrite: true
          retention-days: 14
