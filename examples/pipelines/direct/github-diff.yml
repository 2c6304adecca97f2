# .github/workflows/diff.yml: what every pull request would change in production, with a role that can only read. See docs/pipelines.md.
# Variables of the repository: AWS_REGION, and DIFF_ROLE (the output of diff-role.yaml).
# npm ci installs Slipway, which is a development dependency of the app.
name: diff

on:
  pull_request:

permissions: {}

env:
  SLIPWAY_DIRECT: "1"

concurrency:
  group: diff-${{ github.event.number }}
  cancel-in-progress: true

jobs:
  diff:
    # A fork gets no credentials.
    if: github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    permissions: {contents: read, id-token: write, pull-requests: write}
    steps:
      - uses: actions/checkout@v5
        with: {persist-credentials: false}
      - run: npm ci
      - uses: aws-actions/configure-aws-credentials@v5
        with:
          role-to-assume: ${{ vars.DIFF_ROLE }}
          aws-region: ${{ vars.AWS_REGION }}
      - run: exec node_modules/.bin/slipway diff --all --fail-on stateful --markdown comment.md
      - name: Update the comment
        if: ${{ !cancelled() && hashFiles('comment.md') != '' }}
        env:
          GH_TOKEN: ${{ github.token }}
          NUMBER: ${{ github.event.number }}
        # The comment gets a marker of its own, so that it does not replace that of a preview.
        run: |
          sed -i '1s/.*/<!-- slipway diff -->/' comment.md
          issues="repos/$GITHUB_REPOSITORY/issues"
          ids=$(gh api --paginate "$issues/$NUMBER/comments" \
            --jq '.[] | select(.user.login == "github-actions[bot]" and (.body | startswith("<!-- slipway diff -->"))) | .id')
          if [ -n "$ids" ]; then
            gh api --silent --method PATCH "$issues/comments/$(echo "$ids" | head -n 1)" --field body=@comment.md
          else
            gh api --silent "$issues/$NUMBER/comments" --field body=@comment.md
          fi
