package main

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
)

func TestTheDescriptorNamesTheResources(t *testing.T) {
	p := readTemplate(t).Resources["Descriptor"].Properties
	if got := rendered(p["Name"]); got != descriptor.Parameter("[NamePrefix]") {
		t.Errorf("the parameter is called %s", got)
	}
	value := strings.NewReplacer("[RunMachine.Arn]", "arn:aws:states:eu-west-1:111122223333:stateMachine:slipway-run",
		"[AWS::Region]", "eu-west-1", "[AWS::AccountId]", "111122223333", "[AccountConcurrency]", "1000", "[ConcurrencyLimit]", "7").Replace(rendered(p["Value"]))
	d, err := descriptor.Parse([]byte(value))
	if err != nil {
		t.Fatal(err)
	}
	want := descriptor.Descriptor{
		Version: descriptor.Version, Release: version.Read().Release(), StateMachine: "arn:aws:states:eu-west-1:111122223333:stateMachine:slipway-run",
		Table: "[RunLog]", UploadsBucket: "[Uploads]", Region: "eu-west-1", Account: "111122223333", StateBucket: "[StateBucketName]",
		StateBucketRegion: "[StateBucketRegion]", VaultKey: "[Vault.Arn]", Janitor: "[Janitor.Arn]", RolloutStateMachine: "[RolloutMachine.Arn]",
		AssetStorage: "[AssetStorage]", Protocol: descriptor.Protocol, AccountConcurrency: 1000, ConcurrencyLimit: 7, RolePath: "[RolePath]",
	}
	if d != want {
		t.Errorf("the descriptor is %+v, want %+v", d, want)
	}
}
