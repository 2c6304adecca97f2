package pipeline

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"errors"
	"fmt"
	stdhtml "html"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
	"github.com/yuin/goldmark/renderer/html"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// specialCharacters contains the special characters of every report format.
const specialCharacters = "</code><img src=x> ]]> \"&\n\n# [a](https://example.com) `|*b* @all\r::error::x,y=100%0A ##[group]\x00\x1b[2J\xff"

var checkout = fstest.MapFS{"lib/shop.ts": {}}

func at(second int64) time.Time { return time.Unix(1e9+second, 0) }

// failedDeploy returns the report of a failed deploy. Every field that a user controls contains the given text.
func failedDeploy(text string) *Report {
	origin := construct.Origin{ConstructPath: "Shop/" + text + "/Resource", Source: "/build/lib/shop.ts:12"}
	root := runlog.Header{RunID: "d", Root: "d", Command: "deploy", Result: runlog.ResultFailed, StartedAt: at(0), FinishedAt: at(9), Failure: &runlog.Failure{Summary: text}}
	stack := root
	stack.RunID, stack.Stack.Name = "s", text
	r := &Report{
		Command: "slipway deploy", Run: root, Stacks: []views.Outcome{{Header: stack, Outputs: map[string]any{text: text}}},
		Plans: []plan.StackView{{Stack: text, Broadened: []diff.Broadening{{LogicalID: text, Allows: text}}, Changes: []diff.Change{
			{LogicalID: "Queue", Action: diff.ActionCreate},
			{LogicalID: "Table", Type: text, Action: diff.ActionReplace, Stateful: true, Origin: origin, Changes: []diff.PropertyChange{{Path: text, New: "a value"}}},
			{LogicalID: "Kept", Action: diff.ActionDelete, Retain: true},
		}}},
	}
	r.Problem(diag.Diagnostic{Severity: diag.Warning, Summary: text, Stack: text})
	add := func(second int64, t runlog.EventType, action, op string) {
		e := runlog.Event{ID: runlog.EventID(1, op, t, 1), Type: t, Time: at(second), RunID: "s", Stack: text, LogicalID: strings.TrimSuffix(op, ".undo"), Action: action}
		if t == runlog.OpFail {
			e.Error, e.Origin = &runlog.OpError{Code: "Denied", Message: text}, origin
		}
		r.Events([]runlog.Event{e})
	}
	add(1, runlog.OpStarted, "create", "Queue")
	add(2, runlog.OpRetry, "create", "Queue")
	add(4, runlog.OpDone, "create", "Queue")
	add(6, runlog.OpFail, "replace", "Table")
	add(5, runlog.OpStarted, "replace", "Table") // this event arrives out of order
	add(6, runlog.OpSkip, "forget", "Kept")
	add(7, runlog.OpStarted, "delete", "Queue.undo")
	r.Events([]runlog.Event{{Type: runlog.Warned, Stack: text, Message: text}})
	return r
}

// rendered converts a summary to HTML, and returns its elements and its text.
func rendered(t *testing.T, summary string) (elements []string, text string) {
	var page bytes.Buffer
	if err := goldmark.New(goldmark.WithExtensions(extension.GFM), goldmark.WithRendererOptions(html.WithUnsafe())).Convert([]byte(summary), &page); err != nil {
		t.Fatal(err)
	}
	tag := regexp.MustCompile(`<[^>]*>`)
	return tag.FindAllString(page.String(), -1), stdhtml.UnescapeString(tag.ReplaceAllString(page.String(), ""))
}

func TestTheSummaryEscapesUserText(t *testing.T) {
	want, _ := rendered(t, failedDeploy("plain").Summary(SummaryLimit))
	got, text := rendered(t, failedDeploy(specialCharacters).Summary(SummaryLimit))
	if !slices.Equal(got, want) || !strings.Contains(text, "Denied: "+views.Clean(specialCharacters)) {
		t.Errorf("elements %v of:\n%s", got, text)
	}
	if !regexp.MustCompile(`(?s)FAILED.*Problems \(2\).*data at risk.*stays in AWS.*IAM and security group changes.*Queue`).MatchString(text) || strings.Contains(text, "a value") {
		t.Errorf("the order is wrong, or a value is shown:\n%s", text)
	}
}

func TestALargeRunStaysWithinGitHubsLimits(t *testing.T) {
	r := failedDeploy(strings.Repeat("<", 300))
	r.Plans, r.Problems = slices.Repeat(r.Plans, 1700), slices.Repeat(r.Problems, 600)
	for _, room := range []int{SummaryLimit, 50000, frameBytes, 10} {
		if s := r.Summary(room); len(s) > room || room >= frameBytes && !(strings.Contains(s, "deletions (3400)") && strings.Contains(s, " more<")) {
			t.Errorf("%d bytes in a room of %d", len(s), room)
		}
	}
	var log strings.Builder
	r.Annotations(&log, checkout)
	if !strings.HasPrefix(log.String(), "::error ") || strings.Count(log.String(), "\n::warning ") != annotationsShown {
		t.Errorf("want an error and then %d warnings, got:\n%s", annotationsShown, log.String())
	}
}

