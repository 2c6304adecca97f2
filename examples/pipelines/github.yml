# .github/workflows/deploy.yml: the differences of every pull request, and a deploy of main, through a control plane.
# Variables of the repository: AWS_REGION, PLAN_ROLE and DEPLOY_ROLE (outputs of roles.yaml), SLIPWAY_VERSION (a tag after v0.4.0).
name: deploy

on:
  pull_request:
  push:
    branches: [main]
  # A deploy that puts data at risk stops. Read its plan, and then run the workflow by hand.
  workflow_dispatch:
    inputs:
      approve: {type: boolean, description: Deploy even if the app may lose data}

permissions: {}

env:
  SLIPWAY_VERSION: ${{ vars.SLIPWAY_VERSION }}

jobs:
  diff:
    # A fork gets no token.
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - name: Install Slipway
        run: |
          cd "$(mktemp -d)"
          package="slipway_${SLIPWAY_VERSION#v}_linux_amd64.tar.gz"
          curl -fsSL --remote-name-all "https://github.com/slipway-cdk/slipway/releases/download/$SLIPWAY_VERSION/{$package,checksums.txt}"
          sha256sum --check --ignore-missing checksums.txt
          tar -xzf "$package"
          echo "$PWD" >>"$GITHUB_PATH"
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.PLAN_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      - run: slipway diff --all --fail-on stateful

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
      - name: Install Slipway
        run: |
          cd "$(mktemp -d)"
          package="slipway_${SLIPWAY_VERSION#v}_linux_amd64.tar.gz"
          curl -fsSL --remote-name-all "https://github.com/slipway-cdk/slipway/releases/download/$SLIPWAY_VERSION/{$package,checksums.txt}"
          sha256sum --check --ignore-missing checksums.txt
          tar -xzf "$package"
          echo "$PWD" >>"$GITHUB_PATH"
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.DEPLOY_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      # With exec the signal of a cancelled job reaches Slipway, which cancels the run.
      - run: exec slipway deploy --all --require-approval "$LEVEL" --wait-for-lock 30m --junit reports/junit.xml --trace reports/trace.json
        env:
          LEVEL: ${{ inputs.approve && 'never' || 'stateful' }}
      - uses: actions/upload-artifact@v5
        if: always()
        with: {name: reports, path: reports}
