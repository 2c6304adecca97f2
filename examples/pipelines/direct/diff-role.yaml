Description: A role with which pull requests run slipway diff --direct. It reads state, and writes nothing. See docs/pipelines.md.

Parameters:
  Issuer:
    Type: String
    Description: The account must have its OIDC provider, with the audience sts.amazonaws.com
    AllowedValues: [token.actions.githubusercontent.com, gitlab.com]
    Default: token.actions.githubusercontent.com
  Subject:
    Type: CommaDelimitedList
    Description: The subjects of the tokens that may assume the role, such as repo:acme@123/web@456:pull_request

Conditions:
  GitLab: !Equals [!Ref Issuer, gitlab.com]

Resources:
  Role:
    Type: AWS::IAM::Role
    Properties:
      AssumeRolePolicyDocument:
        Version: "2012-10-17"
        Statement:
          - Effect: Allow
            Action: sts:AssumeRoleWithWebIdentity
            Principal:
              Federated: !Sub arn:${AWS::Partition}:iam::${AWS::AccountId}:oidc-provider/${Issuer}
            Condition: !If
              - GitLab
              - StringEquals:
                  gitlab.com:aud: sts.amazonaws.com
                StringLike: # The subject of a merge request has the name of its branch.
                  gitlab.com:sub: !Ref Subject
              - StringEquals:
                  token.actions.githubusercontent.com:aud: sts.amazonaws.com
                  token.actions.githubusercontent.com:sub: !Ref Subject
      Policies:
        # The state bucket has the name that slipway bootstrap --direct gives it, and the state has the default prefix.
        - PolicyName: slipway-diff
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: FindStateAndAssetBuckets
                Effect: Allow
                Action: s3:ListBucket
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}-*
                  - !Sub arn:${AWS::Partition}:s3:::cdk*-assets-${AWS::AccountId}-*
              - Sid: ReadState
                Effect: Allow
                Action: s3:GetObject
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/cdkd/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/cdkd-bootstrap/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/_cdkd-registry/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/stacks/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/prefixes/cdkd/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/claims/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/deployed/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/exported/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/groups/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/moves/*
              - Sid: ReadParameters
                Effect: Allow
                Action: ssm:GetParameter
                Resource: # Add the parameters that your stacks read with valueForStringParameter or a dynamic reference.
                  - !Sub arn:${AWS::Partition}:ssm:*:${AWS::AccountId}:parameter/cdk-bootstrap/*
                  - !Sub arn:${AWS::Partition}:ssm:*:*:parameter/aws/service/*
              - Sid: LookUpValues
                Effect: Allow
                Action:
                  - cloudformation:DescribeStacks
                  - cloudformation:DescribeType
                  - cloudformation:ListExports
                  - ec2:DescribeAvailabilityZones
                  - ec2:DescribeSubnets
                  - ecr:DescribeRepositories
                Resource: "*"
              # These denials also hold if somebody attaches a broader policy.
              - Sid: NoRunsResponsesOrKeys
                Effect: Deny
                Action: s3:GetObject
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/*/deployments/*.jsonl
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/custom-resource-responses/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/keys/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/log/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/rollouts/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/runs/*
                  - !Sub arn:${AWS::Partition}:s3:::slipway-responses-${AWS::AccountId}-*
              - Sid: NoOldVersionsOrSecrets
                Effect: Deny
                Action: [s3:GetObjectVersion, secretsmanager:GetSecretValue]
                Resource: "*"
              - Sid: NoKeyOfSlipway
                Effect: Deny
                Action: ssm:GetParameter*
                Resource: !Sub arn:${AWS::Partition}:ssm:*:${AWS::AccountId}:parameter/slipway/direct/*
              # This covers every SecureString. If the state bucket has a KMS key of yours, allow kms:Decrypt on that key.
              - Sid: NoDecryption
                Effect: Deny
                Action: kms:Decrypt
                Resource: "*"
                Condition:
                  StringNotLike: {kms:ViaService: s3.*}

Outputs:
  RoleArn:
    Value: !GetAtt Role.Arn
