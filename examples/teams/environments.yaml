# Where the environments of flow.yaml are.
development: {account: "777788889999", region: eu-west-1}
production: {account: "444455556666", region: eu-west-1}
