package assembly

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestReferencesThatTheManifestLacksOrderStacks(t *testing.T) {
	stacks := []*Stack{
		{Name: "Web", Template: []byte(`{"a": {"Fn::GetStackOutput" : {"StackName": "Data", "Region": {"Ref": "AWS::Region"}}}}`)},
		{Name: "Data", Template: []byte(`{"a": {"Fn::ImportValue": "vpc"}, "b": {"Fn::ImportValue": "of another app"}}`)},
		{Name: "Net", Template: []byte(`{"Export": {"Name": "vpc"}, "a": {"Fn::GetStackOutput": {"StackName": "Web", "Region": "us-west-2"}}}`)},
	}
	got := ""
	for _, s := range SourcesFirst(stacks, func(s *Stack) addrs.StackRef { return addrs.StackRef{Region: "eu-west-1", Name: s.Name} }) {
		got += s.Name
	}
	if got != "NetDataWeb" {
		t.Errorf("the order is %s", got)
	}
}
