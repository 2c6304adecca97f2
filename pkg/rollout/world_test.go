package rollout

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
)

type object = map[string]any

// world is a fake Host.
type world struct {
	t *testing.T
	// drivers are the test's drivers. Each consists of helper functions followed by a deploy() function.
	drivers []Driver
	// arguments are added to the default arguments of a rollout. A value of absent{} removes that default argument.
	arguments object

	events []event
	calls  []Call
	log    []string
	// responses maps an event's short name to the response that the host returns when that event is reported. The host accepts all other
	// events.
	responses map[string][]any
	// replies holds the responses to successive approval requests.
	replies []any
	// verdicts holds the results of successive policy evaluations.
	verdicts []any
	function func(name string, inputs object) (any, error)
	// crash is an optional hook that runs before each call. If it returns an error, the call fails without being performed.
	crash func(Call) error
}

type event struct {
	name string
	data object
}

// absent is a marker value that removes a default argument.
type absent struct{}

func newWorld(t *testing.T, drivers ...string) *world {
	w := &world{t: t, arguments: object{}, responses: map[string][]any{}}
	for i, source := range drivers {
		w.drivers = append(w.drivers, Driver{Name: fmt.Sprintf("driver-%d.star", i), Source: strings.ReplaceAll(source, "\t", "    ")})
	}
	return w
}

func accepted() []any { return []any{json.Number("202"), object{}, "", nil} }

// Do implements Host.
func (w *world) Do(_ context.Context, c Call) (any, error) {
	w.calls = append(w.calls, c)
	if w.crash != nil {
		if err := w.crash(c); err != nil {
			return nil, err
		}
	}
	next := func(list *[]any) any {
		if len(*list) == 0 {
			w.t.Fatalf("nothing answers the %s %v", c.Kind, c.Input)
		}
		first := (*list)[0]
		*list = (*list)[1:]
		return first
	}
	switch c.Kind {
	case KindReport, KindRequest:
		var body object
		if text, ok := c.Input["body"].(string); ok {
			if err := format.Unmarshal([]byte(text), &body); err != nil {
				w.t.Fatal(err)
			}
		} else {
			body = c.Input["value"].(object)
		}
		e := event{name: strings.TrimPrefix(body["type"].(string), "com.gitlab.cd."), data: body["data"].(object)}
		w.events = append(w.events, e)
		if body["topic"] != "com.gitlab.cd.deployment" {
			w.t.Errorf("the topic is %v", body["topic"])
		}
		if answer, ok := w.responses[e.name]; ok {
			return answer, nil
		}
		return accepted(), nil
	case KindReceive:
		reply := next(&w.replies)
		if r, ok := reply.(object); ok && r["position"] == nil {
			r["position"] = w.events[len(w.events)-1].data["position"]
		}
		return reply, nil
	case KindEvaluate:
		return next(&w.verdicts), nil
	case KindFunction:
		return w.function(c.Input["function"].(string), c.Input["inputs"].(object))
	}
	return nil, nil
}

// run runs a flow, which is given as JSON, and returns the program's error.
func (w *world) run(flow string) error {
	w.t.Helper()
	arguments := w.with(flow)
	p, err := current.NewProgram(w.drivers)
	if err != nil {
		w.t.Fatal(err)
	}
	return p.Run(w.t.Context(), w, arguments, func(_, line string) { w.log = append(w.log, line) })
}

func (w *world) with(flow string) object {
	w.t.Helper()
	var document any
	if err := format.Unmarshal([]byte(flow), &document); err != nil {
		w.t.Fatalf("%s: got %v, want no error", flow, err)
	}
	arguments := object{
		"flow_definition": document, "environments": object{"stg": object{"account": "1"}, "prod": object{"account": "2"}},
		"version_set": object{"services": []any{}}, "callback_token": "token", "rollout_id": "7", "organization_id": "3",
	}
	maps.Copy(arguments, w.arguments)
	maps.DeleteFunc(arguments, func(_ string, v any) bool { return v == absent{} })
	return arguments
}

// ends runs a flow that must end without an error, and checks the names of its events.
func (w *world) ends(flow string, events ...string) {
	w.t.Helper()
	if err := w.run(flow); err != nil {
		w.t.Fatal(err)
	}
	var names []string
	for _, e := range w.events {
		names = append(names, e.name)
	}
	if !slices.Equal(names, events) {
		w.t.Errorf("events %v, want %v; %v", names, events, w.events)
	}
}

// refused checks that a flow is rejected before any step runs. It checks the failure's reason code, a substring of its message, and its
// data.
func (w *world) refused(flow, reason, message string, data object) {
	w.t.Helper()
	w.ends(flow, "step_failed")
	w.failed(reason, message, data)
}

// failed checks the reason code, the message and the data of the first failure event that the rollout emitted.
func (w *world) failed(reason, message string, data object) {
	w.t.Helper()
	i := slices.IndexFunc(w.events, func(e event) bool { return strings.HasSuffix(e.name, "_failed") })
	if i < 0 {
		w.t.Fatalf("nothing has failed: %v", w.events)
	}
	got := maps.Clone(w.events[i].data)
	text, _ := got["error"].(string)
	if !strings.Contains(reason, ".") {
		reason = "com.gitlab.cd.reason." + reason
	}
	if got["reason"] != reason || !strings.Contains(text, message) {
		w.t.Errorf("it failed for %v: %q, want %s: %q", got["reason"], text, reason, message)
	}
	delete(got, "reason")
	delete(got, "error")
	if d := cmp.Diff(plain(data), plain(got)); d != "" {
		w.t.Errorf("the data of the failure (-want +got):\n%s", d)
	}
}

func plain(v any) string {
	body, err := json.Marshal(v)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// printed reports whether the program has printed a text.
func (w *world) printed(text string) bool {
	return slices.ContainsFunc(w.log, func(line string) bool { return strings.Contains(line, text) })
}

// Flows and drivers that many tests use.
const (
	environments = `"environments":{"stg":{"services":{"web":{},"api":{}}},"prod":{"services":{"web":{}}}}`
	wait         = `{"type":"com.gitlab.cd.steps.wait","seconds":0}`
	rolls        = `{"type":"com.x.roll","environment":"stg"}`
	waits        = `{"steps":[` + wait + `]}`
)

func stage(name string, steps ...string) string {
	return `{"type":"com.gitlab.cd.steps.stage","name":"` + name + `","steps":[` + strings.Join(steps, ",") + `]}`
}

func flow(steps ...string) string {
	return `{` + environments + `,"steps":[` + strings.Join(steps, ",") + `]}`
}

// rolling is a Starlark module that adds the step type com.x.roll. Steps of that type do nothing.
const rolling = `
def _roll(step, environment, services, version_set, report):
	return None

def deploy():
	register("com.x.roll", run = _roll)
`

// handler returns a driver that runs the given Starlark function body for each step of type com.x.roll.
func handler(body string) string {
	return "def _roll(step, environment, services, version_set, report):\n\t" + strings.ReplaceAll(body, "\n", "\n\t") + "\n\ndef deploy():\n\tregister(\"com.x.roll\", run = _roll)\n"
}
