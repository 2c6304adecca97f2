name: Bug report
description: A command failed, or did something that you did not expect.
labels: [bug]
body:
  - type: textarea
    id: what
    attributes:
      label: What happened?
      description: >-
        Give the command, what it did, and what you expected. If you quote an error message, remove account IDs, names and
        values from it first.
    validations:
      required: true
  - type: textarea
    id: report
    attributes:
      label: The file from `slipway diagnose`
      description: >-
        Run `slipway diagnose --share report.json` with the `--local` or `--direct` of the command that failed, and drag the file here.
        It has the release, the resource types and the last requests of each failure, but no account IDs, names or values.
        If the command started no run, give the output of `slipway version` instead. Then repeat the command with
        `SLIPWAY_LOG_REQUESTS=1`, and add the last requests that it logs.
    validations:
      required: true
  - type: textarea
    id: app
    attributes:
      label: How can we reproduce it?
      description: A few lines of a CDK app or a small template help most. Name the version of the CDK.
