package moves

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
)

func TestAFileIsReadAsPeopleSaveIt(t *testing.T) {
	for name, c := range map[string]struct{ text, problem string }{
		"comments and commas": {text: "\xef\xbb\xbf// Renames\r\n{\"moves\": [{\"from\": \"A/B\", \"to\": \"A~N.C\"},],}"},
		"no moves":            {text: `{}`},
		"an unknown key":      {`{"moves": [{"from": "A/B", "to": "A/C", "why": ""}]}`, "why"},
		"a duplicate key":     {`{"moves": [], "Moves": []}`, "oves"},
		"a missing side":      {`{"moves": [{"from": "A/B"}]}`, `"to" must be`},
		"whole stacks":        {text: `{"version": 2, "moves": [{"from": "A", "to": "B"}, {"from": "*-A", "to": "*-A/Backend"}]}`},
		"a circle":            {text: `{"moves": [{"from": "A/B", "to": "A/C"}, {"from": "A/C/Resource", "to": "A/B"}]}`},
		"one *":               {`{"moves": [{"from": "*/B", "to": "A/C"}]}`, "both stacks"},
		"two * in a name":     {`{"moves": [{"from": "*-*/B", "to": "*-*/C"}]}`, "both stacks"},
		"a later version":     {`{"version": 3, "moves": []}`, "version 3"},
	} {
		if _, err := Parse([]byte(c.text)); (err == nil) != (c.problem == "") || !strings.Contains(fmt.Sprint(err), c.problem) {
			t.Errorf("%s: got %v, want the problem %q", name, err, c.problem)
		}
	}
}

func FuzzAnAddedEntryIsRead(f *testing.F) {
	for _, seed := range []string{`{}`, `null`, `{"moves": null}`, "{\"moves\": [{\"from\": \"A/B\", \"to\": \"A/C\"} // why\n]}"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		entries, err := Parse(body)
		if err != nil || strings.Contains(fmt.Sprint(entries), "X/") {
			return
		}
		Resolve(entries, []Stack{stack("Prod", "A", "C")}, nil).Links()
		more := Entry{"X/Old", "X/New"}
		body, _, err = Add(body, []Entry{more}, func(string) bool { return true })
		if now, _ := Parse(body); err != nil || !slices.Equal(now, append(entries, more)) {
			t.Fatalf("got %v in %s: %v", now, body, err)
		}
	})
}

func TestAddKeepsOneChainForEachResource(t *testing.T) {
	const file = `{"moves": [{"from": "S/A", "to": "S/B"}, {"from": "S/B", "to": "S/C"} /* kept */]}`
	for name, c := range map[string]struct {
		add         Entry
		inApp, want string
	}{
		"a known move":               {Entry{"S/A", "S/C"}, "S/C", "[S/A to S/B S/B to S/C]"},
		"a revert":                   {Entry{"S/C", "S/B"}, "S/B", "[S/A to S/B S/C to S/B]"},
		"a revert of the chain":      {Entry{"S/C", "S/A"}, "S/A", "[S/B to S/C S/C to S/A]"},
		"an environment that lags":   {Entry{"S/A", "S/D"}, "S/D", "[S/A to S/B S/B to S/C S/C to S/D]"},
		"a second use of an address": {Entry{"S/A", "S/D"}, "S/C S/D", "[S/A to S/B S/B to S/C S/A to S/D]"},
	} {
		body, _, err := Add([]byte(file), []Entry{c.add}, func(address string) bool { return strings.Contains(c.inApp, address) })
		entries, _ := Parse(body)
		if err != nil || fmt.Sprint(entries) != c.want {
			t.Errorf("%s: got %s (%v), want %s", name, body, err, c.want)
		}
		if !strings.Contains(string(body), "/* kept */") && name != "a revert" {
			t.Errorf("%s: the comment is gone: %s", name, body)
		}
	}
}

func TestAddAfterAStackWasWrapped(t *testing.T) {
	const file = `{"moves": [{"from": "S", "to": "S/W"}]}`
	for name, c := range map[string]struct {
		add         Entry
		inApp, want string
	}{
		"the stack moves with its wrapper": {Entry{"S", "T"}, "T/W", "[S to T]"},
		"an environment lacks the wrapper": {Entry{"S", "T/V"}, "T/V", "[S/W to T/V]"},
	} {
		_, added, err := Add([]byte(file), []Entry{c.add}, func(address string) bool { return strings.HasPrefix(c.inApp, address) })
		if err != nil || fmt.Sprint(added) != c.want {
			t.Errorf("%s: got %v (%v), want %s", name, added, err, c.want)
		}
	}
}

