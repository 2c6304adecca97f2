package notify

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/announce"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v in %s", err, text)
	}
	return v
}

func projectFile(t *testing.T, path string) string {
	t.Helper()
	body, err := os.ReadFile("../../../" + path)
	if err != nil {
		t.Fatal(err)
	}
	return string(body)
}

// matches evaluates the part of the syntax that SNS's filter policies and EventBridge's patterns share: exact values and prefixes.
func matches(pattern, value any) bool {
	if fields, ok := pattern.(map[string]any); ok {
		object, _ := value.(map[string]any)
		for key, inner := range fields {
			if !matches(inner, object[key]) {
				return false
			}
		}
		return true
	}
	if list, ok := value.([]any); ok {
		return slices.ContainsFunc(list, func(item any) bool { return matches(pattern, item) })
	}
	text, ok := value.(string)
	return ok && slices.ContainsFunc(pattern.([]any), func(allowed any) bool {
		if operator, ok := allowed.(map[string]any); ok {
			return strings.HasPrefix(text, operator["prefix"].(string))
		}
		return allowed == text
	})
}

// sendEachKind causes each kind of message about a stack, and returns their kinds.
func (w *world) sendEachKind(t *testing.T, stack string) []string {
	t.Helper()
	ctx := t.Context()
	stacks := []addrs.StackRef{{Account: web.Account, Region: web.Region, Name: stack}}
	by := &runlog.Audit{Principal: "schedule", Name: "\"a\"\n``` <!channel>", Stacks: []runlog.AuditedStack{{StackRef: stacks[0]}}}
	w.RunEvents(ctx, []runlog.Event{
		{Type: runlog.RunStarted, Command: runlog.CommandDeploy, Audit: by},
		{Type: runlog.ApprovalRequested, Command: runlog.CommandDeploy, Audit: by},
		{Type: runlog.RunFinished, Command: runlog.CommandDeploy, Audit: by, Result: runlog.ResultFailed, Failure: &runlog.Failure{Detail: "hunter2"}},
		{Type: runlog.RunFinished, Command: tasks.Drift, Audit: by, Counts: &runlog.Counts{Drifted: 1}},
	})
	w.RolloutApproval(ctx, announce.Notice{Stacks: stacks})
	w.RolloutOutcome(ctx, announce.Outcome{Stacks: stacks})
	w.RolloutOutcome(ctx, announce.Outcome{Stacks: stacks, RevertedTo: "r0"})
	if err := w.PreviewExpiring(ctx, schedule.Expiring{Stacks: stacks, Expires: w.clock.Now().Add(time.Hour)}); err != nil {
		t.Fatal(err)
	}
	return []string{"approval-requested", "run-failed", "drift-detected", "approval-requested", "rollout-finished", "revert-finished", "preview-expiring"}
}

func TestTheFilterPolicyOfTheGuideSelectsTheMessagesOfOneTeam(t *testing.T) {
	_, section, _ := strings.Cut(projectFile(t, "docs/control-plane/notifications.md"), "## Messages for one team\n")
	_, block, _ := strings.Cut(section, "```json\n")
	block, _, _ = strings.Cut(block, "```")
	policy := decode[any](t, block)
	w := newWorld()
	w.sendEachKind(t, "billing")
	want := w.sendEachKind(t, "web-shop")
	var got []string
	for _, sent := range w.attributes {
		values := map[string]any{}
		for name, a := range sent {
			values[name] = *a.StringValue
			if *a.DataType == "String.Array" {
				values[name] = decode[any](t, *a.StringValue)
			}
		}
		if matches(policy, values) && fmt.Sprint(values["accounts"], values["stacks"]) == "[444455556666] [web-shop]" {
			got = append(got, values["kind"].(string))
		} else if matches(policy, values) {
			t.Errorf("the team gets a message with %v", values)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the team gets %v, want %v", got, want)
	}
}

func TestTheSampleSendsTheMessagesOfOneTeamToItsChat(t *testing.T) {
	template := strings.Replace(projectFile(t, "examples/chat/template.json"), `{"Ref": "StackPrefix"}`, `"web-"`, 1)
	rule := spec.Members(decode[any](t, template), "Resources", "Rule", "Properties")
	path := strings.Split(spec.Members(rule["Targets"].([]any)[0])["InputPath"].(string), ".")[1:]
	w := newWorld()
	w.sendEachKind(t, "billing")
	w.messages = nil
	w.sendEachKind(t, "web-shop")
	var chat []map[string]any
	for _, sent := range w.events {
		event := map[string]any{"source": strings.Fields(sent)[1], "detail": decode[any](t, sent[strings.Index(sent, "{"):])}
		if matches(rule["EventPattern"], event) {
			if text := spec.Members(event, "detail", "notification")["text"]; len(chat) >= len(w.messages) || text != w.messages[len(chat)].Text {
				t.Fatalf("the event has the text %q, which the topic did not get", text)
			}
			chat = append(chat, spec.Members(event, path...))
		}
	}
	if len(chat) != len(w.messages) {
		t.Fatalf("the chat gets %d messages, want %d", len(chat), len(w.messages))
	}
	for i, got := range chat {
		content := spec.Members(got, "content")
		text, _ := content["description"].(string)
		if got["version"] != "1.0" || got["source"] != "custom" || content["textType"] != "client-markdown" || content["title"] != w.messages[i].Subject {
			t.Errorf("%v is not a custom notification", got)
		}
		if !strings.Contains(text, "--plane prod") || strings.Count(text, "```") != 2 || strings.Contains(text, "<!") || strings.Contains(text, "hunter2") {
			t.Errorf("the text must be one code block with the command, and without a mention or an error:\n%s", text)
		}
	}
}

func TestAMessageThatIsSentAgainKeepsItsAttributes(t *testing.T) {
	w := newWorld()
	w.topicDown = true
	w.RunEvents(t.Context(), []runlog.Event{w.event(runlog.RunFinished, runlog.ResultFailed, runlog.Audit{Principal: "inbox/web"})})
	w.topicDown = false
	w.Resend(t.Context())
	if len(w.attributes) != 1 || len(w.attributes[0]) != 3 || *w.attributes[0]["stacks"].StringValue != `["web"]` {
		t.Errorf("the attributes are %v, want the kind, the account and the stack", w.attributes)
	}
}

func TestAttributesAndChatMessagesKeepToTheirLimits(t *testing.T) {
	if got := (attributes{}).forSNS(); len(got) != 0 {
		t.Errorf("a stored message of release 0.6.0 has the attributes %v", got)
	}
	var stacks []addrs.StackRef
	for i := range 5000 {
		stacks = append(stacks, addrs.StackRef{Name: fmt.Sprintf("%0128d", i)})
	}
	a := about(kindFailure, stacks)
	if got := a.forSNS(); len(got) != 2 || len(*got["stacks"].StringValue) > maxAttribute+2 || len(a.Stacks) < 500 {
		t.Errorf("there are %d attributes and %d stacks", len(got), len(a.Stacks))
	}
	long := message{Text: strings.Repeat("é", 20_000) + "slipway runs show r1\n"}
	if text := long.forChat().Content.Description; utf8.RuneCountInString(text) > 8000 || !strings.Contains(text, "slipway runs show r1") {
		t.Errorf("the description has %d characters, or lacks the command", utf8.RuneCountInString(text))
	}
	detail, err := encodeDetail(map[string]string{"audit": strings.Repeat("x", 250<<10)}, notification{message: long})
	if err != nil || len(detail) > maxPayload {
		t.Errorf("the detail has %d bytes: %v", len(detail), err)
	}
}
