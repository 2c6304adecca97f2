//go:build emulators

package everyday

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// notHeld lists the apps that MiniStack's CloudFormation can't deploy, with a part of its error.
var notHeld = map[string]string{
	// MiniStack's Application Auto Scaling supports only ECS.
	"table-scaling": "Unsupported service namespace",
	// Its VPCs have no IPv6 ranges.
	"dual-stack-vpc": "AWS::EC2::VPCCidrBlock]",
	// Its load balancers have no AddListenerCertificates.
	"two-certificates": "Unrecognized resource types: [AWS::ElasticLoadBalancingV2::ListenerCertificate]",
	// It does not run the Serverless transform.
	"postgres-rotation": "the SAM transform was not applied",
}

// notEdited lists the apps that MiniStack can deploy, but whose change it can't apply. They are exported in their first version.
var notEdited = map[string]string{
	"auto-scaling-group": "its UpdateAutoScalingGroup ignores the launch template",
	"instance":           "it has no ModifyInstanceAttribute",
}

// notExported lists the apps with a type that MiniStack's CloudFormation can create, but can't import.
var notExported = map[string]string{"fargate-behind-balancer": "the types of Application Auto Scaling"}

// migrationTest takes one app from CloudFormation to Slipway and back, in its own account.
type migrationTest struct {
	*account
	// assemblies has the app's versions "first" and "changed".
	assemblies string
	// version is the one that is deployed.
	version string
	// journal is the file of CloudFormation's changes, and seen is how many bytes of it have been read.
	journal string
	seen    int
}

func newMigrationTest(t *testing.T, running *emulators, assemblies string) *migrationTest {
	m := &migrationTest{account: newAccount(t, running.url(t, "ministack")), assemblies: assemblies, version: "first", journal: running.journal}
	m.standIns.emulatedCloud = true
	return m
}

// runSteps reports whether the app has gone back to CloudFormation.
func (m *migrationTest) runSteps(name string) bool {
	defer func() {
		if m.t.Failed() {
			m.t.Logf("the commands and calls are in %s", m.log.Name())
		}
	}()
	err := m.createStacks()
	if reason, listed := notHeld[name]; listed || err != nil {
		if !listed || err == nil || !strings.Contains(err.Error(), reason) {
			m.t.Fatalf("CloudFormation's deploy ends with the error %v, and notHeld has %q", err, reason)
		}
		m.t.Skipf("the emulator can't hold the app: %v", err)
	}
	findings := m.checkStacks()
	m.t.Logf("verdict: %s", tasks.VerdictOf(findings))
	m.migrate()
	m.deployUnchanged()
	if reason, listed := notEdited[name]; listed {
		m.t.Logf("the emulator can't apply the edit: %s", reason)
	} else {
		m.deployEdit()
	}
	if types, listed := notExported[name]; listed {
		m.t.Logf("the emulator can't import %s", types)
		return false
	}
	if !m.export(findings) {
		return false
	}
	for _, stack := range m.stacks() {
		m.compareTemplate(stack, m.template(stack))
	}
	m.checkStacks() // The imports must have named the right resources.
	return true
}

// path returns the path of a file in the assembly of the deployed version.
func (m *migrationTest) path(name string) string { return filepath.Join(m.assemblies, m.version, name) }

// stacks returns the names of the app's stacks, in dependency order.
func (m *migrationTest) stacks() []string {
	return collections.Map(must(assembly.Read(m.path(""))).Stacks, func(s *assembly.Stack) string { return s.Name })
}

func (m *migrationTest) template(stack string) []byte {
	return must(os.ReadFile(m.path(stack + ".template.json")))
}

// run runs a command on the whole app.
func (m *migrationTest) run(command string) outcome {
	m.writes = nil
	m.standIns.handled = nil
	return m.slipway(command + " --all --direct --app " + m.path(""))
}

