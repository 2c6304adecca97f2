package scheduler

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// existingSchedule is a fake service that already has a schedule with the requested name and the given description.
type existingSchedule struct {
	description string
	calls       []string
}

func (s *existingSchedule) respond(r *http.Request, _ string) (int, string) {
	s.calls = append(s.calls, strings.TrimSuffix(r.Method+" "+r.URL.Query().Get("groupName"), " "))
	switch r.Method {
	case http.MethodPost:
		return http.StatusConflict, `{"__type":"ConflictException","Message":"Schedule nightly already exists."}`
	case http.MethodGet:
		return http.StatusOK, fmt.Sprintf(`{"Name":"nightly","Arn":"arn:nightly","Description":%q,"ScheduleExpression":"rate(1 day)","FlexibleTimeWindow":{"Mode":"OFF"},"Target":{"Arn":"arn:t","RoleArn":"arn:r"}}`, s.description)
	}
	return http.StatusOK, `{}`
}

func (s *existingSchedule) provider(t *testing.T) provider.Provider {
	return sdktest.Provider(t, Service(), "AWS::Scheduler::Schedule", clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), s.respond)
}

func nightly(with map[string]any) provider.Request {
	properties := map[string]any{
		"Name": "nightly", "ScheduleExpression": "rate(1 day)", "FlexibleTimeWindow": map[string]any{"Mode": "OFF"},
		"Target": map[string]any{"Arn": "arn:t", "RoleArn": "arn:r"},
	}
	for name, value := range with {
		properties[name] = value
	}
	return provider.Request{
		Account: "123456789012", Region: "eu-west-1", Stack: "App", LogicalID: "Nightly", Type: "AWS::Scheduler::Schedule",
		Properties: properties, Token: "token", Operation: "operation", Attempt: 1,
	}
}

func mark(operation, text string) string {
	c := &call{Request: nightly(nil)}
	c.Operation = operation
	return c.Marked(text, maxDescription)
}

// Somebody else's schedule may have the same name and all the same properties.
func TestAScheduleOfSomebodyElseIsNeverAdopted(t *testing.T) {
	for _, description := range []string{"", "every night", mark("another operation", "")} {
		for _, repeat := range []bool{false, true} {
			s := &existingSchedule{description: description}
			req := nightly(map[string]any{"Description": sdk.Unmarked(description)})
			req.Repeat = repeat
			if description == "" {
				delete(req.Properties, "Description")
			}
			if p, err := s.provider(t).Create(t.Context(), req); !provider.IsAlreadyExists(err) {
				t.Errorf("%q, repeated %v: %+v, %v", description, repeat, p, err)
			}
		}
	}
}

func TestAScheduleThatAnEarlierCallCreatedIsFound(t *testing.T) {
	s := &existingSchedule{description: mark("operation", "every night")}
	req := nightly(map[string]any{"Description": "every night"})
	req.Repeat = true
	p, err := s.provider(t).Create(t.Context(), req)
	if err != nil || !p.Done || p.PhysicalID != "nightly" || p.Observed["Description"] != "every night" {
		t.Errorf("got %+v, %v; want the schedule nightly, with its description and without the mark", p, err)
	}
	if got := strings.Join(s.calls, ", "); got != "GET default, GET default" {
		t.Errorf("the calls are %s", got)
	}
}

// A schedule moves to another schedule group, in which somebody else's schedule already has the same name.
func TestAMovedScheduleDoesNotAdoptAForeignOne(t *testing.T) {
	move := func(with map[string]any) provider.Request {
		req := nightly(with)
		req.PhysicalID = "nightly"
		req.Previous = nightly(nil).Properties
		req.Properties["GroupName"] = "new"
		return req
	}
	s := &existingSchedule{}
	if p, err := s.provider(t).Update(t.Context(), move(nil)); !provider.IsAlreadyExists(err) || strings.Contains(strings.Join(s.calls, " "), "DELETE") {
		t.Errorf("onto another one: %+v, %v, %v", p, err, s.calls)
	}
	s = &existingSchedule{description: mark("operation", "")}
	if p, err := s.provider(t).Update(t.Context(), move(nil)); err != nil || !p.Done || strings.Join(s.calls, ", ") != "GET default, POST, GET new, DELETE default, GET new" {
		t.Errorf("onto what an earlier call has made: %+v, %v, %v", p, err, s.calls)
	}
	s = &existingSchedule{}
	if _, err := s.provider(t).Update(t.Context(), move(map[string]any{"Description": strings.Repeat("x", maxDescription)})); provider.KindOf(err) != provider.KindImmutable || strings.Join(s.calls, ", ") != "GET default" {
		t.Errorf("with no room for the mark: %v, %v", err, s.calls)
	}
}
