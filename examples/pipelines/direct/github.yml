# .github/workflows/deploy.yml: a deploy of main with the job's own role. See docs/pipelines.md.
# Variables of the repository: AWS_REGION, and DEPLOY_ROLE (the output of role.yaml).
# npm ci installs Slipway, which is a development dependency of the app.
name: deploy

on:
  push:
    branches: [main]
  # A deploy that would lose data is refused. If the loss is meant, run the workflow by hand with the path that the error prints.
  workflow_dispatch:
    inputs:
      allow-loss: {type: string, description: The path or pattern of the resources whose data may be lost}

permissions: {}

env:
  SLIPWAY_DIRECT: "1"

jobs:
  deploy:
    runs-on: ubuntu-latest
    # The role trusts this environment: limit it to main in the repository's settings.
    environment: production
    concurrency: {group: production, cancel-in-progress: false}
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      # The credentials last four hours, because a deploy may wait three for an ECS service before it rolls back.
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 14400
      # With exec, and without npx, the signal of a cancelled job reaches Slipway, which cancels the run.
      - run: exec node_modules/.bin/slipway deploy --all --yes ${ALLOW_LOSS:+--allow-change "stateful=$ALLOW_LOSS"} --full-wait --wait-for-lock 30m --junit reports/junit.xml
        env:
          ALLOW_LOSS: ${{ inputs.allow-loss }}
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: reports, path: reports}
