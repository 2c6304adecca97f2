package driftrecord

import (
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

type world struct {
	*testing.T
	Store
}

func stack(name string) addrs.StackRef {
	return addrs.StackRef{Account: "111122223333", Region: "eu-west-1", Name: name}
}

func queues(idsAndNames ...string) map[string]*state.Resource {
	entries := map[string]*state.Resource{}
	for pair := range slices.Chunk(idsAndNames, 2) {
		entries[pair[0]] = &state.Resource{ResourceType: "AWS::SQS::Queue", PhysicalID: pair[1]}
	}
	return entries
}

// newWorld has the stack Data, whose queue Jobs has drifted. So has the queue Mail of its nested stack.
func newWorld(t *testing.T) world {
	w := world{t, Store{States: stackstate.New(&state.Store{Objects: &memory.Objects{}}, nil)}}
	found := func(in, id, name string) []Finding {
		return []Finding{{Address: Address{in, id}, Type: "AWS::SQS::Queue", PhysicalID: name, Properties: []string{"Tags"}}}
	}

	w.check("first",
		Reading{Stack: stack("Data"), Entries: ofData(), Compared: map[string][]string{"Jobs": nil}, Found: found("Data", "Jobs", "jobs")},
		Reading{Stack: stack("Data~N"), Entries: queues("Mail", "mail"), Compared: map[string][]string{"Mail": nil}, Found: found("Data~N", "Mail", "mail")},
	)
	return w
}

func ofData() map[string]*state.Resource {
	return queues("Jobs", "jobs", "Other", "other", "N", "nested")
}

func (w world) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w world) check(run string, readings ...Reading) {
	w.must(w.Checked(w.Context(), run, time.Unix(1, 0), readings))
}

// known lists the findings of all stacks. A question mark follows one that may still differ.
func (w world) known() string {
	all, err := w.All(w.Context())
	w.must(err)

	var words []string
	for _, record := range all {
		for _, f := range record.Findings {
			word := f.Stack + "." + f.LogicalID
			if f.Written {
				word += "?"
			}
			words = append(words, word)
		}
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

func TestWhatChangesTheKnownDrift(t *testing.T) {
	const both = "Data.Jobs Data~N.Mail"
	data := stack("Data")
	jobs := map[string]bool{"Jobs": true}
	checks := func(r Reading) func(world) {
		r.Stack = data
		r.Entries = ofData()
		return func(w world) { w.check("second", r) }
	}
	writes := func(changed Writes) func(world) {
		changed.Stack = data
		return func(w world) { w.must(w.Wrote(w.Context(), changed)) }
	}
	saves := func(states ...Saved) func(world) {
		return func(w world) { w.must(w.Rearranged(w.Context(), states)) }
	}

	for name, c := range map[string]struct {
		change func(world)
		want   string
	}{
		"a read without a difference":      {checks(Reading{Compared: map[string][]string{"Jobs": nil}}), "Data~N.Mail"},
		"a read of another resource":       {checks(Reading{Compared: map[string][]string{"Other": nil}, Unread: []string{"Jobs"}}), both},
		"a read without the drifted value": {checks(Reading{Compared: map[string][]string{"Jobs": {"Tags"}}}), both},
		"an update":                        {writes(Writes{Entries: ofData(), Written: jobs}), "Data.Jobs? Data~N.Mail"},
		"a delete":                         {writes(Writes{Entries: queues("N", "nested"), Written: jobs}), "Data~N.Mail"},
		"the delete of a nested stack":     {writes(Writes{Entries: queues("Jobs", "jobs")}), "Data.Jobs"},
		"a replacement":                    {writes(Writes{Entries: queues("Jobs", "new", "N", "nested"), Written: jobs}), "Data~N.Mail"},
		"a rename":                         {saves(Saved{data, queues("Tasks", "jobs", "N", "nested")}), "Data.Tasks Data~N.Mail"},
		"a removal from the state":         {saves(Saved{data, queues("N", "nested")}), "Data~N.Mail"},
		"the removal of a state":           {saves(Saved{Stack: data}), ""},
		"a move to another stack":          {saves(Saved{data, queues("N", "nested")}, Saved{stack("Web"), queues("In", "jobs")}), "Data~N.Mail Web.In"},
		"a move out of a nested stack":     {saves(Saved{Stack: stack("Data~N")}, Saved{data, queues("Jobs", "jobs", "Mail", "mail")}), "Data.Jobs Data.Mail"},
		"a replacement that can roll back": {
			writes(Writes{
				Entries: queues("Jobs", "new", "N", "nested"), Written: jobs, Cleanup: []state.OldHalf{{LogicalID: "Jobs", Resource: ofData()["Jobs"]}},
			}),
			"Data.Jobs? Data~N.Mail",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			for range 2 { // Each change is idempotent.
				c.change(w)
				if got := w.known(); got != c.want {
					t.Fatalf("the findings are %q, want %q", got, c.want)
				}
			}
		})
	}
}

func TestACheckThatReadsNothingChangesNothing(t *testing.T) {
	w := newWorld(t)
	before, err := w.Of(t.Context(), stack("Data"))
	w.must(err)

	w.check("second", Reading{Stack: stack("Data"), Entries: ofData(), Unread: []string{"Jobs", "Other"}})

	after, err := w.Of(t.Context(), stack("Data"))
	w.must(err)
	if !reflect.DeepEqual(before, after) {
		t.Errorf("the record is %+v, want %+v", after, before)
	}
}
