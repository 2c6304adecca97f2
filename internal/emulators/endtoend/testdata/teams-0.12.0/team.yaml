Description: The roles of one team. They can call a Slipway control plane, whose admission policy decides the rest.

Parameters:
  Team:
    Type: String
    AllowedPattern: '[a-z][a-z0-9-]*'
  Repository:
    Type: String
    Description: The GitHub repository, as the subject of its tokens has it
    AllowedPattern: '[\w.@-]+/[\w.@-]+'
  CallerPolicyArn:
    Type: String
    Description: The control plane's output of this name
  ApproveInGitHub:
    Type: String
    Description: Whether a job of the GitHub environment slipway-approval gets a role that can approve
    AllowedValues: ["true", "false"]
    Default: "false"

Conditions:
  ApprovesInGitHub: !Equals [!Ref ApproveInGitHub, "true"]

Resources:
  Developers:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${Team}-team
      Description: The team's developers
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRole
            Principal:
              AWS: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:root

  Diff:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${Team}-diff
      Description: Compares a pull request with production
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRoleWithWebIdentity
            Principal:
              Federated: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:oidc-provider/token.actions.githubusercontent.com
            Condition:
              StringEquals:
                token.actions.githubusercontent.com:aud: sts.amazonaws.com
                token.actions.githubusercontent.com:sub: !Sub repo:${Repository}:pull_request

  Preview:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${Team}-preview
      Description: Deploys a pull request to development
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRoleWithWebIdentity
            Principal:
              Federated: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:oidc-provider/token.actions.githubusercontent.com
            Condition:
              StringEquals:
                token.actions.githubusercontent.com:aud: sts.amazonaws.com
                token.actions.githubusercontent.com:sub: !Sub repo:${Repository}:pull_request

  Deploy:
    Type: AWS::IAM::Role
    Properties:
      RoleName: !Sub ${Team}-deploy
      Description: Deploys the main branch
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRoleWithWebIdentity
            Principal:
              Federated: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:oidc-provider/token.actions.githubusercontent.com
            Condition:
              StringEquals:
                token.actions.githubusercontent.com:aud: sts.amazonaws.com
                token.actions.githubusercontent.com:sub: !Sub repo:${Repository}:ref:refs/heads/main
      # Six hours, so that a job can wait as long as an approval may take.
      MaxSessionDuration: 21600
      Policies:
        - PolicyName: inbox
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Effect: Allow
                Action: s3:PutObject
                Resource: !Sub arn:${AWS::Partition}:s3:::slipway-${AWS::AccountId}-${AWS::Region}/inbox/${Team}/*

  # The subject names neither the branch nor the workflow, so only the environment's protection rules guard this role.
  Approve:
    Type: AWS::IAM::Role
    Condition: ApprovesInGitHub
    Properties:
      RoleName: !Sub ${Team}-approve
      Description: Approves the main branch's deploys to production, after a reviewer in GitHub has
      ManagedPolicyArns: [!Ref CallerPolicyArn]
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRoleWithWebIdentity
            Principal:
              Federated: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:oidc-provider/token.actions.githubusercontent.com
            Condition:
              StringEquals:
                token.actions.githubusercontent.com:aud: sts.amazonaws.com
                token.actions.githubusercontent.com:sub: !Sub repo:${Repository}:environment:slipway-approval
