package drift

import (
	"slices"
	"testing"
)

func TestChangesBeforeAMigrationStayDrift(t *testing.T) {
	rules := func(list string) string { return `"LifecycleConfiguration":{"Rules":[` + list + `]}` }
	variables := func(members string) string { return `"Environment":{"Variables":{` + members + `}}` }
	trust := func(statement string) string {
		return `"AssumeRolePolicyDocument":{"Statement":[{"Effect":"Allow",` + statement + `}]}`
	}
	const (
		tmp      = `{"Id":"tmp","ExpirationInDays":1}`
		liveTmp  = `{"Id":"tmp","ExpirationInDays":1,"Status":"Enabled"}`
		invoices = `{"Id":"invoices","ExpirationInDays":30}`
	)
	for name, c := range map[string]struct {
		typeName, declared, live, baseline string
		drifted                            []string
	}{
		"another text": {"SNS::Topic", `"DisplayName":"a"`, `"DisplayName":"b"`, `"DisplayName":"a"`, []string{"DisplayName"}},
		"a removed property": {
			"S3::Bucket", rules(tmp), ``, rules(tmp), []string{"LifecycleConfiguration"},
		},
		"a removed item beside one with defaults": {
			"S3::Bucket", rules(invoices + "," + tmp), rules(liveTmp), rules(invoices + "," + liveTmp), []string{"LifecycleConfiguration"},
		},
		"an extra item": {"S3::Bucket", rules(tmp), rules(liveTmp + "," + invoices), rules(liveTmp), []string{"LifecycleConfiguration"}},
		"an extra variable": {
			"Lambda::Function", variables(`"A":"a"`), variables(`"A":"a","KEY":"typed"`), variables(`"A":"a"`), []string{"Environment"},
		},
		"a variable where the template has none": {"Lambda::Function", `"Timeout":3`, `"Timeout":3,` + variables(`"KEY":"typed"`), `"Timeout":3`, []string{"Environment"}},
		"a revoked principal": {
			"IAM::Role", trust(`"Principal":{"AWS":["a","b"]}`), trust(`"Principal":{"AWS":"a"}`), trust(`"Principal":{"AWS":["a","b"]}`), []string{"AssumeRolePolicyDocument"},
		},
		"an added condition": {
			"IAM::Role", trust(`"Action":"a"`), trust(`"Action":"a","Sid":"S","Condition":{"Bool":{"k":"true"}}`), trust(`"Action":"a","Sid":"S"`), []string{"AssumeRolePolicyDocument"},
		},
		"a tag where the template has none": {
			"SQS::Queue", ``, `"Tags":[{"Key":"team","Value":"a"},{"Key":"aws:x","Value":"b"}]`, `"Tags":[{"Key":"aws:x","Value":"b"}]`, []string{"Tags"},
		},
		"a field that AWS adds to a statement": {
			"IAM::Role", trust(`"Action":"a"`), trust(`"Action":"a","Resource":"r"`), trust(`"Action":"a","Resource":"r"`), nil,
		},
		"a default":              {"S3::Bucket", rules(tmp), rules(liveTmp), rules(liveTmp), nil},
		"another spelling":       {"SNS::Topic", `"DisplayName":"logs"`, `"DisplayName":"Logs/"`, `"DisplayName":"Logs/"`, nil},
		"a create-only property": {"SNS::Topic", `"TopicName":"a"`, `"TopicName":"b"`, `"TopicName":"b"`, nil},
	} {
		s := subject(t, c.typeName, c.declared, c.live)
		live := parsed(t, c.live)
		s.ObservedProperties = s.AsDeployed(live)
		if text(s.ObservedProperties) != text(parsed(t, c.baseline)) {
			t.Errorf("%s: the baseline is %s, want {%s}", name, text(s.ObservedProperties), c.baseline)
		}
		AfterCreate(s.Resource, nil)
		if found, _ := s.Compare(live); !slices.Equal(Properties(found), c.drifted) {
			t.Errorf("%s: the drift is %v, want it in %v", name, found, c.drifted)
		}
	}
}