// createStacks does what `cdk deploy` does with the first version.
func (m *migrationTest) createStacks() error {
	usesAssets := func(stack string) bool { return bytes.Contains(m.template(stack), []byte("hnb659fds-assets")) }
	if slices.ContainsFunc(m.stacks(), usesAssets) {
		m.run("publish-assets").mustSucceed(m.t)
		// The guide creates Slipway's own storage before a migration. Without it, the assets would have nowhere to move to.
		m.slipway("bootstrap --direct --yes").mustSucceed(m.t)
	}
	// CloudFormation needs the nested stacks' templates in S3, and Slipway does not publish them.
	for _, file := range must(filepath.Glob(m.path("*.nested.template.json"))) {
		key, inner := nestedAsset(file)
		must(m.s3().PutObject(m.t.Context(), &s3.PutObjectInput{Bucket: new("cdk-hnb659fds-assets-" + m.id + "-" + region), Key: &key, Body: bytes.NewReader(inner)}))
	}
	for _, stack := range m.stacks() {
		if err := m.createStack(stack, string(m.template(stack))); err != nil {
			return err
		}
	}
	if len(m.changes()) == 0 {
		m.t.Fatal("the journal has none of the resources that CloudFormation has created")
	}
	return nil
}

// nestedAsset returns the S3 key and the content of a nested stack's template. The CDK derives the key from a hash of the compact JSON.
func nestedAsset(file string) (key string, content []byte) {
	content = bytes.TrimSpace(must(jsonvalue.Encode(json.RawMessage(must(os.ReadFile(file))), "")))
	return fmt.Sprintf("%x.json", sha256.Sum256(content)), content
}

// change is a line of the journal: CloudFormation has created, updated or deleted a resource, or has sent that request to a handler.
type change struct{ Account, Action, Type, LogicalID string }

// changes returns what CloudFormation has changed in the account since the last call.
func (m *migrationTest) changes() (list []change) {
	journal := must(os.ReadFile(m.journal))
	for line := range bytes.Lines(journal[m.seen:]) {
		if c := decode[change](line); c.Account == m.id {
			list = append(list, c)
		}
	}
	m.seen = len(journal)
	return list
}

// checkStacks returns the findings of `migrate --check` for all stacks. A finding that costs the verdict `ready` must be the emulator's fault.
func (m *migrationTest) checkStacks() (findings []tasks.CheckFinding) {
	for _, stack := range m.stacks() {
		findings = append(findings, m.check(m.t, stack+" --json", untouched).checked(m.t).Findings...)
	}
	for _, f := range findings {
		line := fmt.Sprintf("%s %s %s: %s: %s, %s", f.Kind, f.Type, f.Path, f.Summary, must(json.Marshal(f.Slipway)), must(json.Marshal(f.Actual)))
		m.t.Logf("%s: %s", m.version, line)
		if tasks.VerdictOf([]tasks.CheckFinding{f}) != tasks.VerdictReady && !isExplained(line) {
			m.t.Errorf("%s does not explain that", differencesFile)
		}
	}
	return findings
}

const differencesFile = "testdata/differences.txt"

// isExplained reports whether a finding is listed in differencesFile. Each indented line of that file is a regular expression.
func isExplained(finding string) bool {
	return slices.ContainsFunc(slices.Collect(strings.Lines(string(must(os.ReadFile(differencesFile))))), func(line string) bool {
		return strings.HasPrefix(line, "  ") && regexp.MustCompile("^"+strings.TrimSpace(line)).MatchString(finding)
	})
}

// resourceWrites returns the writing calls of the last command, except those to CloudFormation, whose effects are in the journal.
func (m *migrationTest) resourceWrites() []string {
	return slices.DeleteFunc(slices.Clone(m.writes), func(call string) bool { return strings.HasPrefix(call, "cloudformation ") })
}

