package unused

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestTheRequestOfASavedPlanNamesItsStacksAndItsTime(t *testing.T) {
	web := addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "web"}
	body, err := json.Marshal(request.Request{
		Stacks:    []request.Stack{{StackRef: web, AccountPrefix: true}},
		Options:   request.Options{Outline: true},
		Submitted: request.Submitted{CreatedAt: now},
	})
	if err != nil {
		t.Fatal(err)
	}

	d, err := bucket{}.parse("slipway/runs/20261001T000000000Z-0123abcd/request.json", objectstore.Object{Body: body})
	if err != nil {
		t.Fatal(err)
	}

	if want := []addrs.StateAddress{{StackRef: web, AccountPrefix: true}}; !slices.Equal(d.planned, want) {
		t.Errorf("the planned stacks are %+v, want %+v", d.planned, want)
	}
	if !d.written.Equal(now) {
		t.Errorf("the request was written at %s, want %s", d.written, now)
	}
}
