package doctor

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"
	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/accounts"
	"github.com/slipway-cdk/slipway/pkg/accounts/inspection"
	"github.com/slipway-cdk/slipway/pkg/asset/assetstore"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/setup/doctor/finding"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// assetStorage is the name under which the checks in this file are reported.
const assetStorage = "asset storage"

// ownStorage checks the asset bucket and repository in the caller's account and region. If Slipway's own asset storage is configured in the
// state bucket, it checks that storage. It checks the CDK's storage if Slipway's is not configured, or if the control plane does not use
// Slipway's. The objects parameter is the state bucket, or nil if there is none.
func (x *checkRun) ownStorage(ctx context.Context, objects objectstore.Store) {
	region := x.Config.Region
	clients := &accounts.Accounts{Base: x.Config, Own: x.account}
	var own assetstore.Storage
	if objects != nil {
		var err error
		// Find out whether Slipway's own asset storage is configured. The read may be denied, because users of a control plane have no
		// access to the state bucket. Ignore an error if the control plane uses only the CDK's asset storage, because the result is not
		// needed then.
		if own, err = assetstore.Read(ctx, objects, region); err != nil && !x.cdkStorageOnly {
			x.addCheck(assetStorage, finding.Unknown, "the storage that the state bucket names is not known: "+err.Error(), "")
			return
		}
	}
	if own != (assetstore.Storage{}) {
		x.judgeTargets(assetStorage, clients.InspectTargets(ctx, own.Targets(x.account, region)), true)
		if !x.cdkStorageOnly {
			return
		}
	}
	x.judgeStorage(assetStorage, x.account, clients.InspectStorage(ctx, x.account, region, inspection.Request{Qualifier: x.Qualifier}), !x.cdkStorageOnly)
}

// judgeStorage checks that asset storage exists. It warns if that belongs to a CDK bootstrap stack. `cdk gc` would delete Slipway's assets
// there, because no CloudFormation stack uses them.
func (x *checkRun) judgeStorage(name, account string, found inspection.Storage, redirected bool) {
	x.judgeTargets(name, found.Targets, redirected)
	if !found.Bootstrapped && found.Unread == "" {
		return
	}

	region := found.Region
	var commands []diag.Text
	if account != x.account {
		commands = append(commands, diag.Say(diag.Slipway("onboard").Flags("--assets-only").Option("--region", region), " with credentials of that account"))
	}
	if x.cdkStorageOnly {
		commands = append(commands, diag.Say(x.parameterCommand("AssetStorage=slipway"), " for the control plane"))
	}
	if len(commands) == 0 {
		commands = append(commands, diag.Say(diag.Slipway("bootstrap").Flags("--direct", "--assets").Option("--region", region)))
	}
	next := diag.Say("Don't run `cdk gc` in account ", account, " in ", region, ". Or run ", diag.Join(" and ", commands...), ", and deploy each stack again.")

	bucket := assetstore.CDKNames(x.Qualifier, account, region).Bucket
	if found.Unread != "" {
		x.addCheck(name, finding.Unknown, "`cdk gc` may delete Slipway's assets from bucket "+bucket+"; "+found.Unread, next)
		return
	}
	x.addCheck(name, finding.Warning, "`cdk gc` would delete Slipway's assets from bucket "+bucket+" and its repository, because it only keeps those of CloudFormation stacks", next)
}

// keptStorage warns of the stacks that keep the asset storage of cdk bootstrap, in one line for each account and region. ofPlane is true
// if a control plane uses the state bucket.
func (x *checkRun) keptStorage(ctx context.Context, objects objectstore.Store, ofPlane bool) {
	states := stackstate.New(&state.Store{Objects: objects, Prefix: x.Bucket.Prefix, Account: x.account}, nil)
	stacks, err := states.List(ctx)
	stacks = slices.DeleteFunc(stacks, func(s addrs.StateAddress) bool { return s.Name != state.OutermostStack(s.Name) })
	keeps := make([]bool, len(stacks))
	var reading errgroup.Group
	reading.SetLimit(concurrentReads)
	for i, s := range stacks {
		reading.Go(func() (err error) {
			keeps[i], err = stackstate.ReadCDKStorage(ctx, states, s.StackRef)
			return err
		})
	}
	if err := cmp.Or(err, reading.Wait()); err != nil {
		x.addCheck(assetStorage, finding.Unknown, "the stacks that keep the storage of cdk bootstrap can't be listed: "+err.Error(), "")
	}
	byPlace := map[addrs.StackRef][]addrs.StackRef{}
	for i, s := range stacks {
		if keeps[i] {
			place := addrs.StackRef{Account: s.Account, Region: s.Region}
			byPlace[place] = append(byPlace[place], s.StackRef)
		}
	}
	var flags []string
	if !ofPlane {
		flags = append(flags, "--direct")
	}
	for _, place := range slices.SortedFunc(maps.Keys(byPlace), stackgroup.Compare) {
		warning := tasks.WarningOfCDKStorage(byPlace[place], flags...)
		x.checks = append(x.checks, finding.Check{Name: assetStorage, Verdict: finding.Warning, Detail: warning.Plain, Advised: warning.Advised})
	}
}

// judgeTargets reports which asset buckets and repositories exist. Missing storage is only a warning, because stacks without assets don't
// need it.
func (x *checkRun) judgeTargets(name string, targets []inspection.Target, redirected bool) {
	var exist, missing []string
	var next diag.Text
	for _, t := range targets {
		switch {
		case t.Missing:
			missing, next = append(missing, t.String()), assetstore.HowToCreate(t.Target, redirected)
		case t.Unread != "":
			x.addCheck(name, finding.Unknown, t.String()+" could not be checked: "+t.Unread, "")
		default:
			exist = append(exist, t.String())
		}
	}
	if len(exist) > 0 {
		x.addCheck(name, finding.OK, "found "+strings.Join(exist, " and "), "")
	}
	if len(missing) > 0 {
		x.addCheck(name, finding.Warning, "missing "+strings.Join(missing, " and ")+", so a deploy that publishes assets there fails", next)
	}
}

// publishing reports any permissions that a role is missing for publishing files and images to the CDK's storage.
func (x *checkRun) publishing(name, role string, g iampolicy.Grants, region string) {
	account := accountOf(role)
	var lacks []string
	for _, call := range onboarding.PublishCalls(partition(role), account, region, assetstore.CDKNames(x.Qualifier, account, region)) {
		// Errors are ignored here, because x.checkGrants reports policies that can't be evaluated.
		if reach, _, err := g.Reaches(call); err == nil && reach == iampolicy.Denied {
			lacks = append(lacks, call.Action)
		}
	}
	if len(lacks) > 0 {
		x.addCheck(name, finding.Warning, role+" can't publish every kind of asset in "+region+": it lacks "+strings.Join(lacks, ", "),
			"Allow these actions in a policy of the role, and in its permissions boundary if it has one.")
	}
}

// accountOf returns the account of an ARN, or "" for any other text.
func accountOf(text string) string {
	parsed, _ := arn.Parse(text)
	return parsed.AccountID
}
