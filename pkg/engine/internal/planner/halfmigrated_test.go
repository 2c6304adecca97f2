package planner

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Web and Api read Data, which reads Net.
func TestWhichStacksStayWithCloudFormation(t *testing.T) {
	const all = "Net Data Api Web"
	ref := func(name string) addrs.StackRef { return addrs.StackRef{Name: name} }
	links := []assembly.Link{{Reader: ref("Data"), Source: ref("Net")}, {Reader: ref("Api"), Source: ref("Data")}, {Reader: ref("Web"), Source: ref("Data")}}
	for name, c := range map[string]struct{ cloudFormation, slipway, selected, want string }{
		"a complete second app":      {all, "", all, ""},
		"the rest of a second app":   {all, "Net Data", all, ""},
		"a migrated reader":          {"Net Data Api", "Web", all, "Net Data Api"},
		"a new reader":               {"Net Data Api", "", "Net Data Web", "Net Data"},
		"a reader that is not named": {"Net Data Api", "Web", "Net", "Net"},
		"a copy of only the reader":  {all, "", "Web", "Web"},
		"a migrated source":          {"Api Web", "Net Data", all, "Api Web"},
	} {
		of := map[addrs.StackRef]managers{}
		duplicates := map[addrs.StackRef]bool{}
		for s := range strings.FieldsSeq(all) {
			of[ref(s)] = managers{slipway: strings.Contains(c.slipway, s), cloudFormation: strings.Contains(c.cloudFormation, s), checked: true}
			duplicates[ref(s)] = of[ref(s)].onlyCloudFormation() && strings.Contains(c.selected, s)
		}
		stays := mustStay(links, of, duplicates)
		for s := range strings.FieldsSeq(c.selected) {
			if stays[ref(s)] != strings.Contains(c.want, s) {
				t.Errorf("%s: %v stay, want %q", name, stays, c.want)
			}
		}
	}
}
