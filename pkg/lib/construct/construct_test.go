package construct

import (
	"strings"
	"testing"
	"testing/fstest"
	"unicode/utf8"
)

func TestTheSourceIsTheInnermostLineOfTheApp(t *testing.T) {
	for want, trace := range map[string][]string{
		"/app/lib/shop.ts:3":     {"...new Queue2 in aws-cdk-lib...", "new Shop (/app/lib/shop.ts:3:1)", "<anonymous> (/app/bin/app.ts:5:1)"},
		"/app/old.js:7":          {"new Queue (/app/node_modules/aws-cdk-lib/queue.js:1:90)", "    at /app/old.js:7:2"},
		`C:\my (new) app\a.ts:9`: {`new A (C:\my (new) app\a.ts:9:11)`},
		"/app/a.mjs:2":           {"run (node:internal/main:1:1)", "file:///app/a.mjs:2:1"},
		"/app/app.py:14":         {"Kernel.create (/tmp/x/lib/program.js:5:1)", "create (/v/site-packages/jsii/k.py:3)", "__init__ (/app/app.py:14)"},
		"":                       {"...aws-cdk-lib...", "(no user code in 10 frames, use --stack-trace-limit to capture more)", "!!DESTRUCTIVE_CHANGES: WILL_DESTROY"},
	} {
		if got := SourceOf(trace); got != want {
			t.Errorf("%q: %q, want %q", trace, got, want)
		}
	}
}

func TestALabelOmitsFillerSegments(t *testing.T) {
	for path, want := range map[string]string{
		"": "Id", "Shop": "Id", "Shop/Jobs/Resource": "Jobs", "Shop/Resource": "Resource", "Shop/A/Fill/Resource/Default": "A/Fill",
		"Shop/A/In.NestedStack/In.NestedStackResource": "A/In",
	} {
		if got := NewOrigin(path, "").Label("Id"); got != want {
			t.Errorf("%q: %q, want %q", path, got, want)
		}
	}
	if long := NewOrigin(strings.Repeat("€", 9000), "").ConstructPath; len(long) > longest+3 || !utf8.ValidString(long) {
		t.Errorf("a long path is kept as %q", long)
	}
}

func TestASourceIsFoundInAnotherCheckout(t *testing.T) {
	checkout := fstest.MapFS{"lib/shop.ts": {}, "shop.ts": {}}
	for source, want := range map[string]string{"/ci/lib/shop.ts:3": "lib/shop.ts:3", `C:\ci\lib\shop.ts:3`: "lib/shop.ts:3", "/ci/gone.ts:1": "/ci/gone.ts:1", "": ""} {
		if got := NewOrigin("", source).SourceIn(checkout); got != want {
			t.Errorf("%q: %q, want %q", source, got, want)
		}
	}
}

func TestANestedStackMayHaveTheLogicalIDsOfItsParent(t *testing.T) {
	tree := NewTree([]Note{
		{"/Shop/Jobs/Resource", "Jobs", "a.ts:1"}, {"/Shop/In/Jobs/Resource", "Jobs", ""}, {"/Shop/In", "", "a.ts:2"},
		{"/Shop/In.NestedStack/In.NestedStackResource", "In", "a.ts:2"},
	})
	got := [3]Origin{tree.Of("Jobs"), tree.In("In").Of("Jobs"), tree.In("None").In("None").Of("Jobs")}
	if want := [3]Origin{{"Shop/Jobs/Resource", "a.ts:1"}, {"Shop/In/Jobs/Resource", "a.ts:2"}}; got != want {
		t.Errorf("%v, want %v", got, want)
	}
}

func TestANoteUnderALogicalIDIsNotAPath(t *testing.T) {
	tree := NewTree([]Note{{Path: "/Shop/Jobs/Resource", LogicalID: "Jobs1"}, {Path: "Jobs1", LogicalID: "Jobs1"}, {Path: "Gone", LogicalID: "Gone"}})
	if jobs, gone := tree.Of("Jobs1").ConstructPath, tree.Of("Gone").ConstructPath; jobs != "Shop/Jobs/Resource" || gone != "" {
		t.Errorf("the paths are %q and %q", jobs, gone)
	}
}

func TestAResourceWithoutASourceHasThatOfItsConstruct(t *testing.T) {
	tree := NewTree([]Note{
		{"/Shop", "", "app.ts:9"}, {"/Shop/Resource", "Own", "shop.ts:2"}, {"/Shop/Vpc/Public1/Subnet", "Subnet", ""},
		{"/Shop/Vpc/Resource", "Vpc", "shop.ts:5"}, {"/Shop/Other/Resource", "Other", ""},
	})
	for id, want := range map[string]string{"Subnet": "shop.ts:5", "Other": "app.ts:9"} {
		if got := tree.Of(id).Source; got != want {
			t.Errorf("the source of %s is %q, want %q", id, got, want)
		}
	}
}
