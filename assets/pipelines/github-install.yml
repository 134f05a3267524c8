- uses: actions/setup-node@249970729cb0ef3589644e2896645e5dc5ba9c38 # v6.5.0
  with:
    node-version: 24
    package-manager-cache: false
- name: Install nomos-run
  run: |
    #include install.sh
    dirname "$(command -v nomos-run)" >>"$GITHUB_PATH"
