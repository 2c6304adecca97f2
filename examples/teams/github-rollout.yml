# .github/workflows/rollout.yml of one team. docs/control-plane/pipelines.md is its guide.
# npm ci installs Slipway. With exec, and without npx, the signal of a cancelled job reaches it.
name: rollout

env:
  TEAM: web
  AWS_REGION: eu-west-1
  CONTROL: "111122223333"
  # Pull requests use these two accounts. A merge uses those of environments.yaml.
  DEVELOPMENT: "777788889999"
  PRODUCTION: "444455556666"
  # Create and protect the environment slipway-approval before you set this to "true". GitHub would create it without any reviewer.
  APPROVE_IN_GITHUB: "false"

on:
  pull_request:
    types: [opened, reopened, synchronize, closed]
  push:
    branches: [main]
  workflow_dispatch:

permissions: {contents: read, id-token: write}

defaults:
  run:
    # Naming the shell adds pipefail.
    shell: bash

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

  # Of a merge's jobs, only this one runs the app's code. It keeps its concurrency group until the rollout has started, so that merges
  # arrive in order. For a pull request it is skipped, and so are the jobs that follow it.
  submit:
    if: github.event_name != 'pull_request'
    concurrency: deploy
    outputs:
      rollout: ${{ steps.start.outputs.rollout }}
    runs-on: ubuntu-latest
    steps:
      # GitHub keeps no order within a concurrency group, and somebody may repeat an old job. An older commit must not follow a newer one.
      - env:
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
          role-session-name: main
      - id: start
        run: |
          node_modules/.bin/slipway rollout run flow.yaml --environments environments.yaml --detach --json >started.json
          jq -er '"rollout=" + .id' started.json >>"$GITHUB_OUTPUT"

  # This job follows the rollout until it needs a person, and puts the plan into the summary. The app can't change what the reviewer
  # reads there, because this job and the next ones check out only Slipway's package, and don't run npm.
  plan:
    needs: submit
    env:
      ROLLOUT: ${{ needs.submit.outputs.rollout }}
    outputs:
      run: ${{ steps.plan.outputs.run }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, sparse-checkout: /tools/slipway/, sparse-checkout-cone-mode: false}
      - run: tar -xzf tools/slipway/cli-linux-x64-*.tgz --strip-components 1 package/slipway
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-deploy
          aws-region: ${{ env.AWS_REGION }}
          role-session-name: main
          role-duration-seconds: 21600
      - id: plan
        run: |
          ./slipway runs watch --until-approval --json -- "$ROLLOUT" >rollout.json ||
            jq -e '.failure.reason == "com.slipway.reason.superseded"' rollout.json || {
            echo "::error::To roll out again, choose 'Re-run all jobs'. This job only watches."
            exit 1
          }
          run=$(jq -r 'select(.runWait.for == "approval") | .runWait.runId' rollout.json)
          ./slipway runs show -- "${run:-$ROLLOUT}" 2>&1 | tee plan.txt

          # The plan quotes the app, so it is escaped. GitHub drops a summary of more than 1 MiB, and escaping can make a text six times as long.
          jq -Rrs '"<pre>" + (.[:170000] | @html) + "</pre>",
            if length > 170000 then "\n**The plan is cut here. The log of this job has all of it.**" else empty end' plan.txt >>"$GITHUB_STEP_SUMMARY"
          if [ "$APPROVE_IN_GITHUB" = true ]; then
            echo "run=$run" >>"$GITHUB_OUTPUT"
          fi

  # GitHub starts this job once a reviewer of the environment has approved it. Only a job of that environment gets the role.
  # It has a concurrency group of its own, so that the next merge can supersede the run meanwhile. That merge's job then cancels this one,
  # which would otherwise wait 30 days for a reviewer, and fail.
  approve:
    needs: plan
    if: needs.plan.outputs.run != ''
    environment: slipway-approval
    concurrency: {group: approve, cancel-in-progress: true}
    env:
      RUN: ${{ needs.plan.outputs.run }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, sparse-checkout: /tools/slipway/, sparse-checkout-cone-mode: false}
      - run: tar -xzf tools/slipway/cli-linux-x64-*.tgz --strip-components 1 package/slipway
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-approve
          aws-region: ${{ env.AWS_REGION }}
          role-session-name: github
      - env:
          JOB: ${{ github.server_url }}/${{ github.repository }}/actions/runs/${{ github.run_id }}/job/${{ job.check_run_id }}
        run: |
          review() { ./slipway runs approve --json "$@" -- "$RUN" >review.json; }
          if review --dry-run; then
            # Once a deploy has begun, its ID also stands for a stack that requests an approval of its own. The reviewer has not seen that.
            jq -e '.runId == env.RUN' review.json || { echo "::error::This request needs an approver with the command line."; exit 1; }
            if review --yes --comment "Approved in $JOB"; then exit 0; fi
          fi

          if jq -e '.error.code == "frozen"' review.json; then
            echo "::error::Repeat this job after the freeze. If the request has expired by then, choose 'Re-run all jobs'."
            exit 1
          fi

          # A run that no longer waits fails the job, unless it was superseded or has been deployed.
          jq -e '.error.code == "not_awaiting_approval"' review.json
          ./slipway runs watch --json -- "$RUN" >result.json || jq -e '.error.code == "superseded"' result.json || {
            echo "::error::To roll out again, choose 'Re-run all jobs'."
            exit 1
          }

  # This job does not need the job approve, because an approver can also use the command line.
  result:
    needs: [submit, plan]
    env:
      ROLLOUT: ${{ needs.submit.outputs.rollout }}
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false, sparse-checkout: /tools/slipway/, sparse-checkout-cone-mode: false}
      - run: tar -xzf tools/slipway/cli-linux-x64-*.tgz --strip-components 1 package/slipway
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: arn:aws:iam::${{ env.CONTROL }}:role/${{ env.TEAM }}-deploy
          aws-region: ${{ env.AWS_REGION }}
          role-session-name: main
          role-duration-seconds: 21600
      - run: |
          ./slipway runs watch --json -- "$ROLLOUT" >rollout.json ||
            jq -e '.failure.reason == "com.slipway.reason.superseded"' rollout.json || {
            echo "::error::To roll out again, choose 'Re-run all jobs'. This job only watches."
            exit 1
          }
