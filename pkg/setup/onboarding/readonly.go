package onboarding

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/accounts/readonlyrole"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// planeTag is the tag of the read-only role that names the control plane for which it was created. Several control planes and execution
// roles can share the role, and only the removal of that control plane's default execution role deletes it.
const planeTag = "slipway:control-plane"

// ReadOnly has the changes to the read-only role. Each list adds to what the role has, because an error prints such a command for one
// user, and that command must not lock the others out. None in a list first removes what the role has.
type ReadOnly struct {
	// Readers are the ARNs of the principals that may assume the role. A role without readers is deleted.
	Readers []string
	// LogPrefixes are the prefixes of the log groups that the role may read.
	LogPrefixes []string
}

// Requested reports whether any change is requested.
func (r ReadOnly) Requested() bool { return len(r.Readers)+len(r.LogPrefixes) > 0 }

// logPrefix matches the characters of a log group's name
// (https://docs.aws.amazon.com/AmazonCloudWatchLogs/latest/APIReference/API_CreateLogGroup.html).
var logPrefix = lazy.Regexp(`^[\w./#-]{1,512}$`)

// Check returns an error for the first invalid value.
func (r ReadOnly) Check() error {
	for _, reader := range r.Readers {
		if reader != None && !readonlyrole.IsReader(reader) {
			return problem("invalid_usage", fmt.Sprintf("%q is not a valid reader", reader), "the read-only role trusts only named principals, and never a whole account",
				"Give --reader the ARN of an IAM role or user.")
		}
	}
	for _, prefix := range r.LogPrefixes {
		if !logPrefix().MatchString(prefix) {
			return problem("invalid_usage", fmt.Sprintf("%q is not a valid prefix of a log group", prefix), "",
				"Give --log-prefix the beginning of the names, without wildcards, as in /aws/lambda/web-.")
		}
	}
	return nil
}

// changed applies a list of a ReadOnly to the role's current list.
func changed(have, given []string) []string {
	if slices.Contains(given, None) {
		have = nil
	}
	return sorted(without(slices.Concat(have, given), []string{None}))
}

// addReadOnlyRole adds the step for the read-only role. Without a requested change it creates no role, and only brings the policy of an
// existing one up to date.
func (p *Plan) addReadOnlyRole(ctx context.Context, cfg aws.Config, clk clock.Clock, r Request) error {
	c := roleClient{Client: iam.NewFromConfig(cfg), clock: clk, partition: asset.PartitionOf(r.Regions[0]), name: readonlyrole.Name}
	have, err := c.read(ctx)
	requested := r.ReadOnly.Requested()
	switch {
	case awscall.Denied(err) && !requested:
		p.Unchecked = diag.Diagnostics{{
			Severity: diag.Warning, Code: "read_only_role_unchecked", Summary: "role " + c.name + " could not be read, and is left as it is",
			Detail: err.Error(), Next: "If the account has that role, allow iam:GetRole, iam:GetRolePolicy and iam:ListAttachedRolePolicies on it.",
		}}
		return nil
	case err != nil:
		return fmt.Errorf("reading role %s in account %s: %w", c.name, r.Account, err)
	case !requested && (have == nil || !have.ours):
		return nil
	case have != nil && !have.ours:
		return problem("role_conflict", "role "+have.ARN+" was not created by slipway onboard or bootstrap",
			"it does not have the tag "+tagKey+"="+tagValue+", so it is left as it is",
			"Change the role where it is managed. For a stack set, print its template again with --print-template and all readers.")
	case have == nil:
		return p.addNewReadOnlyRole(ctx, c, r)
	}
	step, err := c.changeOfReadOnlyRole(ctx, r, have)
	if err == nil {
		p.Steps = append(p.Steps, step)
	}
	return err
}

func (p *Plan) addNewReadOnlyRole(ctx context.Context, c roleClient, r Request) error {
	readers := changed(nil, r.ReadOnly.Readers)
	prefixes := changed(nil, r.ReadOnly.LogPrefixes)
	if len(readers) == 0 && len(prefixes) > 0 {
		return noReaders()
	}
	if len(readers) == 0 {
		return nil
	}
	// An organization that demands a path, a boundary or tags demands them of both roles.
	like := p.Role
	if like == nil {
		like = c.executionRole(ctx, r)
	}
	want := &Role{
		Base: readonlyrole.Policy(c.partition, r.Account, prefixes), Boundary: boundaryAfter(like.Boundary, r.Boundary),
		Tags: map[string]string{},
	}
	maps.Copy(want.Tags, like.Tags)
	maps.Copy(want.Tags, r.Tags)
	delete(want.Tags, tagKey)
	details := readOnlyDifferences(&Role{}, want, nil, readers)
	want.Tags[planeTag] = r.Plane
	_, likeName, _ := strings.Cut(like.ARN, ":role/")
	likePath, _ := path.Split("/" + likeName)
	name := cmp.Or(r.RolePath, likePath)[1:] + c.name
	p.Steps = append(p.Steps, Step{Action: Create, Type: "role", Name: c.name, Details: details, apply: func(ctx context.Context) error {
		return explainPrincipal(c.create(ctx, name, readonlyrole.Description, readonlyrole.TrustPolicy(readers), want))
	}})
	return c.policiesExist(ctx, []string{want.Boundary})
}

