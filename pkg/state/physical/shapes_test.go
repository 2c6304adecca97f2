package physical

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// conformance has the providers' conformance cases, and the forms of the IDs that they have returned.
const conformance = "../../providers/conformance"

func readJSON(t *testing.T, into any, path ...string) {
	t.Helper()
	body, err := os.ReadFile(filepath.Join(append([]string{conformance}, path...)...))
	if err == nil {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// A migration knows a resource only by its properties and by CloudFormation's physical ID, which is its Ref.
func TestEachResourceOfAProviderIsFoundAgainByItsRef(t *testing.T) {
	var shapes map[string]map[string]struct {
		ID  string
		Ref any
	}
	readJSON(t, &shapes, "shapes.json")
	otherARN := regexp.MustCompile(`^\{(\w+)\.Arn\}`)
	for name, byEmulator := range shapes {
		var c struct {
			Type       string
			Properties object
		}
		readJSON(t, &c, "testdata", name+".json")
		words := []string{"{region}", "eu-west-1", "{account}", "1", "{hex}", "{random}"}
		for property, value := range c.Properties {
			call, _ := value.(object)
			text := cmp.Or(Text(value), "{"+cmp.Or(Text(call["Ref"]), property)+"}")
			c.Properties[property] = text
			words = append(words, "{"+property+"}", text)
		}
		filled := func(text string) string {
			return otherARN.ReplaceAllString(strings.NewReplacer(words...).Replace(text), "arn:aws:service:eu-west-1:1:other/$1")
		}
		d := described(strings.TrimPrefix(c.Type, "AWS::"), c.Properties)
		for emulator, shape := range byEmulator {
			id := filled(shape.ID)
			ref := filled(strings.ReplaceAll(Text(shape.Ref), "{id}", shape.ID))
			if ref != id && d.Derived() == "" && !slices.Contains(d.Guesses(ref, "sdk"), id) && !d.Means(id, ref) {
				t.Errorf("%s on %s: the Ref %s leads to %q, want %s", name, emulator, ref, d.Guesses(ref, "sdk"), id)
			}
		}
	}
}
