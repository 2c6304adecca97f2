//go:build emulators

package oracle

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation"
	"github.com/aws/aws-sdk-go-v2/service/cloudformation/types"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// cfnStack is a CloudFormation stack.
type cfnStack struct {
	client *cloudformation.Client
	name   string
	id     string
	// pause is the time between two polls of the stack.
	pause time.Duration
	// nameTaken is how long the create waits, because SQS keeps the name of the queue that Slipway has just deleted.
	nameTaken time.Duration
}

func newCFNStack(t *testing.T, name string) *cfnStack {
	t.Helper()
	return &cfnStack{client: cloudformation.NewFromConfig(clients(t)), name: "theirs-" + name, pause: 50 * time.Millisecond}
}

// deploy creates or updates the stack and waits for the operation to finish.
func (f *cfnStack) deploy(t *testing.T, stage string, template map[string]any) error {
	t.Helper()
	if stage == stageCreate {
		time.Sleep(f.nameTaken)
	}
	body := text(template)
	capabilities := []types.Capability{types.CapabilityCapabilityNamedIam, types.CapabilityCapabilityAutoExpand}
	if stage == stageUpdate {
		if _, err := f.client.UpdateStack(t.Context(), &cloudformation.UpdateStackInput{StackName: &f.name, TemplateBody: &body, Capabilities: capabilities}); err != nil {
			return err
		}
		return f.waitFor(t, types.StackStatusUpdateComplete)
	}
	out, err := f.client.CreateStack(t.Context(), &cloudformation.CreateStackInput{StackName: &f.name, TemplateBody: &body, Capabilities: capabilities})
	if err != nil {
		return err
	}
	f.id = aws.ToString(out.StackId)
	return f.waitFor(t, types.StackStatusCreateComplete)
}

func (f *cfnStack) delete(t *testing.T) error {
	t.Helper()
	if _, err := f.client.DeleteStack(t.Context(), &cloudformation.DeleteStackInput{StackName: &f.id}); err != nil {
		return err
	}
	return f.waitFor(t, types.StackStatusDeleteComplete)
}

// waitFor polls until the stack has the wanted status or another terminal one.
func (f *cfnStack) waitFor(t *testing.T, want types.StackStatus) error {
	t.Helper()
	for range 600 {
		out, err := f.client.DescribeStacks(t.Context(), &cloudformation.DescribeStacksInput{StackName: &f.id})
		if err != nil || len(out.Stacks) == 0 {
			return fmt.Errorf("describing the stack: %w", err)
		}
		s := out.Stacks[0]
		switch {
		case s.StackStatus == want:
			return nil
		case !strings.HasSuffix(string(s.StackStatus), "_IN_PROGRESS"):
			return fmt.Errorf("the stack is %s: %s %s", s.StackStatus, aws.ToString(s.StackStatusReason), f.reasons(t))
		}
		time.Sleep(f.pause) // CloudFormation runs in real time.
	}
	return fmt.Errorf("the stack is not %s in %s", want, 600*f.pause)
}

// reasons returns the failure reasons of the stack's resources.
func (f *cfnStack) reasons(t *testing.T) string {
	t.Helper()
	out, err := f.client.DescribeStackEvents(t.Context(), &cloudformation.DescribeStackEventsInput{StackName: &f.id})
	if err != nil {
		return err.Error()
	}
	var said []string
	for _, e := range out.StackEvents {
		if strings.HasSuffix(string(e.ResourceStatus), "_FAILED") {
			said = append(said, aws.ToString(e.LogicalResourceId)+": "+aws.ToString(e.ResourceStatusReason))
		}
	}
	return strings.Join(said, "; ")
}

