#if included
# A comparison needs this job, so that GitLab refuses a pipeline of a merge request that lacks the jobs without rules.
# Their failures wouldn't block the merge. So wherever NOMOS_NODE_BUILD is set, add these lines to .gitlab-ci.yml:
#   #include gitlab-workflow.yml
nomos-run:one-pipeline:
  image: node:24-trixie
  inherit: { default: [tags] }
  interruptible: true
  needs: []
  variables: { GIT_STRATEGY: none }
  script: ["true"]
#else
# A merge request gets one pipeline with all jobs. With two, only the failures of one would block the merge.
#include gitlab-workflow.yml
#end

#if node
variables:
  NOMOS_NODE_BUILD: >-
    @BUILD@

#end
# nomos-run comes from the address in the variable NOMOS_RUN_URL, or else from package.json or the runner's PATH.
.nomos-run:
  image: node:24-trixie # released nodes need the C library of Debian 13
  interruptible: true # a new push cancels the jobs of the earlier commit
  before_script:
    - |
      #include install.sh

#if scenarios
# Runs all scenarios in two shards, keeps their run folders, and joins the results.
nomos-run:scenarios:
  extends: .nomos-run
  parallel: 2 # the number of shards
  timeout: 3h
  script:
    - |
      if [ -n "${NOMOS_NODE_BUILD:-}" ]; then
        #include gitlab-rust.sh
      fi
      #include name-node.sh
      shard="${CI_NODE_INDEX:-1}"
      # Known races aren't confirmed for a new commit. The job compare finds out whether it has made one worse.
      nomos-run run @TESTS@@CONFIG@ --shard "$shard/${CI_NODE_TOTAL:-1}" --tolerate-bug all --out "nomos-results/shard-$shard"
  artifacts:
    when: always
    expire_in: 14 days
    paths: [nomos-results]

nomos-run:summary:
  extends: .nomos-run
  needs: ["nomos-run:scenarios"]
  when: always
  script:
    - nomos-run summary nomos-results --reporter junit=nomos-results/junit.xml
  artifacts:
    when: always
    expire_in: 14 days
    paths: [nomos-results]
    reports:
      junit: nomos-results/junit.xml

#end
# Compares the node of each proposed change with that of its base. It needs a command in NOMOS_NODE_BUILD that builds
# the node and then prints its path. A public log gets only the summary, which doesn't show how to stop nodes.
nomos-run:compare:
  extends: .nomos-run
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event" && $NOMOS_NODE_BUILD
  #if included
  needs: ["nomos-run:one-pipeline"]
  #else
  needs: []
  #end
  timeout: 3h
  cache:
    - { key: "nomos-compared-$CI_MERGE_REQUEST_IID", paths: [nomos-findings], when: always }
    - key: { prefix: nomos-cargo, files: [Cargo.lock, rust-toolchain.toml] }
      paths: [.nomos/cargo/registry, .nomos/cargo/git, .nomos/cache/logos/blockchain, target]
      when: always
  script:
    - |
      #include gitlab-rust.sh
    - |
      # The first variable is set only if GitLab tests the merged result. Otherwise the base is the branch point.
      base=${CI_MERGE_REQUEST_TARGET_BRANCH_SHA:-$CI_MERGE_REQUEST_DIFF_BASE_SHA}
      git cat-file -e "$base" 2>/dev/null || git fetch --quiet --depth=1 origin "$base"
      visibility=${CI_PROJECT_VISIBILITY:-}
      #include compare.sh
  artifacts:
    when: always
    expire_in: 14 days
    expose_as: comparison
    paths: [nomos-results/comparison.md]

# Searches a node for bugs each night, once the variable NOMOS_NODE_URL has the address of its executable
# or of a release (.tar.gz).
# Findings can show how to stop nodes, so this job doesn't run in a public repository.
# It runs in the project's pipeline schedules.
nomos-run:search:
  extends: .nomos-run
  rules:
    - if: $CI_PIPELINE_SOURCE == "schedule" && $NOMOS_NODE_URL && $CI_PROJECT_VISIBILITY != "public"
  needs: []
  interruptible: false
  timeout: 3h # raise both limits with the budget; only your own runners allow more than 3 hours
  variables:
    RUNNER_SCRIPT_TIMEOUT: 170m # leaves time to save the findings, which a job that times out doesn't do
  cache: { key: nomos-findings, paths: [nomos-findings], when: always }
  script:
    - |
      budget=${NOMOS_SEARCH_BUDGET:-140m}
      #include search.sh
  artifacts:
    when: always
    expire_in: 14 days
    paths: [nomos-findings, nomos-results/runs, nomos-results/search.html]
