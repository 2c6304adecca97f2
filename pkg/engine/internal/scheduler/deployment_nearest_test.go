package scheduler

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestADependencyMeansTheNearestOtherStackOfThatName(t *testing.T) {
	in := func(account, region string) *request.Stack {
		return &request.Stack{StackRef: addrs.StackRef{Account: account, Region: region, Name: "Data"}}
	}
	ireland := in("111111111111", "eu-west-1")
	ohio := in("111111111111", "us-east-2")
	foreign := in("222222222222", "eu-west-1")
	app := addrs.StackRef{Account: ireland.Account, Region: ireland.Region, Name: "App"}
	for from, want := range map[addrs.StackRef][]string{
		app: {ireland.ID()}, ireland.StackRef: {ohio.ID()}, foreign.StackRef: {ireland.ID(), ohio.ID()},
	} {
		if got := nearest("Data", []*request.Stack{ireland, ohio, foreign}, from); !slices.Equal(got, want) {
			t.Errorf("%v depends on %v, want %v", from, got, want)
		}
	}
}