// The logical IDs are those that the CDK has written for examples/shop.
func TestAPathFindsItsLogicalIDWithoutMetadata(t *testing.T) {
	x := NewIndex([]Resource{
		{Stack: "Data", LogicalID: "OrdersA9B65338"},
		{Stack: "Data~TablesNestedStackTablesNestedStackResource7FF045E1", LogicalID: "OrdersA9B65338"},
		{Stack: "Data", LogicalID: "Plain"},
		{Stack: "Data", LogicalID: "Pinned", Path: "Data/Files/Resource"},
	}, "")
	for path, want := range map[string]string{
		"Orders": "Data.OrdersA9B65338", "Tables/Orders": "Data~TablesNestedStackTablesNestedStackResource7FF045E1.OrdersA9B65338",
		"Plain": "Data.Plain", "Files": "Data.Pinned", "Other/Orders": ".",
	} {
		if got, _ := x.Find(Address{Stack: "Data", Path: path}); got.String() != want {
			t.Errorf("%s finds %s, want %s", path, got, want)
		}
	}
}

// stack returns a stack with the default name, and with resources at some paths.
func stack(stage, name string, resources ...string) Stack {
	s := Stack{Path: strings.TrimPrefix(stage+"/"+name, "/"), Stage: stage}
	s.StackRef = addrs.StackRef{Account: "1", Region: "r", Name: defaultName(s.Path)}
	for _, id := range resources {
		s.Resources = append(s.Resources, Resource{Stack: s.Name, LogicalID: uniqueid.Of(strings.Split(id, "/")), Path: s.Path + "/" + id})
	}
	return s
}

func TestLinksStayWithinTheirStageAccountAndRegion(t *testing.T) {
	far := stack("", "Far", "B")
	far.Region = "other"
	variant := stack("", "New")
	variant.Name = "New-dev"
	variant.Resources = []Resource{{Stack: "New-dev", LogicalID: "B"}}
	stages := []Stack{stack("Dev", "S", "B"), stack("Prod", "S", "B")}
	for name, c := range map[string]struct {
		app     []Stack
		entries []Entry
		want    string
	}{
		"each Stage":         {stages, []Entry{{"S/A", "S/B"}}, "Dev-S/A>Dev-S.B Prod-S/A>Prod-S.B"},
		"across Stages":      {stages, []Entry{{"Dev/S/A", "Prod/S/B"}, {"Dev-S.A", "Prod-S.B"}}, ""},
		"across regions":     {[]Stack{stack("", "S"), far}, []Entry{{"S/A", "Far/B"}}, ""},
		"a reversed chain":   {stages[:1], []Entry{{"S/X", "S/B"}, {"S.A", "S/X"}}, "Dev-S/X>Dev-S.B Dev-S.A>Dev-S.B"},
		"a relative source":  {stages[:1], []Entry{{"Old/A", "S/B"}}, "Dev-Old/A>Dev-S.B(stage)"},
		"an exact source":    {stages, []Entry{{"Prod-Old/A", "Prod-S/B"}}, "Prod-Old/A>Prod-S.B(exactly)"},
		"without a Stage":    {[]Stack{stack("", "New", "B")}, []Entry{{"Old/A", "New/B"}}, "Old/A>New.B(exactly)"},
		"in another variant": {[]Stack{variant}, []Entry{{"Old/A", "New/B"}}, "Old/A>New-dev.B(path)"},
	} {
		var got []string
		for _, l := range Resolve(c.entries, c.app, []addrs.StackRef{{Account: "1", Region: "r", Name: "Old"}}).Links() {
			got = append(got, strings.TrimSuffix(fmt.Sprintf("%s>%s(%s)", l.From, l.To, l.Left), "()"))
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAWriterNamesAStackOutsideTheAppExactlyUnlessItIsInTheGroup(t *testing.T) {
	app := []Stack{stack("Prod", "New", "B")}
	to := app[0].Resources[0]
	from := Resource{Stack: "Prod-Old", LogicalID: "A", Path: "Prod/Old/A"}
	for want, group := range map[string][]addrs.StackRef{"[Old/A to New/B Prod-Old/A to Prod-New/B]": nil, "[Old/A to New/B]": {{Name: "Prod-Old"}}} {
		if got, err := NewWriter(app, group).Spell(Pair{from, to}.Closest(), "Prod/Old"); err != nil || fmt.Sprint(got) != want {
			t.Errorf("got %v (%v), want %s", got, err, want)
		}
	}
	if got, err := NewWriter(app, nil).Spell(Pair{Resource{Stack: "Old", LogicalID: "A", Path: "Old/A"}, to}.Closest(), "Old"); err == nil {
		t.Errorf("a move into a Stage has the entries %v, want an error", got)
	}
}

func TestWhichNamesTheCDKDerives(t *testing.T) {
	for path, want := range map[string]bool{
		"Worker/SqsEventSource:ShopJobs8E5D4B6A": true, "SchedulerRoleForTarget-e66661/DefaultPolicy": true, "Shop-facade": false,
	} {
		if got := HasDerivedName(Address{Stack: "Shop", Path: path}, "Shop"); got != want {
			t.Errorf("%s: got %t, want %t", path, got, want)
		}
	}
}
