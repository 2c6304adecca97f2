//go:build releasedata

package main

import (
	"encoding/json"
	"sync/atomic"

	"github.com/slipway-cdk/slipway/internal/testsupport/releases"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// This file has the standalone apps for what a release stores about secrets: sealed values, and what it removes from states and reports.

// changePassword rolls back one change of a NoEcho value, and leaves the journal of another.
func (s standalone) changePassword() {
	declare := func(more string) {
		s.declareTemplate(`{"Parameters": {"Password": {"Type": "String", "NoEcho": true}},
			"Resources": {"App": ` + app("passwords", `{"Ref": "Password"}`) + more + `}}`)
	}
	s.takeName()
	declare("")
	s.run(s.line("deploy" + withPassword))

	declare(", " + failingAfter("App"))
	failing := s.line("deploy --disable-validation --no-rollback --parameters Password=changed-password")
	s.fail(failing)
	s.run("rollback passwords --yes")
	s.fail(failing)
	declare("")
}

// rollBackSharedSecret rolls back the change of a secret, and of a nested stack's resource that reads it.
func (s standalone) rollBackSharedSecret() {
	declare := func(commit string, more ...string) {
		reader := `"Reader": ` + app("reader-"+commit, `"{{resolve:secretsmanager:shared}}"`)
		s.declare(append(more, `"Secret": `+secret("shared", `"SecretString": "`+commit+`"`), `"Nested": `+s.writeNested(s.name, "Secret", reader))...)
	}
	s.takeName()
	declare("first")
	s.run(s.line("deploy"))

	declare("second", failingAfter("Nested"))
	s.fail(s.line("deploy --disable-validation"))
}

// concealSecret deploys a stack whose state has a secret in clear text, as cdkd stores it.
func (s standalone) concealSecret() {
	s.declare(`"Call": {"Type": "Custom::AWS", "Properties": {"ServiceToken": "` + handlerTopic + `"}}`)
	s.run(s.line("deploy"))

	var stored map[string]any
	check(json.Unmarshal([]byte(s.run("state pull concealed")), &stored))
	call := stored["resources"].(map[string]any)["Call"].(map[string]any)
	call["attributes"] = map[string]string{"AccessKey.SecretAccessKey": releases.Password}
	s.write("project/apps/concealed/state.json", toJSON(stored))
	s.run("state push concealed apps/concealed/state.json --yes")

	s.run(s.line("deploy"))
}

// maskDrift creates a function with the digest of its code. It then checks and reverts a variable that was changed by hand.
func (s standalone) maskDrift() {
	s.declare(`"Handler": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/handler", "Runtime": "python3.13",
		"Handler": "index.h", "Code": {"ZipFile": "def h(e, c): pass"}, "Environment": {"Variables": {"TOKEN": "declared"}}}}`)
	s.runWith(reporting{written: func(_ provider.Request, p *provider.Progress) { p.WrittenCode = releases.CodeDigest }}, "deploy --yes", 0)

	var reverted atomic.Bool
	byHand := reporting{
		read: func(_ provider.Request, found *provider.Snapshot) {
			found.Code = releases.CodeDigest
			if !reverted.Load() {
				found.Properties["Environment"] = map[string]any{"Variables": map[string]any{"TOKEN": "by hand"}}
			}
		},
		written: func(provider.Request, *provider.Progress) { reverted.Store(true) },
	}
	s.runWith(byHand, "drift --show-values --fail", 1)
	s.runWith(byHand, "drift --revert --yes", 0)
}
