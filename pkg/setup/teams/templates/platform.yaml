Description: The roles of a Slipway control plane's administrators and approvers, and what its teams share.

Parameters:
  CallerPolicyArn:
    Type: String
    Description: The control plane's output of this name
  AlarmEmail:
    Type: String
    Description: The address that gets the control plane's alarms, if any

Conditions:
  HasAlarmEmail: !Not [!Equals [!Ref AlarmEmail, ""]]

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

  Alarms:
    Type: AWS::SNS::Topic
    Condition: HasAlarmEmail
    Properties:
      TopicName: slipway-alarms

  AlarmSubscription:
    Type: AWS::SNS::Subscription
    Condition: HasAlarmEmail
    Properties:
      TopicArn: !Ref Alarms
      Protocol: email
      Endpoint: !Ref AlarmEmail
