package bridge

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/iam"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy/attached"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// roleCacheTTL is how long a role is cached. Changes in IAM also take seconds to propagate.
const roleCacheTTL = 5 * time.Second

// roles reads IAM roles and their policies from the AWS emulator, and caches them.
type roles struct {
	base  aws.Config
	clock clock.Clock

	mu        sync.Mutex
	functions map[string]cacheEntry[string]        // the ARN of each Lambda function's role, by account and function
	known     map[string]cacheEntry[attached.Role] // the roles that have been read, by ARN
}

// cacheEntry is a cached value or error, with its expiry.
type cacheEntry[T any] struct {
	value T
	err   error
	until time.Time
}

// readCached returns the cached value for a name, or reads and caches it.
func readCached[T any](r *roles, in *map[string]cacheEntry[T], name string, read func() (T, error)) (T, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if have, ok := (*in)[name]; ok && r.clock.Now().Before(have.until) {
		return have.value, have.err
	}
	if *in == nil {
		*in = map[string]cacheEntry[T]{}
	}
	value, err := read()
	(*in)[name] = cacheEntry[T]{value: value, err: err, until: r.clock.Now().Add(roleCacheTTL)}
	return value, err
}

// in returns the client configuration for an account. The emulator accepts an account ID as the access key.
func (r *roles) in(account string) aws.Config {
	cfg := r.base.Copy()
	cfg.Credentials = credentials.NewStaticCredentialsProvider(account, "test", "")
	return cfg
}

// of returns the ARN of a function's role.
func (r *roles) of(ctx context.Context, account, region, function string) (string, error) {
	ctx = context.WithoutCancel(ctx) // the result is cached for other requests, so cancelling this request must not abort the read
	return readCached(r, &r.functions, account+" "+region+" "+function, func() (string, error) {
		out, err := lambda.NewFromConfig(r.in(account), func(o *lambda.Options) { o.Region = region }).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &function})
		if err != nil {
			return "", fmt.Errorf("reading the role of function %s: %w", function, err)
		}
		return aws.ToString(out.Role), nil
	})
}

// read returns an IAM role and its policies, from the cache or from the emulator.
func (r *roles) read(ctx context.Context, roleARN string) (attached.Role, error) {
	ctx = context.WithoutCancel(ctx)
	return readCached(r, &r.known, roleARN, func() (attached.Role, error) {
		a, err := arn.Parse(roleARN)
		if err != nil {
			return attached.Role{}, fmt.Errorf("the role %q has no ARN: %w", roleARN, err)
		}
		found, err := attached.ReadRole(ctx, iam.NewFromConfig(r.in(a.AccountID)), a.Resource[strings.LastIndexByte(a.Resource, '/')+1:])
		if err != nil {
			return attached.Role{}, fmt.Errorf("reading role %s: %w", roleARN, err)
		}
		return found, nil
	})
}
