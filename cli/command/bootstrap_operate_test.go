package command

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/aws/iampolicy"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// operator runs commands as the administrator of a simulated AWS.
type operator struct {
	*testing.T
	dir string
}

// run runs a command with --local, and checks that it exits with the given code and prints the given strings. It returns the standard
// output.
func (o operator) run(code int, line string, says ...string) string {
	o.Helper()
	var out, errs bytes.Buffer
	env := &Environment{
		Streams: &views.Streams{Out: views.Stream{Writer: &out}, Err: views.Stream{Writer: &errs}, In: strings.NewReader("")},
		Getenv:  func(string) string { return "" }, Clock: clock.Real{}, Open: OpenPlane,
	}
	got := Run(o.Context(), env, append(strings.Fields(line), "--local", "--local-dir", o.dir))
	all := out.String() + errs.String()
	if got != code {
		o.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, all)
	}
	for _, text := range says {
		if !strings.Contains(strings.Join(strings.Fields(all), " "), text) {
			o.Errorf("%s does not say %q:\n%s", line, text, all)
		}
	}
	return out.String()
}

// file writes a new file and returns its path.
func (o operator) file(name, body string) string {
	o.Helper()
	path := filepath.Join(o.TempDir(), name)
	if err := os.WriteFile(path, []byte(body), 0o600); err != nil {
		o.Fatal(err)
	}
	return path
}

// release writes a small control plane assembly for the given release, and returns its directory.
func (o operator) release(name string) string {
	dir := planeAssembly(o.T)
	template := strings.NewReplacer(
		`"Parameters": {`, `"Parameters": {"PermissionsBoundaryArn": {"Type": "String", "Default": ""}, "AccountConcurrency": {"Type": "Number", "Default": 1000},`,
		`"Resources": {`, `"Resources": {"Descriptor": {"Type": "AWS::SSM::Parameter", "Properties": {"Name": "/slipway/control-plane", "Type": "String",
			"Value": {"Fn::Join": ["", ["{\"release\":\"`+name+`\",\"table\":\"", {"Ref": "Table"}, " ", {"Ref": "AccountConcurrency"}, "\"}"]]}}},`,
	).Replace(planeTemplate)
	if err := os.WriteFile(filepath.Join(dir, "t.template.json"), []byte(template), 0o600); err != nil {
		o.Fatal(err)
	}
	return dir
}

// shownResource is a resource as `slipway state show` prints it.
type shownResource struct {
	ResourceType, PhysicalID, ProvisionedBy string
	Properties, Attributes                  map[string]any
}

func (o operator) resource(stack, id string) shownResource {
	o.Helper()
	var rec struct{ Resources map[string]shownResource }
	if err := json.Unmarshal([]byte(o.run(ExitDone, "state show --json "+stack)), &rec); err != nil {
		o.Fatal(err)
	}
	return rec.Resources[id]
}

const powerUser = " --execution-policy arn:aws:iam::aws:policy/PowerUserAccess"

func TestTheExecutionRoleHasTheBoundaryAndBothStacksAreProtected(t *testing.T) {
	const boundary = "arn:aws:iam::aws:policy/ReadOnlyAccess"
	o := operator{t, t.TempDir()}
	install := "bootstrap --yes --assembly " + o.release("0.3.0")
	for _, step := range []struct {
		flags string
		want  any
	}{{powerUser + " --parameter PermissionsBoundaryArn=" + boundary, boundary}, {"", boundary}, {" --parameter PermissionsBoundaryArn=", nil}} {
		o.run(ExitDone, install+step.flags)
		if got := o.resource("SlipwayExecutionRole", "Role").Properties["PermissionsBoundary"]; got != step.want {
			t.Errorf("with %q the boundary is %v", step.flags, got)
		}
	}
	var inline []struct{ PolicyDocument iampolicy.Document }
	text, err := json.Marshal(o.resource("SlipwayExecutionRole", "Role").Properties["Policies"])
	if err := errors.Join(err, json.Unmarshal(text, &inline)); err != nil || len(inline) != 2 {
		t.Fatalf("the inline policies are %s: %v", text, err)
	}
	write := iampolicy.Call{Action: "s3:PutObject", Resource: "arn:aws:s3:::cdkd-state-123456789012/slipway/policy.json"}
	if d, err := iampolicy.Evaluate(write, inline[0].PolicyDocument); err != nil || d.Allowed || d.By == nil {
		t.Errorf("writing the admission policy is not denied by %s: %v", text, err)
	}
	for _, stack := range []string{"SlipwayExecutionRole", "SlipwayControlPlane"} {
		o.run(ExitFailed, "destroy --from-state --yes "+stack, "stack "+stack+" is protected against termination")
	}
	o.run(ExitDone, install+" --destroy", "3 deleted")
}

func TestADowngradeNeedsAFlag(t *testing.T) {
	o := operator{t, t.TempDir()}
	install := func(release string) string {
		return "bootstrap --yes --no-execution-role --assembly " + o.release(release)
	}
	o.run(ExitDone, install("0.3.0"))
	o.run(ExitDone, install("0.10.0"), "1 updated")
	o.run(ExitFailed, install("0.3.0"), "from 0.10.0 to 0.3.0", "--allow-downgrade")
	if value, _ := o.resource("SlipwayControlPlane", "Descriptor").Properties["Value"].(string); !strings.Contains(value, "0.10.0") {
		t.Errorf("the refused command has changed the descriptor to %s", value)
	}
	o.run(ExitDone, install("0.3.0")+" --allow-downgrade", "this downgrades", "1 updated")
	o.run(ExitDone, install("0.2.0")+" --destroy")
}

// This test follows the procedure in docs/control-plane/operating.md.
func TestALostTableIsRecreated(t *testing.T) {
	o := operator{t, t.TempDir()}
	install := "bootstrap --yes --no-execution-role --assembly " + o.release("0.3.0")
	o.run(ExitDone, install+" --parameter AccountConcurrency=77")
	lost := o.resource("SlipwayControlPlane", "Table")
	plane, err := local.Open(t.Context(), local.Options{Dir: o.dir})
	if err != nil {
		t.Fatal(err)
	}
	service, _, err := plane.Engine.Providers.For(lost.ResourceType, provider.Route(lost.ProvisionedBy), nil)
	if err == nil {
		_, err = service.Delete(t.Context(), provider.Request{Account: "123456789012", Region: localRegion, Type: lost.ResourceType, PhysicalID: lost.PhysicalID, Previous: lost.Properties})
	}
	if err := errors.Join(err, plane.Close()); err != nil {
		t.Fatal(err)
	}
	o.run(ExitFailed, "sandbox show AWS::DynamoDB::Table "+lost.PhysicalID)
	o.run(ExitDone, "state rm SlipwayControlPlane Table --force --yes")
	const consent = "stateful=SlipwayControlPlane/Descriptor#Value"
	o.run(ExitFailed, install, consent)
	o.run(ExitDone, install+" --allow-change "+consent, "1 created")
	table := o.resource("SlipwayControlPlane", "Table").PhysicalID
	o.run(ExitDone, "sandbox show AWS::DynamoDB::Table "+table)
	o.run(ExitDone, "sandbox show AWS::SSM::Parameter /slipway/control-plane", table+" 77")
}
