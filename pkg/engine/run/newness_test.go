package run_test

import (
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/step"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// refuses turns down the attempts before the nth one in a service's words.
func refuses(until int, kind provider.Kind, code, message string) func(int) *provider.Error {
	return func(attempt int) *provider.Error {
		if attempt >= until {
			return nil
		}
		return &provider.Error{Kind: kind, Code: code, Message: message}
	}
}

const never = 1000

// pair is a stack of which one resource refers to the other.
func pair() object {
	return resources(object{"New": topic(object{}), "Reader": queue(object{"KmsMasterKeyId": ref("New")})})
}

func TestAnOperationThatRefersToANewResourceIsRetried(t *testing.T) {
	for name, fails := range map[string]func(int) *provider.Error{
		"a VPC that EC2 does not know yet":     refuses(4, provider.KindNotFound, "InvalidVpcID.NotFound", "The vpc ID 'vpc-1' does not exist"),
		"a user that IAM does not know yet":    refuses(4, provider.KindNotFound, "NoSuchEntity", "The user with name u cannot be found."),
		"a policy that is not in effect yet":   refuses(4, provider.KindPropagation, "InvalidArgument", "Unable to validate the following destination configurations"),
		"a role, in words that nobody knows":   refuses(4, provider.KindInvalid, "InvalidInputException", "Service is unable to use the role"),
		"a key whose policy is not in effect":  refuses(4, provider.KindAccessDenied, "AccessDeniedException", "The specified KMS key does not exist or is not allowed to be used"),
		"a function whose role may not do yet": refuses(4, provider.KindFailed, provider.CodeHandlerFailed, "User: x is not authorized to perform: s3:PutObject"),
	} {
		w := newWorld(t)
		w.cloud.script("create Reader", script{fails: fails})
		began := w.clk.Now()
		h := w.deploy(pair())
		if took := w.clk.Now().Sub(began); h.Result != runlog.ResultSucceeded || took > time.Minute {
			t.Errorf("%s: %s after %s: %s", name, h.Result, took, w.story(h.RunID))
		}
	}
}

func TestAnErrorThatEventualConsistencyCannotCauseIsFinal(t *testing.T) {
	w := newWorld(t)
	w.cloud.script("create Reader", script{fails: refuses(never, provider.KindInvalid, "InvalidAttributeValue", "Value 50000 for parameter VisibilityTimeout is invalid. Reason: Must be between 0 and 43200.")})
	w.failed(w.deploy(pair()))
	equal(t, 1, len(w.cloud.steps("create Reader")), "it was tried %d times")
}

func TestAnErrorIsFinalIfNoDependencyIsNew(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"New": topic(object{})}))
	w.clk.Advance(time.Hour)
	w.cloud.script("create Reader", script{fails: refuses(never, provider.KindAccessDenied, "AccessDenied", "Access denied")})
	w.failed(w.deploy(pair()))
	equal(t, 1, len(w.cloud.steps("create Reader")), "it was tried %d times")
}

func TestADeployWaitsForWhatThePreviousOneHasCreated(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"New": topic(object{})}))
	w.cloud.script("create Reader", script{fails: refuses(3, provider.KindNotFound, "InvalidVpcID.NotFound", "The vpc ID 'vpc-1' does not exist")})

	w.succeeded(w.deploy(pair()))
}

func TestTheWaitForAResourceThatDoesNotExistIsShort(t *testing.T) {
	w := newWorld(t)
	w.deploy(resources(object{"New": topic(object{})}))
	w.cloud.script("create Reader", script{fails: refuses(never, provider.KindNotFound, "InvalidVpcID.NotFound", "The vpc ID 'vpc-1' does not exist")})

	h := w.failed(w.deploy(pair()))

	equal(t, 5, len(w.cloud.steps("create Reader")), "it was tried %d times")
	if failed := w.events(h.RunID, runlog.OpFail); len(failed) != 1 || failed[0].Error.Kind != provider.KindNotFound {
		t.Errorf("it is told as %+v", failed)
	}
}

// A process that dies does not start the wait again: it depends on when the new resource was written.
func TestTheWaitForEventualConsistencyEndsDespiteCrashes(t *testing.T) {
	for name, dies := range map[string]bool{"all live": false, "every second one dies": true} {
		w := newWorld(t)
		w.cloud.script("create Reader", script{fails: refuses(never, provider.KindAccessDenied, "AccessDenied", "Access denied")})
		m := w.submitDeploy(pair())
		began, n := w.clk.Now(), 0
		m.onItem = func(it step.Item) bool {
			if it.Op != "Reader" {
				return false
			}
			n++
			doomed := dies && n%2 == 1
			if doomed {
				m.diesIn("Reader", runlog.OpFailed)
			}
			return doomed
		}
		h := w.finish(m)
		took, tokens := w.clk.Now().Sub(began), w.cloud.effects()["create Reader"]
		if h.Result != runlog.ResultFailed || took < 90*time.Second || took > 3*time.Minute || tokens > 11 {
			t.Errorf("%s: %s after %d attempts in %s", name, h.Result, tokens, took)
		}
		if failed := w.events(h.RunID, runlog.OpFail); len(failed) != 1 || failed[0].Error.Kind != provider.KindAccessDenied {
			t.Errorf("%s: it is told as %+v", name, failed)
		}
	}
}
