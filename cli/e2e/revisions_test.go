package e2e

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
)

const (
	jobRole         = `"arn:aws:iam::000000000000:role/job"`
	askIfBroadening = "deploy --all --require-approval broadening"
)

// taskDefinition and jobDefinition return the resource Task.
func taskDefinition(image string) string {
	return `"Task": {"Type": "AWS::ECS::TaskDefinition", "Properties": {"Family": "job", "TaskRoleArn": ` + jobRole +
		`, "ContainerDefinitions": [{"Name": "c", "Memory": 128, "Image": "` + image + `"}]}}`
}

func jobDefinition(image string) string {
	return `"Task": {"Type": "AWS::Batch::JobDefinition", "Properties": {"Type": "container", "ContainerProperties": {"JobRoleArn": ` + jobRole +
		`, "Vcpus": 1, "Memory": 128, "Image": "` + image + `"}}}`
}

// mayRun returns the role It, which may run a resource.
func mayRun(resource string) string {
	statement := `{"Effect": "Allow", "Action": "ecs:RunTask", "Resource": ` + resource + `}`
	return `"It": {"Type": "AWS::IAM::Role", "Properties": {` + inlinePolicy(statement) + `}}`
}

// partOf returns a part of an ARN.
func partOf(arn string, index int) string {
	return fmt.Sprintf(`{"Fn::Select": [%d, {"Fn::Split": [":", %s]}]}`, index, arn)
}

// everyRevisionOf cuts the revision off an ARN, as the CDK does for Step Functions.
func everyRevisionOf(arn string) string {
	var parts []string
	for i := range 6 {
		parts = append(parts, partOf(arn, i))
	}
	return `{"Fn::Join": [":", [` + strings.Join(parts, ", ") + `, "*"]]}`
}

// revisionForms are the ways in which the ARN of a definition reaches a policy. Each writes an app, in which reader refers to the ARN.
var revisionForms = map[string]func(w groupWorld, definition string, reader func(arn string) string){
	"one stack": func(w groupWorld, definition string, reader func(string) string) {
		w.synth("App", templateWith(definition, reader(refTo("Task"))))
	},
	"an import":        acrossStacks(referenceKind{}),
	"a weak reference": acrossStacks(referenceKind{weak: true}),
	"a nested stack's input": func(w groupWorld, definition string, reader func(string) string) {
		inner := strings.Replace(withParameter(`"Type": "String"`), "READER", reader(refTo("V")), 1)
		passing := strings.Replace(nestedAs(w, inner), `"TemplateURL"`, `"Parameters": {"V": {"Ref": "Task"}}, "TemplateURL"`, 1)
		w.synth("App", templateWith(definition, passing))
	},
	"a nested stack's output": func(w groupWorld, definition string, reader func(string) string) {
		w.synth("App", templateWith(reader(innerOutput), nestedAs(w, referenceKind{weak: true}.passing("", "V", refTo("Task"), definition))))
	},
}

func acrossStacks(k referenceKind) func(groupWorld, string, func(string) string) {
	return func(w groupWorld, definition string, reader func(string) string) {
		w.synth("Data", k.publishing("Data", "Task", definition), "App<Data", templateWith(reader(k.read("Data", "Task"))))
	}
}

// nestedAs writes the template of the nested stack Inner, and returns its resource.
func nestedAs(w groupWorld, template string) string {
	w.write("inner.json", template)
	return strings.Replace(changingInner, "HASH", fmt.Sprintf("%x", sha256.Sum256([]byte(template))), 1)
}

func TestANewRevisionIsNoNewPermissionInEveryForm(t *testing.T) {
	t.Parallel()
	for formName, synth := range revisionForms {
		for name, c := range map[string]struct {
			definition func(image string) string
			reader     func(arn string) string
		}{
			"a task":                   {taskDefinition, mayRun},
			"a job":                    {jobDefinition, mayRun},
			"every revision of a task": {taskDefinition, func(arn string) string { return mayRun(everyRevisionOf(arn)) }},
		} {
			t.Run(name+" in "+formName, func(t *testing.T) {
				w := newGroupWorld(t)
				synth(w, c.definition("app:1"), c.reader)
				w.expect(0, deployAll)

				synth(w, c.definition("app:2"), c.reader)
				w.expect(0, askIfBroadening, "!IAM and security group changes")
				w.expect(0, "diff --all --fail")
			})
		}
	}
}

func TestAnythingBesideANewRevisionStillBroadens(t *testing.T) {
	t.Parallel()
	// An edit replaces a text in the definition or in the policy.
	edits := map[string][2]string{
		"another family":    {`"Family": "job"`, `"Family": "other"`},
		"a generated name":  {`"Family": "job", `, ``},
		"another role":      {"role/job", "role/admin"},
		"an execution role": {`"TaskRoleArn"`, `"ExecutionRoleArn": ` + jobRole + `, "TaskRoleArn"`},
		"an unknown role":   {jobRole, `{"Fn::Sub": "arn:aws:iam::000000000000:role/${New.TopicName}"}`},
		"another action":    {`"ecs:RunTask"`, `["ecs:RunTask", "ecs:StartTask"]`},
		"a lost condition":  {`"Condition": {"Bool": {"aws:SecureTransport": "true"}}, `, ``},
	}
	reader := func(arn string) string {
		return strings.Replace(mayRun(arn), `"Resource"`, `"Condition": {"Bool": {"aws:SecureTransport": "true"}}, "Resource"`, 1)
	}

	for i, editName := range slices.Sorted(maps.Keys(edits)) {
		for j, formName := range slices.Sorted(maps.Keys(revisionForms)) {
			if !sample.Has(t, i+j, len(revisionForms)) {
				continue
			}
			t.Run(editName+" in "+formName, func(t *testing.T) {
				w := newGroupWorld(t)
				synth := revisionForms[formName]
				synth(w, taskDefinition("app:1"), reader)
				w.expect(0, deployAll)

				edit := strings.NewReplacer(edits[editName][0], edits[editName][1]).Replace
				definition := edit(taskDefinition("app:2")) + `, "New": {"Type": "AWS::SNS::Topic"}`
				synth(w, definition, func(arn string) string { return edit(reader(arn)) })
				w.expect(1, askIfBroadening, "reaches the level broadening")
			})
		}
	}
}

