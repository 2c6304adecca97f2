# A rollout of one version to development and then to production.
# It has no approval step, because the admission policy already asks for an approval in production.
# A newer rollout takes the place of one that still waits for that approval.
supersede: true
steps:
  - {type: deploy, environment: development}
  - {type: deploy, environment: production}