func (m *migrationTest) migrate() {
	m.run("migrate --yes --use-cdk-bootstrap-assets").mustSucceed(m.t)
	if writes, changes := m.resourceWrites(), m.changes(); len(writes)+len(changes) > 0 {
		m.t.Errorf("the migration calls %v, and makes CloudFormation change %v", writes, changes)
	}
	if left := must(cloudformation.NewFromConfig(m.plain).DescribeStacks(m.t.Context(), nil)).Stacks; len(left) > 0 {
		m.t.Errorf("CloudFormation still has the stack %s", *left[0].StackName)
	}
}

// deployUnchanged runs the first deploy, which must change nothing. The check lists no Update of a handler for any of these apps.
func (m *migrationTest) deployUnchanged() {
	m.run("deploy --yes").mustSucceed(m.t)
	if len(m.writes) > 0 {
		m.t.Errorf("the first deploy calls %v, and invokes the handlers of %v", m.writes, m.standIns.handled)
	}
}

func (m *migrationTest) deployEdit() {
	m.version = "changed"
	// An export is refused while an old resource awaits its deletion.
	m.run(deploy + " --full-wait").mustSucceed(m.t)
	if len(m.writes) == 0 {
		m.t.Error("the edit has changed nothing")
	}
}

// exported is the output of `export --json`.
type exported struct {
	Report      tasks.EditReport
	Diagnostics diag.Diagnostics
}

// export exports the app, and reports whether that has succeeded. It passes the flag for custom resources only when advised to.
func (m *migrationTest) export(findings []tasks.CheckFinding) bool {
	o := m.run("export --yes --json")
	if o.code != 0 && !m.judgeRefusal(o, findings) {
		return false
	}
	if o.code != 0 {
		o = m.run("export --yes --json " + recreateFlag).mustSucceed(m.t)
	}
	edits := decode[exported]([]byte(o.stdout)).Report.Edits
	for _, c := range m.changes() {
		if !slices.ContainsFunc(edits, func(e tasks.Edit) bool { return e.LogicalID == c.LogicalID && e.Action == tasks.Recreated }) {
			m.t.Errorf("the export makes CloudFormation %s %s, and does not report it as recreated", c.Action, c.LogicalID)
		}
	}
	// Slipway deletes the inline policies of which CloudFormation has created copies.
	if writes := slices.DeleteFunc(m.resourceWrites(), exportWrites.MatchString); len(writes) > 0 {
		m.t.Errorf("the export calls %v", writes)
	}
	m.t.Log("exported")
	return true
}

const recreateFlag = "--recreate-custom-resources"

var exportWrites = regexp.MustCompile(`^iam Delete(Role|User|Group)Policy$`)

// judgeRefusal fails the test unless an export was refused before any change, and only for resources that the check has named or that the
// edit has added. It reports whether recreateFlag overcomes the refusal.
func (m *migrationTest) judgeRefusal(o outcome, findings []tasks.CheckFinding) (needsFlag bool) {
	errs := slices.DeleteFunc(decode[exported]([]byte(o.stdout)).Diagnostics, func(d diag.Diagnostic) bool { return d.Severity != diag.Error })
	if changes := m.changes(); len(errs) == 0 || len(m.writes)+len(changes) > 0 {
		m.t.Fatalf("the export has failed after the calls %v and the changes %v:\n%s", m.writes, changes, o.summary())
	}
	needsFlag = true
	for _, d := range errs {
		names := func(f tasks.CheckFinding) bool {
			// An error about a whole nested stack has no logical ID. That of its resource is the end of its name.
			resource := cmp.Or(d.LogicalID, d.Stack[strings.LastIndex(d.Stack, "~")+1:])
			return path.Base(f.Resource) == resource && strings.Contains(f.Summary, "stop an export")
		}
		switch {
		case slices.ContainsFunc(findings, names):
			m.t.Logf("the check has named %s %s, which stops the export: %s", d.Stack, d.LogicalID, d.Summary)
		case d.Code == "not_exportable" && m.addedByEdit(d.LogicalID):
			m.t.Logf("the edit has added %s, which stops the export: %s", d.LogicalID, d.Summary)
		default:
			m.t.Errorf("the check has not named what stops the export: %v", d)
		}
		needsFlag = needsFlag && strings.Contains(d.Next, recreateFlag)
	}
	return needsFlag
}