func TestOnlyTheWholeARNOfANewRevisionIsNoNewPermission(t *testing.T) {
	t.Parallel()
	literal := func(revision string) string {
		return `"arn:aws:ecs:us-east-1:000000000000:task-definition/job:` + revision + `"`
	}
	numbered := mayRun(`{"Fn::Join": ["", ["arn:aws:s3:::releases/", ` + partOf(refTo("Task"), 6) + `]]}`)
	withoutName := func(image string) string { return strings.Replace(taskDefinition(image), `"Family": "job", `, "", 1) }
	otherRole := strings.Replace(jobDefinition("app:2"), "role/job", "role/admin", 1)
	task := mayRun(refTo("Task"))

	for name, c := range map[string]struct{ before, after []string }{
		"the revision's number names an object": {[]string{taskDefinition("app:1"), numbered}, []string{taskDefinition("app:2"), numbered}},
		"the template spells out a revision":    {[]string{taskDefinition("app:1"), task}, []string{taskDefinition("app:2"), mayRun(literal("7"))}},
		"the family is generated":               {[]string{withoutName("app:1"), task}, []string{withoutName("app:2"), task}},
		"a job gets another role":               {[]string{jobDefinition("app:1"), task}, []string{otherRole, task}},
		"another role may run the task": {
			[]string{taskDefinition("app:1"), task}, []string{taskDefinition("app:2"), task, strings.Replace(task, `"It"`, `"Other"`, 1)},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.synth("App", templateWith(c.before...))
			w.expect(0, deployAll)

			w.synth("App", templateWith(c.after...))
			w.expect(1, askIfBroadening, "reaches the level broadening")
		})
	}
}

func TestARollbackToAnEarlierRevisionIsNoNewPermission(t *testing.T) {
	t.Parallel()
	failsAfter := func(arn string) string { return mayRun(arn) + failing }
	for name, c := range map[string]struct {
		form, before, after string
		want                string
	}{
		"a task":                   {"one stack", taskDefinition("app:1"), taskDefinition("app:2"), "!ecs:RunTask on"},
		"a job":                    {"one stack", jobDefinition("app:1"), jobDefinition("app:2"), "!ecs:RunTask on"},
		"a nested stack's policy":  {"a nested stack's input", taskDefinition("app:1"), taskDefinition("app:2"), "!ecs:RunTask on"},
		"a task with another role": {"one stack", taskDefinition("app:1"), strings.Replace(taskDefinition("app:2"), "role/job", "role/admin", 1), "gains ecs:RunTask on"},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			revisionForms[c.form](w, c.before, mayRun)
			w.expect(0, deployAll)
			revisionForms[c.form](w, c.after, failsAfter)
			w.expect(1, deployAll+" --no-rollback")

			w.expect(0, "rollback App --yes", "update It", c.want)
		})
	}
}

func TestARevisionThatAFailedDeployHasRegisteredIsNoNewPermission(t *testing.T) {
	w := newGroupWorld(t)
	w.synth("App", templateWith(taskDefinition("app:1"), mayRun(refTo("Task"))))
	w.expect(0, deployAll)

	waiting := strings.Replace(mayRun(refTo("Task")), `"Properties"`, `"DependsOn": "Bad", "Properties"`, 1)
	w.synth("App", templateWith(taskDefinition("app:2"), waiting+strings.Replace(failing, `"It"`, `"Task"`, 1)))
	w.expect(1, deployAll+" --no-rollback")

	w.synth("App", templateWith(taskDefinition("app:2"), mayRun(refTo("Task"))))
	w.expect(0, askIfBroadening+anyLoss, "update It", "!IAM and security group changes")
}

func TestANewRevisionIsComparedWithTheLivePolicy(t *testing.T) {
	app := func(image string) string { return templateWith(taskDefinition(image), mayRun(refTo("Task"))) }
	for name, c := range map[string]struct {
		byHand   string
		broadens bool
	}{
		"somebody has added a description":   {`"Description": "by hand"`, false},
		"somebody has revoked the statement": {inlinePolicy(`{"Effect": "Allow", "Action": "s3:GetObject", "Resource": "*"}`), true},
	} {
		t.Run(name, func(t *testing.T) {
			k := newDeployedProject(t, app("app:1"))
			k.setByHand(c.byHand)

			next := appWith(t, "AWS::IAM::Role", inlinePolicy(`{"Effect": "Allow", "Action": "ecs:RunTask", "Resource": {"Ref": "Task"}}`), ","+taskDefinition("app:2"))
			if got := k.diffWith(next).PermissionsBroadened; got != c.broadens {
				t.Errorf("the plan broadens access: %t, want %t", got, c.broadens)
			}
		})
	}
}
