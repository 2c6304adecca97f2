package main

import (
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// The embedded resource schemas must agree with the .tsv files from which they are generated. returns.tsv must list every resource type
// whose identifier consists of several properties.
func TestTheIndexReturnsWhatTheTablesSay(t *testing.T) {
	returns, err := readReturns(returnsFile)
	if err != nil {
		t.Fatal(err)
	}
	changes, err := readChanges(changesFile)
	if err != nil {
		t.Fatal(err)
	}
	for name, r := range returns {
		typ, known := schema.Lookup(name)
		if !known {
			t.Errorf("%s is in returns.tsv and is no type", name)
			continue
		}
		want := &schema.Type{}
		r.apply(want)
		if typ.RefProperty != want.RefProperty || typ.RefTemplate != want.RefTemplate || !slices.Equal(typ.RefIdentifier, want.RefIdentifier) {
			t.Errorf("Ref of %s is %v %s in the index, and %s in the table: make schema", name, typ.RefPaths(), typ.RefTemplate, r.ref)
		}
		for _, path := range typ.RefPaths() {
			if !slices.Contains(typ.PrimaryIdentifier, path) && typ.Attributes[path] == nil && typ.Properties[path] == nil && path != "Id" {
				t.Errorf("Ref of %s is %s, which it does not have", name, path)
			}
		}
		if several := len(typ.PrimaryIdentifier) > 1; several && (r.page == "" || r.vague) && !slices.Equal(typ.RefPaths(), typ.PrimaryIdentifier) {
			t.Errorf("nothing says that Ref of %s is %s: it is the identifier", name, r.ref)
		}
	}
	for _, name := range schema.Names() {
		typ, _ := schema.Lookup(name)
		if _, read := returns[name]; !read && len(typ.PrimaryIdentifier) > 1 {
			t.Errorf("%s is identified by %v: returns.tsv does not say what Ref is", name, typ.PrimaryIdentifier)
		}
		want := changedBy(changes, typ)
		for attribute, by := range want {
			if !slices.Equal(typ.ChangedBy[attribute], by) {
				t.Errorf("%s of %s follows %v in the index, and %v in the table: make schema", attribute, name, typ.ChangedBy[attribute], by)
			}
		}
		if len(want) != len(typ.ChangedBy) {
			t.Errorf("the index says of %s that %v change, the table %v", name, typ.ChangedBy, want)
		}
	}
}

func TestAttributesThatFollowAnUpdate(t *testing.T) {
	for _, fact := range []struct{ name, attribute, by string }{
		{"AWS::StepFunctions::StateMachine", "StateMachineRevisionId", "*"},
		{"AWS::EC2::LaunchTemplate", "LatestVersionNumber", "*"},
		{"AWS::AmazonMQ::Configuration", "Revision", "*"},
		{"AWS::MSK::Configuration", "LatestRevision.Revision", "*"},
		{"AWS::DynamoDB::Table", "StreamArn", "StreamSpecification"},
		{"AWS::RDS::DBCluster", "Endpoint.Port", "Port DBPort"},
		{"AWS::StepFunctions::StateMachine", "Arn", ""},
		// The Version attribute of a published Lambda version never changes, whichever property is updated.
		{"AWS::Lambda::Version", "Version", ""},
	} {
		typ, known := schema.Lookup(fact.name)
		if !known {
			t.Fatalf("%s is not known", fact.name)
		}
		if got := strings.Join(typ.AttributeFollows(fact.attribute), " "); got != fact.by {
			t.Errorf("%s of %s follows %q, want %q", fact.attribute, fact.name, got, fact.by)
		}
	}
}

func TestMalformedLinesOfTheTablesAreNamed(t *testing.T) {
	for text, want := range map[string]string{
		"# note\nAWS::A::B\tName":                         "line 2 of returns.tsv",
		"AWS::A::B\t\tpage":                               "line 1 of returns.tsv",
		"AWS::A::B\tName\tpage\nAWS::A::B\tId\tno source": "AWS::A::B is there twice",
	} {
		if _, err := readReturns(text); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: error %v, want %s", text, err, want)
		}
	}
	if _, err := readChanges("*\tUpdatedAt\t*\n*\tETag"); err == nil || !strings.Contains(err.Error(), "line 2 of changes.tsv") {
		t.Errorf("error %v", err)
	}
}
