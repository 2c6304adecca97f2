package e2e

import (
	"maps"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
)

const ownTag = `"Tags":[{"Key":"scan:own","Value":"a"}]`

// ignoring adds a list of ignored tags to a template.
func ignoring(list, template string) string {
	return `{"Metadata":{"slipway:ignoreTags":` + list + `},` + template[1:]
}

// setTags adds tags to the list in a live model.
func setTags(live object, tags map[string]string) {
	all := sdk.TagsOf(live["Tags"])
	maps.Copy(all, tags)
	live["Tags"] = sdk.TagModel(all)
}

// tagByHand adds tags to the resource It of a stack. It returns the tags that the resource had before.
func (k deployedProject) tagByHand(stack string, tags map[string]string) (before map[string]string) {
	k.Helper()
	k.withDirectAccess(func(p *local.Plane, _ *state.Record) error {
		rec, _, err := p.States().Load(k.Context(), stack, localRegion)
		if err != nil {
			return err
		}

		r := rec.Resources["It"]
		service, _, _ := p.Engine.Providers.For(r.ResourceType, provider.Route(r.ProvisionedBy), nil)
		return changeLive(k.Context(), service, r, func(live object) {
			before = sdk.TagsOf(live["Tags"])
			setTags(live, tags)
		})
	})
	return before
}

func TestDriftSkipsIgnoredTags(t *testing.T) {
	plain := templateOfIt("AWS::SQS::Queue", ownTag)
	k := deployedProject{newInProcess(t, plain)}
	const deploy = "deploy --yes --app @ --tags scan:stack=a"
	k.expectRun(deploy, command.ExitDone)
	k.tagByHand("App", map[string]string{"scan:at": "1", "LastScanned": "1"})
	k.expectRun("drift", command.ExitFailed, "Tags.scan:at")

	k.write("App.json", ignoring(`["LastScanned","scan:*"]`, plain))
	k.expectRun("diff --fail --app @ --tags scan:stack=a", command.ExitFailed, "ignored tags of the stack: (none) → LastScanned, scan:*")
	k.expectRun(deploy+" --dry-run", command.ExitDone)
	k.expectRun("drift --app @", command.ExitFailed, "Tags.scan:at")
	k.expectRun(deploy, command.ExitDone)
	k.expectRun("drift", command.ExitDone, "1 in sync, 2 tags ignored")
	k.expectRun("drift --verbose", command.ExitDone, "Ignored tags:\n    It  AWS::SQS::Queue  LastScanned, scan:at")
	k.expectRun("drift --json", command.ExitDone, `"ignoredTags": 2`, `"LastScanned"`)
	k.expectRun(deploy+" --on-drift fail", command.ExitDone, "2 tags ignored")

	k.tagByHand("App", map[string]string{"scan:own": "b", "scan:stack": "b"})
	k.expectRun("drift", command.ExitFailed, "Tags.scan:own", "Tags.scan:stack", "2 tags ignored")
	k.expectRun("drift --accept --yes", command.ExitDone, "1 accepted")

	k.write("App.json", plain)
	k.expectRun(deploy, command.ExitDone)
	k.expectRun("drift", command.ExitFailed, "Tags.scan:at\n      + \"1\"")
}

func TestARevertKeepsIgnoredTags(t *testing.T) {
	const (
		byDrift      = "drift --revert --yes"
		byDeploy     = "deploy --yes --app @ --on-drift revert"
		cloudControl = " --cloud-control all"
	)
	for _, c := range []struct{ name, route, command, value string }{
		{"by drift", "", byDrift, "a"},
		{"by drift through Cloud Control", cloudControl, byDrift, "a"},
		{"by a deploy", "", byDeploy, "a"},
		{"by a deploy through Cloud Control", cloudControl, byDeploy + cloudControl, "a"},
		// The sandbox's stand-in for the SDK providers replaces all tags whenever the app changes one.
		{"by a deploy that changes the tags", cloudControl, byDeploy + cloudControl, "new"},
	} {
		t.Run(c.name, func(t *testing.T) {
			app := ignoring(`["scan:*"]`, templateOfIt("AWS::SQS::Queue", ownTag))
			k := deployedProject{newInProcess(t, app)}
			k.expectRun("deploy --yes --app @"+c.route, command.ExitDone)
			k.tagByHand("App", map[string]string{"scan:at": "1", "scan:own": "b", "by": "hand"})
			k.write("App.json", strings.Replace(app, `"a"`, `"`+c.value+`"`, 1))

			if said := k.expectRun(c.command, command.ExitDone); strings.Contains(said, "scan:at") {
				t.Errorf("the revert shows the ignored tag:\n%s", said)
			}
			k.expectRun("drift", command.ExitDone, "1 in sync, 1 tag ignored")
			want := map[string]string{"scan:at": "1", "scan:own": c.value}
			if got := k.tagByHand("App", nil); !maps.Equal(got, want) {
				t.Errorf("the tags are %v, want %v", got, want)
			}
		})
	}
}