// executionRole returns the execution role that onboarding has created. It returns an empty role if there is none, or if it can't be read.
func (c roleClient) executionRole(ctx context.Context, r Request) *Role {
	c.name = DefaultRoleName(r.Plane)
	if have, err := c.read(ctx); err == nil && have != nil && have.ours {
		return &have.Role
	}
	return &Role{}
}

// changeOfReadOnlyRole returns the step for a read-only role that exists. The role keeps its path and its managed policies.
func (c roleClient) changeOfReadOnlyRole(ctx context.Context, r Request, have *existingRole) (Step, error) {
	step := Step{Action: Keep, Type: "role", Name: c.name}
	var trusted []string
	for _, s := range have.trustPolicy.Statement {
		trusted = append(trusted, principalsOf(s)...)
	}
	readers := trusted
	if len(r.ReadOnly.Readers) > 0 {
		// IAM shows a deleted principal by its unique ID, and rejects a new policy with that ID.
		readers = slices.DeleteFunc(changed(trusted, r.ReadOnly.Readers), func(reader string) bool { return !readonlyrole.IsReader(reader) })
	}
	lastReaderRemoved := len(r.ReadOnly.Readers) > 0 && len(readers) == 0
	ownsRole := have.Tags[planeTag] == r.Plane && path.Base(r.RoleName) == DefaultRoleName(r.Plane)
	switch {
	case r.Destroy && !ownsRole:
		step.Details = []string{"another execution role may need it; " + diag.Slipway("onboard").Option("--reader", "none").String() + " deletes it"}
		return step, nil
	case lastReaderRemoved && len(changed(nil, r.ReadOnly.LogPrefixes)) > 0:
		return step, noReaders()
	case r.Destroy || lastReaderRemoved:
		step.Action = Delete
		step.apply = func(ctx context.Context) error { return c.delete(ctx, have) }
		return step, nil
	}
	isEarlier := samePolicy(have.trustPolicy, readonlyrole.EarlierTrustPolicy(trusted))
	isOurs := isEarlier || samePolicy(have.trustPolicy, readonlyrole.TrustPolicy(trusted))
	// Only a command that names a reader writes the trust policy, so an upgrade needs no further permission.
	allowsTags := isEarlier && len(r.ReadOnly.Readers) > 0
	newTrust := allowsTags || !slices.Equal(readers, trusted)
	if newTrust && !slices.Contains(r.ReadOnly.Readers, None) && !isOurs {
		return step, problem("role_conflict", "the trust policy of role "+have.ARN+" was changed outside Slipway", "replacing it would discard that change",
			"Edit the trust policy in IAM, or replace it by passing --reader none and then every reader.")
	}
	want := have.Role
	want.Base = readonlyrole.Policy(c.partition, r.Account, changed(readonlyrole.LogPrefixes(have.Base), r.ReadOnly.LogPrefixes))
	want.Boundary = boundaryAfter(have.Boundary, r.Boundary)
	want.Tags = maps.Clone(have.Tags)
	maps.Copy(want.Tags, r.Tags)
	step.Details = readOnlyDifferences(&have.Role, &want, trusted, readers)
	if allowsTags {
		step.Details = append(step.Details, "allows its readers sts:TagSession, for sessions with transitive tags")
	}
	if len(step.Details) == 0 {
		return step, nil
	}
	step.Action = Update
	step.apply = func(ctx context.Context) error {
		// The readers change first, so that a reader who is removed never gets the new log groups.
		if newTrust {
			put := func() error { return c.putTrust(ctx, readonlyrole.TrustPolicy(readers)) }
			if err := newRoleRetries.Retry(ctx, c.clock, isUnknownPrincipal, put); err != nil {
				return explainPrincipal(err)
			}
		}
		return c.update(ctx, &have.Role, &want)
	}
	return step, c.policiesExist(ctx, []string{want.Boundary})
}

func noReaders() error {
	return problem("invalid_usage", "no principal could assume the read-only role", "--log-prefix says only what the role may read",
		"Add --reader with the ARN of a role or user.")
}

// readOnlyDifferences describes the changes of the read-only role, with one line for each.
func readOnlyDifferences(have, want *Role, trusted, readers []string) []string {
	lines := listChanges(trusted, readers, "trusts ", "no longer trusts ")
	before := readonlyrole.LogPrefixes(have.Base)
	after := readonlyrole.LogPrefixes(want.Base)
	logs := listChanges(before, after, "may read the log groups that begin with ", "may no longer read the log groups that begin with ")
	if len(have.Base.Statement) == 0 || (len(logs) == 0 && !samePolicy(have.Base, want.Base)) {
		lines = append(lines, "gets an inline policy for context lookups, which denies secrets and objects")
	}
	return slices.Concat(lines, logs, guardrailChanges(have, want))
}

// explainPrincipal adds the usual cause to IAM's error for an unknown principal.
func explainPrincipal(err error) error {
	if isUnknownPrincipal(err) {
		return fmt.Errorf("each reader must exist, and its ARN must include its path, as `aws iam get-role` shows it: %w", err)
	}
	return err
}
