package cloud

import (
	"encoding/json"
	"strings"
	"testing"
)

// described returns a resource description in Cloud Control's format, where the properties are a JSON-encoded string.
func described(id, properties string) string {
	text, _ := json.Marshal(properties)
	return `{"Identifier": "` + id + `", "Properties": ` + string(text) + `}`
}

func TestAResourceByIdentifier(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){"GetResource": respondsWith(
		`{"ResourceDescription": ` + described("db", `{"Endpoint": {"Address": "db.example", "Port": 5432}, "Groups": []}`) + `}`)})
	got, err := w.lookup(t, "cc-api-provider", `{"typeName": "AWS::RDS::DBInstance", "exactIdentifier": "db", "propertiesToReturn": ["Endpoint.Port", "Groups"]}`)
	wantJSON(t, got, err, `[{"Identifier": "db", "Endpoint.Port": 5432, "Groups": []}]`)
	if c := w.last(t, "GetResource"); c.body["TypeName"] != "AWS::RDS::DBInstance" || c.body["Identifier"] != "db" {
		t.Errorf("asked: %v", c.body)
	}
	_, err = w.lookup(t, "cc-api-provider", `{"typeName": "AWS::RDS::DBInstance", "exactIdentifier": "db", "propertiesToReturn": ["Endpoint.Name"]}`)
	if err == nil || !strings.Contains(err.Error(), "AWS::RDS::DBInstance db has no property Endpoint.Name") {
		t.Errorf("got %v, want an error containing %q", err, "AWS::RDS::DBInstance db has no property Endpoint.Name")
	}

	w.responses["GetResource"] = fails("ResourceNotFoundException")
	const missing = `"typeName": "AWS::IAM::Role", "exactIdentifier": "r", "propertiesToReturn": ["Arn"], "dummyValue": [{"Arn": "arn:dummy"}]`
	got, err = w.lookup(t, "cc-api-provider", `{`+missing+`}`)
	wantError(t, got, err, "no AWS::IAM::Role r")
	got, err = w.lookup(t, "cc-api-provider", `{`+missing+`, "ignoreErrorOnMissingContext": true}`)
	wantJSON(t, got, err, `[{"Arn": "arn:dummy"}]`)
	w.responses["GetResource"] = fails("AccessDeniedException")
	got, err = w.lookup(t, "cc-api-provider", `{`+missing+`, "ignoreErrorOnMissingContext": true}`)
	wantError(t, got, err, "cloudformation:GetResource is not allowed")
}

func TestResourcesByTheirProperties(t *testing.T) {
	pages := map[any]string{
		nil: `{"ResourceDescriptions": [` + described("pl-1", `{"Name": "s3", "Family": {"Ip": 4}}`) + `, ` + described("pl-2", `{"Name": "s3"}`) + `], "NextToken": "2"}`,
		"2": `{"ResourceDescriptions": [` + described("pl-3", `{"Name": "s3", "Family": {"Ip": 6}}`) + `]}`,
	}
	w := newWorld(t, map[string]func(call) (string, error){"ListResources": func(c call) (string, error) { return pages[c.body["NextToken"]], nil }})
	const query = `"typeName": "AWS::EC2::PrefixList", "propertiesToReturn": ["Name"], `
	got, err := w.lookup(t, "cc-api-provider", `{`+query+`"propertyMatch": {"Name": "s3", "Family.Ip": 6}, "expectedMatchCount": "exactly-one", "resourceModel": {"Parent": "p"}}`)
	wantJSON(t, got, err, `[{"Identifier": "pl-3", "Name": "s3"}]`)
	if c := w.last(t, "ListResources"); c.body["ResourceModel"] != `{"Parent":"p"}` || c.body["NextToken"] != "2" {
		t.Errorf("asked: %v", c.body)
	}
	for count, want := range map[string]string{"any": "ok", "at-least-one": "ok", "": "ok", "exactly-one": "at least 2 match", "at-most-one": "at least 2 match"} {
		got, err = w.lookup(t, "cc-api-provider", `{`+query+`"propertyMatch": {"Name": "s3"}, "expectedMatchCount": "`+count+`"}`)
		if want != "ok" {
			wantError(t, got, err, want, "AWS::EC2::PrefixList that matches by Name")
			continue
		}
		wantJSON(t, got, err, `[{"Identifier": "pl-1", "Name": "s3"}, {"Identifier": "pl-2", "Name": "s3"}, {"Identifier": "pl-3", "Name": "s3"}]`)
	}
	for count, want := range map[string]string{"any": "[]", "at-most-one": "[]", "at-least-one": "", "exactly-one": ""} {
		none := `{` + query + `"propertyMatch": {"Name": "hidden"}, "expectedMatchCount": "` + count + `", "dummyValue": [{"Name": "d"}]`
		got, err = w.lookup(t, "cc-api-provider", none+`}`)
		if want != "" {
			wantJSON(t, got, err, want)
			continue
		}
		wantError(t, got, err, "no AWS::EC2::PrefixList that matches by Name")
		if strings.Contains(err.Error(), "hidden") {
			t.Errorf("it tells the value: %v", err)
		}
		got, err = w.lookup(t, "cc-api-provider", none+`, "ignoreErrorOnMissingContext": true}`)
		wantJSON(t, got, err, `[{"Name": "d"}]`)
	}
	w.responses["ListResources"] = respondsWith(`{"ResourceDescriptions": [{"Identifier": "x", "Properties": "[secret"}]}`)
	_, err = w.lookup(t, "cc-api-provider", `{`+query+`"propertyMatch": {}}`)
	if err == nil || !strings.Contains(err.Error(), "PrefixList x") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want an error that names PrefixList x without its content", err)
	}
	w.responses["ListResources"] = respondsWith(`{"ResourceDescriptions": [{"Identifier": "x"}]}`)
	got, err = w.lookup(t, "cc-api-provider", `{"typeName": "A::B::C", "propertyMatch": {}, "propertiesToReturn": []}`)
	wantJSON(t, got, err, `[{"Identifier": "x"}]`)
}

func TestInvalidResourceQueries(t *testing.T) {
	w := newWorld(t, map[string]func(call) (string, error){})
	for props, want := range map[string]string{
		`{"typeName": "A::B::C"}`: "one of exactIdentifier and propertyMatch",
		`{"typeName": "A::B::C", "exactIdentifier": "x", "propertyMatch": {}}`:                                         "one of exactIdentifier and propertyMatch",
		`{"typeName": "A::B::C", "exactIdentifier": "x", "ignoreErrorOnMissingContext": true}`:                         "dummyValue must be a list",
		`{"typeName": "A::B::C", "exactIdentifier": "x", "ignoreErrorOnMissingContext": true, "dummyValue": ["text"]}`: "dummyValue must be a list",
	} {
		if _, err := w.lookup(t, "cc-api-provider", props); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error containing %q", props, err, want)
		}
	}
}
