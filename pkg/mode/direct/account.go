package direct

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/feature/ec2/imds"
	"github.com/aws/aws-sdk-go-v2/service/sts"
	"github.com/aws/smithy-go"

	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/connections"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// Account returns the account of the credentials.
func Account(ctx context.Context, cfg aws.Config) (string, error) {
	return new(identity).account(ctx, cfg)
}

// identity remembers whom the credentials belong to, once STS has responded.
type identity struct {
	arn atomic.Pointer[string]
	// spares gets the connections to the account's state bucket. It may be nil.
	spares *connections.Spares
}

// await returns the ARN of the credentials, or "" if they can't be verified. bucket must be the one that findBucket has returned.
func (id *identity) await(ctx context.Context, bucket *statebucket.Store) string {
	if id.arn.Load() == nil {
		_, _ = bucket.Found(ctx) // This waits for STS. The next request to the bucket reports an error.
	}
	return aws.ToString(id.arn.Load())
}

// account gets the account of the credentials from STS.
func (id *identity) account(ctx context.Context, cfg aws.Config) (string, error) {
	out, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if lacksCredentials(err) {
		return "", fmt.Errorf("%w: %w", err, diag.Diagnostics{{
			Severity: diag.Error, Code: "credentials_unavailable", Summary: "no AWS credentials were found",
			Detail: "neither the environment nor the profile has any, and no EC2 instance role has provided them",
			Next:   "Sign in with `aws login` or `aws configure`, or name a profile with --profile.",
		}})
	}
	if err != nil {
		return "", fmt.Errorf("%w: %w", err, diag.Diagnostics{{
			Severity: diag.Error, Code: "credentials_unavailable", Summary: "the AWS credentials could not be verified", Detail: err.Error(),
			Next: cmp.Or(awscall.RegionAdvice(awscall.Code(err), cfg.Region),
				"Check the credentials: `aws sts get-caller-identity` must work, or name others with --profile."),
		}})
	}
	id.arn.Store(out.Arn)
	return aws.ToString(out.Account), nil
}

// lacksCredentials reports whether a request has failed in the instance metadata service, which the SDK tries if nothing is configured.
func lacksCredentials(err error) bool {
	request, ok := errors.AsType[*smithy.OperationError](err)
	if !ok {
		return false
	}
	cause, ok := errors.AsType[*smithy.OperationError](request.Err)
	return ok && cause.ServiceID == imds.ServiceID
}

// findBucket gets the account of the credentials from STS, and starts to look for that account's state bucket. If it can guess the account,
// it starts the search without waiting for STS. A wrong guess is harmless, because the search only checks whether a bucket exists.
func (id *identity) findBucket(ctx context.Context, opts Options) (account string, bucket *statebucket.Store, err error) {
	guess, remember := guessAccount(ctx, opts)
	if guess != "" {
		bucket = id.bucketOf(ctx, guess, opts)
	}
	if guess != "" && opts.VerifyLater && guessIsReliable(ctx, opts.Config) {
		return guess, id.verified(ctx, bucket, guess, opts.Config, remember), nil
	}
	if account, err = id.account(ctx, opts.Config); err != nil || bucket != nil && account == guess {
		return account, bucket, err
	}
	remember(account)
	return account, id.bucketOf(ctx, account, opts), nil
}

// guessIsReliable reports whether an account ID that was guessed without calling STS can be trusted. An ID that is part of static
// credentials is not reliable, because the user typed it. An ID that an earlier command cached for the same access key is reliable if AWS
// issued that key (AKIA… or ASIA…). Such a key never moves to another account.
func guessIsReliable(ctx context.Context, cfg aws.Config) bool {
	if cfg.Credentials == nil {
		return false
	}
	credentials, err := cfg.Credentials.Retrieve(ctx)
	issued := strings.HasPrefix(credentials.AccessKeyID, "AKIA") || strings.HasPrefix(credentials.AccessKeyID, "ASIA")
	return err == nil && issued && (credentials.AccountID == "" || credentials.CanExpire)
}

// verified wraps a state bucket that was chosen by a guessed account ID. Before its first request, the returned store waits for STS to
// report the real account. It returns an error if the guess was wrong.
func (id *identity) verified(ctx context.Context, bucket *statebucket.Store, guess string, cfg aws.Config, remember func(string)) *statebucket.Store {
	return statebucket.NewStore(ctx, func(ctx context.Context) (objectstore.Store, statebucket.Found, error) {
		account, err := id.account(ctx, cfg)
		if err != nil {
			return nil, statebucket.Found{}, err
		}
		if account != guess {
			remember(account)
			return nil, statebucket.Found{}, diag.Diagnostics{{
				Severity: diag.Error, Code: "wrong_environment", Summary: "the credentials belong to account " + account + ", and not to " + guess,
				Detail: "the app was started for the account that they had before, or that their source has named", Next: "Nothing was changed. Run the command again.",
			}}
		}
		found, err := bucket.Found(ctx)
		return bucket, found, err
	})
}

// guessAccount returns the account ID contained in the credentials, if any. Otherwise, if the last command on this machine used the same
// access key, it returns the account ID cached by that command. Failing that, it returns "".
func guessAccount(ctx context.Context, opts Options) (guess string, remember func(account string)) {
	var credentials aws.Credentials
	if from := opts.Config.Credentials; from != nil {
		credentials, _ = from.Retrieve(ctx) // if this fails, the first AWS request reports the error
	}
	file := filepath.Join(opts.Dir, "account")
	key := fmt.Sprintf("v1 %x ", sha256.Sum256([]byte(credentials.AccessKeyID)))
	last, _ := os.ReadFile(file) // if the file can't be read, there is no guess
	if account, same := strings.CutPrefix(string(last), key); same {
		guess = account
	}
	return cmp.Or(credentials.AccountID, guess), func(account string) {
		if os.MkdirAll(opts.Dir, 0o700) == nil {
			_ = os.WriteFile(file, []byte(key+account), 0o600)
		}
	}
}

// bucketOf starts a background lookup of an account's state bucket, and returns a store for that bucket.
func (id *identity) bucketOf(ctx context.Context, account string, opts Options) *statebucket.Store {
	cfg := opts.Config
	finding := cfg
	if id.spares != nil {
		finding.HTTPClient = bucketFinder{HTTPClient: cfg.HTTPClient, spares: id.spares, unlikely: statebucket.LegacyName(account, cfg.Region)}
	}

	return statebucket.NewStore(ctx, func(ctx context.Context) (objectstore.Store, statebucket.Found, error) {
		found, err := statebucket.Resolve(ctx, finding, account, cfg.Region, opts.Bucket)
		if err != nil {
			return nil, found, executionrole.ExplainMissingBucket(ctx, cfg, opts.ControlPlane, err)
		}
		return &s3store.Store{Client: s3store.NewClient(cfg, found.Region), Bucket: found.Name, Owner: found.Owner, Clock: clock.Real{}}, found, nil
	})
}
