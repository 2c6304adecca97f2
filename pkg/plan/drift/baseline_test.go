package drift

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/state"
)

// created returns a newly created resource to check for drift, with the state entry that a deploy would store.
func created(t *testing.T, typeName, sent, observed string, unread ...string) Subject {
	s := Subject{Resource: subject(t, typeName, sent, observed).Resource}
	s.PhysicalID = "the-id"
	AfterCreate(s.Resource, unread)
	return s
}

// outcome compares s with the live properties and summarizes the result: first the paths that differ, then each property that was not
// compared, with the reason.
func outcome(s Subject, live map[string]any) string {
	found, gaps := s.Compare(live)
	var parts []string
	for _, d := range found {
		parts = append(parts, d.Path)
	}
	for _, g := range gaps {
		parts = append(parts, g.Property+": "+g.Reason)
	}
	return strings.Join(parts, ", ")
}

func TestSettingsThatWereAddedOutside(t *testing.T) {
	const (
		bucket    = `"BucketName":"b"`
		lifecycle = bucket + `,"LifecycleConfiguration":{"Rules":[{"Status":"Enabled","ExpirationInDays":1}]}`
		notified  = bucket + `,"NotificationConfiguration":{"QueueConfigurations":[{"Event":"e","Queue":"q"}]}`
		user      = `"UserName":"u"`
	)
	for name, c := range map[string]struct{ typeName, sent, unread, live, otherType, other, want string }{
		"a policy on a user":           {"IAM::User", user, "ManagedPolicyArns", user + `,"ManagedPolicyArns":["arn:admin"]`, "", "", "ManagedPolicyArns"},
		"a lifecycle rule":             {"S3::Bucket", bucket, "LifecycleConfiguration", lifecycle, "AWS::S3::BucketPolicy", `"Bucket":"the-id"`, "LifecycleConfiguration"},
		"a first variable":             {"Lambda::Function", `"Timeout":3`, "", `"Timeout":3,"Environment":{"Variables":{"A":"1"}}`, "", "", "Environment"},
		"a feature that is off":        {"DynamoDB::Table", `"TableName":"t"`, "PointInTimeRecoverySpecification", `"TableName":"t","PointInTimeRecoverySpecification":{"PointInTimeRecoveryEnabled":false}`, "", "", ""},
		"a state that was not set":     {"Athena::WorkGroup", `"Name":"g"`, "", `"Name":"g","State":"DISABLED"`, "", "", "State"},
		"a default that was not read":  {"S3::Bucket", bucket, "OwnershipControls", bucket + `,"OwnershipControls":{"Rules":[{"ObjectOwnership":"o"}]}`, "", "", "OwnershipControls: not in the baseline"},
		"a default that may be gone":   {"S3::Bucket", bucket, "PublicAccessBlockConfiguration", bucket, "", "", "PublicAccessBlockConfiguration: not in the baseline"},
		"versioning by Object Lock":    {"S3::Bucket", `"ObjectLockEnabled":true`, "", `"ObjectLockEnabled":true,"VersioningConfiguration":{"Status":"Enabled"}`, "", "", "VersioningConfiguration: may be set by AWS"},
		"a managed group membership":   {"IAM::User", user, "Groups", user + `,"Groups":["ops"]`, "AWS::IAM::UserToGroupAddition", `"GroupName":"ops"`, ""},
		"a second group":               {"IAM::User", user, "Groups", user + `,"Groups":["ops","admins"]`, "AWS::IAM::UserToGroupAddition", `"GroupName":"ops"`, "Groups"},
		"the CDK's notifications":      {"S3::Bucket", bucket, "", notified, "Custom::S3BucketNotifications", `"BucketName":"the-id"`, "NotificationConfiguration: set by Custom::S3BucketNotifications"},
		"those of another bucket":      {"S3::Bucket", bucket, "", notified, "Custom::S3BucketNotifications", `"BucketName":"other"`, "NotificationConfiguration"},
		"a rule beside notifications":  {"S3::Bucket", bucket, "", lifecycle, "Custom::S3BucketNotifications", `"BucketName":"the-id"`, "LifecycleConfiguration"},
		"a rule beside auto-delete":    {"S3::Bucket", bucket, "", lifecycle, "Custom::S3AutoDeleteObjects", `"BucketName":"the-id"`, "LifecycleConfiguration"},
		"an unknown custom resource":   {"S3::Bucket", bucket, "", lifecycle, "Custom::Own", `"Bucket":"the-id"`, "LifecycleConfiguration: may be set by Custom::Own"},
		"the handler is not a target":  {"Lambda::Function", `"Timeout":3`, "", `"Timeout":3,"Layers":["arn:l"]`, "Custom::Own", `"ServiceToken":"arn:the-id"`, "Layers"},
		"an SDK call that sets it":     {"Lambda::Function", `"Timeout":3`, "", `"Timeout":9`, "Custom::AWS", `"Create":"{\"FunctionName\":\"the-id\",\"Timeout\":9}"`, "Timeout: set by Custom::AWS"},
		"a resource of the same kind":  {"Cognito::UserPool", `"UserPoolName":"p"`, "", `"UserPoolName":"p","EmailVerificationSubject":"s"`, "AWS::Cognito::UserPoolDomain", ``, "EmailVerificationSubject: may be set by AWS::Cognito::UserPoolDomain"},
		"a secret is listed":           {"SQS::Queue", `"KmsMasterKeyId":"***"`, "", `"KmsMasterKeyId":"***"`, "", "", "KmsMasterKeyId: secret values"},
		"a write-only value is listed": {"Lambda::Function", `"Code":{"S3Key":"k"}`, "", ``, "", "", "Code: write-only values"},
	} {
		s := created(t, c.typeName, c.sent, "=", strings.Fields(c.unread)...)
		if c.otherType != "" {
			s.Dependents = []*state.Resource{{ResourceType: c.otherType, Properties: parsed(t, c.other)}}
		}
		if got := outcome(s, parsed(t, c.live)); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAnOlderBaselineIsCompletedByAccept(t *testing.T) {
	s := Subject{Resource: subject(t, "IAM::User", `"Path":"/a/"`, "=").Resource}
	live := parsed(t, `"Path":"/b/","ManagedPolicyArns":["arn:old"]`)
	if got, want := outcome(s, live), "Path, ManagedPolicyArns: not in the baseline"; got != want {
		t.Fatalf("got %q, want %q", got, want)
	}
	found, gaps := s.Compare(live)
	if u := s.Revert(live, Properties(found)); u.Previous["ManagedPolicyArns"] != nil {
		t.Errorf("a revert would detach a policy that was not compared: %v", u)
	}
	s.Resource = s.Completed(live, gaps)
	for model, want := range map[string]string{
		`"Path":"/b/","ManagedPolicyArns":["arn:old"]`:                  "Path",
		`"Path":"/a/","ManagedPolicyArns":["arn:old"],"Groups":["ops"]`: "Groups",
		`"Path":"/a/"`: "ManagedPolicyArns",
	} {
		if got := outcome(s, parsed(t, model)); got != want {
			t.Errorf("%s: got %q, want %q", model, got, want)
		}
	}
}

func TestABaselineThatAnotherToolReplacedIsNotComplete(t *testing.T) {
	s := created(t, "SQS::Queue", ``, `"DelaySeconds":0,"VisibilityTimeout":30`)
	s.ObservedProperties = parsed(t, `"DelaySeconds":0`)
	if got, want := outcome(s, parsed(t, `"DelaySeconds":0,"VisibilityTimeout":30`)), "VisibilityTimeout: not in the baseline"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAValueThatMayEchoASecretIsNeitherShownNorRecorded(t *testing.T) {
	s := Subject{Resource: subject(t, "SQS::Queue", `"DelaySeconds":"***"`, "-").Resource}
	_, gaps := s.Compare(parsed(t, `"DelaySeconds":"***","KmsMasterKeyId":"hunter2"`))
	if len(gaps) != 2 || gaps[1] != (Gap{Property: "KmsMasterKeyId", Reason: "secret values"}) {
		t.Errorf("the gaps are %v", gaps)
	}
}

func TestAPropertyThatCouldNotBeReadIsNotTakenForRemoved(t *testing.T) {
	s := created(t, "IAM::User", ``, `"Path":"/","Groups":["ops"]`)
	s.Unread = map[string]string{"Groups": "denied"}
	if got, want := outcome(s, parsed(t, `"Path":"/"`)), "Groups: denied"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUpdateMovesTheBaselineOnlyForWhatItChanges(t *testing.T) {
	const tagA, tagB, byHand = `{"Key":"a","Value":"1"}`, `{"Key":"b","Value":"2"}`, `{"Key":"by","Value":"hand"}`
	// In each case, "ahead" has the resource's properties in AWS before the update, or "-" if they were not read. "live" has them after the
	// update.
	for name, c := range map[string]struct{ typeName, sentBefore, observed, sent, ahead, live, want string }{
		"a value of the template": {"Logs::LogGroup", `"RetentionInDays":30`, "=", `"RetentionInDays":30,"Tags":[` + tagA + `]`,
			"-", `"RetentionInDays":1,"Tags":[` + tagA + `]`, "RetentionInDays"},
		"a default": {"SQS::Queue", `"DelaySeconds":1`, `"DelaySeconds":1,"VisibilityTimeout":30`, `"DelaySeconds":2`,
			`"DelaySeconds":1,"VisibilityTimeout":9`, `"DelaySeconds":2,"VisibilityTimeout":9`, "VisibilityTimeout"},
		"an addition": {"Lambda::Function", `"Timeout":3`, "=", `"Timeout":4`,
			`"Timeout":3,"Layers":["arn:l"]`, `"Timeout":4,"Layers":["arn:l"]`, "Layers"},
		"a removal": {"SQS::Queue", `"DelaySeconds":1,"KmsMasterKeyId":"k"`, "=", `"DelaySeconds":2,"KmsMasterKeyId":"k"`,
			`"DelaySeconds":1`, `"DelaySeconds":2`, "KmsMasterKeyId"},
		"a side effect is not drift": {"SQS::Queue", ``, `"SqsManagedSseEnabled":true`, `"KmsMasterKeyId":"k"`,
			`"SqsManagedSseEnabled":true`, `"KmsMasterKeyId":"k","SqsManagedSseEnabled":false,"KmsDataKeyReusePeriodSeconds":300`, ""},
		"drift that the template adopts": {"Lambda::Function", ``, `"Timeout":3`, `"LoggingConfig":{"LogFormat":"JSON"}`,
			`"Timeout":3,"LoggingConfig":{"LogFormat":"JSON"}`, `"Timeout":3,"LoggingConfig":{"LogFormat":"JSON","LogGroup":"g"}`, ""},
		"an accepted value stays accepted": {"SQS::Queue", `"DelaySeconds":1`, `"DelaySeconds":7`, `"DelaySeconds":1,"Tags":[` + tagA + `]`,
			"-", `"DelaySeconds":7,"Tags":[` + tagA + `]`, ""},
		"a tag beside a new tag": {"SQS::Queue", `"Tags":[` + tagA + `]`, "=", `"Tags":[` + tagB + `]`,
			"-", `"Tags":[` + tagB + `,` + byHand + `]`, "Tags.by"},
		"the same in a map": {"SSM::Parameter", `"Tags":{"a":"1"}`, "=", `"Tags":{"a":"2"}`, "-", `"Tags":{"a":"2","by":"hand"}`, "Tags.by"},
		"a policy beside a new policy": {"IAM::Role", `"ManagedPolicyArns":["arn:a"]`, "=", `"ManagedPolicyArns":["arn:b"]`,
			`"ManagedPolicyArns":["arn:a","arn:admin"]`, `"ManagedPolicyArns":["arn:admin","arn:b"]`, "ManagedPolicyArns"},
		"a detached policy beside a new policy": {"IAM::Role", `"ManagedPolicyArns":["arn:a"]`, "=", `"ManagedPolicyArns":["arn:a","arn:b"]`,
			`"ManagedPolicyArns":[]`, `"ManagedPolicyArns":["arn:b"]`, "ManagedPolicyArns"},
		"an accepted policy beside a new policy": {"IAM::Role", `"ManagedPolicyArns":["arn:a"]`, `"ManagedPolicyArns":["arn:a","arn:ok"]`, `"ManagedPolicyArns":["arn:b"]`,
			"-", `"ManagedPolicyArns":["arn:b","arn:ok"]`, ""},
	} {
		before, live := created(t, c.typeName, c.sentBefore, "="), parsed(t, c.live)
		before.SetBaseline(subject(t, c.typeName, c.sentBefore, c.observed).ObservedProperties, true, nil) // It may have accepted values.
		after := &state.Resource{ResourceType: before.ResourceType, Properties: parsed(t, c.sent), ObservedProperties: live}
		var drifted []string
		if c.ahead != "-" {
			drifted = Changed(nil, before.Resource, parsed(t, c.ahead))
		}
		AfterUpdate(nil, before.Resource, after, drifted, nil)
		if got := outcome(Subject{Resource: after}, live); got != c.want {
			t.Errorf("%s: got %q, want %q; the baseline is %v", name, got, c.want, after.ObservedProperties)
		}
	}
}

func TestAnUpdateRecordsWhatItReadsAndKeepsWhatItSkips(t *testing.T) {
	before := subject(t, "S3::Bucket", ``, `"BucketName":"b","CorsConfiguration":{"CorsRules":[{"Id":"accepted"}]}`).Resource
	after := &state.Resource{ResourceType: before.ResourceType, ObservedProperties: parsed(t, `"BucketName":"b","ObjectLockEnabled":true`)}
	AfterUpdate(nil, before, after, nil, []string{"CorsConfiguration", "LifecycleConfiguration"})
	live := parsed(t, `"BucketName":"b","ObjectLockEnabled":true,"CorsConfiguration":{"CorsRules":[{"Id":"accepted"}]},"LifecycleConfiguration":{"Rules":[{"Id":"r"}]}`)
	if got, want := outcome(Subject{Resource: after}, live), "LifecycleConfiguration: not in the baseline"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAnUpdateKeepsNoValueThatHasBecomeSecret(t *testing.T) {
	before := created(t, "SNS::Topic", ``, `"DisplayName":"hunter2"`).Resource
	after := &state.Resource{ResourceType: before.ResourceType, ObservedProperties: parsed(t, `"DisplayName":"***"`)}
	AfterUpdate(nil, before, after, nil, nil)
	if after.ObservedProperties["DisplayName"] != "***" {
		t.Errorf("the baseline is %v", after.ObservedProperties)
	}
}

func TestOnlyUpdatesWithPossibleSideEffectsNeedAReadBeforehand(t *testing.T) {
	before := created(t, "Lambda::Function", `"Code":{"S3Key":"a"},"Timeout":3`, "=").Resource
	for desired, want := range map[string]bool{
		`"Code":{"S3Key":"b"},"Timeout":3,"Tags":[{"Key":"a","Value":"1"}]`: false,
		`"Code":{"S3Key":"a"},"Timeout":4`:                                  true,
		`"Code":{"S3Key":"a"}`:                                              true,
	} {
		if got := MayHaveSideEffects(before, parsed(t, desired)); got != want {
			t.Errorf("MayHaveSideEffects(%s) = %t, want %t", desired, got, want)
		}
	}
}
