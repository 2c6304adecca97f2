# Include this file in .gitlab-ci.yml for a preview of every merge request, through a control plane. See docs/control-plane/pipelines.md.
# Variables of the project: AWS_REGION, PLAN_ROLE (an output of roles.yaml), PREVIEW_ACCOUNT,
# and COMMENT_TOKEN (a masked project access token with the role Reporter and the scope api).
# npm ci installs Slipway, which is a development dependency of the app.
# A fork's own pipeline can't assume the role. Never run a fork's pipeline in this project, because it can change this file.
.preview: &preview
  stage: deploy
  image: node:26
  id_tokens:
    ID_TOKEN: {aud: sts.amazonaws.com}
  before_script:
    - apt-get update -qq && apt-get install -qq jq
    - export AWS_ROLE_SESSION_NAME=gitlab AWS_WEB_IDENTITY_TOKEN_FILE="$(mktemp)"
    - printf %s "$ID_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"
  resource_group: preview-$CI_MERGE_REQUEST_IID
  variables: &variables
    AWS_ROLE_ARN: $PLAN_ROLE
    PREVIEW: web-pr-$CI_MERGE_REQUEST_IID
    SLIPWAY_ACCOUNT: $PREVIEW_ACCOUNT
  after_script:
    - |
      test -s comment.md || exit 0
      api() { curl -fsS --header "PRIVATE-TOKEN: $COMMENT_TOKEN" "$@"; }
      notes="$CI_API_V4_URL/projects/$CI_PROJECT_ID/merge_requests/$CI_MERGE_REQUEST_IID/notes"
      me=$(api "$CI_API_V4_URL/user" | jq .id)
      id=$(api "$notes?sort=asc&per_page=100" |
        jq --argjson me "$me" 'first(.[] | select(.author.id == $me and (.body | startswith("<!-- slipway -->"))) | .id)')
      if [ -n "$id" ]; then
        api --output /dev/null --request PUT --data-urlencode body@comment.md "$notes/$id"
      else
        api --output /dev/null --data-urlencode body@comment.md "$notes"
      fi

preview:
  <<: *preview
  rules:
    - if: $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID && $CI_MERGE_REQUEST_PROJECT_ID == $CI_PROJECT_ID
  environment: {name: preview/$CI_MERGE_REQUEST_IID, on_stop: destroy-preview}
  script:
    - npm ci
    - node_modules/.bin/slipway deploy --all --prune --preview "$PREVIEW" --expires 3d --yes --full-wait --wait-for-lock 30m --markdown comment.md

# GitLab starts this job when the merge request is merged or closed.
destroy-preview:
  <<: *preview
  rules:
    - if: $CI_MERGE_REQUEST_SOURCE_PROJECT_ID == $CI_PROJECT_ID && $CI_MERGE_REQUEST_PROJECT_ID == $CI_PROJECT_ID
      when: manual
      allow_failure: true
  environment: {name: preview/$CI_MERGE_REQUEST_IID, action: stop}
  variables:
    <<: *variables
    GIT_STRATEGY: none
  script:
    # The request's branch may be gone, so Slipway comes from the default branch.
    - main=$(mktemp -d)
    - git clone --depth 1 "$CI_REPOSITORY_URL" "$main"
    - (cd "$main" && npm ci)
    - $main/node_modules/.bin/slipway destroy --group "$PREVIEW" --yes --wait-for-lock 30m --markdown comment.md
