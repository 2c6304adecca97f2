package state_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/state"
)

func TestTheImportersOfAStackAreMatchedConcurrently(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const region = "eu-west-1"
		s := &state.Store{Objects: &memory.Objects{}}
		for i := range 30 {
			rec := &state.Record{
				StackName: fmt.Sprint("S", i), Region: region, Resources: map[string]*state.Resource{},
				Imports: []state.Import{{SourceStack: "Base", SourceRegion: region, ExportName: "queue"}},
			}
			if _, err := s.Save(t.Context(), rec, ""); err != nil {
				t.Fatal(err)
			}
		}
		scope := state.Scope{Match: func(_ context.Context, ref state.Ref) (bool, error) {
			time.Sleep(time.Second)
			return ref.Stack != "S7", nil
		}}

		began := time.Now()
		found, _, err := s.FindImportersIn(t.Context(), scope, "Base", region, nil)
		if err != nil {
			t.Fatal(err)
		}
		if len(found) != 29 {
			t.Errorf("found %d importers, want 29", len(found))
		}
		if took := time.Since(began); took != time.Second {
			t.Errorf("the search took %s, want the time of one match", took)
		}
	})
}