// addedByEdit reports whether only the changed version has a resource, so that the check could not know of it.
func (m *migrationTest) addedByEdit(logicalID string) bool {
	has := func(version string) bool {
		return slices.ContainsFunc(must(filepath.Glob(filepath.Join(m.assemblies, version, "*.template.json"))), func(file string) bool {
			return decode[object](must(os.ReadFile(file)))["Resources"].(object)[logicalID] != nil
		})
	}
	return has("changed") && !has("first")
}

var outsideASCII = regexp.MustCompile(`[^\x00-\x7f]`)

// compareTemplate checks that CloudFormation has the app's template for a stack and for its nested stacks, as `cdk diff` would.
func (m *migrationTest) compareTemplate(stack string, app []byte) {
	client := cloudformation.NewFromConfig(m.plain)
	got := must(client.GetTemplate(m.t.Context(), &cloudformation.GetTemplateInput{StackName: &stack, TemplateStage: "Original"})).TemplateBody
	want := decode[object](outsideASCII.ReplaceAll(app, []byte("?")))
	if !jsonvalue.Equal(decode[object]([]byte(*got)), want) {
		m.t.Errorf("CloudFormation has this template for %s:\n%s\nwant:\n%s", stack, *got, must(json.Marshal(want)))
	}
	resources := must(client.ListStackResources(m.t.Context(), &cloudformation.ListStackResourcesInput{StackName: &stack})).StackResourceSummaries
	for _, r := range resources {
		declared, _ := want["Resources"].(object)[*r.LogicalResourceId].(object)
		properties, _ := declared["Properties"].(object)
		for _, file := range must(filepath.Glob(m.path("*.nested.template.json"))) {
			if key, inner := nestedAsset(file); strings.Contains(fmt.Sprint(properties["TemplateURL"]), key) {
				m.compareTemplate(*r.PhysicalResourceId, inner)
			}
		}
	}
}

// No everyday app has more resources than an import takes, or just one level of nested stacks with its template in the assembly.
func TestALargeStackWithANestedStackGoesBack(t *testing.T) {
	if sample.Partial(t) {
		t.Skip("it takes as long as several apps, so it runs only with SAMPLE=1")
	}
	dir := t.TempDir()
	for _, version := range []string{"first", "changed"} {
		write := func(name string, resources object) {
			testfiles.Write(t, dir, version+"/"+name, string(must(json.Marshal(object{"Resources": resources}))))
		}
		const inner = "Inner.nested.template.json"
		write(inner, object{"Version": object{"Type": "AWS::SSM::Parameter", "Properties": object{"Type": "String", "Value": version}}})
		key, _ := nestedAsset(filepath.Join(dir, version, inner))
		resources := object{"Inner": object{
			"Type": "AWS::CloudFormation::Stack", "Metadata": object{"aws:asset:path": inner},
			"Properties": object{"TemplateURL": object{"Fn::Sub": "https://s3.amazonaws.com/cdk-hnb659fds-assets-${AWS::AccountId}-" + region + "/" + key}},
		}}
		for i := range 201 {
			resources[fmt.Sprint("Queue", i)] = object{"Type": "AWS::SQS::Queue"}
		}
		write("large.template.json", resources)
		testfiles.Write(t, dir, version+"/manifest.json", testfiles.Manifest(testfiles.Stack{ID: "large", Template: "large.template.json"}))
	}
	if !newMigrationTest(t, newEmulators(t), dir).runSteps("large") {
		t.Error("the stack was not exported")
	}
}
