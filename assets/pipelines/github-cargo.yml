path: |
  ~/.cargo/registry
  ~/.cargo/git
  ~/.cache/logos/blockchain
  target
key: nomos-cargo-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('Cargo.lock', 'rust-toolchain.toml', '.nomos/build-command') }}
