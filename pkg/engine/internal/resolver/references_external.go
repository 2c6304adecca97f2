package resolver

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/cdktrust"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/lib/backoff"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/physical"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template/intrinsic"
)

// ExternalStacks reads the stacks that have no state in this state bucket. In each method, account is the account of the stack that reads,
// and role is the ARN of the role that it assumes for the request, or "".
type ExternalStacks interface {
	// CloudFormationExports returns the exports of a region, by name.
	CloudFormationExports(ctx context.Context, account, region string) (map[string]any, error)
	// CloudFormationOutputs returns the outputs of a stack, or nil if the stack does not exist.
	CloudFormationOutputs(ctx context.Context, account, role, region, stack string) (map[string]any, error)
	// StateBucketOf returns the default state bucket of the role's account, or nil if it has none.
	StateBucketOf(ctx context.Context, account, role, region, prefix string) (objectstore.Store, error)
}

// Roles checks that a role can be assumed. Only real AWS implements it, because the sandbox has no trust policies.
type Roles interface {
	// AssumeRole assumes a role with the credentials of the context's stack. denied says why that is not allowed. An error is a failure of
	// the service.
	AssumeRole(ctx context.Context, account, role, region string) (denied string, err error)
}

type externalResponse struct {
	values map[string]any
	err    error
}

// external looks up an output of a stack that has no state in this bucket, or an export if o names no stack. It returns missing if there is
// no such value.
func (r references) external(ctx context.Context, o intrinsic.StackOutput, missing diag.Diagnostic) (any, error) {
	name := o.Output
	o.Output = ""
	a, requested := r.responses[o]
	if aws := r.Lookups.ExternalStacks; aws != nil && !requested {
		a.values, a.err = r.fetchExternal(ctx, aws, o)
		r.responses[o] = a
	}
	if v, ok := a.values[name]; ok {
		return v, nil
	}
	if r.Lookups.Simulated && r.Lookups.MakeUpMissing {
		if o.Stack == "" {
			return r.facts.makeUp(r.stack, exportPhrase+name), nil
		}
		o.Output = name
		return r.facts.makeUp(r.stack, outputKeyOf(o.Key())), nil
	}
	missing.Next = r.Lookups.adviceForMissing(missing.Next)
	if a.err != nil {
		missing.Detail += "; " + a.err.Error()
	}
	if a.err != nil && o.RoleARN != "" {
		missing.Summary = "the output " + name + " of stack " + o.Stack + " in " + o.Region + " can't be read"
		missing.Next = "Check that the stack exists, that its RoleArn trusts the role that deploys this one, and that it may read the state bucket or describe stacks."
	}
	if r.ReadOnlyRole && isDenied(a.err) {
		missing.Summary = "the value of " + name + " can't be read from another stack"
	}
	return nil, diag.Diagnostics{r.unread(missing, a.err)}
}

// fetchExternal returns all outputs of a stack, or all exports of a region. It tries the state bucket of the role's account, and then
// CloudFormation.
func (r references) fetchExternal(ctx context.Context, aws ExternalStacks, o intrinsic.StackOutput) (map[string]any, error) {
	var unread error
	if o.RoleARN != "" {
		// The role that the CDK creates for such a reference may describe CloudFormation stacks, but may not read any bucket.
		var bucket objectstore.Store
		if bucket, unread = aws.StateBucketOf(ctx, r.stack.Account, o.RoleARN, o.Region, r.States.Prefix()); bucket != nil {
			rec, err := (&state.Store{Objects: bucket, Prefix: r.States.Prefix()}).Look(ctx, o.Stack, o.Region)
			if err == nil {
				return rec.Outputs, nil
			}
			if !state.IsNotFound(err) {
				return nil, err
			}
		}
	}
	switch {
	case r.req.Options.NoCloudFormation:
		return nil, unread
	case o.Stack == "":
		return aws.CloudFormationExports(ctx, r.stack.Account, o.Region)
	}
	values, err := aws.CloudFormationOutputs(ctx, r.stack.Account, o.RoleARN, o.Region, o.Stack)
	return values, cmp.Or(unread, err)
}

var roleARN = lazy.Regexp(`^arn:[a-z-]+:iam::(\d{12}):role/[!-~]+$`)

// accountOf returns the account of the stack whose output is read.
func (r references) accountOf(o intrinsic.StackOutput) (string, error) {
	if o.RoleARN == "" {
		return r.stack.Account, nil
	}
	if m := roleARN().FindStringSubmatch(o.RoleARN); m != nil {
		return m[1], nil
	}
	return "", diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_template",
		Summary: "the RoleArn for the output " + o.Output + " of stack " + o.Stack + " is not the ARN of a role",
		Next:    "Give Fn::GetStackOutput one like arn:aws:iam::ACCOUNT:role/NAME.",
	}}
}

