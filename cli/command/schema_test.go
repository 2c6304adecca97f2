package command

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/mapping"
	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/shapes"
	"github.com/slipway-cdk/slipway/pkg/assembly"
	"github.com/slipway-cdk/slipway/pkg/clock"
)

// schemaTitles holds custom titles for the schemas of some JSON documents. The default title only lists the commands that print the document,
// which is not always enough.
var schemaTitles = map[string]string{
	"check": "migrate --check; the file of --share",
	"plan":  "plan, show; the file of deploy --plan", "deployed": "rollout list --versions",
	"started": "deploy, destroy, rollback with --detach", "failure": "A command that has failed", "event": "A line of --json-into", "outputs": "outputs; the file of --outputs-file",
}

func TestJSONSchemas(t *testing.T) {
	for name, d := range documents {
		if name != "record" { // pkg/state generates this schema
			shapes.Keep(t, name, cmp.Or(schemaTitles[name], strings.Join(d.commands, ", ")), shapes.Of(t, d.shape, shapes.Options{}))
		}
	}
	t.Run("parameters", parametersSchema)
	t.Run("mappings", mappingSchemas)
	t.Run("rollouts", rolloutSchemas)
}

// The following file formats have several forms and no single Go type, so their schemas are checked against their parsers.

func parametersSchema(t *testing.T) {
	value := func(more ...string) *shapes.Schema {
		return &shapes.Schema{Types: append([]string{"string", "number", "boolean"}, more...)}
	}
	orStack := value("object")
	orStack.AdditionalProperties = value()
	entry := &shapes.Schema{
		Type: "object", Required: []string{"ParameterKey"},
		Properties: map[string]*shapes.Schema{"ParameterKey": {Type: "string"}, "ParameterValue": value(), "UsePreviousValue": {Type: "boolean"}},
		AnyOf:      []*shapes.Schema{{Required: []string{"ParameterValue"}}, {Required: []string{"UsePreviousValue"}}},
	}
	shapes.Keep(t, "parameters-file", "The file of --parameters-file", &shapes.Schema{AnyOf: []*shapes.Schema{shapes.MapOf(orStack), {Type: "array", Items: entry}}})
	read := func(b []byte) error {
		if _, problem := parseParameters(b); problem != "" {
			return errors.New(problem)
		}
		return nil
	}
	shapes.Agree(t, "parameters-file", read, map[string]bool{
		`[{"ParameterKey": "A", "ParameterValue": "1"}, {"ParameterKey": "B", "UsePreviousValue": true}]`: true,
		`{"Size": 3, "Web": {"On": true}}`: true, `{"A": null}`: false, `{"A": [1]}`: false, `{"Web": {"A": {}}}`: false, `[{"ParameterKey": "A"}]`: false,
	})
}

func mappingSchemas(t *testing.T) {
	shapes.Keep(t, "import-file", "The file of import --resource-mapping", shapes.MapOf(&shapes.Schema{
		Description: "By logical ID: the resource's name or physical ID, tag:KEY=VALUE, or the parts of its identifier.",
		Types:       []string{"string", "object"}, MinLength: new(1), MinProperties: new(1), AdditionalProperties: &shapes.Schema{Type: "string"},
	}))
	shapes.Agree(t, "import-file", func(b []byte) error { return mapping.Resources{}.AddFile(b) }, map[string]bool{
		`{"A": "name", "B": {"BucketName": "b"}, "C": "tag:team=web"}`: true, `{"A": 1}`: false, `{"A": ""}`: false, `{"A": {}}`: false, `[]`: false,
	})

	type moves map[string]string
	var file struct {
		Environments []struct {
			Account   string `json:"account,omitempty"`
			Region    string `json:"region,omitempty"`
			Resources moves  `json:"resources"`
		} `json:"environments"`
	}
	location := &shapes.Schema{Type: "string", Pattern: `^[^.\s]+\.[A-Za-z0-9]+$`}
	plain := &shapes.Schema{Description: "From STACK.ID to STACK.ID.", Type: "object", PropertyNames: location, AdditionalProperties: location}
	placed := shapes.Of(t, file, shapes.Options{Closed: true, Own: map[reflect.Type]*shapes.Schema{reflect.TypeFor[moves](): plain}})
	shapes.Keep(t, "refactor-file", "The file of refactor --override-file", &shapes.Schema{AnyOf: []*shapes.Schema{plain, placed}})
	shapes.Agree(t, "refactor-file", func(b []byte) error { _, err := mapping.Moves(b); return err }, map[string]bool{
		`{"a.X": "b.Y"}`: true, `{"environments": [{"region": "eu-west-1", "resources": {"a.X": "a.Y"}}]}`: true,
		`{"X": "b.Y"}`: false, `{"a.X": "b.Y.Z"}`: false, `{"environments": [{"zone": "a", "resources": {}}]}`: false,
	})
}

