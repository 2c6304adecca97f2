package admission

import (
	"cmp"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/commands"
	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// fieldsOf lists the JSON keys of a struct, and of the structs in it, as "Type.key".
func fieldsOf(t reflect.Type, into map[string]bool) {
	for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice || t.Kind() == reflect.Map {
		t = t.Elem()
	}
	if t.Kind() != reflect.Struct || t == reflect.TypeFor[time.Time]() {
		return
	}
	for field := range t.Fields() {
		key, _, _ := strings.Cut(field.Tag.Get("json"), ",")
		if field.IsExported() && key != "-" {
			into[t.String()+"."+cmp.Or(key, field.Name)] = true
			fieldsOf(field.Type, into)
		}
	}
}

// harmlessFields lists the request fields that a caller can set. Each key is a reason why the fields in its value can't give the caller
// more than the admission policy allows. The fields of request.Options are not listed, because option.Table decides on them.
var harmlessFields = map[string]string{
	"it only reads under the roles of the caller's rules, or proves that the caller knows all roles": `admission.Submission: inspect
		inspection.Query: qualifier regions proof`,
	"it only labels the caller's own plan": `admission.Submission: executed`,
	"a rule must allow it": `admission.Submission: command of stacks region account role
		admission.Stack: id name account region
		admission.Options: flow environments stacks exclusively region role
		tasks.HandoverInput: name`,
	"it must name a stack of the request, and so of a rule": `tasks.MoveInput: stack
		tasks.PullInput: stack stacks
		tasks.PushInput: stack
		tasks.RemoveInput: stack
		tasks.PruneInput: stack
		tasks.VersionsInput: stack
		tasks.RestoreInput: stack
		tasks.Move: from to account region`,
	"it only chooses among the versions that the control plane has kept for stacks that a rule allows": `request.Revert: to`,
	"a rule must allow a preview, its life and the destroy of each pruned stack, and the rest only selects or refuses": `stackgroup.Spec: name preview seconds prune pruneLater change ifExpired
		stackview.Query: group`,
	"the rules of the run that it names decide": `admission.Submission: run decision
		approval.Decision: verdict comment`,
	"it is read from the caller's own prefix, or belongs to this one run": `admission.Submission: version runId assembly images sealed protocol
		admission.Options: version`,
	"a rule that allows a deploy also allows its plan": `admission.Submission: showPlan`,
	"it only decides whether a failure is announced":   `admission.Submission: detach watch`,
	"it only skips a wait, as --no-wait does":          `admission.Submission: hotswap`,
	"it is ignored unless a rule allows the deploy":    `admission.Submission: findAssets`,
	"it is only recorded, as something that the caller claims": `admission.Submission: caller commit subject message sourceUrl
		admission.Options: commit message
		admission.Stack: displayName`,
	"it only relaxes the check against the caller's own plan, which is optional, and an approval ignores it": `admission.Submission: unreviewed`,
	"consent to a loss needs no permission, forces no replacement, and skips no approval that a rule's when selects": `admission.Submission: consented
		plan.Consent: stack logicalId physicalId anyPhysicalId`,
	"only the caller gets the live values, and the right to check for drift covers them": `tasks.DriftInput: showValues`,
	"it can only make the run do less, or refuse it": `admission.Submission: planRun
		admission.Stack: dependsOn terminationProtection
		request.Task: dryRun seen
		approval.Decision: digest
		plan.Policy: name cel
		tasks.DriftInput: skipAbsent approved
		tasks.RefactorInput: only context`,
	"the caller's template could do the same, and the plan shows it": `admission.Submission: parameters
		admission.Options: parameters strict ignoreErrors`,
	"it is a detail of a command that a rule must name, within that rule's stacks and role": `tasks.ImportInput: resources byName tags
		tasks.Selector: called identifier tags
		tasks.HandoverInput: abort custom recreate updateCustom all after
		tasks.OrphanInput: resources
		tasks.RefactorInput: moves named ignored entries below preview
		moves.Entry: from to
		tasks.MoveInput: from to
		tasks.PushInput: record
		tasks.VersionsInput: limit
		tasks.RestoreInput: version
		tasks.RemoveInput: logicalIds
		tasks.PruneInput: keep olderThan`,
	"it needs a dry run, which shows only stacks whose plan a rule allows": `tasks.RefactorInput: write file`,
	"the caller's rules for each stack decide what the response has of it": `admission.Submission: view
		stackview.Query: subject stacks runs`,
	"a rule must list the command freeze, and that rule selects the stacks": `admission.Submission: freeze
		freeze.Order: end until reason`,
	"it selects among run headers, which all callers may read": `admission.Submission: search
		audit.Filter: runId since until by approvedBy role commit assembly option stack except limit
		addrs.StackRef: account region name`,
	"its own fields are accounted for": `admission.Submission: options
		admission.Options: options
		request.Task: input templates`,
}

// inputs maps each maintenance command, such as drift or import, to the zero value of the Go struct that holds its arguments.
// The value is nil if the command takes no arguments.
var inputs = map[runlog.Command]any{
	tasks.Drift: tasks.DriftInput{}, tasks.DriftAccept: tasks.DriftInput{}, tasks.DriftRevert: tasks.DriftInput{},
	tasks.EventsPrune: tasks.PruneInput{}, tasks.History: tasks.PullInput{}, tasks.Scrub: nil,
	tasks.StatePull: tasks.PullInput{}, tasks.StatePush: tasks.PushInput{}, tasks.StateRemove: tasks.RemoveInput{}, tasks.StateMove: tasks.MoveInput{},
	tasks.Import: tasks.ImportInput{}, tasks.Orphan: tasks.OrphanInput{}, tasks.Refactor: tasks.RefactorInput{},
	tasks.StateVersions: tasks.VersionsInput{}, tasks.StateRestore: tasks.RestoreInput{},
	tasks.Migrate: tasks.HandoverInput{}, tasks.Export: tasks.HandoverInput{},
}

func TestEveryFieldOfASubmissionIsGuardedOrDeclaredHarmless(t *testing.T) {
	fields := map[string]bool{}
	fieldsOf(reflect.TypeFor[Submission](), fields)
	fieldsOf(reflect.TypeFor[Options](), fields)
	for _, command := range commands.Names() {
		input, listed := inputs[command]
		if !listed {
			t.Errorf("add the input of the command %s to inputs", command)
		}
		if input != nil {
			fieldsOf(reflect.TypeOf(input), fields)
		}
	}
	var decided []string
	for _, o := range option.Table {
		decided = append(decided, "request.Options."+o.Key)
	}
	for _, lines := range harmlessFields {
		for line := range strings.Lines(lines) {
			owner, keys, _ := strings.Cut(strings.TrimSpace(line), ":")
			for key := range strings.FieldsSeq(keys) {
				decided = append(decided, owner+"."+key)
			}
		}
	}
	for _, field := range decided {
		if !fields[field] {
			t.Errorf("%s does not exist, or is listed twice", field)
		}
		delete(fields, field)
	}
	for field := range fields {
		t.Errorf("a caller can set %s: guard it in the admission policy, or say in accounted why it is harmless", field)
	}
}

func TestEachGuardedOptionIsRefusedUnlessARuleNamesIt(t *testing.T) {
	values := map[string]string{"recreate": `["A"]`, "recreateVia": `{"A": "sdk"}`, "stateAccount": `"111122223333"`}
	for _, o := range option.Table {
		if o.Guard == "" {
			continue
		}

		ask := Ask{Who: Who{Principal: "AIDA"}, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Name: "web"}}
		if err := decodeStrict([]byte(`{"`+o.Key+`": `+cmp.Or(values[o.Key], "true")+`}`), &ask.Options); err != nil {
			t.Fatal(err)
		}

		all := []string{"*"}
		p := Policy{Rules: []Rule{{Principals: all, Stacks: all}, {Principals: all, Stacks: all, Options: []string{o.Guard}}}}
		if got, want := p.Explain(ask), []string{"it does not allow the option " + o.Guard, ""}; !slices.Equal(got, want) {
			t.Errorf("%s: the rules say %q, want %q", o.Key, got, want)
		}
	}
}

