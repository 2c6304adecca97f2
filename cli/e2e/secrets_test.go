package e2e

import (
	"bytes"
	"context"
	"database/sql"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/store/localdb"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

type object = map[string]any

// marker is the text that the tests search for to detect a leaked secret. Every secret contains it twice, next to characters that JSON,
// URLs and Go escape differently.
const marker = "mArKeRx7Qz"

func secretOf(kind string, round int) string {
	return fmt.Sprintf(`%s"%s"/&é%d-%s<%[2]s+%[3]d`, marker, kind, round, marker)
}

// secretKinds maps each source of secrets to the template expression that reads such a secret.
var secretKinds = map[string]any{
	"Given":   object{"Ref": "Given"},
	"Default": object{"Ref": "Default"},
	"Whole":   "{{resolve:secretsmanager:whole}}",
	"Key":     "{{resolve:secretsmanager:object:SecretString:password}}",
	"Secure":  "{{resolve:ssm-secure:/secure}}",
	"Answer":  object{"Fn::GetAtt": []any{"Handler", "Password"}},
	"Hidden":  object{"Ref": "Hidden"},
	"Read":    object{"Fn::GetAtt": []any{"Client", clientSecret}},
}

// clientSecret is the attribute in which the CDK's handler returns the secret of a user pool client, without NoEcho.
const clientSecret = "UserPoolClient.ClientSecret"

// hiddenReference is the value of the NoEcho parameter Hidden, so its own text is a secret too. It names a plain parameter, whose value is
// secret only for that reason.
const hiddenReference = "{{resolve:ssm:/hidden-name}}"

// secretForms returns one template expression for each way of putting the secret v into a property, such as Fn::Join or Fn::Sub.
func secretForms(v any) object {
	return object{
		"Alone":   v,
		"Joined":  object{"Fn::Join": []any{" ", []any{"has", v}}},
		"Inside":  object{"Fn::Sub": []any{"has ${V}", object{"V": v}}},
		"Encoded": object{"Fn::Base64": v},
		"Part":    object{"Fn::Select": []any{1, object{"Fn::Split": []any{"&", object{"Fn::Join": []any{"&", []any{"x", v}}}}}}},
	}
}

// sentForms returns the value that AWS must receive for each expression in secretForms. A dynamic reference is resolved after the intrinsic
// functions. For example, Fn::Base64 encodes the text "{{resolve:…}}" and not the secret.
func sentForms(kind string, round int) map[string]string {
	v := secretOf(kind, round)
	encoded, part := v, strings.Split(v, "&")[0]
	if reference, ok := secretKinds[kind].(string); ok {
		encoded, part = reference, v
	}
	if kind == "Hidden" {
		encoded, part = hiddenReference, v
	}
	return map[string]string{"Alone": v, "Joined": "has " + v, "Inside": "has " + v, "Encoded": base64.StdEncoding.EncodeToString([]byte(encoded)), "Part": part}
}

// secretsApp returns a template that uses every kind of secret in every form that secretForms lists. The secrets appear in nested objects,
// lists, tags, outputs, exports and AWS's responses, and go through every kind of provider. The Athena workgroups are deployed last.
func secretsApp(round int) object {
	const function = "arn:aws:lambda:us-east-1:000000000000:function:f"
	resources := object{"Handler": object{"Type": "Custom::Credentials", "Properties": object{"ServiceToken": function, "Round": object{"Ref": "Round"}}}}
	resources["Client"] = object{"Type": "Custom::DescribeCognitoUserPoolClient", "Properties": object{"ServiceToken": function, "Round": object{"Ref": "Round"}}}
	outputs := object{}
	for kind, v := range secretKinds {
		resources[kind+"Function"] = object{"Type": "AWS::Lambda::Function", "Properties": object{
			"Code": object{"ZipFile": "//"}, "Handler": "index.handler", "Runtime": "nodejs22.x", "Role": "arn:aws:iam::000000000000:role/r",
			"Description": object{"Ref": "Round"}, "Environment": object{"Variables": secretForms(v)},
		}}
		resources[kind+"Custom"] = object{"Type": "Custom::Reader", "Properties": object{
			"ServiceToken": function, "Round": object{"Ref": "Round"}, "Nested": object{"List": []any{v, secretForms(v)}},
		}}
		// Skip the kinds that come from a custom resource's response, because an export name can't depend on a resource.
		if kind != "Answer" && kind != "Read" {
			outputs[kind+"Named"] = object{"Value": object{"Ref": "Round"}, "Export": object{"Name": object{"Fn::Join": []any{"", []any{kind, v}}}}}
		}
		for form, v := range secretForms(v) {
			// Create a separate workgroup for each expression that uses the secret, such as Fn::Sub or Fn::Base64. If an error message
			// quotes the request, it then contains the result of only one expression.
			resources[kind+form+"Group"] = object{"Type": "AWS::Athena::WorkGroup", "DependsOn": []any{kind + "Function", kind + "Custom"}, "Properties": object{
				"Name": kind + form, "Description": v, "State": object{"Ref": "State"},
				"Tags": []any{object{"Key": "round", "Value": object{"Ref": "Round"}}, object{"Key": "secret", "Value": v}},
			}}
			outputs[kind+form] = object{"Value": v, "Export": object{"Name": kind + form}}
		}
	}
	return object{"Resources": resources, "Outputs": outputs, "Parameters": object{
		"Given":   object{"Type": "String", "NoEcho": true, "AllowedPattern": "[^x].*"},
		"Default": object{"Type": "String", "NoEcho": true, "Default": secretOf("Default", round)},
		"Hidden":  object{"Type": "String", "NoEcho": true},
		"Round":   object{"Type": "String"}, "State": object{"Type": "String", "Default": "ENABLED"},
	}}
}

// secretProvider is a test provider in which the custom resources Handler and Client return secrets. If failsWorkgroups is true, operations on
// Athena workgroups fail. The error then quotes the request in every encoding that a service may use.
type secretProvider struct {
	provider.Provider
	failsWorkgroups bool
}

func (a secretProvider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	p, err := a.Provider.Create(ctx, req)
	return withSecretResponse(req, p), err
}

func (a secretProvider) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if a.failsWorkgroups && strings.HasSuffix(req.LogicalID, "Group") {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "Refused", Message: quoted(req.Properties)}
	}
	p, err := a.Provider.Update(ctx, req)
	return withSecretResponse(req, p), err
}

