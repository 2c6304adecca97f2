// Package doctor checks whether an account is ready for Slipway, without changing anything. It checks the credentials, the state bucket,
// the control plane and its release, and the caller's permissions. It looks for permissions that execution roles are missing, and for
// drift in the control plane's own resources. It also checks the asset storage, the concurrency limit, the admission policy, and the other
// accounts that the policy refers to.
package doctor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/lambda"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	cfnclient "github.com/slipway-cdk/slipway/pkg/aws/cfn/cfnclient"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/delivery"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	store "github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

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
}

func (x *checkRun) addCheck(name string, v finding.Verdict, detail, next string) {
	x.checks = append(x.checks, finding.Check{Name: name, Verdict: v, Detail: detail, Next: next})
}

// Examine runs all checks in order. It skips those whose prerequisite, such as the state bucket, is missing.
func Examine(ctx context.Context, p Patient) []finding.Check {
	x := &checkRun{Patient: p}
	if !x.credentials(ctx) {
		return x.checks
	}
	plane, planeErr := descriptor.Read(ctx, ssm.NewFromConfig(x.Config), x.Plane)
	if planeErr == nil && x.isCaller(ctx, plane) {
		x.examineAsCaller(ctx, plane)
		return x.checks
	}
	bucket, found := x.stateBucket(ctx)
	x.byOtherTool = planeErr == nil && x.lacksState(ctx, plane)
	has := x.controlPlane(plane, planeErr)
	if has {
		x.concurrency(ctx, plane)
	}
	x.permissions(ctx, bucket, found, plane, has)
	var objects objectstore.Store
	if found {
		objects = &store.Store{Client: store.NewClient(x.Config, bucket.Region), Bucket: bucket.Name, Owner: bucket.Owner}
	}
	x.cdkStorageOnly = has && plane.AssetStorage != descriptor.OwnStorage
	x.ownStorage(ctx, objects)
	if found {
		x.keptStorage(ctx, objects, has && plane.StateBucket == bucket.Name)
	}
	if has {
		x.planeBucket = plane.StateBucket
		client := store.NewClient(x.Config, cmp.Or(plane.StateBucketRegion, plane.Region))
		x.policy(ctx, &store.Store{Client: client, Bucket: plane.StateBucket, Owner: plane.Account}, plane)
		events := delivery.Plane{Config: x.Config, Descriptor: plane}
		x.checks = append(x.checks, events.CheckRules(ctx)...)
		x.checks = append(x.checks, events.CheckSweep(ctx, clock.Real{}.Now()), events.CheckUndelivered(ctx))
	}
	x.hooks(ctx, cfnclient.Client{API: cloudformation.NewFromConfig(x.Config)})
	if found && has {
		x.executionRoles(ctx, objects)
		x.drift(ctx, objects, plane)
	}
	return x.checks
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
		x.addCheck(name, finding.Failed, detail, d.Next)
		return found, false
	}
	x.addCheck(name, finding.OK, found.Name+" in "+found.Region+", owned by account "+found.Owner, "")
	for _, w := range found.Warnings {
		x.addCheck(name, finding.Warning, w.Summary, w.Next)
	}
	client := store.NewClient(x.Config, found.Region)
	versioning, err := client.GetBucketVersioning(ctx, &s3.GetBucketVersioningInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
	x.setting(name+": versioning", err, err == nil && versioning.Status == "Enabled", "previous versions are kept", "it is off, so state that is overwritten by mistake is lost")
	encryption, err := client.GetBucketEncryption(ctx, &s3.GetBucketEncryptionInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
	if awscall.Code(err) == "ServerSideEncryptionConfigurationNotFoundError" {
		err = nil
	}
	x.setting(name+": encryption", err, encryption != nil && encryption.ServerSideEncryptionConfiguration != nil, "objects are encrypted", "it is not configured")
	public, err := client.GetPublicAccessBlock(ctx, &s3.GetPublicAccessBlockInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
	if awscall.Code(err) == "NoSuchPublicAccessBlockConfiguration" {
		err = nil
	}
	blocked := false
	if public != nil && public.PublicAccessBlockConfiguration != nil {
		b := public.PublicAccessBlockConfiguration
		blocked = aws.ToBool(b.BlockPublicAcls) && aws.ToBool(b.BlockPublicPolicy) && aws.ToBool(b.IgnorePublicAcls) && aws.ToBool(b.RestrictPublicBuckets)
	}
	x.setting(name+": public access", err, blocked, "it is blocked", "it is not fully blocked")
	policy, err := client.GetBucketPolicy(ctx, &s3.GetBucketPolicyInput{Bucket: &found.Name, ExpectedBucketOwner: &found.Owner})
	if awscall.Code(err) == "NoSuchBucketPolicy" {
		err = nil
	}
	x.setting(name+": TLS", err, policy != nil && strings.Contains(aws.ToString(policy.Policy), "aws:SecureTransport"), "the policy requires TLS", "the policy does not require TLS")
	return found, true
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
		x.addCheck(name, finding.Warning, bad, "`slipway bootstrap --direct --assets=false` lists the missing settings, and asks before it adds them.")
	}
}

// controlPlane reports the result of reading the control plane's descriptor, and returns whether there is one.
func (x *checkRun) controlPlane(d descriptor.Descriptor, err error) bool {
	const name = "control plane"
	switch {
	case errors.Is(err, descriptor.ErrNoPlane):
		x.addCheck(name, finding.Warning, "there is none named "+x.Plane+" in this account and region", "Install it with `slipway bootstrap`, or deploy with --direct.")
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

// drift reads every resource of the control plane's own stack, and compares each resource with its entry in the stack's state.
func (x *checkRun) drift(ctx context.Context, objects objectstore.Store, d descriptor.Descriptor) {
	const name = "control plane: resources"
	states := &state.Store{Objects: objects, Prefix: x.Bucket.Prefix}
	rec, _, err := states.Load(ctx, bootstrap.StackName(x.Plane), d.Region)
	switch {
	case state.IsNotFound(err):
		x.addCheck(name, finding.Unknown, "its stack was not deployed with Slipway, or the state bucket is another one", "")
		x.addCheck(codeCheck, finding.Warning, "no digests are recorded in this state bucket, so the code can't be compared",
			"If you have installed with SAM or the CDK CLI, keep the code in a bucket that no execution role can write.")
		return
	case err != nil:
		x.addCheck(name, finding.Unknown, "its state can't be read: "+err.Error(), "")
		x.addCheck(codeCheck, finding.Warning, "the recorded digests can't be read, so the code can't be compared", "Run doctor as an administrator of the control plane.")
		return
	}
	x.code(ctx, lambda.NewFromConfig(x.Config), rec.Resources)
	providers := x.Providers(x.account)
	drifted := 0
	var unread, unsure []string
	for _, id := range slices.Sorted(maps.Keys(rec.Resources)) {
		r := rec.Resources[id]
		p, route, err := providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
		if err != nil {
			unread = append(unread, id+": "+err.Error())
			continue
		}
		live, err := p.Read(ctx, provider.Request{
			Account: x.account, Region: d.Region, Stack: bootstrap.StackName(x.Plane), LogicalID: id, Type: r.ResourceType,
			PhysicalID: r.PhysicalID, Previous: r.Properties, Attributes: r.Attributes,
		})
		if provider.IsNotFound(err) {
			stack := addrs.StackRef{Account: x.account, Region: d.Region, Name: bootstrap.StackName(x.Plane)}
			x.addCheck(name, finding.Failed, id+" ("+r.ResourceType+") is gone",
				"Run "+addrs.RemoveCommand(stack, id, "--force", "--direct")+", and then `slipway bootstrap`. docs/control-plane/operating.md has the procedure.")
			drifted++
			continue
		}
		if err != nil {
			unread = append(unread, id+": "+err.Error())
			continue
		}
		differ, uncertain := compare(r.ResourceType, route == provider.RouteSDK, r.Properties, live.Properties)
		for _, property := range uncertain {
			unsure = append(unsure, id+"."+property)
		}
		for _, property := range differ {
			x.addCheck(name, finding.Warning, id+" ("+r.ResourceType+"): "+property+" is not what was deployed", "Revert the change, or deploy an update to the resource.")
			drifted++
		}
	}
	if len(unread) > 0 {
		x.addCheck(name, finding.Unknown, fmt.Sprintf("%d of %d could not be read: %s", len(unread), len(rec.Resources), strings.Join(unread, "; ")), "")
	}
	switch {
	case len(unsure) > 0:
		x.addCheck(name, finding.Unknown, "these could not be compared, because their properties can't be read or have another format: "+strings.Join(unsure, ", "), "Check them manually.")
	case drifted == 0 && len(unread) == 0:
		x.addCheck(name, finding.OK, fmt.Sprintf("all %d are as they were deployed", len(rec.Resources)), "")
	}
}
