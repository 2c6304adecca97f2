// Package doctor checks whether an account is ready for Slipway, without changing anything. It checks the credentials, the state bucket,
// the control plane and its release, and the caller's permissions. It looks for permissions that execution roles are missing, and for
// drift in the control plane's own resources. It also checks the asset storage, the concurrency limit, the admission policy, and the other
// accounts that the policy refers to.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	cfnclient "github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/delivery"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// concurrentReads is how many stacks are read from the state bucket at once.
const concurrentReads = 64

// Patient is the target of the checks: an account with its state bucket and control plane.
type Patient struct {
	Config aws.Config
	Bucket statebucket.Choice
	// Plane is the name of the control plane. Release is the version of this program.
	Plane, Release string
	// Qualifier is the bootstrap qualifier in the names of the CDK's asset storage; "" is the default.
	Qualifier string
	// Providers returns the resource providers for an account. The drift check uses them to read the control plane's resources.
	Providers func(account string) *provider.Registry
}

type checkRun struct {
	Patient
	checks  []finding.Check
	account string
	arn     string
	userID  string // the caller's aws:userid
	// cdkStorageOnly says that a control plane exists and does not use Slipway's own asset storage.
	cdkStorageOnly bool
	// planeBucket is the control plane's state bucket, or "".
	planeBucket string
	// byOtherTool is true if the control plane's stack has no state, because SAM or the CDK CLI has installed it.
	byOtherTool bool
	// inspect asks the control plane about its execution roles.
	inspect func(context.Context, inspection.Query, []byte) ([]inspection.Role, error)
}

func (x *checkRun) addCheck(name string, v finding.Verdict, detail string, next ...any) {
	x.checks = append(x.checks, finding.Check{Name: name, Verdict: v, Detail: detail}.WithNext(next...))
}

// concurrently runs independent groups of checks at the same time, and adds their results in the order of the groups. Each group gets a
// copy of x, so the fields that it sets are lost.
func (x *checkRun) concurrently(groups ...func(*checkRun)) {
	checkEach(x, groups, func(own *checkRun, group func(*checkRun)) { group(own) })
}

// checkEach is like concurrently, with one group for each item.
func checkEach[T any](x *checkRun, items []T, check func(*checkRun, T)) {
	results, _ := parallel.Map(items, func(item T) ([]finding.Check, error) { // A check reports its errors as results.
		own := *x
		own.checks = nil
		check(&own, item)
		return own.checks, nil
	})
	x.checks = append(x.checks, slices.Concat(results...)...)
}

// Examine runs all checks, and returns their results in a fixed order. It skips those whose prerequisite, such as the state bucket, is
// missing.
func Examine(ctx context.Context, p Patient) []finding.Check {
	x := &checkRun{Patient: p}
	if !x.credentials(ctx) {
		return x.checks
	}
	plane, planeErr := descriptor.Read(ctx, ssm.NewFromConfig(x.Config), x.Plane)
	x.inspect = x.inspectThrough(plane)
	if planeErr == nil && x.isCaller(ctx, plane) {
		x.examineAsCaller(ctx, plane)
		return x.checks
	}

	bucket, found := x.stateBucket(ctx)
	x.byOtherTool = planeErr == nil && x.lacksState(ctx, plane)
	has := x.controlPlane(plane, planeErr)
	x.cdkStorageOnly = has && plane.AssetStorage != descriptor.OwnStorage
	if has {
		x.planeBucket = plane.StateBucket
	}
	var objects objectstore.Store
	if found {
		objects = &store.Store{Client: store.NewClient(x.Config, bucket.Region), Bucket: bucket.Name, Owner: bucket.Owner}
	}

	var groups []func(*checkRun)
	add := func(applies bool, group func(*checkRun)) {
		if applies {
			groups = append(groups, group)
		}
	}
	events := delivery.Plane{Config: x.Config, Descriptor: plane}
	add(has, func(x *checkRun) { x.concurrency(ctx, plane) })
	add(true, func(x *checkRun) { x.permissions(ctx, bucket, found, plane, has) })
	add(true, func(x *checkRun) { x.ownStorage(ctx, objects) })
	add(found, func(x *checkRun) { x.keptStorage(ctx, objects, has && plane.StateBucket == bucket.Name) })
	add(has, func(x *checkRun) { x.policy(ctx, x.stateBucketOf(plane), plane) })
	add(has, func(x *checkRun) { x.checks = events.CheckRules(ctx) })
	add(has, func(x *checkRun) { x.checks = append(x.checks, events.CheckSweep(ctx, clock.Real{}.Now())) })
	add(has, func(x *checkRun) { x.checks = append(x.checks, events.CheckUndelivered(ctx)) })
	add(true, func(x *checkRun) { x.hooks(ctx, cfnclient.Client{API: cloudformation.NewFromConfig(x.Config)}) })
	add(found && has, func(x *checkRun) { x.executionRoles(ctx, objects) })
	add(found && has, func(x *checkRun) { x.drift(ctx, objects, plane) })
	x.concurrently(groups...)
	return x.checks
}

// stateBucketOf returns the state bucket of a control plane.
func (x *checkRun) stateBucketOf(d descriptor.Descriptor) objectstore.Store {
	return &store.Store{Client: store.NewClient(x.Config, cmp.Or(d.StateBucketRegion, d.Region)), Bucket: d.StateBucket, Owner: d.Account}
}

