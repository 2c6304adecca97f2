# .gitlab-ci.yml: a deploy of the default branch with the job's own role. See docs/pipelines.md.
# Create the OIDC provider for https://gitlab.com, protect the branch, and deploy role.yaml with these parameters:
#   Issuer=gitlab.com Subject=project_path:acme/web:ref_type:branch:ref:main
# Variables of the project: AWS_REGION, and DEPLOY_ROLE (the output of role.yaml).
# npm ci installs Slipway, which is a development dependency of the app.
variables:
  ALLOW_LOSS:
    description: A deploy that would lose data is refused. If the loss is meant, run a pipeline by hand with the path that the error prints.
    value: ""

deploy:
  stage: deploy
  image: node:26
  rules:
    - if: $CI_COMMIT_BRANCH == $CI_DEFAULT_BRANCH
  # The ID token lasts as long as the job may, and a deploy may wait three hours for an ECS service before it rolls back.
  # GitLab.com's hosted runners end every job after three hours, before that rollback. Use your own runner if you deploy such a service.
  timeout: 4h
  environment: production
  resource_group: production
  id_tokens:
    ID_TOKEN: {aud: sts.amazonaws.com}
  variables: {AWS_ROLE_ARN: $DEPLOY_ROLE, SLIPWAY_DIRECT: "1"}
  before_script:
    - npm ci
    - export AWS_ROLE_SESSION_NAME=gitlab AWS_WEB_IDENTITY_TOKEN_FILE="$(mktemp)"
    - printf %s "$ID_TOKEN" > "$AWS_WEB_IDENTITY_TOKEN_FILE"
  script:
    - node_modules/.bin/slipway deploy --all --yes ${ALLOW_LOSS:+--allow-change "stateful=$ALLOW_LOSS"} --full-wait --wait-for-lock 30m --junit reports/junit.xml
  artifacts:
    when: always
    reports: {junit: reports/junit.xml}
