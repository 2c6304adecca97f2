package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"
	"github.com/aws/aws-sdk-go-v2/service/ssm"

	"github.com/slipway-cdk/slipway/internal/emulators/faultproxy"
	"github.com/slipway-cdk/slipway/pkg/lib/version"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack"
	"github.com/slipway-cdk/slipway/pkg/setup/planepack/packtest"
)

// team is a project and its account, in which the benchmark of the commands works. Its app has the stacks S0, S1 and so on. All but the
// first import from the first. Edits concern only S1.
type team struct {
	site
	tool tool
	size teamSize
	// edit is the value of S1's parameter, and renamed is true once that parameter has another logical ID.
	edit    string
	renamed bool
	// parameter is the name of that parameter, once it is deployed.
	parameter string
}

type object = map[string]any

// run runs a command that is not counted.
func (t *team) run(ctx context.Context, line string) error {
	_, err := t.tool.run(ctx, t.proxy, t.work, strings.Fields(line))
	return err
}

// runCounted runs a command in lockstep, and returns its requests.
func (t *team) runCounted(ctx context.Context, line string) (calls []call, err error) {
	args := strings.Fields(line)
	if args[0] == "console" {
		return t.tool.listStacksInConsole(ctx, t.proxy, t.work, args)
	}
	_, calls, err = t.tool.runInLockstep(ctx, t.proxy, t.work, args)
	return calls, err
}

// config returns the configuration of the benchmark's own requests to the emulator.
func (t *team) config() aws.Config {
	return aws.Config{Region: "us-east-1", BaseEndpoint: new(t.proxy.next.URL()), Credentials: credentials.NewStaticCredentialsProvider(accessKey, "test", "")}
}

// writeApp writes the project with the app's current version.
func (t *team) writeApp() error {
	teams := object{}
	for i := range t.size.stacks {
		teams[fmt.Sprint("team", i)] = object{"prefixes": []string{fmt.Sprintf("S%d-", i)}, "github": fmt.Sprint("_acme/app", i)}
	}

	return errors.Join(t.writeAssembly("S", t.size.stacks), writeDocuments(t.work, map[string]object{
		"cdk.json":          {"app": "cdk.out", "context": object{"slipway": object{"mode": "direct"}}},
		"flow.yaml":         {"steps": []object{{"type": "deploy", "environment": "staging"}}},
		"environments.yaml": {"staging": object{"account": "000000000000", "region": "us-east-1"}},
		"teams.yaml": {
			"control": object{"account": "000000000000", "region": "us-east-1"}, "executionPolicy": "arn:aws:iam::aws:policy/AdministratorAccess",
			"accounts": object{"development": object{"account": "111122223333", "profile": "dev"}}, "teams": teams,
		},
	}))
}

// writeAssembly writes an assembly whose stacks' names have a prefix.
func (t *team) writeAssembly(prefix string, stacks int) error {
	artifacts := object{}
	documents := map[string]object{"manifest.json": {"version": "48.0.0", "artifacts": artifacts}}
	for i := range stacks {
		name := fmt.Sprint(prefix, i)
		artifact := object{
			"type": "aws:cloudformation:stack", "environment": "aws://unknown-account/unknown-region", "properties": object{"templateFile": name + ".json"},
		}
		if i > 0 {
			artifact["dependencies"] = []string{prefix + "0"}
		}
		artifacts[name] = artifact
		documents[name+".json"] = t.template(prefix, i)
	}
	return writeDocuments(filepath.Join(t.work, "cdk.out"), documents)
}

// template returns that of a stack with a function, its role and log group, a queue and a parameter.
func (t *team) template(prefix string, i int) object {
	resource := func(typeName string, properties object) object {
		return object{"Type": typeName, "Properties": properties}
	}
	export := prefix + "-queue"

	output := object{"Value": object{"Ref": "Queue"}}
	var description any = object{"Fn::ImportValue": export}
	if i == 0 {
		output["Export"] = object{"Name": export}
		description = "base"
	}

	parameterID := "Setting"
	value := "first"
	if i == 1 {
		value += t.edit
	}
	if i == 1 && t.renamed {
		parameterID = "Renamed"
	}

	trust := object{"Effect": "Allow", "Principal": object{"Service": "lambda.amazonaws.com"}, "Action": "sts:AssumeRole"}
	return object{"Outputs": object{"Url": output}, "Resources": object{
		"Queue": resource("AWS::SQS::Queue", object{"VisibilityTimeout": 30 + strings.Count(value, refusedEdit)}),
		"Role":  resource("AWS::IAM::Role", object{"AssumeRolePolicyDocument": object{"Version": "2012-10-17", "Statement": []object{trust}}}),
		"Fn": resource("AWS::Lambda::Function", object{
			"Role": object{"Fn::GetAtt": []string{"Role", "Arn"}}, "Description": description,
			"Runtime": "python3.13", "Handler": "index.handler", "Code": object{"ZipFile": "def handler(event, context): pass"},
		}),
		"Logs":      resource("AWS::Logs::LogGroup", object{"LogGroupName": object{"Fn::Sub": "/aws/lambda/${Fn}"}}),
		parameterID: resource("AWS::SSM::Parameter", object{"Type": "String", "Value": value, "Description": object{"Ref": "Queue"}}),
	}}
}