func rolloutSchemas(t *testing.T) {
	shapes.Keep(t, "flow-file", "The FLOW of a rollout", shapes.Read(t, "pkg/rollout/flow.schema.json"))
	var versions struct {
		Services []struct {
			Name      string `json:"name"`
			Artifacts []struct {
				Name    string         `json:"name"`
				Version any            `json:"version"`
				Source  map[string]any `json:"source"`
			} `json:"artifacts"`
		} `json:"services"`
	}
	shapes.Keep(t, "version-set-file", "The file of --version-set, as drivers expect it", shapes.Of(t, versions, shapes.Options{Written: true}))
}

func TestTheExamplesFitTheirSchemas(t *testing.T) {
	for path, name := range map[string]string{
		"rollout/flow.yaml": "flow-file", "rollout/environments.yaml": "environments-file", "guestbook/cdk.json": "cdk-file", "pipelines/policy.json": "policy-file",
	} {
		var value any
		err := readDocument(t.Context(), "../../examples/"+path, &value)
		body, _ := json.Marshal(value)
		if err := errors.Join(err, shapes.Check(name, body)); err != nil {
			t.Errorf("%s does not match its schema: %v", path, err)
		}
	}
	body, _ := json.Marshal(versionsOf([]*assembly.Stack{{DisplayName: "Web"}}))
	if err := shapes.CheckPrinted("version-set-file", body); err != nil {
		t.Error(err)
	}
}

// documentOf validates a command's --json output against its possible schemas, and returns the name of the one that matches.
func documentOf(args []string, code int, stdout []byte) (name string, err error) {
	cmd, _, _ := Tree().Find(args)
	var names []string
	for name, d := range documents {
		if slices.Contains(d.commands, strings.TrimPrefix(cmd.CommandPath(), "slipway ")) {
			names = append(names, name)
		}
	}
	if len(names) > 1 && slices.Contains(names, "deployed") { // an empty list matches both schemas
		names = slices.DeleteFunc(names, func(name string) bool { return (name == "deployed") != slices.Contains(args, "--versions") })
	}
	if code != exitDone {
		names = append(names, "failure", "result")
	} else if slices.Contains(args, "--detach") {
		names = append(names, "started")
	}
	for _, name := range names {
		misfit := shapes.CheckPrinted(name, stdout)
		if misfit == nil {
			return name, nil
		}
		err = errors.Join(err, misfit)
	}
	return "", err
}

// tour is a sequence of commands for the sandbox. When they run in this order, they print each kind of JSON document.
var tour = []struct{ document, line string }{
	{"version", "version"}, {"schemas", "schema"}, {"failure", "schema none"}, {"checks", "doctor --local=false"},
	{"policy", "policy check"}, {"explained", "policy explain AIDA deploy line"},
	{"runs", "runs list"}, {"records", "state list"}, {"resources", "sandbox list"}, {"rollouts", "rollout list"},
	{"stacks", "list"}, {"synth", "synth"}, {"diff", "diff"}, {"plan", "plan -o plan.json"}, {"plan", "show plan.json"}, {"rehearsal", "rehearse"}, {"rehearsal", "rehearse --fail-at Behind"},
	{"published", "publish-assets"}, {"result", "deploy"},
	{"result", "deploy --yes --json-into events.jsonl --outputs-file outputs.json"},
	{"records", "state list"}, {"record", "state show line"}, {"record", "state pull line"}, {"drift", "drift line"}, {"outputs", "outputs line"},
	{"resources", "sandbox list"}, {"resource", "sandbox show AWS::Logs::LogGroup taken"}, {"unused", "gc"},
	{"result", "deploy --yes --no-rollback --disable-validation --parameters Name=taken"}, {"diagnosis", "diagnose"},
	{"runs", "runs list"}, {"run", "runs show line"}, {"events", "events line"}, {"result", "rollback line --yes"},
	{"edits", "state mv line Behind Later --dry-run"}, {"versions", "state versions line"}, {"pruned", "events prune line --all --yes"},
	{"flow", "rollout validate app/flow.json"}, {"program", "rollout assemble"},
	{"rollout", "rollout run app/flow.json --until-approval"}, {"rollouts", "rollout list"}, {"rollout", "rollout reject latest"},
	{"deployed", "rollout list --versions"}, {"alarm", "sandbox set-alarm errors ALARM"}, {"removed", "sandbox reset --yes"},
	{"started", "deploy --yes --detach --sandbox-speed 3"}, {"cancelled", "cancel RUN"}, {"result", "runs watch RUN"},
}

