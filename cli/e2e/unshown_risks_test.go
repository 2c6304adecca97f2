package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

const unshownRisk = "a risk that was not in the plan"

// meddled is a mode in which something happens between a plan and its deploy.
type meddled struct {
	plane.Plane
	meanwhile func()
}

func (m meddled) Submit(ctx context.Context, asm *assembly.Assembly, stacks []*assembly.Stack, sub run.Submission) (string, error) {
	if sub.Command == runlog.CommandDeploy {
		m.meanwhile()
	}
	return m.Plane.Submit(ctx, asm, stacks, sub)
}

// changingValue returns a world in which the SSM parameter /value changes after each plan.
func (w groupWorld) changingValue(value string) groupWorld {
	other := w
	other.open = func(context.Context, command.GlobalFlags) (plane.Plane, error) {
		return meddled{keptOpen{w.plane}, func() { w.putValue(value) }}, nil
	}
	return other
}

// wantProperty checks that the sandbox has a resource of a type whose properties contain a text.
func (w groupWorld) wantProperty(typeName, text string) {
	w.Helper()
	list, err := w.plane.Capabilities().Simulation.List(w.Context(), sandbox.Filter{Type: typeName})
	if err != nil {
		w.Fatal(err)
	}
	live := fmt.Sprint(collections.Map(list, func(r sandbox.Resource) any { return r.Properties }))
	if !strings.Contains(live, text) {
		w.Fatalf("the live properties are %s, want %s in them", live, text)
	}
}

// deployedWith returns a world that has deployed the first value of an edit.
func deployedWith(t *testing.T, f valueForm, e valueEdit) groupWorld {
	w := newGroupWorld(t)
	w.synthValue(f, e, e.from)
	w.expect(0, deployAll)
	return w
}

func TestARunRefusesARiskThatItsPlanLacked(t *testing.T) {
	t.Parallel()
	for name, e := range riskyEdits {
		t.Run(name, func(t *testing.T) {
			w := deployedWith(t, typedParameter, e)
			w.changingValue(e.to).expect(1, guardedDeploy+" --tags a=b", unshownRisk)
			w.wantProperty(e.typeName, ":"+e.from)

			// With --yes, only the stack's own run makes the check.
			w.putValue(e.from)
			w.changingValue(e.to).expect(0, deployAll+" --tags a=b", unshownRisk)
			w.wantProperty(e.typeName, ":"+e.to)
		})
	}
}

func TestARunRefusesAnUnshownReplacementOfARetainedBucket(t *testing.T) {
	w := newGroupWorld(t)
	w.putValue("old-files")
	bucket := `"It": {"Type": "AWS::S3::Bucket", "UpdateReplacePolicy": "Retain", "Properties": {"BucketName": {"Ref": "V"}}}`
	w.synth("App", strings.Replace(typedParameter.app, "READER", bucket, 1))
	w.expect(0, deployAll)

	w.changingValue("new-files").expect(1, guardedDeploy, unshownRisk, "is replaced")
}

func TestAShownGainCoversOnlyItsOwnProperty(t *testing.T) {
	w := deployedWith(t, typedParameter, moreActions)
	trustsMore := moreActions
	trustsMore.properties = strings.Replace(moreActions.properties, "lambda.", "ec2.", 1)
	w.synthValue(typedParameter, trustsMore, moreActions.from)
	w.changingValue("s3:*").expect(1, guardedDeploy, unshownRisk, "broadens access in Policies")

	w.putValue("s3:Get*")
	w.changingValue("s3:*").expect(0, guardedDeploy, "!"+unshownRisk)
}

func TestARunAcceptsAHarmlessNewValue(t *testing.T) {
	w := deployedWith(t, typedParameter, lowerRetention)
	w.changingValue("400").expect(0, guardedDeploy, "!"+unshownRisk)
	w.wantProperty(lowerRetention.typeName, "Days:400")
}

