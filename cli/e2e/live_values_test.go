package e2e

import (
	"encoding/json"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/cli/views"
)

// appWith returns the assembly of an app whose only resource has the given type and properties.
func appWith(t *testing.T, typeName, properties string, more ...string) string {
	return newInProcess(t, templateOfIt(typeName, properties, more...)).app
}

func templateOfIt(typeName, properties string, more ...string) string {
	return `{"Resources":{"It":{"Type":"` + typeName + `","Properties":{` + properties + `}}` + strings.Join(more, "") + `}}`
}

// setByHand gives the resource It other values in the sandbox.
func (k deployedProject) setByHand(properties string) {
	k.changeOutOfBand("It", func(live object) {
		if err := json.Unmarshal([]byte("{"+properties+"}"), &live); err != nil {
			k.Fatal(err)
		}
	})
}

func (k deployedProject) diffWith(app string) (document views.DiffDocument) {
	k.Helper()
	text := k.expectRun("diff --json --app "+app, command.ExitDone)
	if err := json.NewDecoder(strings.NewReader(text[strings.Index(text, "{\n"):])).Decode(&document); err != nil {
		k.Fatal(err, text)
	}
	return document
}

func trusting(services ...string) string {
	return `"AssumeRolePolicyDocument":{"Statement":[{"Effect":"Allow","Action":"sts:AssumeRole","Principal":{"Service":["` + strings.Join(services, `","`) + `"]}}]}`
}

func expiring(invoices, logs string) string {
	return `"LifecycleConfiguration":{"Rules":[{"Id":"invoices","Prefix":"invoices/","Status":"Enabled","ExpirationInDays":` + invoices +
		`},{"Id":"logs","Prefix":"logs/","Status":"Enabled","ExpirationInDays":` + logs + `}]}`
}

func TestAnOverwrittenChangeReachesTheLevelsOfADeployedOne(t *testing.T) {
	const deny = `{"Effect":"Deny","Action":"s3:*","Resource":"typed-in"}`
	policy := func(statements ...string) string {
		return `"PolicyDocument":{"Statement":[` + strings.Join(statements, ",") + `]}`
	}
	allow := func(actions string) string { return `{"Effect":"Allow","Action":[` + actions + `],"Resource":"*"}` }
	for name, c := range map[string]struct{ typeName, first, changed, next string }{
		"retention":            {"AWS::Logs::LogGroup", `"RetentionInDays":3`, `"RetentionInDays":14`, `"RetentionInDays":7`},
		"undeclared retention": {"AWS::Kinesis::Stream", `"ShardCount":1`, `"ShardCount":1,"RetentionPeriodHours":200`, `"ShardCount":1,"RetentionPeriodHours":48`},
		"another rule":         {"AWS::S3::Bucket", expiring("30", "7"), expiring("3650", "7"), expiring("30", "14")},
		"revoked trust":        {"AWS::IAM::Role", trusting("a.amazonaws.com", "b.amazonaws.com", "c.amazonaws.com"), trusting("a.amazonaws.com"), trusting("a.amazonaws.com", "b.amazonaws.com")},
		"added deny":           {"AWS::IAM::ManagedPolicy", policy(allow(`"s3:Get*","s3:Put*"`)), policy(allow(`"s3:Get*","s3:Put*"`), deny), policy(allow(`"s3:Get*"`))},
	} {
		t.Run(name, func(t *testing.T) {
			next := appWith(t, c.typeName, c.next)
			want := newDeployedProject(t, templateOfIt(c.typeName, c.changed)).diffWith(next)
			k := newDeployedProject(t, templateOfIt(c.typeName, c.first))
			if got := k.diffWith(next); got.Stateful || got.PermissionsBroadened || want.Stateful == want.PermissionsBroadened {
				t.Fatalf("the case proves nothing: %+v", got)
			}
			k.setByHand(c.changed)
			for _, when := range []string{"drifted", "accepted"} {
				if got := k.diffWith(next); got.Stateful != want.Stateful || got.PermissionsBroadened != want.PermissionsBroadened {
					t.Errorf("%s: the plan is %+v, want the levels of %+v", when, got, want)
				}
				if text := k.expectRun("diff --app "+next, command.ExitDone, "changed outside Slipway"); strings.Contains(text, "typed-in") {
					t.Errorf("%s: the plan quotes AWS:\n%s", when, text)
				}
				k.expectRun("drift --accept --yes", command.ExitDone)
			}
		})
	}
}

func TestASavedPlanIsStaleOnlyForARiskThatItDidNotShow(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Logs::LogGroup", `"RetentionInDays":3`))
	file := filepath.Join(k.dir, "plan.json")
	k.expectRun("plan -o "+file+" --app "+appWith(t, "AWS::Logs::LogGroup", `"RetentionInDays":7`), command.ExitDone)
	k.setByHand(`"RetentionInDays":14`)
	k.expectRun("deploy --plan "+file, command.ExitFailed, "the plan is stale", "changed outside Slipway since")
	k.setByHand(`"RetentionInDays":5`)
	k.expectRun("deploy --plan "+file, command.ExitDone, "1 updated")
}

func TestAPlanWarnsOfAResourceThatIsGone(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Logs::LogGroup", `"RetentionInDays":3`))
	k.changeOutOfBand("It", nil)
	k.expectRun("diff --app "+appWith(t, "AWS::Logs::LogGroup", `"RetentionInDays":7`), command.ExitDone, "no longer exists", "slipway state rm "+atHome+"App It")
}

