package services

import "testing"

const kmsKeyType = "AWS::KMS::Key"

// kmsUpdateEnds has the requests that follow the last write of an update, and then the further reads.
func kmsUpdateEnds(reads ...string) []exchange {
	described := exchange{"DescribeKey", "", `{"KeyMetadata":{"KeyId":"k"}}`}
	script := []exchange{described, described, {"ListResourceTags", "", "{}"}}
	for _, read := range reads {
		script = append(script, exchange{read, "", "{}"})
	}
	return script
}

func TestAKeysPolicyChangesWhileItAllowsTheOtherCalls(t *testing.T) {
	const (
		open   = `{"KeyPolicy":{"Id":"open"}}`
		closed = `{"KeyPolicy":{"Id":"closed"},"Enabled":false}`
	)

	t.Run("an update puts it last", func(t *testing.T) {
		writes := []exchange{{"DisableKey", "", "{}"}, {"PutKeyPolicy", "closed", "{}"}}
		runScript(t, updating(kmsKeyType, "k", open, closed), "", append(writes, kmsUpdateEnds("GetKeyPolicy")...)...)
	})
	t.Run("a rollback puts it first", func(t *testing.T) {
		writes := []exchange{{"PutKeyPolicy", "open", "{}"}, {"EnableKey", "", "{}"}}
		enabled := exchange{"DescribeKey", "", `{"KeyMetadata":{"KeyId":"k","Enabled":true}}`}
		reads := []exchange{enabled, enabled, {"ListResourceTags", "", "{}"}, {"GetKeyPolicy", "", "{}"}}
		runScript(t, rollingBack(kmsKeyType, "k", closed, open), "", append(writes, reads...)...)
	})
}

func TestAKeyThatIsEnabledForItsRotationIsAwaitedAndDisabledAgain(t *testing.T) {
	disabled := exchange{"EnableKeyRotation", "", jsonError("DisabledException arn:aws:kms:eu-west-1:123456789012:key/k is disabled.")}
	writes := []exchange{disabled, {"EnableKey", "", "{}"}, disabled, {"EnableKeyRotation", "", "{}"}, {"DisableKey", "", "{}"}}

	req := updating(kmsKeyType, "k", `{"Enabled":false}`, `{"Enabled":false,"EnableKeyRotation":true}`)
	runScript(t, req, "", append(writes, kmsUpdateEnds()...)...)
}
