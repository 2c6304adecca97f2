// Package callbacktest provides a fake event receiver that follows the rules of GitLab's rollouts API. It shares no code with the sender.
package callbacktest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"
)

// Receiver accepts the events of one rollout.
type Receiver struct {
	Rollout, Token string
	Expired        bool
	// States holds the current states of the rollout and its parts. A key is the literal "rollout", an environment name, or a name of the form
	// ENVIRONMENT/SERVICE. An empty value means pending.
	States map[string]string

	// Events lists the types of the accepted events, without their prefix. An event that is delivered twice is listed once.
	Events []string
	// Data holds the data of each event in Events.
	Data []map[string]any
	// Changes has an entry such as "rollout in_progress" for each change of a status in States. Gates has the position of each step at
	// which the rollout waited for approval.
	Changes, Gates []string
	// Channels maps the reply channel of each approval request to its token.
	Channels map[string]string

	mu   sync.Mutex
	keys []string
}

// New returns a receiver that knows the given environments and services.
func New(rollout, token string, known ...string) *Receiver {
	r := &Receiver{Rollout: rollout, Token: token, States: map[string]string{"rollout": ""}, Channels: map[string]string{}}
	for _, name := range known {
		r.States[name] = ""
	}
	return r
}

// Taken returns a copy of Events. It is safe to call while requests arrive.
func (r *Receiver) Taken() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.Events)
}

// RoundTrip implements http.RoundTripper, without a network.
func (r *Receiver) RoundTrip(req *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	r.ServeHTTP(w, req)
	return w.Result(), nil
}

// ServeHTTP implements http.Handler.
func (r *Receiver) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var m message
	switch key := req.Header.Get("Idempotency-Key"); {
	case req.URL.EscapedPath() != "/api/v4/rollouts/"+r.Rollout || req.Header.Get("Authorization") != "Bearer "+r.Token || r.Expired:
		w.WriteHeader(http.StatusUnauthorized)
	case req.Method != http.MethodPost || key == "" || json.NewDecoder(req.Body).Decode(&m) != nil || !m.unwrap() || !m.valid():
		w.WriteHeader(http.StatusBadRequest)
	default:
		if !slices.Contains(r.keys, key) {
			r.keys = append(r.keys, key)
			r.take(m)
		}
		w.WriteHeader(http.StatusAccepted)
	}
}

type message struct {
	Topic, Type string
	Data        map[string]any
	Value       *value
	Tokens      []channelToken `json:"channel_tokens"`
}

type channelToken struct {
	Name  string `json:"channel_name"`
	Token string
}

type value struct {
	Text    *string                   `json:"string_value"`
	Integer float64                   `json:"integer_value"`
	List    *struct{ Values []value } `json:"list_value"`
	Dict    *struct {
		Pairs []struct{ Key, Val value } `json:"key_values"`
	} `json:"dict_value"`
}

func (v value) plain() any {
	switch {
	case v.Text != nil:
		return *v.Text
	case v.List != nil:
		items := []any{}
		for _, item := range v.List.Values {
			items = append(items, item.plain())
		}
		return items
	case v.Dict != nil:
		fields := map[string]any{}
		for _, pair := range v.Dict.Pairs {
			fields[fmt.Sprint(pair.Key.plain())] = pair.Val.plain()
		}
		return fields
	}
	return v.Integer
}

// unwrap decodes a message whose fields are wrapped in m.Value, where each value is labeled with its type. It copies the plain values into
// the fields of m, and reports whether that succeeded.
func (m *message) unwrap() bool {
	if m.Value == nil {
		return true
	}
	flat, err := json.Marshal(m.Value.plain())
	return m.Data == nil && err == nil && json.Unmarshal(flat, m) == nil
}

func (m *message) event() string { return strings.TrimPrefix(m.Type, "com.gitlab.cd.") }

func (m *message) text(name string) string {
	s, _ := m.Data[name].(string)
	return s
}

func (m *message) valid() bool {
	for name, most := range map[string]int{"stage_name": 255, "environment": 255, "step_type": 255, "service": 255, "reply": 255, "error": 2000, "reason": 2000} {
		if utf8.RuneCountInString(m.text(name)) > most {
			return false
		}
	}
	answerable := slices.ContainsFunc(m.Tokens, func(t channelToken) bool { return t.Name != "" && t.Name == m.text("reply") })
	if m.event() == "approval_requested" && (m.text("reason") == "" || !answerable) {
		return false
	}
	return m.Topic == "com.gitlab.cd.deployment" && m.Type != "" && m.Data != nil && (m.Data["position"] != nil || m.event() == "rollout_succeeded")
}

func (r *Receiver) take(m message) {
	event := m.event()
	environment := m.text("environment")
	r.Events = append(r.Events, event)
	r.Data = append(r.Data, m.Data)
	if r.States["rollout"] != "" {
		return
	}
	for _, t := range m.Tokens {
		r.Channels[t.Name] = t.Token
	}
	asks := event == "approval_requested" || event == "step_started" && m.text("step_type") == "com.gitlab.cd.steps.approval"
	if at := fmt.Sprint(m.Data["position"]); asks && !slices.Contains(r.Gates, at) {
		r.Gates = append(r.Gates, at)
	}
	r.move(environment, map[string]string{"step_started": "in_progress", "step_succeeded": "completed", "step_failed": "failed"}[event])
	r.move(environment+"/"+m.text("service"),
		map[string]string{"service_started": "deploying", "service_succeeded": "healthy", "service_failed": "failed: " + m.text("error")}[event])
	r.move("rollout", map[string]string{"step_failed": "failed", "stage_failed": "failed", "rollout_succeeded": "completed"}[event])
}

// move sets r.States[what] to a new status. It does nothing if there is no such key, or if the current status is final.
func (r *Receiver) move(what, to string) {
	if from, known := r.States[what]; known && to != "" && to != from && slices.Contains([]string{"", "in_progress", "deploying"}, from) {
		r.States[what] = to
		r.Changes = append(r.Changes, what+" "+to)
	}
}