// failing has a resource that fails after the update of It, when its value turns out not to exist.
const failing = `,"Gate":{"Type":"AWS::SQS::Queue","DependsOn":"It"},"Bad":{"Type":"AWS::SNS::Topic","Properties":{
	"DisplayName":{"Fn::Select":[99,{"Fn::Split":[":",{"Fn::GetAtt":["Gate","Arn"]}]}]}}}`

const function = `"Role":"arn:aws:iam::000000000000:role/r","Runtime":"nodejs22.x","Handler":"index.handler","Code":{"ZipFile":"x"}`

func TestARollbackRestoresATypedSecretThatAppearsNowhere(t *testing.T) {
	const typed = "typed-in-secret"
	variables := func(members string) string { return function + `,"Environment":{"Variables":{` + members + `}}` }
	for _, later := range []bool{false, true} {
		k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", variables(`"MODE":"a"`)))
		k.setByHand(`"Environment":{"Variables":{"MODE":"a","BY_HAND":"` + typed + `"}}`)
		deploy := "deploy --yes --json-into " + filepath.Join(k.dir, "events.json") + " --markdown " + filepath.Join(k.dir, "comment.md") +
			" --app " + appWith(t, "AWS::Lambda::Function", variables(`"MODE":"b"`), failing)
		if later {
			deploy += " --no-rollback"
		}
		said := k.expectRun(deploy, command.ExitFailed, "Environment.Variables.BY_HAND", "Gate")
		expectNowhere := func() {
			_ = filepath.WalkDir(k.dir, func(path string, _ fs.DirEntry, _ error) error {
				body, _ := os.ReadFile(path)
				if strings.Contains(string(body), typed) && !strings.Contains(path, "sandbox") {
					t.Errorf("%s has the secret", path)
				}
				return nil
			})
		}
		if later {
			expectNowhere()
			said += k.expectRun("rollback App --yes", command.ExitDone)
		}
		expectNowhere()
		if said += k.expectRun("events App --json", command.ExitDone); strings.Contains(said, typed) {
			t.Errorf("the output has the secret:\n%s", said)
		}
		k.expectRun("drift --show-values", command.ExitFailed, "1 modified", typed)
		k.expectRun("events App --json", command.ExitDone, `"action": "update"`)
		k.expectRun("diff --fail --app @", command.ExitDone)
	}
}

func TestARollbackKeepsAnAcceptedValueAccepted(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", function+`,"Description":"first"`))
	k.setByHand(`"Description":"accepted"`)
	k.expectRun("drift --accept --yes", command.ExitDone)
	next := appWith(t, "AWS::Lambda::Function", function+`,"Description":"second"`, failing)
	k.expectRun("deploy --yes --app "+next, command.ExitFailed)
	k.expectRun("drift", command.ExitDone, "1 in sync")
	k.expectRun("diff --app "+next, command.ExitDone, "changed outside Slipway")
	k.setByHand(`"Description":"third"`)
	k.expectRun("drift", command.ExitFailed, `- "accepted"`)
}

func TestARevertIsPartOfThePlanAndIsNotRolledBack(t *testing.T) {
	k := newDeployedProject(t, templateOfIt("AWS::Lambda::Function", function+`,"Timeout":5,"MemorySize":256`))
	k.setByHand(`"Timeout":9,"MemorySize":512`)
	takenOver := appWith(t, "AWS::Lambda::Function", function+`,"Timeout":9,"MemorySize":512`)
	k.expectRun("diff --on-drift fail --app "+takenOver, command.ExitDone, "1 in sync")
	k.expectRun("diff --on-drift fail --app @", command.ExitFailed, "1 modified")
	k.expectRun("deploy --on-drift revert --require-approval stateful --app @", command.ExitFailed, "the plan reverts drift")
	k.expectRun("drift", command.ExitFailed, "1 modified")
	k.expectRun("deploy --yes --on-drift revert --app "+appWith(t, "AWS::Lambda::Function", function+`,"Timeout":7,"MemorySize":256`, failing), command.ExitFailed)
	k.expectRun("drift", command.ExitDone, "1 in sync")

	k.setByHand(`"Timeout":9`)
	file := filepath.Join(k.dir, "plan.json")
	k.expectRun("plan --on-drift revert --app @ -o "+file, command.ExitDone, "reverts the drift of Timeout")
	k.expectRun("deploy --plan "+file, command.ExitDone, "1 updated")
	k.expectRun("drift", command.ExitDone, "1 in sync")
}

func TestAPropertyThatIsDeclaredForTheFirstTimeIsJudgedByItsLiveValue(t *testing.T) {
	const queue = "AWS::SQS::Queue"
	w := newGroupWorld(t)
	synth := func(properties string, more ...string) {
		w.synth("App", templateOfIt(queue, `"QueueName":"jobs"`+properties, more...))
	}

	// Like a migration, an import puts the undeclared values into the baseline.
	synth(`,"MessageRetentionPeriod":1209600,"KmsMasterKeyId":"alias/typed-in"`)
	w.expect(0, deployAll)
	w.expect(0, "state rm App --yes")
	synth("")
	w.expect(0, "import App --yes")

	synth(`,"MessageRetentionPeriod":604800,"KmsMasterKeyId":"alias/app"`, failing)
	w.expect(1, "diff --all --fail-on stateful", "1209600 (live) → 604800", "!typed-in", "!changed outside Slipway")
	w.expect(0, "diff --all --json", `"live": "***"`, "!typed-in")

	w.expect(1, deployAll, "rolled back")
	w.wantProperty(queue, "MessageRetentionPeriod:1209600")
	w.wantProperty(queue, "alias/typed-in")
	w.expect(0, "drift App")
}