func TestAnAnnotationIsOneCommandAtItsLine(t *testing.T) {
	var log strings.Builder
	failedDeploy("a,b::%0A\r::c").Annotations(&log, checkout)
	want := "::error title=slipway deploy%3A a%2Cb%3A%3A%250A %3A%3Ac/Table,file=lib/shop.ts,line=12::replace a,b::%250A ::c failed%0ADenied: a,b::%250A ::c\n" +
		"::warning title=slipway deploy%3A a%2Cb%3A%3A%250A %3A%3Ac::a,b::%250A%0A::c\n"
	if log.String() != want {
		t.Errorf("got %q, want %q", log.String(), want)
	}
}

func TestTheLogHasNoCommands(t *testing.T) {
	var log, document bytes.Buffer
	fmt.Fprint(NoCommands(&log), "AWS::S3::Bucket\n \u00a0::error::x\n:::y ###[z]\n")
	if want := "AWS::S3::Bucket\n \u00a0: :error::x\n: ::y ### [z]\n"; log.String() != want {
		t.Errorf("got %q, want %q", log.String(), want)
	}
	const text = `\##[error]` + "\n::x"
	var back string
	if err := errors.Join(views.WriteJSON(NoCommandsInJSON(&document), text), json.Unmarshal(document.Bytes(), &back)); err != nil || back != text || strings.Contains(document.String(), "##[") {
		t.Errorf("got %s and error %v, want JSON with the same value and no workflow command", &document, err)
	}
}

func TestGitLabCountsAReplacementTwiceAndSkipsRetainedResources(t *testing.T) {
	if got := failedDeploy("x").GitLab(); got != (GitLabCounts{Create: 2, Delete: 1}) {
		t.Errorf("got %+v, want 2 creates and 1 delete", got)
	}
}

func suitesOf(t *testing.T, r *Report) []testSuite {
	var file bytes.Buffer
	var doc testSuites
	if err := errors.Join(r.JUnit(&file, checkout), xml.Unmarshal(file.Bytes(), &doc)); err != nil {
		t.Fatal(err)
	}
	return doc.Suites
}

func TestJUnit(t *testing.T) {
	s := suitesOf(t, failedDeploy(specialCharacters))[1]
	if s.Name != views.Clean(specialCharacters) || s.Tests != 5 || s.Failures != 2 || s.Skipped != 1 || s.Errors != 1 {
		t.Fatalf("got suite %+v, want a cleaned name and 5 tests with 2 failures, 1 skip and 1 error", s)
	}
	if c := s.Cases; c[0].Time != "3.000" || c[1].Time != "1.000" || c[1].File != "lib/shop.ts" || c[1].Failure.Text != "Denied: "+views.Clean(specialCharacters) || c[3].Name != "delete Queue (rollback)" {
		t.Errorf("got cases %+v, want durations of 3 s and 1 s, a denial in lib/shop.ts, and the rollback of Queue", c)
	}
	for errs, r := range []*Report{{}, {Problems: diag.Errorf("refused", "")}} {
		if s := suitesOf(t, r); len(s) != 1 || s[0].Tests != 1 || s[0].Errors != errs {
			t.Errorf("without a run: %+v", s)
		}
	}
}

func TestATraceIsATreeBelowItsParent(t *testing.T) {
	const trace, parent = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
	for given, want := range map[string]string{"00-" + trace + "-" + parent + "-01": parent, "00-" + trace + "-0000000000000000-01": "", "nonsense": ""} {
		var doc struct {
			ResourceSpans []struct{ ScopeSpans []struct{ Spans []span } }
		}
		if err := json.Unmarshal(failedDeploy(specialCharacters).Trace(Tracing{Parent: given}), &doc); err != nil {
			t.Fatal(err)
		}
		spans, depth, got := doc.ResourceSpans[0].ScopeSpans[0].Spans, map[string]int{want: 1}, ""
		for _, s := range spans {
			if depth[s.SpanID] != 0 || (s.TraceID == trace) != (want != "") || len(s.TraceID) != 32 {
				t.Errorf("parent %s: got span %+v, want a unique span ID and a 32-digit trace ID that is inherited only from a valid parent", given, s)
			}
			depth[s.SpanID] = depth[s.Parent] + 1
			got += fmt.Sprintf("%d/%s/%d/%d ", depth[s.Parent], time.Duration(s.End-s.Start), s.Status.Code, len(s.Events))
		}
		if got != "1/9s/2/0 2/9s/2/0 3/3s/0/1 3/1s/2/0 3/0s/0/0 3/2s/0/0 " || spans[3].Status.Message != "Denied: "+views.Clean(specialCharacters) {
			t.Errorf("%s: depth, time, status and events are %s", given, got)
		}
	}
}