func (a secretProvider) Delete(ctx context.Context, req provider.Request) (provider.Progress, error) {
	if a.failsWorkgroups && strings.HasSuffix(req.LogicalID, "Group") {
		return provider.Progress{}, &provider.Error{Kind: provider.KindInvalid, Code: "Refused", Message: quoted(req.Previous)}
	}
	return a.Provider.Delete(ctx, req)
}

func withSecretResponse(req provider.Request, p provider.Progress) provider.Progress {
	if round, ok := req.Properties["Round"].(string); ok && req.LogicalID == "Handler" {
		p.NoEcho, p.Attributes = true, object{"Password": secretOf("Answer", int(round[0]-'0'))}
	}
	if round, ok := req.Properties["Round"].(string); ok && req.LogicalID == "Client" {
		p.Attributes = object{clientSecret: secretOf("Read", int(round[0]-'0')), "UserPoolClient.ClientId": "public-id"}
	}
	return p
}

func quoted(properties object) string {
	body, _ := json.Marshal(properties)
	said := []string{string(body), fmt.Sprintf("%q", properties)}
	secret.Leaves(properties, func(leaf any) any {
		text, _ := leaf.(string)
		said = append(said, strings.Fields(text)...)
		said = append(said, text, url.QueryEscape(text), url.PathEscape(text), base64.StdEncoding.EncodeToString([]byte("user:"+text)))
		if plain, err := base64.StdEncoding.DecodeString(text); err == nil {
			said = append(said, string(plain))
		}
		return leaf
	})
	return strings.Join(said, "\n")
}

// executionRecorder records the input and output of all state machine states, and all log output.
type executionRecorder struct {
	asl.Store
	mu   *sync.Mutex
	text *bytes.Buffer
}

func (o executionRecorder) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.Write(p)
}

// AppendHistory implements asl.Store.
func (o executionRecorder) AppendHistory(_ context.Context, _ string, events []asl.Event) error {
	return json.NewEncoder(o).Encode(events)
}

