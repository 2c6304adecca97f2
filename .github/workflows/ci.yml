name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        part: [lint, test, emulators, console, race, sim]
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
        with:
          go-cache: "false"
      # Each part compiles other packages, so each has its own cache. Most of it is dependencies, which change with these files.
      - uses: actions/cache@v4
        with:
          key: ${{ matrix.part }}-${{ env.GO_VERSION }}-${{ hashFiles('go.sum', 'Makefile', '.ci/*', '**/package-lock.json', '**/requirements*.txt') }}
          path: |
            ~/.cache/go-build
            ~/.cache/golangci-lint
            ~/.cache/slipway-development
            ~/.npm
      - run: .ci/run ${{ matrix.part }}

  desktop:
    strategy:
      fail-fast: false
      matrix:
        system: [windows-latest, macos-latest]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 60
    defaults:
      run:
        shell: bash
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: go build -o bin/ ./cli/slipway
      - run: .ci/desktop "bin/slipway$(go env GOEXE)"

  vulnerabilities:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: make vuln

  # The suites that .ci/run samples or leaves out, and the search for new bugs. Each night has another seed.
  long:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        suite:
          - test SAMPLE=1
          - test-types
          - test-spellings SAMPLE=1
          - test-providers SAMPLE=1
          - test-emulators
          - test-race SAMPLE=1
          - test-everyday SAMPLE=1
          - test-newest-cdk SAMPLE=1
          - test-apps
          - test-synthesis
          - test-watch
          - test-install
          - test-upgrade
          - test-kill
          - test-diff-oracle
          - demo
          - demo-plane
          - sim SEEDS=20000
          - sim ONLY=Divisions
          - sim ONLY=Incidents
          - sim ONLY=Stories
          - sim ONLY=Rollouts
          - sim ONLY=Races
          - sim ONLY=Merges
          - sim ONLY=Freezes
          - walks
          - plane-walks
          - sim-mutants
          - mutants
          - fuzz FUZZTIME=5m
          - --keep-going bench bench-growth bench-init bench-peer bench-commands bench-plane bench-waves bench-console
    steps:
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0 # test-install clones this repository, and test-upgrade builds a release
      - uses: ./.github/actions/setup
      - run: make ${{ matrix.suite }} SEED=${{ github.run_id }}
      - if: failure()
        name: Keep the inputs that failed
        uses: actions/upload-artifact@v4
        with:
          name: failing-inputs-${{ strategy.job-index }}
          if-no-files-found: ignore
          path: |
            **/testdata/fuzz
            **/testdata/rapid

  # cdkd changes names and keys without a new format version, so each night tests its newest release.
  interop:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: npm install --prefix "$RUNNER_TEMP/cdkd" @cdkd/cli@latest
      - run: make test-interop CDKD="$RUNNER_TEMP/cdkd/node_modules/@cdkd/cli/dist/cli.js" SEED=${{ github.run_id }}

  # The README's two commands, with the tools of macOS.
  readme:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: macos-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        target: [demo-plane, test]
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: /usr/bin/make ${{ matrix.target }}

  images:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: ./.github/actions/setup
      - run: sudo apt-get update && sudo apt-get install -y podman docker-registry bzip2 xz-utils zstd
      - run: make test-images

  packages:
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch' || github.ref_type == 'tag'
    needs: ci
    runs-on: ubuntu-latest
    timeout-minutes: 120
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/setup
      - uses: goreleaser/goreleaser-action@v6
        with:
          install-only: true
      - uses: anchore/sbom-action/download-syft@v0
      - run: sudo apt-get update && sudo apt-get install -y libarchive-tools
      - run: make test-packages
      - if: github.ref_type == 'tag'
        name: Attach the packages to a draft release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          make packages
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." dist/packages/slipway_*.{tar.gz,zip,deb,rpm,json} dist/packages/checksums.txt
      - if: github.ref_type == 'tag'
        uses: actions/upload-artifact@v4
        with:
          name: npm
          path: dist/packages/npm
          if-no-files-found: error

  # npm never gives a version number back, so the environment should require a reviewer. docs/maintainers/releasing.md says how to set it up.
  npm:
    if: github.event_name == 'push' && github.ref_type == 'tag'
    needs: [packages, desktop]
    runs-on: ubuntu-latest
    timeout-minutes: 30
    environment: npm
    permissions:
      contents: read
      id-token: write # for trusted publishing and the packages' provenance
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
          registry-url: https://registry.npmjs.org
      - uses: actions/download-artifact@v5
        with:
          name: npm
          path: dist/npm
      - run: cli/packaging/npm/publish.sh dist/npm "${GITHUB_REF_NAME#v}"
        env:
          NPM_CONFIG_PROVENANCE: "true"
