# With --local every account is simulated. In AWS, another account than your own needs a role.
staging:
  account: "111111111111"
  region: eu-west-1
  parameters: {UploadRetentionDays: 7}
production:
  account: "222222222222"
  region: eu-central-1
  parameters: {UploadRetentionDays: 90}
