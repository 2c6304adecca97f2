package drift

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

func encryption(byDefault, more string) string {
	return `"BucketEncryption":{"ServerSideEncryptionConfiguration":[{"ServerSideEncryptionByDefault":{` + byDefault + `}` + more + `}]}`
}

var (
	withKey     = encryption(`"SSEAlgorithm":"aws:kms","KMSMasterKeyID":"arn:key"`, "")
	readWithKey = encryption(`"SSEAlgorithm":"aws:kms","KMSMasterKeyID":"arn:key"`, `,"BucketKeyEnabled":false`)
	readEarly   = encryption(`"SSEAlgorithm":"AES256"`, `,"BucketKeyEnabled":false`)
)

func TestAReadThatContradictsWhatWasSentIsNoBaseline(t *testing.T) {
	const tags = `"Tags":[{"Key":"a","Value":"1"},{"Key":"b","Value":"2"}]`
	for name, c := range map[string]struct{ typeName, sent, early, late string }{
		"another choice":  {"S3::Bucket", withKey, readEarly, readWithKey},
		"another number":  {"SQS::Queue", `"DelaySeconds":5`, `"DelaySeconds":0`, `"DelaySeconds":5`},
		"another boolean": {"KMS::Key", `"EnableKeyRotation":true`, `"EnableKeyRotation":false`, `"EnableKeyRotation":true`},
		"an empty list":   {"IAM::User", `"Groups":["ops"]`, `"Groups":[]`, `"Groups":["ops"]`},
		"a missing item":  {"IAM::User", `"Groups":["dev","ops"]`, `"Groups":["ops"]`, `"Groups":["dev","ops"]`},
		"a missing tag":   {"SQS::Queue", tags, `"Tags":[{"Key":"a","Value":"1"}]`, tags},
	} {
		afterCreate := created(t, c.typeName, c.sent, c.early)
		before := created(t, c.typeName, ``, ``).Resource
		afterUpdate := Subject{Resource: &state.Resource{ResourceType: before.ResourceType, Properties: parsed(t, c.sent), ObservedProperties: parsed(t, c.early)}}
		AfterUpdate(nil, before, afterUpdate.Resource, []string{}, nil)
		for when, s := range map[string]Subject{"create": afterCreate, "update": afterUpdate} {
			if got := outcome(s, parsed(t, c.late)); got != "" {
				t.Errorf("%s after the %s: the declared value is drift: %s", name, when, got)
			}
			found, _ := s.Compare(parsed(t, c.early))
			if got := s.Revert(parsed(t, c.early), Properties(found)).Desired; len(found) == 0 || text(got) != text(s.Properties) {
				t.Errorf("%s after the %s: the early value has the drift %v, and a revert sends %v", name, when, found, got)
			}
		}
	}
}

func TestWhatAWSRewritesStaysInTheBaseline(t *testing.T) {
	for name, c := range map[string]struct{ typeName, sent, read string }{
		"an alias":        {"SQS::Queue", `"KmsMasterKeyId":"alias/aws/sqs"`, `"KmsMasterKeyId":"arn:aws:kms:eu-west-1:1:key/k"`},
		"a rounded time":  {"AppSync::ApiKey", `"Expires":1784632175`, `"Expires":1784631600`},
		"a choice of AWS": {"EC2::Instance", `"Affinity":"default"`, `"Affinity":"host"`},
	} {
		if got := outcome(created(t, c.typeName, c.sent, c.read), parsed(t, c.read)); got != "" {
			t.Errorf("%s is drift: %s", name, got)
		}
	}
}

// Release 0.7.0 has stored such baselines.
func TestADeclaredValueThatArrivedAfterTheBaselineIsNoDrift(t *testing.T) {
	s := subject(t, "S3::Bucket", withKey, readEarly)
	if got := outcome(s, parsed(t, readWithKey)); got != "" {
		t.Errorf("the template's key is drift: %s", got)
	}
	s = created(t, "S3::Bucket", withKey, readWithKey)
	s.Resource = s.Accepted(parsed(t, readEarly), []string{"BucketEncryption"})
	if got := outcome(s, parsed(t, readWithKey)); got == "" {
		t.Error("the end of an accepted value is no drift")
	}
}

func TestAnUpdateWhoseReadIsWithheldKeepsNoOldBaseline(t *testing.T) {
	before := created(t, "Lambda::Function", `"Environment":{"Variables":{"MODE":"1"}}`, "=").Resource
	after := &state.Resource{ResourceType: before.ResourceType, Properties: parsed(t, `"Environment":{"Variables":{"MODE":"2"}}`), ObservedProperties: parsed(t, ``)}
	AfterUpdate(nil, before, after, []string{"Environment"}, []string{"Environment"})
	edited := parsed(t, `"Environment":{"Variables":{"MODE":"3"}}`)
	if got := (Subject{Resource: after}).Revert(edited, []string{"Environment"}).Desired; text(got) != text(after.Properties) {
		t.Errorf("a revert sends %v, want %v", got, after.Properties)
	}
}

func TestTheNextRunOfAScheduledActionIsNoDrift(t *testing.T) {
	const first, next = `"StartTime":"2027-07-14T03:00:00Z"`, `"StartTime":"2027-07-15T03:00:00Z"`
	for sent, want := range map[string]string{``: "", first: "StartTime"} {
		if got := outcome(created(t, "AutoScaling::ScheduledAction", sent, first), parsed(t, next)); got != want {
			t.Errorf("with {%s} in the template, the drift is %q, want %q", sent, got, want)
		}
	}
}