// leakScanner is a test fixture that searches all output and stored data for leaked secrets, which it recognizes by the marker constant.
type leakScanner struct {
	inProcess
	step  string
	forms []string // the marker as plain text, in hex, and in Base64 at every alignment
}

func (s *leakScanner) search(where string, text []byte) {
	s.Helper()
	for _, form := range s.forms {
		if i := bytes.Index(text, []byte(form)); i >= 0 {
			s.Errorf("%s: a secret is in %s: …%q…", s.step, where, text[max(0, i-200):min(len(text), i+60)])
			return
		}
	}
}

// files searches the local directory for leaked secrets, and skips the sandbox's own files. It also queries every database column, because
// a long value is not stored contiguously in the database file.
func (s *leakScanner) files(db *sql.DB) {
	s.Helper()
	err := filepath.WalkDir(filepath.Join(s.dir, "local"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || strings.HasPrefix(d.Name(), localdir.Simulation) {
			return err
		}
		body, err := os.ReadFile(path)
		s.search(path, body)
		return err
	})
	if err != nil {
		s.Fatal(err)
	}
	for _, column := range s.query(db, `SELECT printf('"%w" FROM "%w"', c.name, t.name) FROM sqlite_master t, pragma_table_info(t.name) c WHERE t.type = 'table'`) {
		for _, cell := range s.query(db, "SELECT "+column) {
			s.search(column, []byte(cell))
			if column == `"key" FROM "objects"` && strings.Contains(cell, "/vault/") {
				s.Errorf("%s: %s is left in the vault", s.step, cell)
			}
		}
	}
}

func (s *leakScanner) query(db *sql.DB, text string) (cells []string) {
	s.Helper()
	rows, err := db.QueryContext(s.Context(), text)
	if err != nil {
		s.Fatal(err)
	}
	defer rows.Close() //nolint:errcheck // rows.Err reports any error
	for rows.Next() {
		var cell string
		if err := rows.Scan(&cell); err != nil {
			s.Fatal(err)
		}
		cells = append(cells, cell)
	}
	if err := rows.Err(); err != nil {
		s.Fatal(err)
	}
	return cells
}

// live checks that the Athena workgroups in the simulated AWS have the given version of the secrets. It also checks that no resource
// received a placeholder instead of a secret.
func (s *leakScanner) live(round int) {
	s.Helper()
	p, err := local.Open(s.Context(), local.Options{Dir: filepath.Join(s.dir, "local")})
	if err != nil {
		s.Fatal(err)
	}
	defer p.Close() //nolint:errcheck // the test only reads from the plane, so a close error loses nothing
	list, err := p.Sandbox().List(s.Context(), sandbox.Filter{})
	if err != nil {
		s.Fatal(err)
	}
	has := map[any]any{}
	for _, r := range list {
		has[r.Properties["Name"]] = r.Properties["Description"]
		if body, _ := json.Marshal(r.Properties); bytes.Contains(body, []byte(secret.Mask)) || bytes.Contains(body, []byte("slipway:vault")) {
			s.Errorf("%s: AWS was sent a mask: %s", s.step, body)
		}
	}
	for kind := range secretKinds {
		for form, want := range sentForms(kind, round) {
			if got := has[kind+form]; got != want {
				s.Errorf("%s: AWS has %q for %s%s, want %q", s.step, got, kind, form, want)
			}
		}
	}
}

func newLeakScanner(t *testing.T, template string) *leakScanner {
	t.Helper()
	s := &leakScanner{inProcess: newInProcess(t, template), forms: []string{marker, hiddenReference, hex.EncodeToString([]byte(marker))}}
	for before := range 3 {
		digits := base64.RawStdEncoding.EncodeToString([]byte(strings.Repeat(" ", before) + marker))
		s.forms = append(s.forms, digits[before+min(before, 1):len(digits)-1])
	}
	return s
}

