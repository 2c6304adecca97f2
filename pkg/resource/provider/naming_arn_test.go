package provider

import (
	"strings"
	"testing"
)

func TestTheARNOfALogGroupFitsAStateMachine(t *testing.T) {
	const around = len("arn:aws:logs:us-east-1:123456789012:log-group::*")
	rule, _ := NameRuleOf("AWS::Logs::LogGroup")
	for length := 60; length < 200; length++ {
		req := Request{Type: "AWS::Logs::LogGroup", Region: "us-east-1", Stack: strings.Repeat("s", 100), LogicalID: strings.Repeat("L", length), NameEnd: "0123456789ab"}
		whole := StableName(rule, req.Stack, req.LogicalID, req.NameEnd, nil)
		got := withName(req).Properties["LogGroupName"].(string)
		if fits := around+len(whole) <= 256; around+len(got) > 256 || (fits && got != whole) {
			t.Fatalf("got %s for a name of %d characters", got, len(whole))
		}
	}
}
