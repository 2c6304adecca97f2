# slipway setup teams.yaml applies this file. docs/control-plane/teams.md is its guide.
control: {account: "111122223333", profile: control, region: eu-west-1}

# What the teams' stacks may create. This is also the default of cdk bootstrap.
executionPolicy: arn:aws:iam::aws:policy/AdministratorAccess

accounts:
  development: {account: "777788889999", profile: dev, previews: true}
  production: {account: "444455556666", profile: prod, approvers: [approvers]}

# A repository gets access to your accounts, so these placeholders are names that nobody can register.
teams:
  web: {prefixes: [web-], github: _acme/web}
  orders: {prefixes: [Orders], github: _acme/orders, inbox: true}
