package sim

import (
	"bytes"
	"context"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// This file adds secrets to resources, and checks where the secrets end up. The fake services that store secrets are in vault.go.

// These are the invariants that the simulation checks for secrets. A run's vault is where its secrets are stored, encrypted, until it ends.
const (
	secretsStayHidden = "no secret is in an object, a journal, an event, a payload or a log"
	secretsArrive     = "a resource gets its secret, and never a placeholder"
	vaultsAreEmptied  = "the vault of a closed run is empty"
)

// The scenarios with secrets that a long test run must cover.
const (
	sentSecret   = "a secret is sent to a service"
	quotedSecret = "an error quotes a secret"
)

const (
	// secretMark is the text with which every simulated secret starts, so that a search can find leaked secrets.
	secretMark = "hunter2-"
	// passwordParameter is the name of the NoEcho parameter that every stack has in a simulation with secrets.
	passwordParameter = "Password"
	// storedSecret is the name of the secret in Secrets Manager.
	storedSecret = "database"
	// secretAttribute is the name of the attribute that a custom resource's handler returns with NoEcho.
	secretAttribute = "Token"
)

// secrets tracks the secrets of a simulation.
type secrets struct {
	used bool

	mu sync.Mutex
	// renamed maps the random object key of each stored secret to the deterministic key that stableVaultKeys uses instead.
	renamed map[string]string
	// sealed maps the key of each existing vault entry (an encrypted secret of a run) to the run's ID. It omits entries that were stored
	// after the run had finished.
	sealed map[string]string
	// purged is the set of runs whose vault a process has begun to empty.
	purged map[string]bool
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

// rotateSecrets changes the password of some stacks before a command. Each stack alternates between two passwords, so earlier values are
// also reused.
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

// failRotation makes the next deploy fail while it changes the value of the stack's NoEcho parameter. If there is a nested stack, the
// deploy fails after that stack has received the new value. Otherwise the fake AWS rejects the update of a resource that uses the value.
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

// secretSourceOf chooses where a resource gets its secret. A resource that refers to a custom resource which returns a secret uses that
// secret. Of the other resources whose type has a secret property, half use the NoEcho parameter, a quarter use a dynamic reference, and
// the rest have no secret.
func (s *stack) secretSourceOf(r *resource) secretSource {
	if s.password == 0 || kindOf(r.typ).secret == "" {
		return noSecret
	}
	if s.generatorOf(r) != "" {
		return fromHandler
	}
	return []secretSource{fromParameter, fromSecretsManager, fromParameter, noSecret}[hashed(0, s.name, r.id, r.typ)%4]
}

// returnsSecret reports whether r is a custom resource whose handler sets NoEcho in its response.
func (s *stack) returnsSecret(r *resource) bool {
	return s.password > 0 && kindOf(r.typ).custom && hashed(0, "returns a secret", s.name, r.id)%4 > 0
}

// generatorOf returns the logical ID of the custom resource from which r can get a secret, or "". That is the first custom resource that r
// refers to and that returns a secret.
func (s *stack) generatorOf(r *resource) string {
	for _, other := range s.resources {
		if s.returnsSecret(other) && slices.Contains(r.refs, other.id) {
			return other.id
		}
	}
	return ""
}

// renewLostSecrets forces an update of the custom resources that return secrets. It does so only if another tool or a forced unlock has
// interfered with the state. That can invalidate the encrypted attributes in which those secrets are stored. In that situation, the plan
// tells a real user to force such an update.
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

// currentPassword returns the value of the stack's NoEcho parameter. A nested stack inherits the value from its parent.
func (s *stack) currentPassword() string {
	if s.outer != nil {
		return s.outer.currentPassword()
	}
	return secretMark + s.name + "-" + number(s.password)
}

// parameters returns the parameter values of a command, keyed by stack artifact ID. Some commands pass no parameters.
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
	c.w.recordSituation(quotedSecret)
	return "the service does not want it with " + value
}

// checkSentSecret checks that a create or update sends the real secret to the service, and not a placeholder.
func (c *cloud) checkSentSecret(typ string, props object) {
	value, has := props[kindOf(typ).secret]
	if !has {
		return
	}
	c.w.recordSituation(sentSecret)
	if text, _ := value.(string); !strings.HasPrefix(text, secretMark) {
		c.w.violate(secretsArrive, "%s gets %v as its secret", ownerOf(textOf(typ, props)), value)
	}
}

// checkLiveSecret checks that a resource has the expected secret after the app's last version has been deployed.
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

// checkForSecrets checks that data which the engine stores or emits contains no secret in plain text.
func (w *world) checkForSecrets(where string, body []byte) {
	if !w.secrets.used {
		return
	}
	if at := bytes.Index(body, []byte(secretMark)); at >= 0 {
		w.violate(secretsStayHidden, "%s has …%s…", where, body[max(at-200, 0):min(at+50, len(body))])
	}
}

// logger returns a logger whose lines are checked for secrets. It returns nil if the simulation has no secrets.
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

// watchVault is called for every write of a vault entry (an encrypted secret of a run). It records the entry, so that checkVaults can check
// that it gets deleted. It ignores an entry that a delayed process stores after the run has ended. Only the next day's cleanup deletes such
// an entry, and no simulation runs that long.
func (w *world) watchVault(root, key string, body []byte) {
	// The error is ignored, because a run's secrets may be stored before the run itself is registered. h is then empty.
	h, _ := w.log.Header(context.Background(), root)
	w.secrets.mu.Lock()
	defer w.secrets.mu.Unlock()
	// With --direct, the result is stored in the background, and may arrive after the purge has begun.
	ended := h.Result != "" || w.writeBehind && w.secrets.purged[root]
	if body != nil && !ended {
		w.secrets.sealed[key] = root
	} else {
		delete(w.secrets.sealed, key)
	}
}

// checkVaults checks that no secrets remain in the vaults of finished runs. It is called after all runs have ended.
func (w *world) checkVaults(when string) {
	for _, key := range slices.Sorted(maps.Keys(w.secrets.sealed)) {
		if h, err := w.log.Header(context.Background(), w.secrets.sealed[key]); err == nil && h.Status == runlog.StatusClosed {
			w.violate(vaultsAreEmptied, "%s: %s still exists", when, key)
		}
	}
}