func TestASourceIdentityFitsThePatternOfSTS(t *testing.T) {
	long := "AROAEXAMPLEEXAMPLE123:" + strings.Repeat("x", 63)
	seen := map[string]bool{}
	for _, who := range []Who{{Principal: "AROAX:ann@example.com"}, {Principal: long + "a"}, {Principal: long + "b"}, {Inbox: "wëb ~"}, {Principal: "x"}} {
		got := (&Role{SourceIdentity: true}).assumedBy(who).SourceIdentity
		if !regexp.MustCompile(`^[\w+=,.@-]{2,64}$`).MatchString(got) || seen[got] {
			t.Errorf("the source identity of %s is %q", who, got)
		}
		seen[got] = true
	}
	if !seen["AROAX.ann@example.com"] || (&Role{}).assumedBy(Who{Principal: "AIDA"}).SourceIdentity != "" {
		t.Errorf("the source identities are %v, and a role without the setting must have none", seen)
	}
}

func TestOnlyARuleThatNamesAControlPlanesStackLetsCallersChangeIt(t *testing.T) {
	named := Open()
	named.Rules[0].Stacks = []string{"SlipwayControlPlane-blue"}
	for _, command := range Open().Rules[0].Commands {
		ask := Ask{Who: Who{Principal: "AIDA"}, Command: runlog.Command(command), Stack: addrs.StackRef{Name: "SlipwayControlPlane-blue"}}
		if _, no := Open().Decide(ask); (no != nil) != tasks.Changes(ask.Command) {
			t.Errorf("the pattern * decides on %s: %v", command, no)
		}
		if _, no := named.Decide(ask); no != nil {
			t.Errorf("a rule that names the stack refuses %s: %v", command, no)
		}
	}
}