func TestIgnoredTagsDoNotHideWhatAPlanOverwrites(t *testing.T) {
	k := newDeployedProject(t, ignoring(`["scan:*"]`, templateOfIt("AWS::SQS::Queue", ownTag)))
	k.tagByHand("App", map[string]string{"scan:at": "1"})
	k.write("App.json", ignoring(`["scan:*"]`, templateOfIt("AWS::SQS::Queue", `"Tags":[{"Key":"scan:at","Value":"mine"}]`)))
	k.expectRun("diff --app @", command.ExitDone, "changed outside Slipway")
	k.expectRun("diff --app @ --on-drift fail", command.ExitDone, "changed outside Slipway")
}

func TestASavedPlanSavesTheListOfIgnoredTags(t *testing.T) {
	plain := templateOfIt("AWS::SQS::Queue", ownTag)
	k := newDeployedProject(t, plain)
	k.tagByHand("App", map[string]string{"scan:at": "1"})
	k.write("App.json", ignoring(`["scan:*"]`, plain))

	file := filepath.Join(k.dir, "plan.json")
	k.expectRun("plan --app @ -o "+file, command.ExitDone)
	k.expectRun("drift", command.ExitFailed, "1 modified")
	k.expectRun("deploy --plan "+file, command.ExitDone)
	k.expectRun("drift", command.ExitDone, "1 tag ignored")
}

// writeFamily writes a stack and its nested stack, each with a list of ignored tags. more has further resources of the parent.
func (k deployedProject) writeFamily(outer, inner, more string) {
	k.write("inner.json", ignoring(inner, templateOfIt("AWS::SQS::Queue", ownTag)))
	url := strings.Trim(inner, `[]"`) + ".json\"}" // The CDK's URL has a hash of the template.
	k.write("App.json", ignoring(outer, `{"Resources":{`+strings.Replace(innerStack, `inner.json"}}`, url+"}", 1)+more+`}}`))
}

func TestANestedStackIgnoresTheTagsOfBothLists(t *testing.T) {
	k := deployedProject{newInProcess(t, "")}
	k.writeFamily(`[]`, `["b"]`, "")
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.tagByHand("App~Inner", map[string]string{"a": "1", "b": "1"})
	k.expectRun("drift", command.ExitFailed, "Tags.a", "1 tag ignored")

	k.writeFamily(`["a"]`, `["b"]`, "")
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.expectRun("drift", command.ExitDone, "2 tags ignored")
	k.expectRun("deploy --yes --app @ --on-drift fail", command.ExitDone, "2 tags ignored")

	k.writeFamily(`["a"]`, `["c"]`, "")
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.expectRun("drift", command.ExitFailed, "Tags.b", "1 tag ignored")
}

func TestARollbackKeepsTheEarlierListsOfIgnoredTags(t *testing.T) {
	for _, flag := range []string{"", " --no-rollback"} {
		t.Run("deploy"+flag, func(t *testing.T) {
			k := deployedProject{newInProcess(t, "")}
			k.writeFamily(`["a"]`, `["b"]`, "")
			k.expectRun("deploy --yes --app @", command.ExitDone)
			k.tagByHand("App~Inner", map[string]string{"a": "1", "b": "1"})

			k.writeFamily(`["c"]`, `["d"]`, strings.Replace(failing, `"It"`, `"Inner"`, 1))
			k.expectRun("deploy --yes --app @"+flag, command.ExitFailed, "Inner")
			if flag != "" {
				k.expectRun("rollback App --yes", command.ExitDone)
			}
			k.expectRun("drift", command.ExitDone, "2 tags ignored")
		})
	}
}

func TestBadMetadataIsRefusedBeforeAnyChange(t *testing.T) {
	plain := templateOfIt("AWS::SQS::Queue", ownTag)
	for says, template := range map[string]string{
		"is not a list of tag keys":          ignoring(`"LastScanned"`, plain),
		"item 2 is an object":                ignoring(`["a",{"Ref":"AWS::Region"}]`, plain),
		"item 1 is empty":                    ignoring(`[""]`, plain),
		"unknown key slipway:ignoreTag":      strings.Replace(ignoring(`["a"]`, plain), "ignoreTags", "ignoreTag", 1),
		"can't be set for a single resource": strings.Replace(plain, `"Type"`, `"Metadata":{"slipway:ignoreTags":["a"]},"Type"`, 1),
	} {
		t.Run(says, func(t *testing.T) {
			k := deployedProject{newInProcess(t, template)}
			k.expectRun("diff --app @", command.ExitFailed, says)

			k.write("inner.json", template)
			k.write("App.json", `{"Resources":{`+plainQueue+","+innerStack+`}}`)
			k.expectRun("deploy --yes --app @", command.ExitFailed, says)
			k.expectRun("drift", command.ExitFailed, "no stack has been deployed")
		})
	}
}

func TestADeployKeepsTheTagThatItBeginsToIgnore(t *testing.T) {
	plain := templateOfIt("AWS::SQS::Queue", ownTag)
	k := deployedProject{newInProcess(t, plain)}
	k.expectRun("deploy --yes --app @", command.ExitDone)
	k.tagByHand("App", map[string]string{"scan:at": "1"})

	k.write("App.json", ignoring(`["scan:*"]`, plain))
	k.expectRun("deploy --yes --app @ --on-drift revert", command.ExitDone)

	if tags := k.tagByHand("App", nil); tags["scan:at"] != "1" {
		t.Errorf("the queue has the tags %v, want scan:at among them", tags)
	}
}
