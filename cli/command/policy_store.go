//go:build !localonly

package command

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ssm"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/accounts/statebucket"
	"github.com/slipway-cdk/slipway/pkg/controlplane/policyfile"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/s3store"
)

// storedPolicy is the admission policy as it was when the command began, and the control plane that it belongs to.
type storedPolicy struct {
	objects   objectstore.Store
	location  string
	target    policyfile.Target
	region    string
	directory policyfile.Directory
	// states has the deployed stacks, which are in the same bucket as the policy.
	states *state.Store
	// enforced is true if a control plane is known to use the bucket.
	enforced bool
	// outdated is the error for that control plane if its protocol is too low. It might not know all keys of a new policy.
	outdated error
	// principal is the aws:userid of the caller. It is "" with --local.
	principal string
	// close is backend.close with --local, and otherwise does nothing.
	close func(result *error)

	exists bool
	body   []byte
	etag   string
}

// openPolicy reads the stored policy. The caller has to close it.
func openPolicy(ctx context.Context, inv *invocation) (p *storedPolicy, err error) {
	if !inv.global.Local {
		if p, err = remotePolicy(ctx, inv); err != nil {
			return nil, err
		}
		p.close = func(*error) {}
		return p, p.read(ctx)
	}
	b, err := inv.connect(ctx)
	if err != nil {
		return nil, err
	}
	if p, err = localPolicy(ctx, b.plane); err == nil {
		err = p.read(ctx)
	}
	if err != nil {
		b.close(&err)
		return nil, err
	}
	p.close = b.close
	return p, nil
}

// localPolicy returns the admission policy for --local, which is stored in the local database. IAM roles are the only principals whose IDs
// can be looked up in the simulated AWS.
func localPolicy(ctx context.Context, plane plane.Plane) (*storedPolicy, error) {
	account, region, err := plane.Identity(ctx)
	lookup := func(ctx context.Context, kind, name string) (string, error) {
		if kind != "role" {
			return "", errors.New("the simulated AWS has IDs only for roles")
		}
		roles, err := plane.Capabilities().Simulation.List(ctx, sandbox.Filter{Account: account, Type: resourcetype.IAMRole, Identifier: name})
		if err != nil || len(roles) == 0 {
			return "", cmp.Or(err, errors.New("the simulated AWS has no such role"))
		}
		id, _ := roles[0].Properties["RoleId"].(string)
		return id, nil
	}
	return &storedPolicy{
		objects: plane.States().Objects, location: layout.PolicyKey, target: policyfile.Target{Account: account}, region: region,
		directory: policyfile.Directory{Account: account, Lookup: lookup}, states: plane.States(),
	}, err
}

// remotePolicy returns the admission policy in the control plane's state bucket. It uses the state bucket of --direct mode instead if
// --direct or --state-bucket is given, or if there is no control plane.
func remotePolicy(ctx context.Context, inv *invocation) (*storedPolicy, error) {
	cfg, err := awsConfig(ctx, *inv.global)
	if err != nil {
		return nil, err
	}
	region := cmp.Or(cfg.Region, inv.global.PlaneRegion)
	cfg.Region = cmp.Or(inv.global.PlaneRegion, cfg.Region)
	who, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return nil, fmt.Errorf("verifying the AWS credentials: %w", err)
	}
	account := aws.ToString(who.Account)
	d, unread := descriptor.Read(ctx, ssm.NewFromConfig(cfg), inv.global.Plane)
	bucket := statebucket.Found{Name: d.StateBucket, Region: cmp.Or(d.StateBucketRegion, d.Region)}
	switch {
	case inv.global.Direct || inv.global.StateBucket != "" || errors.Is(unread, descriptor.ErrNoPlane):
		choice, err := StateBucketChoice(*inv.global)
		if err == nil {
			bucket, err = statebucket.Resolve(ctx, cfg, account, cfg.Region, choice)
		}
		if err != nil {
			return nil, executionrole.ExplainMissingBucket(ctx, cfg, inv.global.Plane, err)
		}
		if !inv.global.Direct && inv.global.StateBucket == "" {
			inv.Streams.Notice("There is no control plane %s in %s, so the policy in bucket %s is used.", inv.global.Plane, cfg.Region, bucket.Name)
		}
	case unread != nil:
		return nil, diag.Diagnostics{{
			Severity: diag.Error, Code: "state_bucket_unknown", Summary: "the control plane's state bucket can't be found",
			Detail: unread.Error(), Next: "Name it with --state-bucket.",
		}}
	}
	p := &storedPolicy{
		objects:  &s3store.Store{Client: s3store.NewClient(cfg, bucket.Region), Bucket: bucket.Name, Owner: cmp.Or(bucket.Owner, account), Clock: inv.Clock},
		location: "s3://" + bucket.Name + "/" + layout.PolicyKey, target: policyfile.Target{Account: account}, region: region,
		directory: policyfile.IAM(cfg, account), principal: aws.ToString(who.UserId),
	}
	p.states = &state.Store{Objects: p.objects, Prefix: inv.global.StatePrefix, Account: account}
	if d.StateBucket == bucket.Name {
		p.enforced = true
		p.outdated = d.CheckProtocol()
	}
	return p, nil
}

// deployed returns the stacks of all accounts that have state in the policy's bucket.
func (p *storedPolicy) deployed(ctx context.Context) ([]addrs.StackRef, error) {
	all, err := stackstate.New(p.states, nil).List(ctx)
	return collections.Map(all, func(at addrs.StateAddress) addrs.StackRef { return at.StackRef }), err
}

func (p *storedPolicy) read(ctx context.Context) error {
	obj, err := p.objects.Get(ctx, layout.PolicyKey)
	switch {
	case errors.Is(err, objectstore.ErrNotFound):
		return nil
	case err != nil:
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "admission_policy_unreadable", Summary: p.location + " can't be read", Detail: err.Error(),
			Next: "Use an administrator's credentials, with s3:GetObject and s3:ListBucket on the state bucket. Callers can't read the policy.",
		}}
	}
	p.exists = true
	p.body = obj.Body
	p.etag = obj.ETag
	return nil
}

// replace stores a policy, unless the stored one has changed since it was read.
func (p *storedPolicy) replace(ctx context.Context, body []byte) error {
	_, err := p.objects.Put(ctx, layout.PolicyKey, body, objectstore.Condition{IfMatch: p.etag, IfNoneMatch: !p.exists})
	switch {
	case err == nil:
		return nil
	case !errors.Is(err, objectstore.ErrPrecondition) && !errors.Is(err, objectstore.ErrNotFound):
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "admission_policy_not_stored", Summary: p.location + " can't be written", Detail: err.Error(),
			Next: "Check that you have s3:PutObject on it, and repeat the command.",
		}}
	}
	if now, err := p.objects.Get(ctx, layout.PolicyKey); err == nil && bytes.Equal(now.Body, body) {
		return nil // an earlier attempt to store this policy succeeded, but its response was lost
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "admission_policy_changed", Summary: "nothing was stored",
		Detail: "somebody else has changed " + p.location + " since the command read it",
	}}.WithNext("Get their version with ", diag.Slipway("policy show"), ", and apply your changes to that.")
}

// errorsOf returns the diagnostics that are errors.
func errorsOf(list diag.Diagnostics) diag.Diagnostics {
	return slices.DeleteFunc(slices.Clone(list), func(d diag.Diagnostic) bool { return d.Severity != diag.Error })
}
