package assetstore

import (
	"cmp"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/asset"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
)

// DefaultQualifier is the qualifier that the CDK puts into the names of asset storage unless an app sets another.
const DefaultQualifier = "hnb659fds"

// CDKNames returns the storage that CDK apps publish to by default. An empty qualifier means DefaultQualifier.
func CDKNames(qualifier, account, region string) Storage {
	return named("cdk-"+cmp.Or(qualifier, DefaultQualifier), account, region)
}

// OwnNames returns the names of the asset bucket and repository that `slipway bootstrap --assets` creates. The bootstrap command of cdkd,
// another CDK deploy tool, uses the same names.
func OwnNames(account, region string) Storage { return named("cdkd", account, region) }

// OnboardedQualifier is the CDK qualifier in the names of the asset storage that `slipway onboard` creates in other accounts, such as
// "cdk-slipway-assets-ACCOUNT-REGION". These names match IAM policies that were written for the CDK's storage. `cdk gc` does not find this
// storage, because no bootstrap stack refers to it.
const OnboardedQualifier = "slipway"

// OnboardedNames returns the names of Slipway's own asset storage in an account that does not own the state bucket. `slipway onboard`
// creates this storage.
func OnboardedNames(account, region string) Storage {
	return CDKNames(OnboardedQualifier, account, region)
}

func named(prefix, account, region string) Storage {
	end := "assets-" + account + "-" + region
	return Storage{Bucket: prefix + "-" + end, Repository: prefix + "-container-" + end}
}

// Targets returns the bucket and the repository of the storage, which is in the given account and region.
func (s Storage) Targets(account, region string) []asset.Target {
	return []asset.Target{{Account: account, Region: region, Bucket: s.Bucket}, {Account: account, Region: region, Repository: s.Repository}}
}

// HowToCreate returns a sentence that tells the user how to create a missing asset bucket or repository. Set redirected if the deploy would
// publish to Slipway's own asset storage instead of the CDK's. That is true of a deploy with --direct into the account that owns the state
// bucket.
func HowToCreate(t asset.Target, redirected bool) diag.Text {
	is := func(s Storage) bool { return t.Bucket == s.Bucket || t.Repository == s.Repository }
	qualifier, _, _ := strings.Cut(strings.TrimPrefix(cmp.Or(t.Bucket, t.Repository), "cdk-"), "-")
	cdk := is(CDKNames(qualifier, t.Account, t.Region))
	switch {
	case cdk && redirected, is(OwnNames(t.Account, t.Region)):
		return diag.Say("Run ", diag.Slipway("bootstrap").Flags("--direct", "--assets").Option("--region", t.Region), " to create asset storage.")
	case !cdk:
		return diag.Say("Create the ", t.String(), ", or deploy the stack that creates it first. The app's stack synthesizer chooses this name.")
	}

	onboard := diag.Slipway("onboard").Flags("--assets-only").Option("--region", t.Region)
	if qualifier != DefaultQualifier {
		onboard = onboard.Option("--qualifier", qualifier)
	}
	return diag.Say("Run ", onboard, " with credentials of account ", t.Account, ". It creates the same asset storage as cdk bootstrap.")
}
