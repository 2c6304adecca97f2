# .github/workflows/deploy.yml: the differences of every pull request, and a deploy of main, through a control plane.
# Variables of the repository: AWS_REGION, PLAN_ROLE and DEPLOY_ROLE (outputs of roles.yaml).
# npm ci installs Slipway, which is a development dependency of the app.
name: deploy

on:
  pull_request:
  push:
    branches: [main]
  # A deploy that would lose data is refused. If the loss is meant, run the workflow by hand with the path that the error prints.
  workflow_dispatch:
    inputs:
      allow-loss: {type: string, description: The path or pattern of the resources whose data may be lost}

permissions: {}

jobs:
  diff:
    # A fork gets no token.
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.PLAN_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      - run: node_modules/.bin/slipway diff --all --fail-on stateful

  deploy:
    if: github.event_name != 'pull_request'
    runs-on: ubuntu-latest
    # The role trusts this environment: limit it to main in the repository's settings.
    environment: production
    concurrency: {group: production, cancel-in-progress: false}
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      # With exec, and without npx, the signal of a cancelled job reaches Slipway, which cancels the run.
      - run: exec node_modules/.bin/slipway deploy --all --yes ${ALLOW_LOSS:+--allow-change "stateful=$ALLOW_LOSS"} --full-wait --wait-for-lock 30m --junit reports/junit.xml --trace reports/trace.json
        env:
          ALLOW_LOSS: ${{ inputs.allow-loss }}
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: reports, path: reports}
