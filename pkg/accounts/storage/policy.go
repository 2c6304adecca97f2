package storage

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// BucketPolicy returns the policy of a new bucket. It denies access from other accounts, as the policy of cdkd (another deploy tool) does.
// It also denies requests without TLS.
func BucketPolicy(bucketARN, account string) iampolicy.Document {
	return denials([]string{bucketARN, bucketARN + "/*"}, account)
}

func denials(resources []string, account string) iampolicy.Document {
	return iampolicy.New(
		deny("DenyExternalAccess", resources).If("StringNotEquals", "aws:PrincipalAccount", account),
		requireTLS("DenyInsecureTransport", resources),
	)
}

func deny(sid string, resources []string) iampolicy.Statement {
	return iampolicy.Statement{Sid: sid, Effect: "Deny", Principal: "*", Action: []string{"s3:*"}, Resource: resources}
}

func requireTLS(sid string, resources []string) iampolicy.Statement {
	return deny(sid, resources).If("Bool", "aws:SecureTransport", "false")
}

// policy returns the change that the bucket policy needs. It never removes a statement. If the bucket already has a policy, only the
// statement that requires TLS is added. Other accounts are then not denied, because the existing policy may allow them on purpose.
func (c bucketClient) policy(ctx context.Context) (*Change, error) {
	resources, scope := c.policyScope()
	var document any
	change := &Change{}
	switch out, err := c.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account}); {
	case unset(err) || err == nil && aws.ToString(out.Policy) == "":
		change.Problem = "it has no policy that requires TLS and denies other accounts"
		change.Action = "add a policy that requires TLS and denies other accounts for " + scope
		document = denials(resources, c.Account)
	case err != nil:
		return unreadable("its policy", "s3:GetBucketPolicy", err)
	case strings.Contains(strings.ToLower(*out.Policy), "aws:securetransport"):
		return nil, nil
	default:
		change.Problem = "its policy does not require TLS"
		change.Action = "add a policy statement that requires TLS for " + scope
		document, err = withStatement(*out.Policy, requireTLS("SlipwayDenyInsecureTransport", resources))
		if err != nil {
			return nil, fmt.Errorf("parsing its policy: %w", err)
		}
	}
	body, err := json.Marshal(document)
	change.write = func(ctx context.Context) error {
		_, err := c.PutBucketPolicy(ctx, &s3.PutBucketPolicyInput{Bucket: &c.Name, ExpectedBucketOwner: &c.Account, Policy: new(string(body))})
		return err
	}
	return change, err
}

// policyScope returns the Resource values for new bucket policy statements, and a description of those resources.
func (c bucketClient) policyScope() (resources []string, description string) {
	arn := "arn:" + partition.Of(c.Region).Name + ":s3:::" + c.Name
	if c.isNew || len(c.Prefixes) == 0 {
		return []string{arn, arn + "/*"}, "the whole bucket"
	}
	literal := strings.NewReplacer("*", "${*}", "?", "${?}", "$", "${$}")
	for _, prefix := range c.Prefixes {
		resources = append(resources, arn+"/"+literal.Replace(prefix)+"*")
	}
	return resources, strings.Join(c.Prefixes, ", ")
}

// withStatement appends a statement to a policy, without interpreting the rest of the policy.
func withStatement(policy string, s iampolicy.Statement) (map[string]any, error) {
	document := map[string]any{}
	decoder := json.NewDecoder(strings.NewReader(policy))
	decoder.UseNumber()
	if err := decoder.Decode(&document); err != nil {
		return nil, err
	}
	statements, isList := document["Statement"].([]any)
	if !isList {
		statements = []any{document["Statement"]}
	}
	document["Statement"] = append(statements, s)
	return document, nil
}
