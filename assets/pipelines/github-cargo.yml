path: |
  ~/.cargo/registry
  ~/.cargo/git
  target
key: nomos-cargo-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml', '.nomos/build-command') }}
