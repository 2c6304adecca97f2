package valuediff

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/plan/diff"
)

func TestTheRowOfAKeptSettingSaysSo(t *testing.T) {
	entries := Of([]diff.PropertyChange{{Path: "MultiAZ", Old: true, Kept: true}}, Options{})

	if got, want := entries[0].Summary, "true → (kept)"; got != want {
		t.Errorf("the row reads %q, want %q", got, want)
	}
}
