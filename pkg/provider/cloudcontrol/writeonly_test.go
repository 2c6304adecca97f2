package cloudcontrol

import (
	"testing"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/schema"
)

func TestWriteOnlyPropertiesThatAHandlerWouldReject(t *testing.T) {
	for _, c := range []struct{ name, typeName, previous, desired, live, want string }{
		{
			"a stack set gets its URL in place of the body", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateURL":"u","Description":"d"}`, `{"TemplateBody":"b"}`, `{"Description":"d","TemplateURL":"u"}`,
		},
		{
			"a stack set whose body is not read back", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateURL":"v"}`, `{}`, `{"TemplateURL":"v"}`,
		},
		{
			"a stack set changes from a URL to a body", "AWS::CloudFormation::StackSet",
			`{"TemplateURL":"u"}`, `{"TemplateBody":"c"}`, `{"TemplateBody":"b"}`, `{"TemplateBody":"c"}`,
		},
		{
			"a restored database is resized without its snapshot", "AWS::RDS::DBInstance",
			`{"DBSnapshotIdentifier":"s","DBInstanceClass":"a","MasterUserPassword":"p"}`, `{"DBSnapshotIdentifier":"s","DBInstanceClass":"b","MasterUserPassword":"p"}`,
			`{"DBInstanceClass":"a"}`, `{"DBInstanceClass":"b","MasterUserPassword":"p"}`,
		},
		{
			"another snapshot is left to the handler", "AWS::RDS::DBInstance",
			`{"DBSnapshotIdentifier":"s"}`, `{"DBSnapshotIdentifier":"t"}`, `{}`, `{"DBSnapshotIdentifier":"t"}`,
		},
	} {
		model := func(text string) map[string]any {
			m, err := decode(text)
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		typ, _ := schema.Lookup(c.typeName)
		if got := apply(t, model(c.live), Patch(typ, model(c.previous), model(c.desired), nil)); !jsonvalue.Equal(got, model(c.want)) {
			t.Errorf("%s: the patched model is %v, want %s", c.name, got, c.want)
		}
	}
}
