//go:build emulators

package oracle

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/realaccount"
)

var onAccount = realaccount.Flags()

// TestOnAnAccount deploys each test template to an AWS account, once with Slipway and once with the real CloudFormation, and compares the
// results. `make test-aws` runs it as the second of its two suites.
func TestOnAnAccount(t *testing.T) {
	if onAccount.Dir == "" {
		return // The user did not ask to run the tests on a real AWS account.
	}
	trials, err := Trials()
	if err != nil {
		t.Fatal(err)
	}
	explanations, err := Explanations()
	if err != nil {
		t.Fatal(err)
	}
	// Some differences are accepted only because the emulator's CloudFormation is wrong (Right is "ours"). Don't accept those here, because
	// this test uses the real CloudFormation.
	explanations = slices.DeleteFunc(explanations, func(e Explanation) bool { return e.Right == "ours" })
	var all []realaccount.Case
	for _, trial := range trials {
		amend(trial)
		// Each resource is created up to four times: Slipway and CloudFormation each create it, and each may replace it.
		one := realaccount.Case{Name: trial.Name, Rounds: 4, Run: func(s *realaccount.Session) error { return compareOnAccount(t, s, trial, explanations) }}
		resources := maps.Clone(trial.Template["Resources"].(map[string]any))
		maps.Copy(resources, trial.Changed()["Resources"].(map[string]any))
		for _, id := range slices.Sorted(maps.Keys(resources)) {
			one.Types = append(one.Types, resources[id].(map[string]any)["Type"].(string))
		}
		if slices.Contains(one.Types, "AWS::CertificateManager::Certificate") {
			one.LeftOut = "it needs a certificate, and so a domain that the account owns"
		}
		if trial.Archive != "" {
			one.LeftOut = "it needs a bucket with a custom name, which another account may own"
		}
		all = append(all, one)
	}
	if err := realaccount.Run(t.Context(), *onAccount, "cloudformation", all, os.Stdout); err != nil {
		t.Fatal(err)
	}
}

func compareOnAccount(t *testing.T, s *realaccount.Session, trial Trial, explanations []Explanation) error {
	theirs := &cfnStack{
		client: cloudformation.NewFromConfig(s.Config), name: "theirs-" + trial.Name + "-" + strings.ToLower(rand.Text()[:8]), pause: s.Clock.Wall(5 * time.Second),
	}
	if strings.Contains(text(trial.Template), `"QueueName":"`) {
		theirs.nameTaken = 65 * time.Second
	}
	if err := s.Ledger.AddStack(theirs.name); err != nil {
		return err
	}
	m, err := measure(t, trial, engineIn(t, s.Account, s.Clock, s.Providers()), theirs)
	failures := []error{err}
	for _, d := range m.Differences {
		isRandom := strings.HasSuffix(d.What, "ResourceId") && strings.HasPrefix(d.Type, "AWS::RDS::")
		if !isRandom && !slices.ContainsFunc(explanations, func(e Explanation) bool { return e.explains(trial.Name, d) }) {
			failures = append(failures, fmt.Errorf("%s, %s of %s (%s): ours is %s, CloudFormation's %s", d.Stage, d.What, d.LogicalID, d.Type, d.Ours, d.Theirs))
		}
	}
	return errors.Join(failures...)
}

func TestAKilledComparisonIsCleanedUpAndRunsAgain(t *testing.T) {
	e := realaccount.Emulate(t, "100000000005")
	if e == nil {
		return
	}
	cfg := emulators.Config(t)
	cfg.Credentials = credentials.NewStaticCredentialsProvider(e.Account, "testing", "")
	groups := func() int {
		out, err := cloudwatchlogs.NewFromConfig(cfg).DescribeLogGroups(t.Context(), &cloudwatchlogs.DescribeLogGroupsInput{})
		if err != nil {
			t.Fatal(err)
		}
		return len(out.LogGroups)
	}
	flags := []string{"-aws.account=" + e.Account, "-aws.only=^logs-group$"}
	// The test process is killed twice. Killing it after CreateLogGroup leaves behind a log group that Slipway created. Killing it after
	// UpdateStack leaves behind a CloudFormation stack.
	for _, killAfter := range []string{"CreateLogGroup", "UpdateStack"} {
		if succeeded, output, _ := e.Run(killAfter, flags...); succeeded || groups() != 1 {
			t.Fatalf("the run that is killed after %s leaves %d log groups:\n%s", killAfter, groups(), output)
		}
	}
	if succeeded, output, _ := e.Run("", flags...); !succeeded || !strings.Contains(output, "| passed |") || groups() != 0 {
		t.Errorf("the next run leaves %d log groups:\n%s", groups(), output)
	}
}

// amend changes what only MiniStack accepts in a template.
func amend(trial Trial) {
	resources := trial.Template["Resources"].(map[string]any)
	for _, r := range maps.Clone(resources) {
		resource := r.(map[string]any)
		properties, _ := resource["Properties"].(map[string]any)

		switch resource["Type"] {
		case "AWS::AppSync::ApiKey":
			properties["Expires"] = json.Number(strconv.FormatInt(time.Now().AddDate(0, 1, 0).Truncate(time.Hour).Unix(), 10))
		case "AWS::ElasticLoadBalancingV2::LoadBalancer": // Its network has no internet gateway.
			properties["Scheme"] = "internal"
		case "AWS::RDS::DBCluster": // AWS retires minor versions.
			delete(properties, "EngineVersion")
		case "AWS::KinesisFirehose::DeliveryStream":
			resources["Lake"] = map[string]any{"Type": "AWS::S3::Bucket"}
			properties["ExtendedS3DestinationConfiguration"].(map[string]any)["BucketARN"] = map[string]any{"Fn::GetAtt": []any{"Lake", "Arn"}}
		}
	}
}
