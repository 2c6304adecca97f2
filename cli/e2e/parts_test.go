package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/command"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/sandbox"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
)

const (
	namedTopic = `"Topic": {"Type": "AWS::SNS::Topic", "Properties": {"TopicName": "news"}}`
	subscriber = `"Reader": {"Type": "AWS::SNS::Subscription", "Properties": {"TopicArn": {"Ref": "Topic"}, "Protocol": "email", "Endpoint": "a@example.com"}}`
)

// failureAfter returns resources that pass the plan, and fail after the given one.
func failureAfter(id string) string {
	return `"Late": {"Type": "AWS::SNS::Topic", "DependsOn": "` + id + `"},
		"Boom": {"Type": "AWS::SSM::Parameter", "Properties": {"Type": "String", "Value": "v", "Tier": {"Ref": "Late"}}}`
}

func (p project) declare(resources ...string) {
	p.Write("line.template.json", `{"Resources": {`+strings.Join(resources, ",")+`}}`)
}

// does runs a command with --yes, and checks its exit code and output.
func (p project) does(line string, code int, says ...string) {
	p.Helper()
	args := strings.Fields(line + " --yes")
	if args[0] != "rollback" && args[0] != "state" {
		args = append(args, "--app", filepath.Join(p.Dir, "app"))
	}
	here := inProcess{T: p.TB.(*testing.T), open: command.OpenPlane, mode: []string{"--local", "--local-dir", filepath.Join(p.Dir, ".slipway")}}
	said, got := here.execute(args...)
	if got != code {
		p.Fatalf("%s has ended with %d, want %d:\n%s", line, got, code, said)
	}
	for _, text := range says {
		if !strings.Contains(said, text) {
			p.Errorf("%s does not say %q:\n%s", line, text, said)
		}
	}
}

// live returns the properties of the sandbox's resources of a type, as text.
func (p project) live(typeName string) (all []string) {
	p.eachStack(func(plane *local.Plane, _ stackstate.Files) error {
		found, err := plane.Sandbox().List(p.Context(), sandbox.Filter{Type: typeName})
		all = nil
		for _, r := range found {
			all = append(all, fmt.Sprint(r.Properties))
		}
		return err
	})
	return all
}

func TestARecreatedResourceHasItsParts(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	wantSubscription := func(after string) {
		if got := p.live("AWS::SNS::Subscription"); len(got) != 1 {
			t.Fatalf("after %s, the subscriptions are %q", after, got)
		}
	}
	const recreate = "deploy --recreate Topic --replace"
	p.declare(namedTopic, subscriber)
	p.does("deploy", 0)
	p.does(recreate, 0, "a part of Topic")
	wantSubscription("the deploy")
	p.declare(namedTopic, subscriber, failureAfter("Reader"))
	p.does(recreate, 1, "Boom")
	wantSubscription("the automatic rollback")
	p.does(recreate+" --no-rollback", 1, "Boom")
	p.does("rollback line", 0)
	wantSubscription("a later rollback")
}

func TestARetainedPartNeedsItsOwnConsent(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	p.declare(namedTopic, strings.Replace(subscriber, `"Type"`, `"DeletionPolicy": "Retain", "Type"`, 1))
	p.does("deploy", 0)
	p.does("deploy --recreate Topic --replace", 1, "Reader", "--force-stateful-recreation")
	p.does("deploy --recreate Topic --replace --force-stateful-recreation", 0)
}

func TestAnImportedSecretHasOneOwner(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	const secret = `{"Type": "AWS::SecretsManager::Secret", "DeletionPolicy": "Retain", "Properties": {"Name": "db", "GenerateSecretString": {}}}`
	p.declare(namedTopic, `"Secret": `+secret)
	p.does("deploy", 0)
	p.does("orphan line Secret", 0)
	p.does("deploy", 1, "the name db is taken")
	p.does("deploy --import-existing-resources", 0, ":secret:db-", "keeps its own GenerateSecretString")
	p.declare(namedTopic, `"Secret": `+secret, `"Second": `+secret)
	p.does("import line --resource Second=db", 1, "Secret")
}

func TestListenerRulesExchangeTheirPriorities(t *testing.T) {
	t.Parallel()
	p := newProject(t)
	rule := func(id string, priority int) string {
		return fmt.Sprintf(`%q: {"Type": "AWS::ElasticLoadBalancingV2::ListenerRule", "Properties": {"Priority": %d,
			"ListenerArn": "arn:aws:elasticloadbalancing:us-east-1:123456789012:listener/app/a/1/2", "Conditions": [{"Field": "path-pattern", "Values": ["/%[1]s"]}],
			"Actions": [{"Type": "fixed-response", "FixedResponseConfig": {"StatusCode": "200"}}]}}`, id, priority)
	}
	p.declare(rule("A", 1), rule("B", 2))
	p.does("deploy", 0)
	p.declare(rule("A", 2), rule("B", 1))
	p.does("deploy", 0, "2 updated")
}
