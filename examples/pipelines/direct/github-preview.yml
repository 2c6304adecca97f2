# .github/workflows/preview.yml: a preview of every pull request, with the job's own role. See docs/previews.md.
# Variables of the repository: AWS_REGION, and PREVIEW_ROLE (the output of role.yaml, in an account without production data).
# npm ci installs Slipway, which is a development dependency of the app.
name: preview

on:
  pull_request:
    types: [opened, reopened, synchronize, closed]
  schedule:
    - cron: 17 3 * * *

permissions: {}

env:
  SLIPWAY_DIRECT: "1"

concurrency:
  group: preview-${{ github.event.number }}
  cancel-in-progress: false

jobs:
  preview:
    # A fork gets no credentials.
    if: github.event_name == 'pull_request' && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write, pull-requests: write}
    env:
      PREVIEW: web-pr-${{ github.event.number }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
          # The branch of a closed request may be gone.
          ref: ${{ github.event.action == 'closed' && github.event.repository.default_branch || '' }}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.PREVIEW_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
          role-duration-seconds: 14400
      - if: github.event.action != 'closed'
        run: exec node_modules/.bin/slipway deploy --all --prune --preview "$PREVIEW" --expires 3d --yes --full-wait --wait-for-lock 30m --markdown comment.md
      - if: github.event.action == 'closed'
        run: exec node_modules/.bin/slipway destroy --preview "$PREVIEW" --yes --wait-for-lock 30m --markdown comment.md
      - name: Update the comment
        if: ${{ !cancelled() && hashFiles('comment.md') != '' }}
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
        run: |
          issues="repos/$GITHUB_REPOSITORY/issues"
          ids=$(gh api --paginate "$issues/$NUMBER/comments" \
            --jq '.[] | select(.user.login == "github-actions[bot]" and (.body | startswith("<!-- slipway -->"))) | .id')
          if [ -n "$ids" ]; then
            gh api --silent --method PATCH "$issues/comments/$(echo "$ids" | head -n 1)" --field body=@comment.md
          else
            gh api --silent "$issues/$NUMBER/comments" --field body=@comment.md
          fi

  expire:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.PREVIEW_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      - run: exec node_modules/.bin/slipway gc --previews --delete --yes