func TestACollectorGetsTheTraceAndNoErrorHasItsKey(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch body, _ := io.ReadAll(r.Body); {
		case r.URL.Path == "/moved":
			http.Redirect(w, r, "/v1/traces", http.StatusFound)
		case r.URL.Path == "/full":
			fmt.Fprint(w, `{"partialSuccess": {"rejectedSpans": "3"}}`)
		case r.URL.Path == "/broken":
			panic(http.ErrAbortHandler)
		case r.URL.Path != "/v1/traces" || string(body) != "{}" || r.Header.Get("Authorization") != "Basic s3cret+=":
			w.WriteHeader(http.StatusBadRequest)
		}
	}))
	defer server.Close()
	for path, want := range map[string]string{"/": "<nil>", "/moved": "302", "/full": "rejected 3", "/broken?key=s3cret": "EOF"} {
		c, err := NewCollector(server.URL+path, "a=b, authorization=Basic%20s3cret+=")
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(c.Send(t.Context(), []byte("{}"))); !strings.Contains(got, want) || strings.Contains(got, "s3cret") {
			t.Errorf("%s: got %q, want %q and no API key", path, got, want)
		}
	}
	for _, headers := range []string{"s3cret", "Key: s3cret==", "a=s3cret%0Ab"} {
		if _, err := NewCollector(server.URL, headers); err == nil || strings.Contains(err.Error(), "s3cret") {
			t.Errorf("headers %s: got %v, want an error without the API key", headers, err)
		}
	}
}

func TestACommentEscapesUserTextAndFitsGitHubsLimit(t *testing.T) {
	preview := func(text string) *Report {
		r := failedDeploy(text)
		r.Preview = text
		r.Plans[0].Changes[1].Changes = []diff.PropertyChange{
			{Path: text, New: text}, {Path: "MasterUserPassword", New: "hunter2"}, {Path: "Environment", Old: map[string]any{"API_KEY": "hunter2"}},
		}
		return r
	}
	for _, values := range []bool{false, true} {
		want, _ := rendered(t, preview("plain").Comment(values))
		r := preview(specialCharacters + " @octocat #1 https://example.com\n/close")
		got, text := rendered(t, r.Comment(values))
		outsideCode := regexp.MustCompile(`<code>[^<\n]*</code>`).ReplaceAllString(r.Comment(values), "")
		if !slices.Equal(got, want) || strings.Contains(outsideCode, "@") || strings.Contains(text, "hunter2") {
			t.Errorf("got the elements %v, want %v and neither a mention nor a secret:\n%s", got, want, text)
		}
		if !regexp.MustCompile(`(?s)data at risk.*Kept.*IAM.*Queue.*Outputs`).MatchString(text) {
			t.Errorf("want the replacement first and the outputs last, got:\n%s", text)
		}
		r.Plans = slices.Repeat(r.Plans, 1000)
		if size := len(r.Comment(values)); size > 65536 {
			t.Errorf("the comment has %d bytes, want at most 65536", size)
		}
	}
}

func TestAStoppedOperationIsNotAProblem(t *testing.T) {
	for _, code := range []string{codes.Stopped, codes.Unfinished} {
		r := failedDeploy("plain")
		want := len(r.findings())
		r.Events([]runlog.Event{{
			ID: runlog.EventID(1, "Web", runlog.OpFail, 1), Type: runlog.OpFail, RunID: "s", LogicalID: "Web", Action: "update",
			Code: code, Error: &runlog.OpError{Code: provider.CodeStopped, Message: "the run has stopped"},
		}})

		if got := r.findings(); len(got) != want {
			t.Errorf("%s: got %v, want only the %d other problems", code, got, want)
		}

		var report strings.Builder
		if err := r.JUnit(&report, os.DirFS(t.TempDir())); err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(report.String(), `<skipped message="`+code+`: the run has stopped">`) {
			t.Errorf("%s: the operation is not skipped in:\n%s", code, report.String())
		}
	}
}

func TestTheSummaryNamesTheResourcesThatLoseATag(t *testing.T) {
	v := plan.StackView{Stack: "Shop"}
	for _, id := range []string{"Orders", "Payments", "Invoices"} {
		v.Changes = append(v.Changes, diff.Change{
			LogicalID: id, Type: "AWS::SSM::Parameter", Action: diff.ActionUpdate, Changes: []diff.PropertyChange{{Path: "Tags.backup", Old: "daily"}},
		})
	}
	r := &Report{Plans: []plan.StackView{v}}

	if got := r.Summary(SummaryLimit); !strings.Contains(got, "on Invoices, Orders, Payments") {
		t.Errorf("the summary does not name the resources:\n%s", got)
	}
}
