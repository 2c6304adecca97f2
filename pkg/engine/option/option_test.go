package option

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestEachFieldOfOptionsHasOneRow(t *testing.T) {
	rows := map[string]int{}
	for _, o := range Table {
		rows[o.Key]++
		if !o.field(&request.Options{}).IsValid() {
			t.Errorf("the table has a row for %q, which is not a key of request.Options", o.Key)
		}
	}
	for field := range reflect.TypeFor[request.Options]().Fields() {
		if key, _, _ := strings.Cut(field.Tag.Get("json"), ","); rows[key] != 1 {
			t.Errorf("request.Options.%s has %d rows in the table, want one", field.Name, rows[key])
		}
	}
}

func TestEachOptionIsEitherGuardedOrHarmless(t *testing.T) {
	for _, o := range Table {
		if (o.Guard == "") == (o.Harmless == "") {
			t.Errorf("a caller can set %s: guard it in the admission policy, or say why it is harmless", o.Key)
		}
	}
}

func TestARequestNeedsTheGuardsOfTheOptionsThatItUses(t *testing.T) {
	for name, c := range map[string]struct {
		options request.Options
		want    []string
	}{
		"harmless options":    {request.Options{Concurrency: 3, SkipAssets: true}, nil},
		"empty lists":         {request.Options{Recreate: []string{}, RecreateVia: map[string]provider.Route{}}, nil},
		"a switch and a text": {request.Options{Replace: true, StateAccount: "111122223333"}, []string{"replace", "stateAccount"}},
		"a shared guard":      {request.Options{Recreate: []string{"Queue"}}, []string{"recreateVia"}},
	} {
		var got []string
		for guard, needed := range Guarded(c.options) {
			if needed {
				got = append(got, guard)
			}
		}
		slices.Sort(got)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: the request needs %q, want %q", name, got, c.want)
		}
	}
}

// Flows are stored, so a step's options keep their names.
func TestTheOptionsOfAStep(t *testing.T) {
	all := `allowChange allowHandlerChange buildImages cloudControl cloudFormation concurrency disableValidation forceStatefulRecreation group
		importExistingResources moves noCfnFallback noPreviousParameters noRollback onDrift policies prune recreate recreateVia relaxVpcRoutes
		removeDeletionProtection removeProtection replace requireApproval resendReferences resourceTimeouts
		skipAssets skipFinalSnapshot stackConcurrency stackNameTag tags wait waitForLock`
	oneTime := `allowChange forceStatefulRecreation group importExistingResources moves noPreviousParameters noRollback onDrift prune recreate recreateVia
		removeDeletionProtection removeProtection replace requireApproval resourceTimeouts skipFinalSnapshot waitForLock`
	if got := StepNames(); !slices.Equal(got, strings.Fields(all)) {
		t.Errorf("a step may have %q, want %s", got, all)
	}
	if got := OneTimeStepNames(); !slices.Equal(got, strings.Fields(oneTime)) {
		t.Errorf("a revert leaves out %q, want %s", got, oneTime)
	}
}

func TestDiffTakesEveryOptionThatChangesAPlan(t *testing.T) {
	for _, o := range Table {
		for _, f := range o.FlagsOf("deploy") {
			if o.ChangesPlan && !slices.ContainsFunc(o.FlagsOf("diff"), func(own Flag) bool { return own.Name == f.Name }) {
				t.Errorf("--%s changes the plan of a deploy, but diff does not take it", f.Name)
			}
		}
	}
}
