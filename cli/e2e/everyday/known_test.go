//go:build emulators

package everyday

import (
	"strings"

	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
)

// knownFailure explains why some of an app's lifecycle steps fail.
type knownFailure struct {
	// errorText is a substring that must appear in the error of each failing step.
	errorText string
	// gap reproduces the error with plain SDK calls, without Slipway. That proves that the cause is in the AWS emulator.
	gap func(a *account) error
}

var known = map[string]knownFailure{
	// This app rotates its secret with an AWS::Serverless::Application. That needs the SAM transform, which the emulators don't run.
	"postgres-rotation": {"the SAM transform was not applied", func(a *account) error {
		return failure(cloudformation.NewFromConfig(a.plain).CreateChangeSet(a.t.Context(), &cloudformation.CreateChangeSetInput{
			StackName: new("plain"), ChangeSetName: new("plain"), ChangeSetType: "CREATE",
			TemplateBody: new(`{"Transform": "AWS::Serverless-2016-10-31", "Resources": {"Queue": {"Type": "AWS::SQS::Queue"}}}`),
		}))
	}},
}

// explain fails the test unless err is the app's known failure, and plain SDK calls to the emulator produce the same error.
func (l *lifecycleTest) explain(step string, err error) {
	k, ok := known[l.name]
	if !ok || !strings.Contains(err.Error(), k.errorText) {
		l.t.Errorf("step %s failed unexpectedly: %v", step, err)
		return
	}
	if plain := k.gap(l.account); plain == nil || !strings.Contains(plain.Error(), k.errorText) {
		l.t.Errorf("%s: %v\nPlain calls don't fail that way: %v", step, err, plain)
	}
}
