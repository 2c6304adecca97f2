Description: A role with which a pipeline runs slipway deploy --direct. See docs/pipelines.md.

Parameters:
  Issuer:
    Type: String
    Description: The account must have its OIDC provider, with the audience sts.amazonaws.com
    AllowedValues: [token.actions.githubusercontent.com, gitlab.com]
    Default: token.actions.githubusercontent.com
  Subject:
    Type: CommaDelimitedList
    Description: The subjects of the tokens that may assume the role, such as repo:acme@123/web@456:environment:production
  PolicyArn:
    Type: String
    Description: A policy that allows the resources of your stacks

Conditions:
  GitLab: !Equals [!Ref Issuer, gitlab.com]

Resources:
  Role:
    Type: AWS::IAM::Role
    Properties:
      ManagedPolicyArns: [!Ref PolicyArn]
      # A session must outlast the three hours that a deploy may wait for an ECS service, and the rollback after that.
      MaxSessionDuration: 14400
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
                  gitlab.com:sub: !Ref Subject
              - StringEquals:
                  token.actions.githubusercontent.com:aud: sts.amazonaws.com
                  token.actions.githubusercontent.com:sub: !Ref Subject
      Policies:
        # The buckets and the repository have the names that slipway bootstrap --direct gives them.
        - PolicyName: slipway
          PolicyDocument:
            Version: "2012-10-17"
            Statement:
              - Sid: State
                Effect: Allow
                Action: [s3:ListBucket, s3:ListBucketVersions, s3:GetEncryptionConfiguration, s3:GetObject, s3:PutObject, s3:DeleteObject]
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/*
              - Sid: RemoveOldSecrets
                Effect: Allow
                Action: s3:DeleteObjectVersion
                Resource:
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/custom-resource-responses/*
                  - !Sub arn:${AWS::Partition}:s3:::cdkd-state-${AWS::AccountId}/slipway/runs/*/vault/*
              - Sid: EncryptionKey
                Effect: Allow
                Action: [ssm:GetParameter, ssm:PutParameter]
                Resource: !Sub arn:${AWS::Partition}:ssm:*:${AWS::AccountId}:parameter/slipway/direct/cdkd-state-${AWS::AccountId}
              - Sid: PublishFiles
                Effect: Allow
                Action: [s3:ListBucket, s3:GetEncryptionConfiguration, s3:GetObject, s3:PutObject, s3:AbortMultipartUpload, s3:ListMultipartUploadParts]
                Resource: !Sub arn:${AWS::Partition}:s3:::cdkd-assets-${AWS::AccountId}-*
                Condition:
                  StringEquals: {aws:ResourceAccount: !Ref AWS::AccountId}
              - Sid: PublishImages
                Effect: Allow
                Action:
                  - ecr:DescribeRepositories
                  - ecr:BatchGetImage
                  - ecr:GetDownloadUrlForLayer
                  - ecr:BatchCheckLayerAvailability
                  - ecr:InitiateLayerUpload
                  - ecr:UploadLayerPart
                  - ecr:CompleteLayerUpload
                  - ecr:PutImage
                Resource: !Sub arn:${AWS::Partition}:ecr:*:${AWS::AccountId}:repository/cdkd-container-assets-${AWS::AccountId}-*
              - Sid: LogInAndFindCloudFormationStacks
                Effect: Allow
                Action: [ecr:GetAuthorizationToken, cloudformation:DescribeStacks, cloudformation:DescribeType]
                Resource: "*"

Outputs:
  RoleArn:
    Value: !GetAtt Role.Arn