// trustedBy reports whether the producer's state has the role of a reference, and that role trusts the CDK's execution role of the reading
// stack. STS can't decide that, because Slipway never acts as that role. Only the account and region for which the stack was admitted count.
// The role in the manifest does not, because the caller writes the manifest.
func (r references) trustedBy(producer *state.Record, role string) bool {
	entry := roleIn(producer, role)
	return entry != nil && !slices.Contains(entry.UnsettledProperties, cdktrust.Property) &&
		cdktrust.Trusts(entry.Properties[cdktrust.Property], r.stack.Account, r.stack.Region)
}

// roleIn returns the entry of a role in the state of a stack, or nil. The state may be nil.
func roleIn(stack *state.Record, role string) *state.Resource {
	if stack == nil || role == "" {
		return nil
	}
	for _, entry := range stack.Resources {
		if entry.PhysicalID == physical.Last(role) && resourcetype.Of(entry.ResourceType).Access.IsRole {
			return entry
		}
	}
	return nil
}

// rolePropagation is how long STS may deny a role after its stack has created it or changed its trust policy.
const rolePropagation = 30 * time.Second

// whileRolePropagates has the pauses between the attempts to assume such a role. They add up to rolePropagation.
var whileRolePropagates = backoff.Policy{First: time.Second, Max: 8 * time.Second, Attempts: 7}

// assume checks that the stack may assume the role that a reference names. The state bucket may hold the other account's state, and
// the role is what permits the stack to read it. If the producer has the role and has just been deployed, a denial is retried.
func (r references) assume(ctx context.Context, o intrinsic.StackOutput, producer *state.Record) error {
	if o.RoleARN == "" || r.Lookups.Roles == nil {
		return nil
	}
	var denied string
	var err error
	interrupted := whileRolePropagates.Poll(ctx, r.Clock, func() bool {
		denied, err = r.Lookups.Roles.AssumeRole(ctx, r.stack.Account, o.RoleARN, o.Region)
		return denied == "" || roleIn(producer, o.RoleARN) == nil || r.Clock.Now().Sub(time.UnixMilli(producer.LastModified)) >= rolePropagation
	})
	if err := cmp.Or(err, interrupted); err != nil || denied == "" {
		return err
	}
	code := "output_unreadable"
	if r.ReadOnlyRole {
		code = codes.NotChecked
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: code,
		Summary: "the output " + o.Output + " of stack " + o.Stack + " in " + o.Region + " can't be read", Detail: denied,
		Next: "Deploy stack " + o.Stack + " first, with the same state bucket. Its role must trust the CDK's execution role of account " +
			r.stack.Account + " in " + r.stack.Region + ", or allow sts:AssumeRole to the role or user that deploys this stack.",
	}}
}

func isSecret(v any) bool { return secrets.HasMask(v) || secret.HasReference(v) }

func crossAccountSecretError(o intrinsic.StackOutput) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "output_unreadable",
		Summary: "the output " + o.Output + " of stack " + o.Stack + " is derived from a secret, and can't be read with a RoleArn",
		Next:    "Share the secret with this account, and refer to it by its ARN.",
	}}
}

// anchored replaces the names in the dynamic references of a value from another region with ARNs. A plain name would be resolved in the
// reader's region.
func anchored(v any, region string, reader addrs.StackRef) any {
	text, ok := v.(string)
	if !ok || region == "" || partition.Region(region) == partition.Region(reader.Region) {
		return v
	}
	refs, _ := intrinsic.DynamicReferences(text, "") // malformed references are rejected when they are resolved
	var pairs []string
	for _, ref := range refs {
		if strings.HasPrefix(ref.Name, "arn:") {
			continue
		}
		service := "ssm"
		resource := "parameter/" + strings.TrimPrefix(ref.Name, "/")
		if ref.Service == "secretsmanager" {
			service = ref.Service
			resource = "secret:" + ref.Name
		}
		arn := strings.Join([]string{"arn", intrinsic.PartitionOf(region), service, region, reader.Account, resource}, ":")
		pairs = append(pairs, ref.Text, strings.Replace(ref.Text, ref.Service+":"+ref.Name, ref.Service+":"+arn, 1))
	}
	return strings.NewReplacer(pairs...).Replace(text)
}