// readStack reads the resources of the CloudFormation stack with the same SDK providers that read Slipway's stack. A read needs the resource's
// properties. They are taken from Slipway's state, and Slipway's generated names are replaced with CloudFormation's.
func (f *cfnStack) readStack(t *testing.T, e *engine, record stackState, ours Stack) (Stack, error) {
	t.Helper()
	described, err := f.client.DescribeStackResources(t.Context(), &cloudformation.DescribeStackResourcesInput{StackName: &f.id})
	if err != nil {
		return Stack{}, err
	}
	ids := map[string]string{}
	for _, r := range described.StackResources {
		ids[aws.ToString(r.LogicalResourceId)] = aws.ToString(r.PhysicalResourceId)
	}
	s := Stack{Resources: map[string]Resource{}, Outputs: map[string]string{}, Order: ours.Order, Given: ours.Given}
	plain := ours.atoms()
	own := Atoms{}
	for _, logicalID := range ordered(record) {
		have := record.resources[logicalID]
		id, ok := ids[logicalID]
		if !ok {
			continue // Skip the resource. The comparison will report it as missing.
		}
		properties, _ := own.Own(plain.Plain(have.Properties)).(map[string]any)
		r, err := e.read(t, have.ResourceType, readableID(e.account, have.ResourceType, id, properties), properties)
		if err != nil {
			return s, fmt.Errorf("%s (%s): %w", logicalID, id, err)
		}
		r.Ref = id
		s.Resources[logicalID] = r
		own.Add(logicalID, r, s.Given)
		delete(ids, logicalID)
	}
	for logicalID, id := range ids {
		s.Resources[logicalID] = Resource{ID: id, Ref: id}
	}
	out, err := f.client.DescribeStacks(t.Context(), &cloudformation.DescribeStacksInput{StackName: &f.id})
	if err != nil {
		return s, err
	}
	for _, o := range out.Stacks[0].Outputs {
		s.Outputs[aws.ToString(o.OutputKey)] = aws.ToString(o.OutputValue)
	}
	return s, nil
}

// readableID returns the ID that a provider needs to read a resource. For some types, the emulator's CloudFormation reports a different
// physical ID than AWS does. The comparison still reports that difference.
func readableID(account, typeName, id string, properties map[string]any) string {
	of := func(names ...string) (parts string) {
		for _, name := range names {
			parts += "|" + sdk.Text(properties[name])
		}
		return parts[1:]
	}
	switch typeName {
	case "AWS::ApiGateway::Method":
		return of("RestApiId", "ResourceId", "HttpMethod")
	case "AWS::ApiGateway::Model":
		return of("RestApiId") + "|" + last(id)
	case "AWS::AppSync::ApiKey", "AWS::AppSync::DataSource":
		return of("ApiId") + "|" + last(id)
	case "AWS::AppSync::GraphQLSchema":
		return of("ApiId")
	case "AWS::AppSync::Resolver":
		return of("ApiId", "TypeName", "FieldName")
	case "AWS::Cognito::UserPoolClient", "AWS::Cognito::UserPoolDomain":
		return of("UserPoolId") + "|" + last(id)
	case "AWS::Glue::Table":
		return of("DatabaseName") + "|" + last(id)
	case "AWS::Lambda::EventInvokeConfig":
		return of("FunctionName", "Qualifier")
	case "AWS::Logs::LogStream":
		return of("LogGroupName", "LogStreamName")
	case "AWS::WAFv2::WebACL":
		return "arn:aws:wafv2:" + region + ":" + account + ":regional/webacl/" + of("Name") + "/" + last(strings.TrimSuffix(id, "|REGIONAL"))
	case "AWS::IAM::InstanceProfile", "AWS::AppSync::GraphQLApi":
		return last(id)
	case "AWS::EC2::VPCGatewayAttachment":
		return sdk.Text(properties["InternetGatewayId"]) + sdk.Text(properties["VpnGatewayId"]) + "|" + last(id)
	case "AWS::Lambda::Url":
		return sdk.Text(properties["TargetFunctionArn"])
	case "AWS::Events::Rule":
		bus := strings.TrimPrefix(sdk.Text(properties["EventBusName"])+"/", "/")
		return "arn:aws:events:" + region + ":" + account + ":rule/" + bus + last(id)
	case "AWS::S3::BucketPolicy":
		return sdk.Text(properties["Bucket"])
	case "AWS::ApiGatewayV2::Integration", "AWS::ApiGatewayV2::Route", "AWS::ApiGatewayV2::Stage":
		return last(id)
	case "AWS::IAM::Policy":
		return sdk.Text(properties["PolicyName"])
	}
	return id
}

// ordered lists the resources of a state in dependency order.
func ordered(r stackState) []string {
	var out []string
	var visit func(id string)
	visit = func(id string) {
		if r.resources[id] == nil || slices.Contains(out, id) {
			return
		}
		for _, d := range r.resources[id].Dependencies {
			visit(d)
		}
		out = append(out, id)
	}
	for _, id := range slices.Sorted(maps.Keys(r.resources)) {
		visit(id)
	}
	return out
}