func TestEveryDocumentThatIsPrintedFitsItsSchema(t *testing.T) {
	refusing := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusForbidden) }))
	defer refusing.Close()
	for name, value := range map[string]string{ // doctor does not support the sandbox
		"AWS_ENDPOINT_URL": refusing.URL, "AWS_ACCESS_KEY_ID": "a", "AWS_SECRET_ACCESS_KEY": "b", "AWS_PROFILE": "", "AWS_EC2_METADATA_DISABLED": "true", "SLIPWAY_APP": "app",
	} {
		t.Setenv(name, value)
	}
	p := newProject(t)
	p.write("flow.json", `{"steps": [{"type": "com.gitlab.cd.steps.approval"}]}`)
	p.write("line.template.json", `{"Parameters": {"Name": {"Type": "String", "Default": "free"}}, "Outputs": {"Key": {"Value": {"Ref": "Behind"}}},
		"Conditions": {"Taken": {"Fn::Equals": [{"Ref": "Name"}, "taken"]}}, "Resources": {
		"First": {"Type": "AWS::Logs::LogGroup", "Properties": {"LogGroupName": "taken"}, "Metadata": {"aws:cdk:path": "Line/First/Resource"}},
		"Other": {"Type": "AWS::SQS::Queue", "Condition": "Taken"},
		"Twin": {"Type": "AWS::Logs::LogGroup", "Condition": "Taken", "DependsOn": "Other", "Properties": {"LogGroupName": {"Ref": "First"}}},
		"Behind": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "First"},
		"Last": {"Type": "AWS::ApiGateway::ClientCertificate", "DependsOn": "Behind"}}}`)
	unseen, runID := maps.Clone(documents), ""
	for _, stop := range tour {
		args := strings.Fields(strings.ReplaceAll(stop.line, "RUN", runID) + " --json")
		x := p.begin(args...)
		<-x.done
		if name, err := documentOf(args, x.cmd.ProcessState.ExitCode(), x.stdout.Bytes()); name != stop.document {
			t.Errorf("%s has printed %q and no %s: %v\n%s", stop.line, name, stop.document, err, x.stderr.String())
		}
		delete(unseen, stop.document)
		if stop.document == "started" {
			runID = regexp.MustCompile(`\d{8}T\w+-\w+`).FindString(x.stdout.String())
		}
	}
	delete(unseen, "check")     // this document needs CloudFormation, so package everyday checks it
	delete(unseen, "reviewed")  // this document needs a control plane, so the approval test checks it
	delete(unseen, "onboarded") // this document needs AWS, so the onboard tests check it
	for name, list := range map[string][]string{
		"console": {firstOutputOf(t, "console", "--no-open", "--json")}, "outputs": {p.file("outputs.json").text}, "event": strings.Split(strings.TrimSpace(p.file("events.jsonl").text), "\n"),
	} {
		delete(unseen, name)
		for _, document := range list {
			if err := shapes.CheckPrinted(name, []byte(document)); err != nil {
				t.Errorf("the document does not match the schema %s: %v", name, err)
			}
		}
	}
	if len(unseen) > 0 {
		t.Errorf("the tour needs a line for %v", slices.Sorted(maps.Keys(unseen)))
	}
}

// onWrite is an io.Writer that calls the function on every write.
type onWrite func()

func (f onWrite) Write(p []byte) (int, error) { f(); return len(p), nil }

// firstOutputOf returns the first output of a long-running command, and then stops it.
func firstOutputOf(t *testing.T, args ...string) string {
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	var out strings.Builder
	streams := &views.Streams{Out: views.Stream{Writer: io.MultiWriter(&out, onWrite(stop))}, Err: views.Stream{Writer: io.Discard}}
	execute(ctx, &environment{streams: streams, getenv: os.Getenv, clock: clock.Real{}, open: openPlane}, append(args, "--local", "--local-dir", t.TempDir()))
	return out.String()
}

func TestASchemaIsPrintedAndRejectsInvalidDocuments(t *testing.T) {
	printed{t, firstOutputOf(t, "schema", "result")}.has(`"SUCCEEDED"`, "`plan` is set for a dry run")
	for _, document := range []string{`{"runs": []}`, `{"result": 1, "runs": []}`, `{"result": "FAILED", "runs": [{}]}`} {
		if shapes.Check("result", []byte(document)) == nil {
			t.Errorf("%s fits", document)
		}
	}
	if later := []byte(`{"result": "FAILED", "runs": [], "new": 1}`); shapes.Check("result", later) != nil || shapes.CheckPrinted("result", later) == nil {
		t.Error("a member of a later release must fit for users, and be noticed by these tests")
	}
}
