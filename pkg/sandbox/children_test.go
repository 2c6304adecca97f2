package sandbox

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

func TestChildrenOfDifferentParentsHaveDifferentARNs(t *testing.T) {
	caller := Caller{Account: "123456789012", Region: "us-east-1"}
	for _, c := range []struct{ typeName, parent, name string }{
		{"AWS::Amplify::Branch", "AppId", "BranchName"},
		{"AWS::Amplify::Domain", "AppId", "DomainName"},
		{"AWS::AppSync::ChannelNamespace", "ApiId", "Name"},
		{"AWS::S3Tables::Table", "TableBucketARN", "TableName"},
	} {
		typ, _ := schema.Lookup(c.typeName)
		id := func(parent string) string {
			return identifierOf(typ, fill(t, caller, c.typeName, map[string]any{c.parent: parent, c.name: "main"}))
		}
		if first, again, other := id("shop"), id("shop"), id("blog"); first != again || first == other {
			t.Errorf("%s: got %s and %s below one parent, and %s below another", c.typeName, first, again, other)
		}
	}
}
