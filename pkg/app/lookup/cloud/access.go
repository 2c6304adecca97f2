package cloud

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials/ec2rolecreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

// The placeholders that aws-cdk-lib writes for an environment-agnostic stack (@aws-cdk/cloud-assembly-api, environment).
const (
	unknownAccount = "unknown-account"
	unknownRegion  = "unknown-region"
)

// environment is an account and a region, with the credentials for lookups in them.
type environment struct {
	cfg     aws.Config
	account string
	role    string // the assumed lookup role, or "" if the caller's own credentials are used
	notice  string // says why the lookup role is not used, if the app names one
}

// String describes the environment for messages.
func (p *environment) String() string {
	s := "account " + p.account + ", region " + p.cfg.Region
	if p.role != "" {
		s += ", as " + p.role
	}
	return s
}

// caller holds the AWS account and partition of the user's own credentials.
type caller struct{ account, partition string }

// access gets the credentials for context lookups in each account and region. It caches the identity of the user's own credentials, and the
// credentials of each role that it has assumed.
type access struct {
	config  func(context.Context) (aws.Config, error)
	notify  func(string)
	notices notices

	mu       sync.Mutex
	loaded   *aws.Config
	identity *caller
	sessions map[string]*assumed
}

// base returns the AWS configuration with the user's own credentials. It loads the configuration on first use.
func (a *access) base(ctx context.Context) (aws.Config, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.loaded == nil {
		cfg, err := a.config(ctx)
		if err != nil {
			return aws.Config{}, err
		}
		a.loaded = &cfg
	}
	return a.loaded.Copy(), nil
}

func retrieve(ctx context.Context, cfg aws.Config) (aws.Credentials, error) {
	if cfg.Credentials == nil {
		return aws.Credentials{}, &CredentialsError{}
	}
	c, err := cfg.Credentials.Retrieve(ctx)
	switch {
	case ctx.Err() != nil:
		return c, ctx.Err()
	case err != nil:
		return c, &CredentialsError{Err: err, Instance: OfInstance(cfg.Credentials)}
	}
	return c, nil
}

// OfInstance reports whether p provides EC2 instance credentials, which the SDK falls back to if nothing is configured.
func OfInstance(p aws.CredentialsProvider) bool {
	return aws.IsCredentialsProvider(p, (*ec2rolecreds.Provider)(nil))
}

// caller returns the identity of the credentials in cfg, from sts:GetCallerIdentity.
func (a *access) caller(ctx context.Context, cfg aws.Config) (caller, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.identity != nil {
		return *a.identity, nil
	}
	if _, err := retrieve(ctx, cfg); err != nil {
		return caller{}, err
	}
	cfg.Region = cmp.Or(cfg.Region, "us-east-1") // any region returns the same identity
	out, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	switch {
	case ctx.Err() != nil:
		return caller{}, ctx.Err()
	case err != nil:
		return caller{}, &CredentialsError{Err: err}
	}
	identity := caller{account: aws.ToString(out.Account), partition: "aws"}
	if parsed, err := arn.Parse(aws.ToString(out.Arn)); err == nil {
		identity.partition = parsed.Partition
	}
	a.identity = &identity
	return identity, nil
}

// roleQuery contains the properties of a query that select the lookup role.
type roleQuery struct {
	LookupRoleArn               string         `json:"lookupRoleArn"`
	LookupRoleExternalID        string         `json:"lookupRoleExternalId"`
	AssumeRoleAdditionalOptions map[string]any `json:"assumeRoleAdditionalOptions"`
}

// configFor returns the user's own configuration, with the region of a query.
func (a *access) configFor(ctx context.Context, q lookup.Query) (aws.Config, error) {
	cfg, err := a.base(ctx)
	if err != nil {
		return cfg, err
	}
	if q.Region != "" && q.Region != unknownRegion {
		cfg.Region = q.Region
	}
	if cfg.Region == "" {
		return cfg, errors.New("no region is known; give --region or set AWS_REGION")
	}
	return cfg, nil
}

