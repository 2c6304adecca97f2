# .gitlab-ci.yml: the differences of every merge request, and a deploy of the default branch, through a control plane.
# Variables of the project: AWS_REGION, PLAN_ROLE and DEPLOY_ROLE (outputs of roles.yaml).
# npm ci installs Slipway, which is a development dependency of the app.
variables:
  ALLOW_LOSS:
    description: A deploy that would lose data is refused. If the loss is meant, run a pipeline by hand with the path that the error prints.
    value: ""

workflow:
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH

.slipway: &slipway
  stage: deploy
  image: node:26
  id_tokens:
    ID_TOKEN: {aud: sts.amazonaws.com}
  before_script:
    - npm ci
    - export AWS_ROLE_SESSION_NAME=gitlab AWS_WEB_IDENTITY_TOKEN_FILE="$(mktemp)"
    - printf %s "$ID_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"

diff:
  <<: *slipway
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables: {AWS_ROLE_ARN: $PLAN_ROLE}
  script:
    - node_modules/.bin/slipway diff --all --fail-on stateful --gitlab-report reports/plan.json
  artifacts:
    reports: {terraform: reports/plan.json}

deploy:
  <<: *slipway
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  environment: production
  resource_group: production
  variables: {AWS_ROLE_ARN: $DEPLOY_ROLE}
  script:
    - node_modules/.bin/slipway deploy --all --yes ${ALLOW_LOSS:+--allow-change "stateful=$ALLOW_LOSS"} --full-wait --wait-for-lock 30m --junit reports/junit.xml
  artifacts:
    when: always
    reports: {junit: reports/junit.xml}
