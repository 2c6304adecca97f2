package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func TestAnUpdateSendsTheSSMValueThatItsPlanShowed(t *testing.T) {
	w := deployedWith(t, dynamicReference, lowerRetention)
	w.putValue("400")
	w.expect(0, "diff --all --fail")
	w.expect(0, "drift App", "1 in sync")

	w.expect(0, "diff --all --tags a=b", `RetentionInDays: "365" → "400" (from SSM)`)
	w.changingValue("7").expect(0, guardedDeploy+" --tags a=b")
	w.wantProperty(lowerRetention.typeName, "Days:400")
	w.expect(0, "diff --all --tags a=b --fail")
	w.expect(0, "drift App", "1 in sync")
}

func TestAnSSMValueThatNeedsAReplacementIsNotSent(t *testing.T) {
	named := valueEdit{typeName: "AWS::SQS::Queue", properties: `"QueueName": VALUE`, from: "first"}
	w := deployedWith(t, dynamicReference, named)
	w.putValue("second")
	for _, tag := range []string{"a=b", "a=c"} {
		w.expect(0, guardedDeploy+" --tags "+tag, "keeps its QueueName", "1 updated")
		w.wantProperty(named.typeName, "QueueName:first")
	}

	w.synth("App", templateWith(named.reader(`"{{resolve:ssm:/value:2}}"`, "same")))
	w.expect(0, deployAll+" --force-stateful-recreation", "1 replaced")
	w.wantProperty(named.typeName, "QueueName:second")
}

func TestAnotherReferenceToTheSameValueIsNoRisk(t *testing.T) {
	t.Parallel()
	for _, e := range []valueEdit{lowerRetention, moreActions} {
		t.Run(e.typeName, func(t *testing.T) {
			w := deployedWith(t, dynamicReference, e)
			for _, expression := range []string{`"{{resolve:ssm:/value:1}}"`, strconv.Quote(e.from)} {
				w.synth("App", templateWith(e.reader(expression, "same")))
				w.expect(0, "deploy --all --require-approval "+e.level, "1 updated")
				w.expect(0, "diff --all --fail")
			}
		})
	}
}

// oneParameter gives the same response for every parameter.
type oneParameter struct {
	secret.Source
	value secret.Parameter
	err   error
}

func (p oneParameter) Parameter(context.Context, secret.Where, string, string) (secret.Parameter, error) {
	return p.value, p.err
}

func TestAPlanComparesTheTextOfAReferenceThatIsNotPlain(t *testing.T) {
	w := deployedWith(t, dynamicReference, moreActions)
	w.plane.Engine.Secrets = oneParameter{value: secret.Parameter{Value: "s3:Hidden", Secure: true}}
	w.expect(1, "diff --all --tags a=b --json --fail-on broadening", "!Hidden", "!does not show the values")

	w.plane.Engine.Secrets = oneParameter{err: secret.ErrDenied}
	w.expect(0, "diff --all --tags a=b", "does not show the values of {{resolve:ssm:/value}}", "ssm:GetParameter")
	w.expect(0, "diff --all", "!does not show the values")
}

func TestASavedPlanIsStaleIfItsUpdateWouldSendAnotherSSMValue(t *testing.T) {
	w := deployedWith(t, dynamicReference, lowerRetention)
	file := filepath.Join(w.dir, "plan.json")
	w.expect(0, "plan --all --tags a=b -o "+file)

	w.putValue("7")
	w.expect(1, "deploy --plan "+file, "the plan is stale", "lowers RetentionInDays from 365 to 7")
	w.putValue("400")
	w.expect(1, "deploy --plan "+file, "the plan is stale", "has another value")
	w.putValue("365")
	w.expect(0, "deploy --plan "+file, "1 updated")
}

func TestALiteralAndAReferenceToItDriftAlike(t *testing.T) {
	t.Parallel()
	for name, expression := range map[string]string{"literal": `"30"`, "reference": ssmReference} {
		t.Run(name, func(t *testing.T) {
			const bucket = "AWS::S3::Bucket"
			w := newGroupWorld(t)
			synth := func(logs string, more ...string) {
				w.synth("App", templateOfIt(bucket, `"BucketName": "files", `+expiring(expression, logs), more...))
			}
			raise := func(was, is string) {
				var before, after map[string]any
				if err := errors.Join(json.Unmarshal([]byte("{"+expiring(was, "7")+"}"), &before), json.Unmarshal([]byte("{"+expiring(is, "7")+"}"), &after)); err != nil {
					t.Fatal(err)
				}
				w.setByHand(bucket, "files", "LifecycleConfiguration", before["LifecycleConfiguration"], after["LifecycleConfiguration"])
			}
			w.putValue("30")
			synth("7")
			w.expect(0, deployAll)
			raise("30", "3650")
			w.expect(1, "drift App", "3650")

			synth("14", failing)
			w.expect(1, guardedDeploy, stopped, "3650")
			w.expect(1, deployAll, "rolled back")
			w.wantProperty(bucket, "ExpirationInDays:3650")

			// A revert restores the recorded value, and the state keeps the reference.
			synth("7")
			w.putValue("1")
			w.expect(0, deployAll+" --on-drift revert")
			w.wantProperty(bucket, "ExpirationInDays:30")
			w.expect(0, "diff --all --fail")
			w.expect(0, "drift App")
		})
	}
}

func TestThePlanOfARollbackJudgesSSMValues(t *testing.T) {
	w := deployedWith(t, dynamicReference, lowerRetention)
	w.putValue("400")
	w.synth("App", templateWith(lowerRetention.reader(ssmReference, "other")+failing))
	w.expect(1, deployAll+" --no-rollback")

	w.expect(0, "rollback App --yes", "lowers RetentionInDays from 400 to 365")
	w.wantProperty(lowerRetention.typeName, "Days:365")
}
