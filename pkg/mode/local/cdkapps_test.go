//go:build outsidedata

package local

import (
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/outsidedata"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var allApps = flag.Bool("all-apps", false, "deploy every app of the CDK's integration tests, and not only a sample")

// undeployableApps are invalid. message is a part of the error.
var undeployableApps = map[string]struct{ reason, message string }{
	"aws-ec2-alpha--route-v2":                 {"it is invalid: one route table has two routes to 0.0.0.0/0", "|0.0.0.0/0' already exists"},
	"aws-redshift-alpha--cluster-reboot":      {"it is invalid as one app: two stacks are versions of the same stack", "two stacks have one name"},
	"aws-signer--aws-signer--signing-profile": {"it is invalid: a profile's name has hyphens", "ProfileName: must match"},
	"pipelines--pipeline-with-assets":         {"it is invalid: a resource has a placeholder type", "unknown resource type AWS::Test::SomeResource"},
}

// appsWithMadeUpValues are in every sample. They split or index a made-up value, have references between regions, or have a transform.
var appsWithMadeUpValues = []string{
	"aws-cloudfront--cloudfront-cross-region-cert", "aws-codepipeline-actions--pipeline-commands", "aws-eks-v2-alpha--eks-cluster",
	"aws-secretsmanager--hosted-rotation",
}

func TestEveryValidAppOfTheCDKDeploys(t *testing.T) {
	const stride = 12
	folder := filepath.Join(outsidedata.Corpus(t), "cdk-tests", "apps")
	apps := must(os.ReadDir(folder))(t)
	if len(apps) == 0 {
		t.Fatal("the corpus has no apps")
	}
	for i, app := range apps {
		exception, listed := undeployableApps[app.Name()]
		sampled := (uint64(i)+sample.Seed(t))%stride == 0
		if !*allApps && !sampled && !listed && !slices.Contains(appsWithMadeUpValues, app.Name()) {
			continue
		}
		t.Run(app.Name(), func(t *testing.T) {
			t.Parallel()
			switch problem := deployTwice(t, filepath.Join(folder, app.Name())); {
			case !listed && problem != "":
				t.Error(problem)
			case listed && !strings.Contains(problem, exception.message):
				t.Errorf("the error is %q, want %q because %s", problem, exception.message, exception.reason)
			}
		})
	}
}

// deployTwice deploys an app to a new sandbox, and checks that a second deploy changes nothing. It returns "" if both succeed.
func deployTwice(t *testing.T, dir string) (problem string) {
	asm, err := assembly.Read(dir)
	if err != nil {
		return err.Error()
	}
	p := openPlane(t, Options{Dir: t.TempDir()})
	sub := run.Submission{Command: runlog.CommandDeploy, Caller: "test@host", Options: request.Options{SkipAssets: true}}
	id, err := p.Submit(t.Context(), asm, asm.Stacks, sub)
	if err != nil {
		return err.Error()
	}
	if h := must(p.Wait(t.Context(), id))(t); h.Result != runlog.ResultSucceeded {
		return describeRun(t, p, h)
	}
	h := submit(t, p, asm, sub)
	if c := h.Counts; h.Result != runlog.ResultSucceeded || c.Created+c.Updated+c.Replaced+c.Deleted > 0 {
		return "the second deploy is not without changes: " + describeRun(t, p, h)
	}
	return ""
}
