# yaml-language-server: $schema=../../pkg/rollout/flow.schema.json
# The guestbook goes to staging, is tested there, and after an approval goes to production.
# A step that no approval covers waits for one if it would lose data.
environments:
  staging:
    services: {GuestbookData: {}, GuestbookWeb: {}}
  production:
    services: {GuestbookData: {}, GuestbookWeb: {}}

steps:
  - type: com.gitlab.cd.steps.stage
    name: staging
    steps:
      - {type: com.slipway.steps.deploy, environment: staging}
      - {type: com.slipway.steps.verify, environment: staging}
      - {type: com.gitlab.cd.steps.wait, seconds: 5}
  - type: com.gitlab.cd.steps.approval
    reason: Is the guestbook well in staging?
  - type: com.gitlab.cd.steps.stage
    name: production
    steps:
      - {type: com.slipway.steps.deploy, environment: production}
