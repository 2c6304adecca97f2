// Package planfile reads and checks the file that `slipway plan -o` writes. The file has the plan as it was shown, and digests of the
// plan's inputs. It contains no template and no secret: a deploy plans again, and proceeds only if it gets the same plan.
package planfile

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/plancheck"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Version is the format version of the files that this release writes.
const Version = 1

// File is a plan that is saved for a later deploy.
type File struct {
	// Version is the version of this format.
	Version int `json:"version"`
	// CreatedAt is when the plan was created.
	CreatedAt time.Time `json:"createdAt"`
	// Account and Region are the defaults for stacks that specify no account or region.
	Account string `json:"account"`
	Region  string `json:"region"`
	// OnlyAccount is the value of --account when the plan was created. It overrides Account for stacks that specify no account.
	OnlyAccount string `json:"onlyAccount,omitempty"`
	// Simulated is true if the plan is for simulated AWS.
	Simulated bool `json:"simulated,omitempty"`
	// Assembly is the directory of the cloud assembly.
	Assembly string `json:"assembly"`
	// Stacks are the artifact IDs of the stacks to deploy.
	Stacks []string `json:"stacks"`
	// Options holds the flags to use when the plan is deployed.
	Options request.Options `json:"options"`
	// Parameters has the values of the parameters that are not NoEcho, by artifact ID and name.
	Parameters map[string]map[string]string `json:"parameters,omitempty"`
	// Plan has the changes of every stack, and digests of the inputs that they were computed from.
	Plan []plan.StackView `json:"plan"`
	// Digest is a checksum of Plan, which shows whether somebody has edited it. The files of release 0.11.0 and earlier have none.
	Digest string `json:"digest,omitempty"`
}

const planAgain = "Nothing was changed. Repeat the command that saved the plan, and review the new plan."

// Read reads and validates a plan file. The error is diag.Diagnostics.
func Read(ctx context.Context, path string) (File, error) {
	var f File
	body, err := input.FileOrPipe(ctx, path, limits.Document)
	if err == nil {
		body, err = input.JSON(body)
	}
	if err == nil {
		err = format.Document{Member: "version", Newest: Version}.Decode(path, body, &struct{}{})
	}
	if err == nil {
		err = input.DecodeKnown(body, &f) // An unknown key might be an option that affects the deploy, so it is an error.
	}
	if err == nil && (len(f.Stacks) == 0 || len(f.Plan) == 0 || slices.ContainsFunc(f.Plan, func(v plan.StackView) bool { return v.Outline == nil })) {
		err = errors.New("it lacks stacks, plan, or the outline of a stack")
	}
	if err != nil {
		return f, diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_plan_file", Summary: path + " can't be read as a plan", Detail: err.Error(),
		}}.WithNext(diag.Slipway("plan").Option("-o", "FILE"), " writes one.")
	}
	return f, f.checkUnedited(path, body)
}

// CheckTarget returns an error if the plan was created for another account or region. It also returns an error if the plan is for
// simulated AWS and the target is real, or vice versa.
func (f File) CheckTarget(account, region string, simulated bool) error {
	place := func(account, region string, simulated bool) string {
		if simulated {
			account += " of the simulated AWS"
		}
		return "account " + account + " in " + region
	}
	was := place(f.Account, f.Region, f.Simulated)
	is := place(account, region, simulated)
	if was == is {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "wrong_environment", Stack: f.Plan[0].Stack, Summary: "the plan is for " + was, Detail: "this command works in " + is,
		Next: "Use the credentials and the --region that the plan was created with, or create a new plan.",
	}}
}

// CheckAccount returns an error if the plan has a stack outside the given account. If account is "", nothing is checked.
func (f File) CheckAccount(account string) error {
	for _, v := range f.Plan {
		if account != "" && v.Account != account {
			return diag.Diagnostics{{
				Severity: diag.Error, Code: "wrong_environment", Stack: v.Stack, Summary: "the plan has stack " + v.Stack + " in account " + v.Account,
				Detail: "this command is limited to account " + account,
				Next:   "Leave out --account and SLIPWAY_ACCOUNT, or create a new plan for that account.",
			}}
		}
	}
	return nil
}

// CheckFresh returns an error if the changes or the inputs of the current plan differ from those of the saved plan. The error has the first
// cause of each stack. Stacks with the same cause share one diagnostic.
func (f File) CheckFresh(now []plan.StackView) error {
	var diags diag.Diagnostics
	positions := map[plancheck.Difference]int{}
	others := map[int][]string{}
	names := plan.StackSet(f.Plan)
	found := plancheck.Beyond(plancheck.Approval{Stacks: plancheck.Stacks(f.Plan)}, plancheck.Stacks(now), plancheck.Saved)
	for i, d := range found {
		if i > 0 && (d.Kind == plancheck.DroppedStack || d.Stack == found[i-1].Stack) {
			continue
		}

		cause := d
		cause.Stack.Name = ""
		if d.Kind != plancheck.AddedStack { // Only that cause names the account and the region.
			cause.Stack = addrs.StackRef{}
		}
		if same, reported := positions[cause]; reported && d.LogicalID == "" {
			others[same] = append(others[same], names.Label(d.Stack))
			continue
		}

		positions[cause] = len(diags)
		diags = append(diags, diag.Diagnostic{
			Severity: diag.Error, Code: codes.StalePlan, Stack: d.Stack.Name, Account: names.Account(d.Stack), LogicalID: d.LogicalID,
			Summary: "the plan is stale", Detail: whyStale(d), Next: planAgain,
		})
	}

	for i, stacks := range others {
		diags[i].Detail += "; the same is true of " + texts.FirstFew(stacks, namedStacks)
	}
	return diags.Err()
}

// namedStacks limits the stacks that the error of a stale plan names.
const namedStacks = 20

func whyStale(d plancheck.Difference) string {
	switch d.Kind {
	case plancheck.AddedStack:
		return "it does not have this stack of account " + d.Stack.Account + " in " + d.Stack.Region
	case plancheck.DroppedStack:
		return "the stack would not be deployed"
	case plancheck.OtherState:
		return "the stack's state has changed since the plan was created"
	case plancheck.OtherTemplate:
		return "the stack has another template, or other tags or settings"
	case plancheck.OtherParameters:
		return "the parameters have other values; those of NoEcho parameters are not in a plan, and have to be given again"
	case plancheck.OtherOutsideValue:
		return "an export, output or SSM parameter that the stack reads has another value"
	case plancheck.FurtherRisk:
		return plancheck.WhyRiskIsNew
	case plancheck.UnshownRisk:
		return "it does not show that " + d.LogicalID + " " + d.Risk
	}
	return fmt.Sprintf("its action is %s, and the plan says %s", d.Now, d.Approved)
}
