package task

import (
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/lock"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestTheLocksOfOutermostStacksAreReleasedLast(t *testing.T) {
	stack := func(name string) addrs.StateAddress { return addrs.StateAddress{StackRef: addrs.StackRef{Name: name}} }

	got := releaseOrder([]addrs.StateAddress{stack("Api"), stack("Web"), lock.Owners, stack("Web~Kid")})

	want := [][]addrs.StateAddress{{lock.Owners}, {stack("Web~Kid")}, {stack("Api"), stack("Web")}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the order is %v, want %v", got, want)
	}
}
