package sim

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/provider"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// This file gives resources secrets, and checks where the secrets go. vault.go has the services that keep them.

// The invariants of secrets.
const (
	secretsStayHidden = "no secret is in an object, a journal, an event, a payload or a log"
	secretsArrive     = "a resource gets its secret, and never a placeholder"
	vaultsAreEmptied  = "the vault of a closed run is empty"
)

// The situations of secrets that a thorough simulation must reach.
const (
	sentSecret   = "a secret is sent to a service"
	quotedSecret = "an error quotes a secret"
)

const (
	// secretMark begins every secret.
	secretMark = "hunter2-"
	// passwordParameter is the NoEcho parameter of every stack in a history with secrets.
	passwordParameter = "Password"
	// storedSecret is the name of the secret in Secrets Manager.
	storedSecret = "database"
	// secretAttribute is the attribute that a handler returns with NoEcho.
	secretAttribute = "Token"
)

// secrets follows the secrets of a history.
type secrets struct {
	used bool

	mu sync.Mutex
	// renamed has the names that stableVaultKeys has given to the keys of vault entries.
	renamed map[string]string
	// sealed has the vault entries that exist and were stored before their run had a result, with the ID of that run.
	sealed map[string]string
}

// secretSource says where a resource gets a secret from.
type secretSource int

const (
	noSecret secretSource = iota
	fromParameter
	fromSecretsManager
	fromHandler
)

// addSecrets gives every stack a NoEcho parameter.
func (w *world) addSecrets() {
	w.secrets.used = true
	for _, s := range w.all() {
		s.password = 1
	}
}

// rotateSecrets switches some stacks to their other password before a command, so that an earlier value also returns.
func (w *world) rotateSecrets() {
	for _, s := range w.stacks {
		if w.secrets.used && hashed(w.seed, "rotate", s.id(), number(w.commands))%3 == 0 {
			s.password = 3 - s.password
			if hashed(w.seed, "failed rotation", s.id(), number(w.commands))%7 < 4 {
				s.failRotation()
			}
		}
	}
}

// failRotation makes the next deploy fail after its nested stack has got the new password, or else in an SDK provider's update of it.
func (s *stack) failRotation() {
	if s.child != nil {
		s.badReader = true
		return
	}
	for _, r := range s.resources {
		if kindOf(r.typ).route == provider.RouteSDK && s.secretSourceOf(r) == fromParameter {
			r.bad = true
		}
	}
}

// secretSourceOf gives half of the resources the password, and a quarter a dynamic reference, if their type has a property for it.
// A resource that refers to a custom resource with a secret gets that secret.
func (s *stack) secretSourceOf(r *resource) secretSource {
	if s.password == 0 || kindOf(r.typ).secret == "" {
		return noSecret
	}
	if s.generatorOf(r) != "" {
		return fromHandler
	}
	return []secretSource{fromParameter, fromSecretsManager, fromParameter, noSecret}[hashed(0, s.name, r.id, r.typ)%4]
}

// returnsSecret reports whether a resource has a handler that responds with NoEcho.
func (s *stack) returnsSecret(r *resource) bool {
	return s.password > 0 && kindOf(r.typ).custom && hashed(0, "returns a secret", s.name, r.id)%4 > 0
}

// generatorOf returns the first resource that r refers to and that returns a secret, or "".
func (s *stack) generatorOf(r *resource) string {
	for _, other := range s.resources {
		if s.returnsSecret(other) && slices.Contains(r.refs, other.id) {
			return other.id
		}
	}
	return ""
}

// renewLostSecrets changes the custom resources that return secrets, if another writer of the state may have made their sealed attributes
// invalid. The plan asks a user to do the same.
func (w *world) renewLostSecrets() {
	if w.s.faults.count[SecondWriter]+w.s.faults.count[ForceUnlock] == 0 {
		return
	}
	for _, s := range w.all() {
		for _, r := range s.resources {
			if s.returnsSecret(r) {
				r.text++
			}
		}
	}
}

// renderSecret adds a resource's secret to its properties.
func (s *stack) renderSecret(r *resource, props object) {
	if s.returnsSecret(r) {
		props["NoEcho"] = "true"
	}
	switch s.secretSourceOf(r) {
	case fromHandler:
		props[kindOf(r.typ).secret] = object{"Fn::GetAtt": []any{s.generatorOf(r), secretAttribute}}
	case fromParameter:
		props[kindOf(r.typ).secret] = object{"Ref": passwordParameter}
	case fromSecretsManager:
		props[kindOf(r.typ).secret] = "{{resolve:secretsmanager:" + storedSecret + "}}"
	}
}