// deployHistory deploys the app until its history is complete, and looks up the name of S1's parameter.
func (t *team) deployHistory(ctx context.Context) error {
	for i := range t.size.deploys {
		if i%50 == 0 {
			fmt.Fprintf(os.Stderr, "%s: deploy %d of %d\n", t.tool.name, i+1, t.size.deploys)
		}
		if err := t.run(ctx, "deploy --all --yes"); err != nil {
			return err
		}
	}

	text, err := t.tool.command(ctx, t.proxy, t.work, []string{"state", "pull", "S1"}).Output()
	if err != nil {
		return fmt.Errorf("reading the state: %w", err)
	}
	var stored struct {
		Resources map[string]struct{ PhysicalID string }
	}
	err = json.Unmarshal(text, &stored)
	t.parameter = stored.Resources["Setting"].PhysicalID
	return err
}

func (t *team) causeDrift(ctx context.Context) error {
	_, err := ssm.NewFromConfig(t.config()).PutParameter(ctx, &ssm.PutParameterInput{Name: &t.parameter, Value: new("by hand"), Type: "String", Overwrite: new(true)})
	return err
}

func (t *team) changeParameter(context.Context) error {
	t.edit = ", changed"
	return t.writeApp()
}

func (t *team) deployAnotherChange(ctx context.Context) error {
	t.edit = ", changed again"
	if err := t.writeApp(); err != nil {
		return err
	}

	return t.run(ctx, "deploy --all --yes")
}

func (t *team) renameParameter(context.Context) error {
	t.renamed = true
	return t.writeApp()
}

// refuse makes the account refuse an operation.
func (t *team) refuse(refused, code string) {
	t.proxy.setAccount(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // The proxy has it in memory.
		r.Body = io.NopCloser(bytes.NewReader(body))
		if _, operation := faultproxy.Name(r, body); operation == refused {
			faultproxy.Refuse(w, r, body, http.StatusBadRequest, code, "that is not allowed")
			return
		}
		t.proxy.next.ServeHTTP(w, r)
	}))
}

// refusedEdit changes the queue of S1, and then gives its parameter a value that the account refuses.
const refusedEdit = ", refused"

// failDeploy leaves a failed deploy that has not been rolled back. The app keeps its version.
func (t *team) failDeploy(ctx context.Context) error {
	t.refuse("PutParameter", "ValidationException")
	defer t.proxy.setAccount(t.proxy.next)

	failing := *t
	failing.edit = refusedEdit
	if err := failing.writeApp(); err != nil {
		return err
	}
	if err := t.run(ctx, "deploy S1 --exclusively --yes --no-rollback"); exitCode(err) != 1 {
		return errors.Join(errors.New("the deploy must fail"), err)
	}
	return t.writeApp()
}

// deployWithCloudFormation replaces the app with one that CloudFormation has deployed.
func (t *team) deployWithCloudFormation(ctx context.Context) error {
	const prefix = "M"
	client := cloudformation.NewFromConfig(t.config())
	created := cloudformation.NewStackCreateCompleteWaiter(client, func(o *cloudformation.StackCreateCompleteWaiterOptions) {
		o.MinDelay = 100 * time.Millisecond
		o.MaxDelay = time.Second
	})

	for i := range t.size.migrated {
		name := fmt.Sprint(prefix, i)
		body, err := json.Marshal(t.template(prefix, i))
		if err != nil {
			return err
		}

		in := &cloudformation.CreateStackInput{StackName: &name, TemplateBody: new(string(body)), Capabilities: []types.Capability{types.CapabilityCapabilityIam}}
		if _, err := client.CreateStack(ctx, in); err != nil {
			return err
		}
		if err := created.Wait(ctx, &cloudformation.DescribeStacksInput{StackName: &name}, time.Minute); err != nil {
			return fmt.Errorf("creating stack %s: %w", name, err)
		}
	}
	return t.writeAssembly(prefix, t.size.migrated)
}

// prepareSetup writes the assembly of a control plane, whose functions are stand-ins because no row invokes them. It also writes a profile
// for the second account of teams.yaml. The emulator takes an access key of twelve digits as the account.
func (t *team) prepareSetup(context.Context) error {
	archives := filepath.Join(t.work, "archives")
	if err := packtest.WriteArchives(archives, planepack.ARM64, planepack.Functions()...); err != nil {
		return err
	}
	if err := planepack.WriteAssembly(filepath.Join(t.work, "plane"), archives, version.Number); err != nil {
		return err
	}

	profile := "[profile dev]\naws_access_key_id = 111122223333\naws_secret_access_key = test\n"
	dir := filepath.Join(t.work, ".aws")

	return errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "config"), []byte(profile), 0o600))
}

// installControlPlane also denies executions, because doctor would wait for the stand-ins to check the other accounts.
func (t *team) installControlPlane(ctx context.Context) error {
	t.refuse("StartExecution", "AccessDeniedException")

	return t.run(ctx, "bootstrap --assembly plane --execution-policy arn:aws:iam::aws:policy/AdministratorAccess --yes")
}
