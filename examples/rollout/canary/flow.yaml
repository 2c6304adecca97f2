environments:
  production:
    services: {web: {}}

steps:
  - type: com.gitlab.cd.steps.stage
    name: production
    steps:
      - {type: com.example.canary.deploy, environment: production, weights: {web: 10}}
      - {type: com.gitlab.cd.steps.wait, seconds: 600}
      - {type: com.example.canary.promote, environment: production, weights: {web: 50}}
      - {type: com.gitlab.cd.steps.wait, seconds: 600}
      - {type: com.example.canary.promote, environment: production, weights: {web: 100}}
