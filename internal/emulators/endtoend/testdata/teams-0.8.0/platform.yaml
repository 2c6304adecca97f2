Description: The roles of a Slipway control plane's administrators and approvers, and what its teams share.

Parameters:
  CallerPolicyArn:
    Type: String
    Description: The control plane's output of this name

Resources:
  PlatformTeam:
    Type: AWS::IAM::Role
    Properties:
      RoleName: platform-team
      Description: Works on the stacks of every team
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRole
            Principal:
              AWS: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:root

  Approvers:
    Type: AWS::IAM::Role
    Properties:
      RoleName: approvers
      Description: Approves changes of production
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRole
            Principal:
              AWS: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:root

  Notifications:
    Type: AWS::SNS::Topic
    Properties:
      TopicName: slipway-notifications

  # An account can have only one provider for GitHub. Remove this resource if yours has one.
  GitHub:
    Type: AWS::IAM::OIDCProvider
    Properties:
      Url: https://token.actions.githubusercontent.com
      ClientIdList: [sts.amazonaws.com]
