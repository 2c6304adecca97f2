package e2e

import (
	"encoding/base64"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/localdir"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

// asConsole calls read with what the console reads of a sandbox, and with the address of its stack App.
func (s *leakScanner) asConsole(read func(stackview.Reader, addrs.StackRef)) {
	s.Helper()
	p, err := local.Open(s.Context(), local.Options{Dir: filepath.Join(s.dir, "local")})
	if err != nil {
		s.Fatal(err)
	}
	defer p.Close() //nolint:errcheck // the test only reads from the plane, so a close error loses nothing

	states := p.States()
	read(stackview.Reader{States: states, Log: p.Log(), Objects: states.Objects}, addrs.StackRef{Account: "123456789012", Region: "us-east-1", Name: "App"})
}

// sealedValues returns the values that the sidecar of App has sealed, in clear text, by the key of their resource. It searches the
// ciphertexts, which a secret must not survive in.
func (s *leakScanner) sealedValues() map[string]string {
	s.Helper()
	opened := map[string]string{}
	s.asConsole(func(r stackview.Reader, app addrs.StackRef) {
		sidecar, _, err := r.States.LoadSidecar(s.Context(), app.Name, app.Region)
		if err != nil {
			s.Fatal(err)
		}

		key := &secret.KeyFile{Path: filepath.Join(s.dir, "local", localdir.Key)}
		for name, stored := range sidecar.Next.Masked {
			s.search("the sidecar's "+name, []byte(stored))
			owner, isSealed := strings.CutSuffix(name, "."+plan.SealedValues)
			if !isSealed {
				continue
			}

			encrypted, _ := base64.StdEncoding.DecodeString(stored) // Open rejects what is damaged.
			s.search("the decoded "+name, encrypted)
			plain, err := key.Open(s.Context(), encrypted, strings.Join([]string{"values", app.Account, app.Region, app.Name}, "/"))
			if err != nil {
				s.Fatalf("opening %s: %v", name, err)
			}
			opened[owner] = string(plain)
		}
	})
	return opened
}

func TestTheSidecarSealsOnlyTheCurrentNoEchoValuesOfEachResource(t *testing.T) {
	s := newLeakScanner(t, "{}")
	hidden := object{"Type": "String", "NoEcho": true}
	s.writeJSON("App.json", object{
		"Parameters": object{"Token": hidden, "Reference": hidden, "Stored": hidden},
		"Resources": object{
			"Secret": object{"Type": "AWS::SecretsManager::Secret", "Properties": object{"Name": "db", "SecretString": object{"Ref": "Stored"}}},
			"Reader": object{"Type": "Custom::Reader", "DependsOn": "Secret", "Properties": object{
				"ServiceToken": handlerARN, "Token": object{"Ref": "Token"}, "Password": "{{resolve:secretsmanager:db}}",
			}},
			"Function": object{
				"Type": "AWS::Lambda::Function", "DependsOn": "Secret", "Properties": functionWithVariables(object{"DB": object{"Ref": "Reference"}})["Properties"],
			},
		},
	})
	const deploy = "deploy --app @ --yes --parameters Reference={{resolve:secretsmanager:db}} --parameters Stored=stored-" + marker + " --parameters Token="

	s.quietly(deploy+"first-"+marker, command.ExitDone)
	s.quietly(deploy+"second-token", command.ExitDone)
	s.stored()

	sealed := s.sealedValues()
	if !strings.Contains(sealed["Reader"], "second-token") {
		t.Errorf("the values of Reader are %q", sealed["Reader"])
	}
	delete(sealed, "Secret")
	for owner, plain := range sealed {
		s.search("the sealed values of "+owner, []byte(plain)) // neither an earlier value, nor that of a dynamic reference
	}
}

func TestTheTemplateOfTheConsoleHasNoSecret(t *testing.T) {
	s := newLeakScanner(t, "{}")
	s.writeJSON("App.json", object{
		"Parameters": object{"Token": object{"Type": "String", "NoEcho": true, "Default": secretOf("Default", 1)}},
		"Resources": object{
			"Secret":   object{"Type": "AWS::SecretsManager::Secret", "Properties": object{"Name": "db", "SecretString": secretOf("Literal", 1)}},
			"Function": functionWithVariables(object{"TOKEN": object{"Ref": "Token"}}),
		},
	})
	s.quietly("deploy --app @ --yes", command.ExitDone)

	s.asConsole(func(r stackview.Reader, app addrs.StackRef) {
		response, err := r.Read(t.Context(), stackview.Query{Subject: stackview.Template, Stacks: []addrs.StackRef{app}})
		if err != nil || !strings.Contains(response.Template, "SecretString") {
			t.Fatalf("got the template %q, %v", response.Template, err)
		}
		s.search("the console's template", []byte(response.Template))
	})
}
