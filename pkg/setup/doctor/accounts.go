package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials/stscreds"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/setup/bootstrap"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// otherAccount is an AWS account, other than the caller's, that the control plane deploys to. Such an account is known from the ARN of a
// role in the admission policy (the file that says who may deploy what).
type otherAccount struct {
	id    string
	roles []admission.Role
	// regions lists the regions in which the account has stacks, plus any literal region names in the admission rules for that account.
	regions []string
}

// otherAccountsOf returns the accounts that contain the admission policy's roles, in the policy's order. It omits the caller's own
// account.
func (x *checkRun) otherAccountsOf(policy admission.Policy, stacks []deployedStack) []*otherAccount {
	var all []*otherAccount
	byID := map[string]*otherAccount{}
	for _, rule := range policy.Rules {
		for _, role := range rule.Roles {
			id := accountOf(role.ARN)
			if id == x.account {
				continue
			}
			a := byID[id]
			if a == nil {
				a = &otherAccount{id: id}
				byID[id] = a
				all = append(all, a)
			}
			if !slices.ContainsFunc(a.roles, func(have admission.Role) bool { return have.ARN == role.ARN }) {
				a.roles = append(a.roles, role)
			}
			a.regions = append(a.regions, slices.DeleteFunc(slices.Clone(rule.Regions), func(r string) bool { return strings.ContainsAny(r, `*?[\`) })...)
		}
	}
	for _, s := range stacks {
		if a := byID[s.account]; a != nil {
			a.regions = append(a.regions, s.Region)
		}
	}
	for _, a := range all {
		if a.regions = slices.Compact(slices.Sorted(slices.Values(a.regions))); len(a.regions) == 0 {
			a.regions = []string{x.Config.Region}
		}
	}
	return all
}

// otherAccounts checks each other account that has a role in the admission policy, as far as the caller's credentials allow.
func (x *checkRun) otherAccounts(ctx context.Context, policy admission.Policy, stacks []deployedStack, planner []iampolicy.Document) {
	checkEach(x, x.otherAccountsOf(policy, stacks), func(x *checkRun, a *otherAccount) {
		name := "account " + a.id
		var inside *aws.Config
		for _, role := range a.roles {
			if !x.planeMayAssume(name, role.ARN, planner) {
				continue
			}
			cfg, err := x.assume(ctx, role)
			if err != nil {
				x.addCheck(name, finding.Unknown, role.ARN+" could not be checked, because "+whyNotAssumed(err)+". Whether it exists, trusts the control plane "+
					"and has enough permissions is not known", otherAccountAdvice(role.ARN))
				continue
			}
			inside = &cfg
			x.addCheck(name, finding.OK, role.ARN+" exists, and your credentials can assume it", "")
			x.checkRoleInItsAccount(ctx, name, cfg, role.ARN, a.regions[0], resourcesUnder(policy, stacks, role.ARN))
		}
		for _, region := range a.regions {
			x.otherStorage(ctx, name+": "+assetStorage, inside, a.id, region)
		}
	})
}

// otherAccountAdvice tells the user how to check a role in another account, for when the caller's credentials are not enough to check it.
func otherAccountAdvice(role string) diag.Text {
	_, name, _ := strings.Cut(role, ":role/")
	return diag.Say("If slipway onboard created the role, run ", diag.Slipway("onboard").Flags("--dry-run").Option("--role-name", name),
		" with credentials of account ", accountOf(role), ".")
}

func whyNotAssumed(err error) string {
	if awscall.Code(err) == "AccessDenied" {
		return "your credentials can't assume it, which is expected for a role that trusts only the control plane"
	}
	return "assuming it failed: " + err.Error()
}

// assume returns a configuration with the role's credentials.
func (x *checkRun) assume(ctx context.Context, role admission.Role) (aws.Config, error) {
	cfg := x.Config.Copy()
	cfg.Credentials = aws.NewCredentialsCache(stscreds.NewAssumeRoleProvider(sts.NewFromConfig(x.Config), role.ARN, func(o *stscreds.AssumeRoleOptions) {
		o.RoleSessionName = "slipway-doctor"
		if role.ExternalID != "" {
			o.ExternalID = &role.ExternalID
		}
	}))
	_, err := cfg.Credentials.Retrieve(ctx)
	return cfg, err
}

// planeMayAssume reports whether the control plane's own IAM permissions allow it to assume a role. If they don't, it adds a failed check.
// The planner parameter has the IAM policies of the planner Lambda function. If it is empty, the result is true.
func (x *checkRun) planeMayAssume(name, role string, planner []iampolicy.Document) bool {
	if len(planner) == 0 {
		return true
	}
	d, err := iampolicy.Evaluate(iampolicy.Call{Action: "sts:AssumeRole", Resource: role}, planner...)
	if err != nil || d.Allowed {
		return true
	}
	x.addCheck(name, finding.Failed, "the control plane may not assume "+role+", because its parameter ExecutionRoleNames does not match that name",
		"Use a role whose name matches, or run ", x.parameterCommand("ExecutionRoleNames=PATTERN"), ".")
	return false
}

// plannerPolicies returns the inline IAM policies of the control plane's planner Lambda function, or nil if they are not known. It reads
// them from the state of the control plane's stack, not from IAM.
func (x *checkRun) plannerPolicies(ctx context.Context, states *state.Store) []iampolicy.Document {
	rec, _, err := states.Load(ctx, bootstrap.StackName(x.Plane), x.Config.Region)
	if err != nil || rec.Resources["PlannerRole"] == nil {
		return nil // the error is not reported here, because the drift check reads the same state and reports it
	}
	var documents []iampolicy.Document
	policies, _ := rec.Resources["PlannerRole"].Properties["Policies"].([]any)
	for _, p := range policies {
		policy, _ := p.(map[string]any)
		text, err := json.Marshal(policy["PolicyDocument"])
		d, invalid := iampolicy.Parse(text)
		if errors.Join(err, invalid) != nil {
			return nil
		}
		documents = append(documents, d)
	}
	return documents
}

// otherStorage checks the asset storage of another account in one region. The "inside" parameter holds credentials for that account. If it
// is nil, the only possible check is whether the bucket exists.
func (x *checkRun) otherStorage(ctx context.Context, name string, inside *aws.Config, account, region string) {
	targets := assetstore.CDKNames(x.Qualifier, account, region).Targets(account, region)
	if inside != nil {
		checker := accounts.NewAssetStorage(&accounts.Accounts{Base: *inside, Own: account}, false)
		if own := assetstore.OnboardedNames(account, region).Targets(account, region); !x.cdkStorageOnly && checker.CheckTarget(ctx, own[0]) == nil {
			x.storage(ctx, name, checker, own, false)
			return
		}
		x.storage(ctx, name, checker, targets, false)
		x.sharedStorage(ctx, name, *inside, account, region)
		return
	}
	// S3 reveals to any caller whether a bucket exists, so this request can use the caller's own credentials.
	bucket := targets[0]
	repository := targets[1]
	err := accounts.NewAssetStorage(&accounts.Accounts{Base: x.Config, Own: account}, false).CheckTarget(ctx, bucket)
	if missing, ok := errors.AsType[*asset.MissingTargetError](err); ok {
		x.addCheck(name, finding.Warning, "missing "+bucket.String()+", so a deploy that publishes assets there fails", missing.Next)
		return
	}
	x.addCheck(name, finding.Unknown, bucket.String()+" and "+repository.String()+" can't be checked without access to the account",
		"Run ", diag.Slipway("onboard").Flags("--dry-run", "--assets-only").Option("--region", region), " with credentials of account ", account, ".")
}
