package state

import (
	"errors"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

func TestStoredReturnsEvenDamagedState(t *testing.T) {
	s, _, _ := newStore(t)
	if _, err := s.Stored(t.Context(), "App", "eu-west-1"); !IsNotFound(err) {
		t.Fatalf("Stored without state = %v", err)
	}
	put(t, s, s.StateKey("App", "eu-west-1"), `{"version":`)
	if data, err := s.Stored(t.Context(), "App", "eu-west-1"); err != nil || string(data) != `{"version":` {
		t.Fatalf("Stored = %q, %v", data, err)
	}
}

func TestForgetDeploymentsRemovesARunAndAllEarlierOnes(t *testing.T) {
	for _, c := range []struct {
		name string
		// The stack has runs 1 to 3. newest is the last run to remove.
		newest  int
		noIndex bool
	}{
		{name: "a run before the first", newest: 0},
		{name: "the first run", newest: 1},
		{name: "the second run", newest: 2},
		{name: "the last run", newest: 3},
		{name: "the second run of a stack without an index", newest: 2, noIndex: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, _, _ := newStore(t)
			var want []string
			for i := 1; i <= 3; i++ {
				run := write(t, s, i)
				if i > c.newest {
					want = append(want, run.RunID)
				}
			}
			if c.noIndex {
				if err := s.deleteFile(t.Context(), "App", "eu-west-1", layout.DeploymentIndex); err != nil {
					t.Fatal(err)
				}
			}
			_, newest := sampleRun(c.newest)
			for range 2 {
				if err := s.ForgetDeployments(t.Context(), "App", "eu-west-1", newest.RunID); err != nil {
					t.Fatal(err)
				}
				stored, err := s.DeploymentIDs(t.Context(), "App", "eu-west-1")
				if err != nil {
					t.Fatal(err)
				}
				wantEqual(t, "the runs with events", want, stored)
				x, etag, err := s.LoadDeployments(t.Context(), "App", "eu-west-1")
				if err != nil {
					t.Fatal(err)
				}
				var indexed []string
				for _, run := range slices.Backward(x.Runs) {
					indexed = append(indexed, run.RunID)
				}
				wantEqual(t, "the runs in the index", want, indexed)
				wantEqual(t, "whether the index is missing", c.noIndex, etag == "")
			}
		})
	}
}

func TestForgetDeploymentsDoesNotOverwriteARunThatClosesMeanwhile(t *testing.T) {
	s, f, clk := newStore(t)
	first := write(t, s, 1)
	f.hooks = map[int]func(){f.writes + 1: func() { write(t, &Store{Objects: f.Store, Clock: clk}, 2) }}
	if err := s.ForgetDeployments(t.Context(), "App", "eu-west-1", first.RunID); !errors.Is(err, ErrModified) {
		t.Fatalf("ForgetDeployments = %v", err)
	}
	if x, _, err := s.LoadDeployments(t.Context(), "App", "eu-west-1"); err != nil || len(x.Runs) != 2 {
		t.Fatalf("LoadDeployments = %+v, %v", x, err)
	}
	if _, err := s.LoadDeploymentEvents(t.Context(), "App", "eu-west-1", first.RunID); err != nil {
		t.Fatalf("the index lists a run without events: %v", err)
	}
}