// currentPassword returns the value of the stack's NoEcho parameter. A nested stack gets that of its parent.
func (s *stack) currentPassword() string {
	if s.outer != nil {
		return s.outer.currentPassword()
	}
	return secretMark + s.name + "-" + number(s.password)
}

// parameters returns the values that an order passes, by the artifact IDs of its stacks. Some commands pass none.
func (w *world) parameters(o order) map[string]map[string]string {
	omitted := !w.s.faults.off && w.commands > 1 && hashed(w.seed, "omitted", number(w.commands))%7 == 0
	if !w.secrets.used || omitted {
		return nil
	}
	values := map[string]map[string]string{}
	for _, s := range o.stacks {
		values[s.env.artifactID(s.name)] = map[string]string{passwordParameter: s.currentPassword()}
	}
	return values
}

// rejection returns the message with which a service rejects a resource. It quotes the resource's secret, as some services do.
func (c *cloud) rejection(typ string, props object) string {
	value, has := props[kindOf(typ).secret].(string)
	if !has {
		return "the service does not want it"
	}
	c.w.meet(quotedSecret)
	return "the service does not want it with " + value
}

// checkSentSecret checks the properties that a resource is created or updated with.
func (c *cloud) checkSentSecret(typ string, props object) {
	value, has := props[kindOf(typ).secret]
	if !has {
		return
	}
	c.w.meet(sentSecret)
	if text, _ := value.(string); !strings.HasPrefix(text, secretMark) {
		c.w.violate(secretsArrive, "%s gets %v as its secret", ownerOf(textOf(typ, props)), value)
	}
}

// checkLiveSecret checks a resource after the last version has been deployed.
func (w *world) checkLiveSecret(s *stack, r *resource, live *liveResource, rec *state.Record) {
	var want any
	switch s.secretSourceOf(r) {
	case fromHandler:
		if generator := rec.Resources[s.generatorOf(r)]; generator != nil {
			want = secretMark + generator.PhysicalID
		}
	case fromParameter:
		want = s.currentPassword()
	case fromSecretsManager:
		want = secretMark + storedSecret
	}
	if got := live.props[kindOf(r.typ).secret]; got != want {
		w.violate(secretsArrive, "%s/%s has the secret %v, and should have %v", s.id(), r.id, got, want)
	}
}

// checkForSecrets checks anything that the engine stores or emits.
func (w *world) checkForSecrets(where string, body []byte) {
	if !w.secrets.used {
		return
	}
	if at := bytes.Index(body, []byte(secretMark)); at >= 0 {
		w.violate(secretsStayHidden, "%s has …%s…", where, body[max(at-200, 0):min(at+50, len(body))])
	}
}

// logger returns a logger whose lines are checked for secrets, or nil if the history has none.
func (w *world) logger() *slog.Logger {
	if !w.secrets.used {
		return nil
	}
	return slog.New(slog.NewJSONHandler(checkedLog{w}, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

type checkedLog struct{ w *world }

// Write implements io.Writer.
func (l checkedLog) Write(line []byte) (int, error) {
	l.w.checkForSecrets("the log", line)
	return len(line), nil
}

// watchVault sees every write of a vault entry. An entry that a late process stores after the end of its run is left to the sweep of the
// next day, which no history reaches.
func (w *world) watchVault(root, key string, body []byte) {
	h, _ := w.log.Header(context.Background(), root) // a run that is being submitted has no header yet
	w.secrets.mu.Lock()
	defer w.secrets.mu.Unlock()
	if body != nil && h.Result == "" {
		w.secrets.sealed[key] = root
	} else {
		delete(w.secrets.sealed, key)
	}
}

// checkVaults is called when all runs have ended.
func (w *world) checkVaults(when string) {
	for _, key := range slices.Sorted(maps.Keys(w.secrets.sealed)) {
		if h, err := w.log.Header(context.Background(), w.secrets.sealed[key]); err == nil && h.Status == runlog.StatusClosed {
			w.violate(vaultsAreEmptied, "%s: %s still exists", when, key)
		}
	}
}