func (x *checkRun) credentials(ctx context.Context) bool {
	if x.Config.Region == "" {
		x.addCheck("region", finding.Failed, "neither the command line nor the AWS configuration names one", "Give --region, or set AWS_REGION.")
		return false
	}
	out, err := sts.NewFromConfig(x.Config).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		next := cmp.Or(awscall.CertificateAdvice(err), awscall.RegionAdvice(awscall.Code(err), x.Config.Region))
		x.addCheck("credentials", finding.Failed, err.Error(), cmp.Or(next, "`aws sts get-caller-identity` must work; --profile names others."))
		return false
	}
	x.account, x.arn, x.userID = aws.ToString(out.Account), aws.ToString(out.Arn), aws.ToString(out.UserId)
	x.addCheck("credentials", finding.OK, x.arn+" in account "+x.account+", region "+x.Config.Region, "")
	return true
}

func (x *checkRun) stateBucket(ctx context.Context) (statebucket.Found, bool) {
	const name = "state bucket"
	found, err := statebucket.Resolve(ctx, x.Config, x.account, x.Config.Region, x.Bucket)
	if err != nil {
		d := diag.From(executionrole.ExplainMissingBucket(ctx, x.Config, x.Plane, err))[0]
		detail := d.Summary
		if d.Detail != "" {
			detail += ": " + d.Detail
		}
		x.addCheck(name, finding.Failed, detail, d.NextText())
		return found, false
	}
	x.addCheck(name, finding.OK, found.Name+" in "+found.Region+", owned by account "+found.Owner, "")
	for _, w := range found.Warnings {
		x.addCheck(name, finding.Warning, w.Summary, w.NextText())
	}
	x.bucketSettings(ctx, found)
	return found, true
}

// bucketSettings checks the settings that protect the state bucket.
func (x *checkRun) bucketSettings(ctx context.Context, found statebucket.Found) {
	const name = "state bucket"
	client := store.NewClient(x.Config, found.Region)

	versioning := func(x *checkRun) {
		out, err := client.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
		x.setting(name+": versioning", err, err == nil && out.Status == "Enabled", "previous versions are kept", "it is off, so state that is overwritten by mistake is lost")
	}
	encryption := func(x *checkRun) {
		out, err := client.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
		if awscall.Code(err) == "ServerSideEncryptionConfigurationNotFoundError" {
			err = nil
		}
		x.setting(name+": encryption", err, out != nil && out.ServerSideEncryptionConfiguration != nil, "objects are encrypted", "it is not configured")
	}
	publicAccess := func(x *checkRun) {
		out, err := client.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
		if awscall.Code(err) == "NoSuchPublicAccessBlockConfiguration" {
			err = nil
		}
		blocked := false
		if out != nil && out.PublicAccessBlockConfiguration != nil {
			b := out.PublicAccessBlockConfiguration
			blocked = aws.ToBool(b.BlockPublicAcls) && aws.ToBool(b.BlockPublicPolicy) && aws.ToBool(b.IgnorePublicAcls) && aws.ToBool(b.RestrictPublicBuckets)
		}
		x.setting(name+": public access", err, blocked, "it is blocked", "it is not fully blocked")
	}
	tls := func(x *checkRun) {
		out, err := client.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
		if awscall.Code(err) == "NoSuchBucketPolicy" {
			err = nil
		}
		x.setting(name+": TLS", err, out != nil && strings.Contains(aws.ToString(out.Policy), "aws:SecureTransport"), "the policy requires TLS", "the policy does not require TLS")
	}
	x.concurrently(versioning, encryption, publicAccess, tls)
}

// setting adds the check result for one setting of the state bucket. The message is "good" if ok is true, and "bad" otherwise. A non-nil
// err means that the setting could not be read.
func (x *checkRun) setting(name string, err error, ok bool, good, bad string) {
	switch {
	case err != nil:
		x.addCheck(name, finding.Unknown, "it can't be read: "+err.Error(), "")
	case ok:
		x.addCheck(name, finding.OK, good, "")
	default:
		x.addCheck(name, finding.Warning, bad, diag.Slipway("bootstrap").Flags("--direct", "--assets=false"),
			" lists the missing settings, and asks before it adds them.")
	}
}

// controlPlane reports the result of reading the control plane's descriptor, and returns whether there is one.
func (x *checkRun) controlPlane(d descriptor.Descriptor, err error) bool {
	const name = "control plane"
	switch {
	case errors.Is(err, descriptor.ErrNoPlane):
		x.addCheck(name, finding.Warning, "there is none named "+x.Plane+" in this account and region",
			"Install it with ", diag.Slipway("bootstrap"), ", or deploy with --direct.")
		return false
	case awscall.Denied(err):
		x.addCheck(name, finding.Warning, "your credentials may not look for one named "+x.Plane+" (ssm:GetParameter)",
			"To deploy through one, ask for its caller policy. --direct needs none.")
		return false
	case err != nil:
		x.addCheck(name, finding.Failed, err.Error(), "")
		return false
	}
	x.addCheck(name, finding.OK, d.StateMachine, "")
	if d.Account != x.account {
		x.addCheck(name, finding.Failed, "it belongs to account "+d.Account, "Use credentials of that account.")
	}
	x.release(d)
	return true
}
