version: "2"
run:
  build-tags: [emulators, lambda.norpc, outsidedata, releasedata]
linters:
  default: none
  enable:
    - depguard
    - errcheck
    - errorlint
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - staticcheck
    - unconvert
    - unparam
    - unused
  settings:
    errcheck:
      exclude-functions:
        # Closing what was only read, and removing what is temporary, has no failure to act on.
        - (*os.File).Close
        - (io.Closer).Close
        - (io.ReadCloser).Close
        - (*archive/zip.ReadCloser).Close
        - os.Remove
        - os.RemoveAll
        # A hash and a buffer never fail to write.
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      checks: [all, -ST1000, -ST1003, -ST1005, -ST1016, -ST1020, -ST1021, -ST1022, -QF1001]
    depguard:
      rules:
        pure:
          list-mode: lax
          files:
            - "**/pkg/lib/diag/*.go"
            - "**/pkg/plan/diff/*.go"
            - "**/pkg/plan/graph/*.go"
            - "**/pkg/template/intrinsic/*.go"
            - "**/pkg/plan/*.go"
            - "**/pkg/template/*.go"
            - "!$test"
          deny:
            - pkg: github.com/aws/aws-sdk-go-v2
              desc: these packages are pure, facts from AWS are fetched before and handed in
            - pkg: net/http
              desc: these packages do no I/O
            - pkg: os
              desc: these packages do no I/O
            - pkg: database/sql
              desc: these packages do no I/O
            - pkg: github.com/slipway-cdk/slipway/pkg/store/objectstore
              desc: pure packages know no store
            - pkg: github.com/slipway-cdk/slipway/pkg/store/runlog
              desc: pure packages know no store
            - pkg: github.com/slipway-cdk/slipway/pkg/sandbox
              desc: pure packages know no AWS, not even a simulated one
        graph:
          list-mode: lax
          files: ["**/pkg/plan/graph/*.go", "!$test"]
          deny:
            - pkg: github.com/slipway-cdk/slipway
              desc: the graph knows nodes and edges and nothing of this project
        # These rules see only direct imports. internal/tools/style/links_test.go bounds the transitive ones.
        engine:
          list-mode: lax
          files: ["**/pkg/engine/**/*.go", "!$test"]
          deny:
            - pkg: github.com/slipway-cdk/slipway/pkg/sandbox
              desc: the engine must not know whether its AWS is real
            - pkg: github.com/slipway-cdk/slipway/pkg/mode
              desc: the engine must not know where it runs
            - pkg: github.com/aws/aws-sdk-go-v2
              desc: the engine reaches AWS through provider, objectstore and runlog
        cli:
          list-mode: lax
          # The benchmark of the control plane measures the command line itself.
          files: ["**/pkg/**/*.go", "**/internal/emulators/**/*.go", "**/internal/sim/*.go", "**/internal/tools/**/*.go", "!**/internal/tools/benchplane/deploy.go"]
          deny:
            - pkg: github.com/slipway-cdk/slipway/cli
              desc: packages do not know the command line
            - pkg: github.com/spf13/cobra
              desc: flags belong to the command line
        cdk:
          list-mode: lax
          files: ["**/pkg/**/*.go", "**/internal/emulators/**/*.go", "**/internal/sim/*.go", "**/internal/tools/**/*.go", "**/cli/**/*.go", "**/functions/**/*.go"]
          deny:
            - pkg: github.com/aws/aws-cdk-go
              desc: only the examples and the control plane's own app are CDK code
  exclusions:
    generated: lax
    rules:
      - path: _test\.go
        linters: [unparam, misspell]
      # A vocabulary for writing templates reads better when its words are alike.
      - path: examples/gen/
        linters: [unparam]
formatters:
  enable: [gofmt]
