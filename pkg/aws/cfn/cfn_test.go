package cfn

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"testing"
)

// scripted is a Service that returns one fixed change set and one stack.
type scripted struct {
	Service
	proposal Proposal
	status   string
	executed bool
}

func (s *scripted) Propose(context.Context, string, Change) (string, error) { return "id", nil }
func (s *scripted) Proposal(context.Context, string) (Proposal, error)      { return s.proposal, nil }
func (s *scripted) Execute(context.Context, string) error                   { s.executed = true; return nil }
func (s *scripted) Stack(context.Context, string) (*Stack, error) {
	return &Stack{Status: s.status}, nil
}
func (s *scripted) Failure(context.Context, string) (string, string, error) {
	return "Jobs", "denied", nil
}

func TestAChangeSetIsOnlyExecutedWhereNothingIsLost(t *testing.T) {
	for want, s := range map[string]*scripted{
		"false true <nil>":                      {proposal: Proposal{Execution: "AVAILABLE"}},
		"false false <nil>":                     {proposal: Proposal{Status: "CREATE_PENDING", Execution: "UNAVAILABLE"}},
		"true false <nil>":                      {proposal: Proposal{Execution: "EXECUTE_COMPLETE"}, status: "UPDATE_COMPLETE"},
		"false false .*remove or replace":       {proposal: Proposal{Execution: "AVAILABLE", Lost: []string{"Jobs"}}},
		"false false .*change their properties": {proposal: Proposal{Execution: "AVAILABLE", Edited: []string{"Jobs"}}},
		"false false .*not found":               {proposal: Proposal{Status: "FAILED", Reason: "not found"}},
		"false false .*denied":                  {status: "UPDATE_ROLLBACK_COMPLETE"},
	} {
		done, err := Driver{Service: s, Begun: map[string]string{}}.Apply(t.Context(), "step", Change{PoliciesOnly: true})
		if got := fmt.Sprint(done, s.executed, err); !regexp.MustCompile(want).MatchString(got) {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestRetainingPinsWhatWasReadFromSSMAndKeepsSecretsOut(t *testing.T) {
	c, needed, err := withPolicy(&Stack{Resolved: map[string]string{"Image": "ami-1"}}, []byte(`{"Parameters": {
		"Image": {"Type": "AWS::SSM::Parameter::Value<AWS::EC2::Image::Id>", "Default": "/latest"}, "Word": {"Type": "String", "NoEcho": true, "Default": "hush"}},
		"Resources": {"Jobs": {"Type": "AWS::SQS::Queue", "DeletionPolicy": "Delete"}}}`), "Retain")
	const want = `{"Parameters":{"Image":{"Type":"String"},"Word":{"NoEcho":true,"Type":"String"}},"Resources":{"Jobs":{"DeletionPolicy":"Retain","Type":"AWS::SQS::Queue"}}}`
	if err != nil || !needed || string(c.Template) != want || c.Parameters["Image"] != "ami-1" || !slices.Equal(c.Kept, []string{"Word"}) {
		t.Fatalf("got template %s, parameters %v, kept %v, needed %t, error %v; want a change to %s that pins Image to ami-1 and keeps Word", c.Template, c.Parameters, c.Kept, needed, err, want)
	}
	if _, needed, _ := withPolicy(&Stack{}, c.Template, "Retain"); needed {
		t.Error("it is needed twice")
	}
}
