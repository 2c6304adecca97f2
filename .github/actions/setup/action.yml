name: Set up
description: Installs the Go, Node.js and Python that the build and the tests need.
inputs:
  go-cache:
    description: Whether to use the Go cache that the jobs share. A job that saves its own turns this off.
    default: "true"
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with:
        go-version: "1.27"
        check-latest: true
        cache: ${{ inputs.go-cache }}
    - run: echo "GO_VERSION=$(go env GOVERSION)" >>"$GITHUB_ENV"
      shell: bash
    - uses: actions/setup-node@v5
      with:
        node-version: "26"
    - uses: actions/setup-python@v6
      with:
        python-version: "3.15"
