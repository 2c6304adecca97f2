// Package statebucket finds the S3 bucket that holds the stacks' state. It tries the same names in the same order as cdkd, another tool
// that uses this state (docs/maintainers/state-format.md#keys), so both tools find the same bucket. It also provides a store that can be used before
// the search has finished.
package statebucket

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/s3"
	smithyhttp "github.com/aws/smithy-go/transport/http"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// DefaultName returns the default name of an account's state bucket, which serves all regions.
func DefaultName(account string) string { return "cdkd-state-" + account }

// LegacyName returns the default bucket name that was used when each region had its own bucket.
func LegacyName(account, region string) string { return DefaultName(account) + "-" + region }

// Choice selects the bucket. The zero value selects the default name.
type Choice struct {
	Bucket string
	// From says where the name comes from, for messages: "--state-bucket", "cdk.json".
	From string
	// Prefix is the key prefix of state files. "" means DefaultPrefix.
	Prefix string
}

// Choose returns the first bucket name that is set. It checks the flag, then the environment, then "context" in cdk.json.
func Choose(flag string, getenv func(string) string, appContext map[string]any) Choice {
	if flag != "" {
		return Choice{Bucket: flag, From: "--state-bucket"}
	}
	for _, name := range []string{"SLIPWAY_STATE_BUCKET", "CDKD_STATE_BUCKET"} {
		if v := getenv(name); v != "" {
			return Choice{Bucket: v, From: name}
		}
	}
	for _, tool := range []string{"slipway", "cdkd"} {
		of, _ := appContext[tool].(map[string]any)
		if v, _ := of["stateBucket"].(string); v != "" {
			return Choice{Bucket: v, From: `"` + tool + `" in the context of cdk.json`}
		}
	}
	return Choice{}
}

// Found describes an existing bucket.
type Found struct {
	Name   string
	Region string
	// Owner is the account that must own the bucket. Every request sends it as the expected bucket owner.
	Owner string
	// Legacy is true if the bucket has the name that LegacyName returns.
	Legacy bool
	// Warnings are messages for the user about the chosen bucket.
	Warnings diag.Diagnostics
}

// ErrNone is wrapped by the error that Resolve returns if the state bucket does not exist.
var ErrNone = errors.New("there is no state bucket")

// Resolve finds the bucket that c selects, in whichever region it is. cfg must have credentials of the account. region is the region in
// which the command runs. It is needed only to try the older bucket name that includes a region (see LegacyName).
func Resolve(ctx context.Context, cfg aws.Config, account, region string, c Choice) (Found, error) {
	r := resolver{cfg: cfg, account: account, prefix: cmp.Or(c.Prefix, layout.DefaultPrefix)}
	if c.Bucket != "" {
		at, err := r.probe(ctx, c.Bucket)
		switch {
		case err != nil:
			return Found{}, err
		case at.presence == missing:
			return Found{}, fmt.Errorf("%w: %w", ErrNone, diag.Diagnostics{{
				Severity: diag.Error, Code: "state_bucket_missing", Summary: "there is no state bucket " + c.Bucket, Detail: "it is named by " + c.From,
			}}.WithNext("Correct the name, or create the bucket with ", diag.Slipway("bootstrap").Flags("--direct").Option("--state-bucket", c.Bucket), "."))
		case at.presence == denied:
			return Found{}, accessDeniedError(c.Bucket, account, at.err)
		}
		return Found{Name: c.Bucket, Region: at.region, Owner: account}, nil
	}
	return r.defaults(ctx, region)
}

type resolver struct {
	cfg             aws.Config
	account, prefix string
}

