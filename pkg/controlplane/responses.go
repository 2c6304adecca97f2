package controlplane

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/providers/custom"
)

// responseSession is how long a custom resource's response URL is valid. One hour is the maximum time that a custom resource's handler may
// take. It is also the session limit for role chaining
// (https://docs.aws.amazon.com/IAM/latest/UserGuide/id_roles.html#iam-term-role-chaining).
const responseSession = time.Hour

// responses returns the S3 location to which custom resource handlers send their responses, through presigned URLs.
//
// A presigned URL has its signer's permissions, and stops working when the signer's credentials expire. A Lambda function can't tell when
// its own credentials expire. Each URL is therefore signed with a new session of a separate IAM role, which can only write responses.
func responses(cfg aws.Config, env Environment, client *sdk.Client) *custom.Bucket {
	b := &custom.Bucket{Client: client, Name: env.StateBucket, Owner: env.Account()}
	if env.ResponsesRole != "" {
		b.Signer = newSession{client: sts.NewFromConfig(cfg), role: env.ResponsesRole}
	}
	return b
}

// newSession assumes a role each time it is asked for credentials.
type newSession struct {
	client stscreds.AssumeRoleAPIClient
	role   string
}

// Retrieve implements aws.CredentialsProvider.
func (s newSession) Retrieve(ctx context.Context) (aws.Credentials, error) {
	return stscreds.NewAssumeRoleProvider(s.client, s.role, func(o *stscreds.AssumeRoleOptions) {
		var b [8]byte
		_, _ = rand.Read(b[:]) // crypto/rand.Read never returns an error
		o.RoleSessionName = "response-" + hex.EncodeToString(b[:])
		o.Duration = responseSession
	}).Retrieve(ctx)
}