// open finds the credentials for a query. Like the CDK CLI (SdkProvider.forEnvironment), it assumes the lookup role that the app
// specifies. If the role can't be assumed, it uses the caller's own credentials, provided that they belong to the query's account.
func (a *access) open(ctx context.Context, q lookup.Query) (*environment, error) {
	var query roleQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	cfg, err := a.configFor(ctx, q)
	if err != nil {
		return nil, err
	}
	identity, err := a.caller(ctx, cfg)
	if err != nil {
		return nil, err
	}
	in := &environment{cfg: cfg, account: q.Account}
	if in.account == "" || in.account == unknownAccount {
		in.account = identity.account
	}
	if query.LookupRoleArn == "" {
		if in.account != identity.account {
			return nil, &AccountError{Account: in.account, Own: identity.account}
		}
		return in, nil
	}
	role := strings.NewReplacer("${AWS::Partition}", identity.partition, "${AWS::AccountId}", in.account, "${AWS::Region}", cfg.Region).Replace(query.LookupRoleArn)
	input, err := assumeRoleInput(role, query)
	if err != nil {
		return nil, err
	}
	credentials, err := a.assume(ctx, cfg, input)
	switch {
	case err == nil:
		in.role = role
		in.cfg.Credentials = credentials
		return in, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case in.account != identity.account || isExpired(err):
		return nil, &RoleError{Role: role, Account: in.account, Own: identity.account, Err: err}
	}
	in.notice = fmt.Sprintf("The lookup role %s can't be assumed (%s). Using your own credentials, which are for the same account.", role, reason(err))
	return in, nil
}

// assumed caches the result of assuming one role: either credentials that refresh automatically, or the error.
type assumed struct {
	mu        sync.Mutex
	cache     *aws.CredentialsCache
	err       error
	attempted bool
}

// assume returns a credentials provider for a role, after checking once that the role can be assumed.
func (a *access) assume(ctx context.Context, cfg aws.Config, input *sts.AssumeRoleInput) (aws.CredentialsProvider, error) {
	name, err := json.Marshal(input)
	if err != nil {
		return nil, fmt.Errorf("naming the session of role %s: %w", aws.ToString(input.RoleArn), err)
	}
	id := cfg.Region + " " + string(name)
	a.mu.Lock()
	s := a.sessions[id]
	if s == nil {
		client := sts.NewFromConfig(cfg)
		s = &assumed{cache: aws.NewCredentialsCache(aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			return fetch(ctx, client, input)
		}))}
		a.sessions[id] = s
	}
	a.mu.Unlock()

	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.attempted {
		_, err := s.cache.Retrieve(ctx)
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		s.attempted = true
		s.err = err
	}
	return s.cache, s.err
}

func fetch(ctx context.Context, client *sts.Client, input *sts.AssumeRoleInput) (aws.Credentials, error) {
	out, err := client.AssumeRole(ctx, input)
	if err != nil {
		return aws.Credentials{}, err
	}
	if out.Credentials == nil {
		return aws.Credentials{}, errors.New("the response has no credentials")
	}
	return aws.Credentials{
		AccessKeyID: aws.ToString(out.Credentials.AccessKeyId), SecretAccessKey: aws.ToString(out.Credentials.SecretAccessKey),
		SessionToken: aws.ToString(out.Credentials.SessionToken), Source: "LookupRole",
		CanExpire: true, Expires: aws.ToTime(out.Credentials.Expiration),
	}, nil
}

// assumeRoleInput builds the AssumeRole request for the CDK's lookup role. The app may add STS parameters, such as Tags, in the query's
// assumeRoleAdditionalOptions. All session tags are marked as transitive, as in the CDK CLI.
func assumeRoleInput(role string, query roleQuery) (*sts.AssumeRoleInput, error) {
	for _, ours := range []string{"RoleArn", "ExternalId"} {
		if _, ok := query.AssumeRoleAdditionalOptions[ours]; ok {
			return nil, fmt.Errorf("the query's assumeRoleAdditionalOptions must not have %s: lookupRoleArn and lookupRoleExternalId are for that", ours)
		}
	}
	in := &sts.AssumeRoleInput{}
	if len(query.AssumeRoleAdditionalOptions) > 0 {
		b, err := json.Marshal(query.AssumeRoleAdditionalOptions)
		if err != nil {
			return nil, fmt.Errorf("reading the query's assumeRoleAdditionalOptions: %w", err)
		}
		d := json.NewDecoder(bytes.NewReader(b))
		d.DisallowUnknownFields()
		if err := d.Decode(in); err != nil {
			return nil, fmt.Errorf("the query's assumeRoleAdditionalOptions are not those of sts:AssumeRole: %w", err)
		}
	}
	in.RoleArn = &role
	in.RoleSessionName = aws.String(cmp.Or(aws.ToString(in.RoleSessionName), "slipway-lookup"))
	if query.LookupRoleExternalID != "" {
		in.ExternalId = &query.LookupRoleExternalID
	}
	if len(in.Tags) > 0 {
		in.TransitiveTagKeys = nil
		for _, t := range in.Tags {
			in.TransitiveTagKeys = append(in.TransitiveTagKeys, aws.ToString(t.Key))
		}
	}
	return in, nil
}