// defaults looks for the buckets named by DefaultName and LegacyName concurrently.
func (r resolver) defaults(ctx context.Context, region string) (Found, error) {
	name := DefaultName(r.account)
	legacy := LegacyName(r.account, region)
	var now, before probeResult
	group, looking := errgroup.WithContext(ctx)
	group.Go(func() (err error) { now, err = r.probe(looking, name); return err })
	if region != "" {
		group.Go(func() (err error) { before, err = r.probe(looking, legacy); return err })
	}
	if err := group.Wait(); err != nil {
		return Found{}, err
	}
	found := Found{Name: name, Region: now.region, Owner: r.account}
	old := Found{Name: legacy, Region: before.region, Owner: r.account, Legacy: true, Warnings: diag.Diagnostics{{
		Severity: diag.Warning, Code: "state_bucket_legacy", Summary: "the state bucket has a legacy name: " + legacy,
		Detail: "the default is one bucket for all regions, " + name,
		Next:   "Move its objects there, or name it with --state-bucket to keep using it.",
	}}}
	switch {
	case now.presence == missing && before.presence == missing:
		return Found{}, fmt.Errorf("%w: %w", ErrNone, diag.Diagnostics{{
			Severity: diag.Error, Code: "state_bucket_missing", Summary: "account " + r.account + " has no state bucket",
			Detail: "there is no bucket " + name + ", and no other bucket is configured",
		}}.WithNext("For --direct, create it with ", diag.Slipway("bootstrap").Flags("--direct"), ". To use another bucket, pass --state-bucket."))
	case now.presence == missing && before.presence == denied:
		return Found{}, accessDeniedError(legacy, r.account, before.err)
	case now.presence == missing:
		return old, nil
	case now.presence == denied:
		return Found{}, accessDeniedError(name, r.account, now.err)
	case before.presence != present:
		return found, nil
	}
	filled, err := r.hasState(ctx, found)
	if err != nil || filled {
		return found, err
	}
	if filled, err = r.hasState(ctx, old); err != nil || !filled {
		return found, err
	}
	return old, nil
}

// presence says whether a bucket exists and is accessible.
type presence int

const (
	missing presence = iota
	present
	denied // the bucket exists, but access is denied or another account owns it
)

type probeResult struct {
	presence presence
	region   string
	err      error // set if access is denied
}

// probe checks whether a bucket exists, and finds its region. Any failure other than 403 and 404 is an error, so that an unreachable bucket
// is not mistaken for a missing one.
func (r resolver) probe(ctx context.Context, bucket string) (probeResult, error) {
	region, err := s3store.BucketRegion(ctx, s3store.NewClient(r.cfg, ""), bucket, r.account)
	var response *smithyhttp.ResponseError
	switch {
	case err == nil:
		return probeResult{presence: present, region: region}, nil
	case errors.As(err, &response) && response.HTTPStatusCode() == http.StatusNotFound:
		return probeResult{presence: missing}, nil
	case errors.As(err, &response) && response.HTTPStatusCode() == http.StatusForbidden:
		return probeResult{presence: denied, err: err}, nil
	}
	return probeResult{}, err
}

// hasState reports whether a bucket contains any state.
func (r resolver) hasState(ctx context.Context, f Found) (bool, error) {
	out, err := s3store.NewClient(r.cfg, f.Region).ListObjectsV2(ctx, &sdk.ListObjectsV2Input{
		Bucket: &f.Name, ExpectedBucketOwner: &f.Owner, Prefix: aws.String(strings.TrimSuffix(r.prefix, "/") + "/"), MaxKeys: aws.Int32(1),
	})
	if err != nil {
		return false, fmt.Errorf("looking for state in bucket %s: %w", f.Name, err)
	}
	return len(out.Contents) > 0, nil
}

func accessDeniedError(bucket, account string, err error) error {
	return fmt.Errorf("looking at the state bucket: %w: %w", err, diag.Diagnostics{{
		Severity: diag.Error, Code: "access_denied", Summary: "the state bucket " + bucket + " can't be used",
		Detail: "the credentials of account " + account + " may not look at it, or it is another account's",
	}}.WithNext("Callers of a control plane need no access to it: leave out --direct, or ask an administrator. ",
		"Without a control plane, ask for s3:ListBucket on it, or name another bucket with --state-bucket. ",
		"--direct does not use the roles of cdk bootstrap, so your credentials need more than that. ",
		diag.Slipway("doctor").Flags("--direct"), " checks them."))
}
