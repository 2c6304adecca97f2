package e2e

import (
	"fmt"
	"regexp"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/internal/testsupport/advice"
)

// failingAfterJobs is a queue whose create fails once the queue Jobs has changed.
const failingAfterJobs = `"Failing": {"Type": "AWS::SQS::Queue", "DependsOn": "Jobs"}`

func jobsNamed(name string) string {
	return strings.Replace(jobsWith(60), `"jobs"`, `"`+name+`"`, 1)
}

// runAdvised runs the first command in a text that begins with some words, as it is printed, and expects it to succeed.
func (w groupWorld) runAdvised(text, words string) {
	w.Helper()
	found := regexp.MustCompile("`(slipway " + words + " [^`]*)`").FindStringSubmatch(text)
	if found == nil {
		w.Fatalf("the output does not advise %s:\n%s", words, text)
	}

	args, err := advice.Split(found[1])
	if err != nil {
		w.Fatal(err)
	}
	if o := w.typeIn(args[1:]...); o.Code != command.ExitDone {
		w.Fatalf("`%s` exits with %d:\n%s", found[1], o.Code, o.Text)
	}
}

func TestTheWayBackFromADeployWithoutARollback(t *testing.T) {
	for _, nested := range []bool{false, true} {
		t.Run(fmt.Sprint("nested=", nested), func(t *testing.T) {
			w := newGroupWorld(t)
			w.synthIn(nested, jobsNamed("jobs"))
			w.expect(0, deployAll)
			before := w.live()

			w.synthIn(nested, jobsNamed("tasks"), failingAfterJobs)
			failed := w.onApp(deployAll + " --no-rollback --force-stateful-recreation")
			if strings.Contains(failed.Text, "still exists") {
				t.Errorf("the result calls the original queue left over:\n%s", failed.Text)
			}

			w.runAdvised(failed.Text, "rollback")
			w.wantLive(before...)
		})
	}
}