func TestAnAttributeRefusesItsProducerAloneOnlyIfItMustChange(t *testing.T) {
	t.Parallel()
	table := func(stream string) string {
		return strings.Replace(retainedTable("It", "id"), `"BillingMode"`, `"StreamSpecification": {`+stream+`}, "BillingMode"`, 1)
	}
	instance := func(size string) string {
		return `"It": {"Type": "AWS::EC2::Instance", "Properties": {"ImageId": "ami-11111111", "InstanceType": "` + size + `"}}`
	}
	setting := func(value string) string {
		return strings.NewReplacer("Setting", "It", "TEXT", value).Replace(ssmSetting)
	}
	const images = `"StreamViewType": "NEW_IMAGE"`

	for name, c := range map[string]struct {
		attribute, before, after string
		refused                  bool
	}{
		"a new stream":         {"StreamArn", table(images), table(`"StreamViewType": "KEYS_ONLY"`), true},
		"a new value":          {"Value", setting(`"a"`), setting(`"b"`), true},
		"a stream's policy":    {"StreamArn", table(images), table(images + `, "ResourcePolicy": {"PolicyDocument": {"Statement": []}}`), false},
		"a restarted instance": {"PublicIp", instance("t3.micro"), instance("t3.small"), false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			k := referenceKind{}
			synth := func(resource string) {
				w.synth("Data", k.passing("Data", "V", `{"Fn::GetAtt": ["It", "`+c.attribute+`"]}`, resource), "App<Data", templateWith(valueUser(k.read("Data", "V"))))
			}
			synth(c.before)
			w.expect(0, deployAll)

			synth(c.after)
			if c.refused {
				w.expect(1, "deploy Data --yes", "would change, and it is imported")
				w.deployAsPlanned()
			} else {
				w.expect(0, "deploy Data --yes", "may change, and it is imported")
			}
		})
	}
}

func TestASwitchToANewTableIsFollowedThroughSSM(t *testing.T) {
	t.Parallel()
	for name, f := range map[string]valueForm{"typed": typedParameter, "reference": dynamicReference} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			published := func(id string) string {
				return retainedTable(id, "id") + "," + strings.NewReplacer("Setting", id+"Name", "/value", "/"+id, "TEXT", refTo(id)).Replace(ssmSetting)
			}
			app := func(id string) string {
				return strings.ReplaceAll(strings.Replace(f.app, "READER", anotherTable.reader(f.expression, "same"), 1), "/value", "/"+id)
			}
			w.synth("Data", templateWith(published("Orders")), "App<Data", app("Orders"))
			w.expect(0, deployAll)

			w.synth("Data", templateWith(published("Orders"), published("Drafts")), "App<Data", app("Drafts"))
			w.expect(1, guardedDeploy, stopped, "switches from Data/Orders", "the new, empty resource Data/Drafts")
			w.expect(0, "deploy --all --require-approval broadening"+anyLoss)
			w.wantProperty(anotherTable.typeName, "TABLE:Data-Drafts")
		})
	}
}

func TestAWordThatIsAnotherStacksTableIsNoSwitch(t *testing.T) {
	literal := valueForms()["a literal"]
	w := deployedWith(t, literal, anotherTable)
	w.synthValue(literal, anotherTable, "billing")
	w.expect(0, guardedDeploy, "!switches")
}

func TestAHarmlessOutputOfANestedStackRaisesNoWarning(t *testing.T) {
	nested := valueForms()["a nested stack's output"]
	w := deployedWith(t, nested, lowerRetention)
	w.synthValue(nested, lowerRetention, "400")
	w.expect(0, guardedDeploy+" --verbose", `RetentionInDays: "365" → "400"`, "!may lower")
}

func TestAnSSMValueOfAResourceThatStaysUnchangedIsNoRisk(t *testing.T) {
	f := valueForms()["a nested stack's output"]
	f.inner = referenceKind{weak: true}.passing("", "V", `"same"`, valueUser("TEXT"))
	w := newGroupWorld(t)
	logs := valueEdit{typeName: lowerRetention.typeName, properties: `"LogGroupName": VALUE, "RetentionInDays": ` + ssmReference}
	for _, days := range []string{"365", "7"} {
		w.putValue(days)
		w.synthValue(f, logs, days)
		w.expect(0, guardedDeploy, "!lowers")
	}

	w.wantProperty(logs.typeName, "Days:365")
	w.expect(1, guardedDeploy+" --tags a=b", stopped, "from 365 to 7")
}
