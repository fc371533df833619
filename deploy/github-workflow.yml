# Runs your scenarios on every push, annotates failures in the pull request
# and uploads the HTML report as an artifact. Copy this file to
# .github/workflows/scenarios.yml and adjust the `scenarios` path if needed.
# Set WLMSIM_COMMIT below: a seed replays only with the same build.
name: Scenarios
on: [push, pull_request]
permissions:
  contents: read
jobs:
  scenarios:
    runs-on: ubuntu-latest
    env:
      # The full hash of the wlmsim commit to use. It is not a repository variable,
      # because a pull request from a fork gets none.
      WLMSIM_COMMIT: "COMMIT"
      # Your repository's go.work, if it has one, does not apply to wlmsim.
      GOWORK: "off"
    steps:
      - name: Check that wlmsim is pinned
        run: |
          [[ $WLMSIM_COMMIT =~ ^[0-9a-f]{40}$ ]] || { echo "::error::set WLMSIM_COMMIT in this workflow file to a full commit hash"; exit 1; }
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: wlmsim/wlmsim
          ref: ${{ env.WLMSIM_COMMIT }}
          path: .wlmsim
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: 1.27.5
          cache-dependency-path: .wlmsim/go.sum
      - name: Build wlmsim
        run: make -C .wlmsim build
      - name: Run the scenarios
        run: .wlmsim/bin/wlmsim run scenarios --out runs --format github
      - uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        if: ${{ !cancelled() }}
        with:
          name: runs
          path: runs
