package state

import (
	"errors"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const instance = "11111111-2222-4333-8444-555555555555"

// TestNamesAndStackIDsAreThoseOfCdkd checks that generated names and stack IDs equal those that cdkd, another tool that shares the state
// format, derives in format versions 13 and 16.
func TestNamesAndStackIDsAreThoseOfCdkd(t *testing.T) {
	for generation, want := range []string{"6ad26d189ba7", "ae487ba67c54", "d1ac06bc2106"} {
		if got := NameSuffix(instance, "Queue4A7E3555", generation); got != want {
			t.Errorf("generation %d ends in %s, want %s", generation, got, want)
		}
	}
	if got := StackIDEnd(instance); got != "e677e73b-8aa2-4657-a415-fe88442f79aa" {
		t.Errorf("the stack id ends in %s", got)
	}
	if id := NewInstanceID(); !ValidInstanceID(id) || id == NewInstanceID() {
		t.Errorf("%s is no instance id", id)
	}
	for _, id := range []string{"", "11111111-2222-4333-8444-55555555555", "AAAAAAAA-2222-4333-8444-555555555555", "11111111-2222-1333-8444-555555555555", "{" + instance + "}"} {
		if ValidInstanceID(id) {
			t.Errorf("%q passes for an instance id", id)
		}
	}
}

func TestEveryRecreationGetsANewGeneration(t *testing.T) {
	r := &Record{StackInstanceID: instance, RetiredNameGenerations: map[string]int{"Back": 2}}
	taken := &Resource{PhysicalID: "App-Queue4A7E3555-" + NameSuffix(instance, "Queue4A7E3555", 1)}
	for _, c := range []struct {
		id       string
		replaced *Resource
		want     int
	}{
		{"New", nil, 0}, {"Back", nil, 3}, {"New", &Resource{}, 1}, {"New", &Resource{NameGeneration: 1, NameGenerationHigh: 4}, 5},
		{"Queue4A7E3555", taken, 2},
	} {
		if got := r.NextGeneration(c.id, c.replaced); got != c.want {
			t.Errorf("%s after %+v has generation %d, want %d", c.id, c.replaced, got, c.want)
		}
	}
	r.Retire("Back", &Resource{NameGeneration: 1})
	r.Retire("Gone", &Resource{NameGeneration: 1, NameGenerationHigh: 3})
	r.Retire("Never", nil)
	if len(r.RetiredNameGenerations) != 2 || r.RetiredNameGenerations["Back"] != 2 || r.RetiredNameGenerations["Gone"] != 3 {
		t.Errorf("retired: %v", r.RetiredNameGenerations)
	}
}

func TestAnInstanceFileIsReadOrRefused(t *testing.T) {
	for body, want := range map[string]string{
		`{"stackInstanceVersion":1,"stackInstanceId":"` + instance + `"}`:                            "",
		`{"stackInstanceVersion":2,"stackInstanceId":"` + instance + `","stackIdFromInstance":true}`: "",
		`{"stackInstanceVersion":3,"stackInstanceId":"` + instance + `"}`:                            "newer",
		`{"stackInstanceId":"` + instance + `"}`:                                                     "damaged",
		`{"stackInstanceVersion":1,"stackInstanceId":"no"}`:                                          "damaged",
		`{"stackInstance`: "damaged",
	} {
		s, _, _ := newStore(t)
		if _, err := s.Objects.Put(t.Context(), "cdkd/App/eu-west-1/stack-instance.json", []byte(body), objectstore.Condition{}); err != nil {
			t.Fatal(err)
		}
		got, err := s.LoadInstance(t.Context(), "App", "eu-west-1")
		var version *VersionError
		switch {
		case want == "" && (err != nil || got.StackInstanceID != instance):
			t.Errorf("%s: got %+v, %v, want instance ID %s", body, got, err, instance)
		case want == "newer" && !errors.As(err, &version), want == "damaged" && !IsDamaged(err):
			t.Errorf("%s: got %v, want the error for a %s file", body, err, want)
		}
	}
}