func TestASecretIsFoundNowhereButInTheCallToAWS(t *testing.T) {
	s := newLeakScanner(t, "{}")
	s.write("manifest.json", testfiles.Manifest(testfiles.Stack{ID: "Source"}, testfiles.Stack{ID: "App"}))
	s.write("Source.json", `{"Parameters":{"Whole":{"Type":"String","NoEcho":true},"Object":{"Type":"String","NoEcho":true},"Secure":{"Type":"String","NoEcho":true},
		"Plain":{"Type":"String","NoEcho":true}},"Resources":{
		"Fourth":{"Type":"AWS::SSM::Parameter","Properties":{"Name":"/hidden-name","Type":"String","Value":{"Ref":"Plain"}}},
		"First":{"Type":"AWS::SecretsManager::Secret","Properties":{"Name":"whole","SecretString":{"Ref":"Whole"}}},
		"Second":{"Type":"AWS::SecretsManager::Secret","Properties":{"Name":"object","SecretString":{"Ref":"Object"}}},
		"Third":{"Type":"AWS::SSM::Parameter","Properties":{"Name":"/secure","Type":"String","Value":{"Ref":"Secure"}}}}}`)
	heard, refuses := executionRecorder{mu: &sync.Mutex{}, text: &bytes.Buffer{}}, false
	s.open = func(ctx context.Context, g command.GlobalFlags) (plane.Plane, error) {
		p, err := local.Open(ctx, local.Options{
			Dir: g.LocalDir, Logger: slog.New(slog.NewJSONHandler(heard, &slog.HandlerOptions{Level: slog.LevelDebug})),
			WrapProvider: func(p provider.Provider) provider.Provider { return secretProvider{p, refuses} },
		})
		if err != nil {
			return nil, err
		}
		p.Executions = executionRecorder{p.Executions, heard.mu, heard.text}
		return p, p.Start()
	}
	var db *sql.DB
	for i, c := range []struct {
		// round is the version number of the secret values. It is used in the template, and in the parameter values that replace the word
		// VALUES in the command line.
		round   int
		refuses bool
		command string
		code    int
		says    string
		live    int // the version of the secrets that AWS must have afterwards; 0 skips the check
	}{
		{1, false, "deploy Source --yes VALUES", command.ExitDone, "SUCCEEDED", 0},
		{1, false, "diff App --verbose VALUES", command.ExitDone, "***", 0},
		// Each deploy of App is partial, because it leaves out the exports whose names have a secret.
		{1, false, "deploy App --yes VALUES EVENTS", command.ExitPartial, "is left out", 1},
		{1, false, "deploy App --yes --json VALUES EVENTS", command.ExitPartial, `"unchanged": 58`, 0},
		{1, false, "diff App --json", command.ExitDone, `"differences": false`, 0},
		// This deploy must keep the secrets, although they are not passed again.
		{1, false, "deploy App --yes --json --parameters State=DISABLED", command.ExitPartial, `"updated": 40`, 1},
		{1, false, "deploy App --yes --parameters Given=x" + marker, command.ExitFailed, "AllowedPattern", 0},
		{2, false, "deploy Source --yes VALUES", command.ExitDone, "SUCCEEDED", 0},
		{2, false, "diff App --json VALUES", command.ExitDone, `"differences": true`, 0},
		{2, false, "deploy App --yes --verbose VALUES EVENTS", command.ExitPartial, "is left out", 2},
		{2, false, "drift App --json", command.ExitDone, `"inSync": 48`, 0},
		{2, false, "drift App --verbose MEDDLED", command.ExitFailed, "16 modified", 0},
		{2, true, "drift App --revert --yes --json", command.ExitPartial, "Refused", 2},
		{2, false, "deploy App --yes --on-drift revert VALUES", command.ExitPartial, "8 updated", 2},
		{2, false, "drift App --accept --yes --json MEDDLED", command.ExitDone, "16 accepted", 0},
		{2, false, "scrub App --yes VALUES", command.ExitDone, "nothing to change", 0},
		{2, false, "state mv App GivenFunction Moved --yes", command.ExitDone, "to Moved", 0},
		{2, false, "state pull App", command.ExitDone, "***", 0},
		{2, false, "state rm App KeyFunction --yes", command.ExitDone, "forget", 0},
		{2, false, "state push App PULLED --yes --force", command.ExitDone, "KeyFunction", 0},
		{2, false, "state mv App Moved GivenFunction --yes", command.ExitDone, "to GivenFunction", 0},
		{2, false, "state browse App resources --json", command.ExitDone, "***", 0},
		{2, false, "events prune App --keep 3 --yes", command.ExitDone, "3 are kept", 0},
		{2, false, "gc --runs", command.ExitDone, "0 runs", 0},
		{3, true, "deploy App --yes VALUES EVENTS", command.ExitFailed, "Refused", 2},
		{3, false, "deploy App --yes --parameters Round=3", command.ExitFailed, "parameter Given is needed", 2},
		{3, true, "deploy App --yes --json --no-rollback VALUES EVENTS", command.ExitFailed, "Refused", 2},
		{3, false, "rollback App --yes EVENTS", command.ExitDone, "SUCCEEDED", 2},
		{3, false, "events App", command.ExitDone, "rollback", 0},
		{3, false, "events App --json", command.ExitDone, "RUN_FINISHED", 0},
		{3, false, "runs list --json", command.ExitDone, "rollback", 0},
		{3, false, "runs show App", command.ExitDone, "SUCCEEDED", 0},
		{3, false, "runs show App --json", command.ExitDone, "SUCCEEDED", 0},
		{3, false, "state show App --verbose", command.ExitDone, "***", 0},
		{3, false, "state show App --json", command.ExitDone, `"AnswerAlone": "***"`, 0},
		{3, false, "state show App --json", command.ExitDone, `"stackInstanceId": "<withheld>"`, 0},
		{3, false, "deploy App --yes VALUES EVENTS", command.ExitPartial, "is left out", 0},
		{3, true, "destroy App --yes --json EVENTS", command.ExitPartial, "Refused", 0},
		{3, false, "destroy App --yes --json EVENTS", command.ExitDone, "SUCCEEDED", 0},
	} {
		s.step, refuses = fmt.Sprintf("%d: %s", i, c.command), c.refuses
		password, _ := json.Marshal(object{"password": secretOf("Key", c.round)})
		for file, v := range map[string]object{
			"Source.values": {"Whole": secretOf("Whole", c.round), "Object": string(password), "Secure": secretOf("Secure", c.round), "Plain": secretOf("Hidden", c.round)},
			"App.values":    {"Given": secretOf("Given", c.round), "Hidden": hiddenReference, "Round": strconv.Itoa(c.round)},
			"App.json":      secretsApp(c.round),
		} {
			body, _ := json.Marshal(v)
			s.write(file, string(body))
		}
		events := filepath.Join(s.dir, "events.json")
		args := strings.Fields(c.command)
		args = strings.Fields(strings.NewReplacer("MEDDLED", "", "PULLED", filepath.Join(s.app, "pull"), "VALUES", "--parameters-file "+filepath.Join(s.app, args[1]+".values"), "EVENTS", "--json-into "+events).Replace(c.command))
		if args[0] == "deploy" || args[0] == "diff" || args[0] == "scrub" || args[0] == "destroy" {
			args = append(args, "--app", s.app)
		}
		if strings.Contains(c.command, "MEDDLED") {
			deployedProject{s.inProcess}.driftNextToSecrets()
		}
		text, code := s.execute(args...)
		if args[1] == "pull" {
			s.write("pull", text)
		}
		if code != c.code || !strings.Contains(text, c.says) {
			t.Errorf("%s: exit code %d without %q:\n%.1500s", s.step, code, c.says, text)
		}
		s.search("what it prints", []byte(text))
		s.search("histories and logs", heard.text.Bytes())
		if c.live > 0 && heard.text.Len() == 0 {
			t.Errorf("%s: no history was heard", s.step)
		}
		if written, err := os.ReadFile(events); err == nil {
			s.search("--json-into", written)
		}
		if db == nil {
			// Keep a connection open, so that the write-ahead log is preserved and gets searched too.
			var err error
			if db, err = localdb.Open(filepath.Join(s.dir, "local", localdir.Database)); err != nil {
				t.Fatal(err)
			}
			defer db.Close() //nolint:errcheck // the test only reads from the database, so a close error loses nothing
		}
		s.files(db)
		heard.text.Reset()
		if c.live > 0 {
			s.live(c.live)
		}
	}
}
