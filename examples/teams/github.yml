# .github/workflows/deploy.yml of a team that deploys without a rollout. Use either this file or github-rollout.yml.
# docs/control-plane/pipelines.md is its guide.
# npm ci installs Slipway. With exec, and without npx, the signal of a cancelled job reaches it.
name: deploy

env:
  TEAM: web
  AWS_REGION: eu-west-1
  CONTROL: "111122223333"
  DEVELOPMENT: "777788889999"
  PRODUCTION: "444455556666"

on:
  pull_request:
    types: [opened, reopened, synchronize, closed]
  push:
    branches: [main]
  workflow_dispatch:

permissions: {contents: read, id-token: write}

jobs:
  diff:
    # A fork gets no credentials.
    if: github.event.pull_request.head.repo.full_name == github.repository && github.event.action != 'closed'
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-diff
          aws-region: ${{ env.AWS_REGION }}
      - run: node_modules/.bin/slipway diff --all --account "$PRODUCTION"

  preview:
    if: github.event.pull_request.head.repo.full_name == github.repository
    concurrency: preview-${{ github.event.number }}
    env:
      NUMBER: ${{ github.event.number }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The branch of a closed request may be gone.
          ref: ${{ github.event.action == 'closed' && github.event.repository.default_branch || '' }}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-preview
          aws-region: ${{ env.AWS_REGION }}
      - if: github.event.action != 'closed'
        run: exec node_modules/.bin/slipway deploy --all --account "$DEVELOPMENT" --preview "$TEAM-pr-$NUMBER" --expires 3d --prune --yes --full-wait --wait-for-lock 30m
      - if: github.event.action == 'closed'
        run: exec node_modules/.bin/slipway destroy --account "$DEVELOPMENT" --preview "$TEAM-pr-$NUMBER" --yes --wait-for-lock 30m

  # This job keeps its concurrency group until it has submitted the deploy to production, so that merges arrive there in order.
  deploy:
    if: github.event_name != 'pull_request'
    concurrency: deploy
    outputs:
      run: ${{ steps.production.outputs.run }}
    runs-on: ubuntu-latest
    steps:
      # GitHub keeps no order within a concurrency group, and somebody may repeat an old job. An older commit must not follow a newer one.
      - id: head
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          head=$(gh api "repos/$GITHUB_REPOSITORY/git/ref/heads/$GITHUB_REF_NAME" --jq .object.sha)
          if [ "$head" != "$GITHUB_SHA" ]; then
            echo "::error::Nothing was deployed, because the branch has a newer commit."
            echo "::error::Unless that is being deployed, choose 'Run workflow' on the branch."
            exit 1
          fi
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-deploy
          aws-region: ${{ env.AWS_REGION }}
          # A deploy supersedes only those that have the same session name.
          role-session-name: main
      # If the app has a Stage for each account, --account selects the right one.
      # This is refused if the app would lose data. A developer then deploys that change to development, and repeats the job.
      - run: exec node_modules/.bin/slipway deploy --all --account "$DEVELOPMENT" --yes --full-wait --wait-for-lock 30m
      - id: production
        run: |
          node_modules/.bin/slipway deploy --all --account "$PRODUCTION" --yes --full-wait --wait-for-lock 30m --detach --json >started.json
          jq -r '"run=" + .runs[0].runId' started.json >>"$GITHUB_OUTPUT"

  # This job waits outside the group, so that the next merge can supersede a deploy that nobody has approved yet.
  result:
    needs: deploy
    env:
      RUN: ${{ needs.deploy.outputs.run }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-deploy
          aws-region: ${{ env.AWS_REGION }}
          role-session-name: main
          role-duration-seconds: 21600
      # The job does not fail if the deploy is superseded.
      - id: watch
        run: |
          node_modules/.bin/slipway runs watch "$RUN" --json >result.json || jq -e '.error.code == "superseded"' result.json || {
            echo "::error::To deploy again, choose 'Re-run all jobs'. This job only watches."
            exit 1
          }
