name: ci
on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * *"

env:
  CARGO_TERM_COLOR: always

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    env:
      CARGO_INCREMENTAL: "0"
      TOOLS: cargo-deny@0.22.3 cargo-machete@0.10.1 typos-cli@1.52.0 taplo-cli@0.10.0
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal --component clippy,rustfmt && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: .ci/setup
      - run: sudo apt-get install -y --no-install-recommends prometheus # for promtool
      - id: tools
        uses: actions/cache/restore@v4
        with:
          path: ~/.cache/tools
          key: tools ${{ env.TOOLS }}
      # Unoptimised, because each runs for seconds.
      - if: steps.tools.outputs.cache-hit != 'true'
        run: xargs cargo install --locked --debug --config profile.dev.debug=false --root ~/.cache/tools <<<"$TOOLS"
      # Saved now, so that a failed check does not lose them.
      - if: steps.tools.outputs.cache-hit != 'true'
        uses: actions/cache/save@v4
        with:
          path: ~/.cache/tools
          key: tools ${{ env.TOOLS }}
      - run: echo ~/.cache/tools/bin >>"$GITHUB_PATH"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/framelane-build
            ~/.cargo/registry
          key: check-1.100-${{ hashFiles('Cargo.lock') }}
          restore-keys: check-1.100-
      # `make lint` needs the whole test build, and `native` runs it.
      - run: make check --assume-old=lint
        env:
          REQUIRE_TOOLS: "1"

  native:
    name: native (${{ matrix.system }})
    strategy:
      fail-fast: false
      matrix:
        include:
          - { system: ubuntu-24.04, container: "" }
          - { system: debian-13, container: "rust:1.100-trixie" }
    runs-on: ubuntu-24.04
    container:
      image: ${{ matrix.container }}
      # The tests of killed servers need a process that reaps their orphans.
      options: --init
    timeout-minutes: 90
    env:
      # Incremental state would not fit GitHub's cache.
      CARGO_INCREMENTAL: "0"
      BUILD_CACHE_GIB: "12"
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal --component clippy,rustfmt && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      # The checkout belongs to the runner's user, and a container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: |
            ~/.cache/framelane-build
            ${{ matrix.container && '/usr/local/cargo' || '~/.cargo' }}/registry
            ~/.local/share/framelane/fonts
          key: build-1.100-${{ matrix.system }}-${{ hashFiles('Cargo.lock') }}-${{ github.sha }}
          restore-keys: |
            build-1.100-${{ matrix.system }}-${{ hashFiles('Cargo.lock') }}-
            build-1.100-${{ matrix.system }}-
      - run: .ci/run
        env:
          FRAMELANE_SEED: ${{ github.event_name == 'schedule' && github.run_id || 1 }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: golden-differences-${{ matrix.system }}
          path: ~/.cache/framelane-build/source/target/golden/
          if-no-files-found: ignore

  long:
    if: github.event_name == 'schedule'
    strategy:
      fail-fast: false
      matrix:
        target: [test-long, mutants]
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    env:
      CARGO_INCREMENTAL: "0"
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: make ${{ matrix.target }}

  arm64:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    # The target needs Debian 12 on x86-64.
    container: rust:1.100-bookworm
    timeout-minutes: 300
    env:
      CARGO_INCREMENTAL: "0"
    steps:
      - uses: actions/checkout@v4
      # The checkout belongs to the runner's user, and the container runs as root.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: apt-get update
      - run: make test-arm64

  upgrade:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v4
        with:
          # The default fetches only the newest commit.
          fetch-depth: 0
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: .ci/setup test
      - id: former
        run: |
          binary=$(make former)
          echo "FORMER=$binary" >>"$GITHUB_ENV"
      - run: make acceptance CLAIMS=growth PROFILE=dist FORMER="$FORMER"
      - if: ${{ !cancelled() && steps.former.outcome == 'success' }}
        run: make chaos LINE=upgrade PROFILE=dist FORMER="$FORMER" SEED=${{ github.run_number }}
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: upgrade-runs
          path: target/chaos/
          if-no-files-found: ignore

  # These two jobs run as root: they mount disks, and give processes networks of their own.
  chaos:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 350
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: sudo apt-get update && sudo apt-get install -y faketime
      # Shorter than the job, so that the runs until then are kept.
      - run: sudo env "PATH=$PATH" "HOME=$HOME" make chaos SEED=${{ github.run_number }}
        timeout-minutes: 335
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: chaos-runs
          path: target/chaos/
          if-no-files-found: ignore

  acceptance:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@v4
      - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      - run: sudo apt-get update && sudo apt-get install -y faketime
      # The `limits` claim needs 25 GB beside the builds, and GitHub promises 14.
      - name: Free disk space
        run: |
          sudo rm -rf /usr/local/lib/android /usr/local/.ghcup /usr/share/dotnet /usr/share/swift /usr/local/julia* "$RUNNER_TOOL_CACHE"
          docker image prune --all --force
          free=$(df --block-size GB --output=avail /tmp | tr -dc 0-9)
          ((free >= 35)) || { echo "::error::make acceptance needs 35 GB, and the runner has $free"; exit 1; }
      # After the step above, which removes the tool cache.
      - uses: actions/setup-node@v6
        with: { node-version: 26 }
      - run: sudo env "PATH=$PATH" "HOME=$HOME" CARGO_INCREMENTAL=0 make acceptance | tee acceptance.txt
        # Fails if `make` does, not only if `tee` does.
        shell: bash
        timeout-minutes: 285
      - if: always()
        uses: actions/upload-artifact@v4
        with:
          name: acceptance-figures
          path: acceptance.txt
          if-no-files-found: ignore
