package state

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
)

func TestRetainedResourcesAccumulateWithoutDuplicates(t *testing.T) {
	objects := &memory.Objects{}
	s := &Store{Objects: objects}
	for _, id := range []string{"first", "second", "first"} {
		if err := s.KeepRetained(t.Context(), "App", "eu-west-1", []Retained{{ResourceType: "T", PhysicalID: id}}); err != nil {
			t.Fatal(err)
		}
	}
	if got := objects.Bodies("")["cdkd/App/eu-west-1/retained.json"]; strings.Count(got, "first") != 1 || strings.Count(got, "second") != 1 {
		t.Errorf("got %v, want first and second once each", got)
	}
}
