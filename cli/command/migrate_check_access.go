//go:build !localonly

package command

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/cli/internal/locate"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/executionrole"
	"github.com/slipway-cdk/slipway/pkg/app/synth"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// This file chooses the accounts, the regions and the credentials of `slipway migrate --check`.

// checkStacks runs migrate --check. served has a warning for each of the accounts that another account's control plane serves.
func checkStacks(ctx context.Context, streams *views.Streams, g GlobalFlags, patterns []string) (checked []tasks.CheckedStack, served diag.Diagnostics, _ error) {
	clients, err := ownClients(ctx, g, onlyReads)
	if err != nil {
		return nil, nil, err
	}
	clients.TagsOptional = true

	home := addrs.StackRef{Name: "check", Account: cmp.Or(g.Account, synth.RoleAccount(g.RoleARN), clients.Own), Region: clients.Base.Region}
	places, err := patternsByPlace(locate.Scope{Account: g.Account}, home, patterns)
	if err != nil {
		return nil, nil, err
	}

	for _, place := range slices.SortedFunc(maps.Keys(places), stackgroup.Compare) {
		in := request.Stack{StackRef: place, StackSubmitted: request.StackSubmitted{CDKStorage: g.CDKStorage}}
		if in.Role, err = roleOfCheck(ctx, streams, clients, in, places[place][0]); err != nil {
			return nil, nil, err
		}
		found, err := runChecks(ctx, clients, in, places[place], func(stack string) { streams.Working("Checking " + stack) })
		if err != nil {
			return nil, nil, err
		}
		checked = append(checked, found...)

		// The check goes on if the role can't be read.
		if by, _ := executionrole.ServedBy(actingForCheck(ctx, in), clients.Config(in.Account, in.Region), g.Plane); by != nil {
			served = append(served, by.Diagnostic(diag.Warning))
		}
	}
	return checked, slices.CompactFunc(served, diag.Diagnostic.Equal), nil
}

// patternsByPlace sorts the names and globs of CloudFormation stacks by the accounts and regions of their addresses.
func patternsByPlace(scope locate.Scope, home addrs.StackRef, patterns []string) (map[addrs.StackRef][]string, error) {
	if len(patterns) == 0 {
		patterns = []string{"*"}
	}

	places := map[addrs.StackRef][]string{}
	for _, pattern := range patterns {
		if arn.IsARN(pattern) {
			pattern = cfn.Name(pattern)
		}
		a := addrs.ParseStack(pattern)
		place := addrs.StackRef{Name: home.Name, Account: cmp.Or(a.Account, home.Account), Region: cmp.Or(a.Region, home.Region)}
		if _, err := scope.Narrowed(pattern, place); err != nil {
			return nil, err
		}
		// The CDK joins the parts of a stack's path with hyphens.
		places[place] = append(places[place], strings.ReplaceAll(a.Name, "/", "-")+a.Nested)
	}
	return places, nil
}

func isStackGlob(pattern string) bool { return strings.ContainsAny(pattern, "*?[") }

func actingForCheck(ctx context.Context, in request.Stack) context.Context {
	return in.Acting(ctx, run.NewRunID(clock.Real{}.Now()))
}

// roleOfCheck returns the role under which the stacks of a pattern are checked, or nil for the user's own credentials or profile.
// Many users of the CDK may only assume the roles of cdk bootstrap, whose lookup role has ReadOnlyAccess.
func roleOfCheck(ctx context.Context, streams *views.Streams, clients *accounts.Accounts, in request.Stack, pattern string) (*acting.Role, error) {
	if role := clients.Roles[in.Account]; role != "" {
		return &acting.Role{ARN: role}, nil
	}

	var probe cloudformation.DescribeStacksInput
	if !isStackGlob(pattern) {
		probe.StackName = &pattern
	}
	_, denial := cloudformation.NewFromConfig(clients.Config(in.Account, in.Region)).DescribeStacks(actingForCheck(ctx, in), &probe)
	if !awscall.Denied(denial) {
		return nil, nil // The check reports any other error.
	}

	qualifier, err := projectQualifier()
	if err != nil {
		return nil, err
	}
	role := fmt.Sprintf("arn:%s:iam::%s:role/cdk-%s-lookup-role-%[2]s-%[4]s",
		partition.Of(in.Region).Name, in.Account, cmp.Or(qualifier, assetstore.DefaultQualifier), in.Region)
	assume := &sts.AssumeRoleInput{RoleArn: &role, RoleSessionName: new("slipway-check")}
	if _, err := sts.NewFromConfig(clients.Base).AssumeRole(ctx, assume); err == nil {
		streams.Notice("Using the CDK's lookup role %s, because your own credentials can't read the stacks.", role)
		return &acting.Role{ARN: role}, nil
	}

	d := diag.Diagnostic{
		Severity: diag.Error, Code: codes.AccessDenied, Summary: "the check needs credentials that can read account " + in.Account,
		Detail: "it runs on this machine, and you may neither call cloudformation:DescribeStacks there nor assume " + role,
		Next:   "Pass --profile or --role-arn for a role of that account with ReadOnlyAccess. A caller of a control plane can use --dry-run in place of --check.",
	}
	if in.Account != clients.Own || isStackGlob(pattern) {
		return nil, diag.Diagnostics{d}
	}

	// This stack gets the verdict incomplete, and the others may be readable.
	d.Severity = diag.Warning
	streams.Diagnostics(diag.Diagnostics{d})
	return nil, nil
}
