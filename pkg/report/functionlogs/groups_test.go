package functionlogs

import (
	"encoding/json"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// shop returns the resources of a stack with a nested stack. Their paths and properties have the forms that the CDK writes.
func shop(t *testing.T) []Source {
	records := map[addrs.StackRef]*state.Record{}
	for _, r := range []struct{ stack, id, path, typeName, physicalID, properties string }{
		{"App", "Plain", "App/Plain/Resource", "AWS::Lambda::Function", "plain", `{}`},
		{"App", "PlainLogs", "App/Plain/LogGroup/Resource", "AWS::Logs::LogGroup", "/aws/lambda/plain", `{}`},
		{"App", "Own", "", "AWS::Lambda::Function", "own", `{"LoggingConfig": {"LogGroup": "custom"}}`},
		{"App", "First", "App/First/Resource", "AWS::Lambda::Function", "first", `{"LoggingConfig": {"LogGroup": "shared"}}`},
		{"App", "Secret", "App/Secret/Resource", "AWS::Lambda::Function", "secret", `{"LoggingConfig": {"LogGroup": "***"}}`},
		{"App", "Shared", "App/Shared/Resource", "AWS::Logs::LogGroup", "shared", `{}`},
		{"App", "Queue", "App/Queue/Resource", "AWS::SQS::Queue", "queue", `{}`},
		{"App", "Retention", "App/Db/LogRetention/Resource", "Custom::LogRetention", "r", `{"LogGroupName": "db"}`},
		{"App", "Service", "App/Service/Service", "AWS::ECS::Service", "service", `{"TaskDefinition": "task:1"}`},
		{"App", "Task", "App/Task/Resource", "AWS::ECS::TaskDefinition", "task:1", `{"ContainerDefinitions": [
			{"Name": "web", "LogConfiguration": {"LogDriver": "awslogs", "Options": {"awslogs-group": "shared", "awslogs-region": "eu-west-1", "awslogs-stream-prefix": "p"}}},
			{"Name": "far", "LogConfiguration": {"LogDriver": "awslogs", "Options": {"awslogs-group": "shared", "awslogs-region": "us-east-1"}}},
			{"Name": "splunk", "LogConfiguration": {"LogDriver": "splunk"}}, {"Name": "silent"}]}`},
		{"App", "Kid", "App/Inner.NestedStack/Inner.NestedStackResource", "AWS::CloudFormation::Stack", "kid", `{}`},
		{"App", "Gone", "", "AWS::CloudFormation::Stack", "gone", `{}`},
		{"App~Kid", "Second", "App/Inner/Second/Resource", "AWS::Lambda::Function", "second", `{"LoggingConfig": {"LogGroup": "shared"}}`},
		{"App~Kid", "Flow", "App/Inner/Flow/Resource", "AWS::StepFunctions::StateMachine", "arn:aws:states:eu-west-1:111111111111:stateMachine:flow",
			`{"LoggingConfiguration": {"Destinations": [{"CloudWatchLogsLogGroup": {"LogGroupArn": "arn:aws:logs:eu-west-1:111111111111:log-group:/flows:*"}}]}}`},
	} {
		entry := &state.Resource{ResourceType: r.typeName, PhysicalID: r.physicalID}
		entry.SetConstructPath(r.path)
		if err := json.Unmarshal([]byte(r.properties), &entry.Properties); err != nil {
			t.Fatal(err)
		}
		stack := app
		stack.Name = r.stack
		if records[stack] == nil {
			records[stack] = &state.Record{Resources: map[string]*state.Resource{}}
		}
		records[stack].Resources[r.id] = entry
	}
	return Sources(records, app, "App")
}

func selected(t *testing.T, address string) (groups []Group, hidden []string) {
	sources := shop(t)
	if address != "" {
		var err error
		if sources, err = Select(sources, address); err != nil {
			t.Fatal(err)
		}
	}
	return Groups(sources)
}

func TestTheGroupsOfAStackOrAConstruct(t *testing.T) {
	for address, want := range map[string]string{
		"":             "/aws/lambda/plain=App/Plain /flows=App/Inner/Flow custom=App/Own db=App/Db/LogRetention shared=App/Shared shared@us-east-1=App/Task/far hidden:App/Secret",
		"App/Plain":    "/aws/lambda/plain=App/Plain",
		"Own":          "custom=App/Own",
		"App/Inner":    "/flows=App/Inner/Flow shared=App/Inner/Second",
		"App/Kid":      "/flows=App/Inner/Flow shared=App/Inner/Second",
		"Inner/Flow":   "/flows=App/Inner/Flow",
		"App/Service":  "shared=App/Task/web shared@us-east-1=App/Task/far",
		"App/Task":     "shared=App/Task/web shared@us-east-1=App/Task/far",
		"App/Task/web": "shared=App/Task/web",
		"App/Queue":    "",
	} {
		groups, hidden := selected(t, address)
		var got []string
		for _, g := range groups {
			got = append(got, strings.TrimSuffix(g.Name+"@"+g.Stack.Region, "@"+app.Region)+"="+g.Label)
		}
		slices.Sort(got)
		for _, label := range hidden {
			got = append(got, "hidden:"+label)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("%q: got %q, want %q", address, got, want)
		}
	}
}

func TestTheStreamsOfASharedGroupAreAttributedToTheirWriters(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef"
	streams := []string{"2026/03/01/first[$LATEST]" + id, "2026/03/01/second[7]" + id, "p/web/" + id, "states/other/2026-03-01-09/0000", "anything"}
	for address, want := range map[string]string{
		"":           "App/First,App/Inner/Second,App/Task/web,App/Shared,App/Shared",
		"App/First":  "App/First,,,,App/First",
		"App/Shared": "App/Shared,App/Shared,App/Shared,App/Shared,App/Shared",
	} {
		groups, _ := selected(t, address)
		shared := groups[slices.IndexFunc(groups, func(g Group) bool { return g.Name == "shared" && g.Stack == app })]
		var got []string
		for _, stream := range streams {
			label, ok := shared.labelOf(stream)
			if ok != (label != "") {
				t.Errorf("%q: the stream %s has the label %q, and ok is %v", address, stream, label, ok)
			}
			got = append(got, label)
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%q: got %q, want %q", address, got, want)
		}
	}
}

func TestFlowLogsAndTrailsAreReadOnlyIfTheyAreNamed(t *testing.T) {
	rec := &state.Record{Resources: map[string]*state.Resource{
		"Own":     {ResourceType: "AWS::Logs::LogGroup", PhysicalID: "own"},
		"Packets": {ResourceType: "AWS::Logs::LogGroup", PhysicalID: "packets"},
		"Calls":   {ResourceType: "AWS::Logs::LogGroup", PhysicalID: "calls"},
		"Flow":    {ResourceType: "AWS::EC2::FlowLog", Properties: map[string]any{"LogGroupName": "packets"}},
		"Trail":   {ResourceType: "AWS::CloudTrail::Trail", Properties: map[string]any{"CloudWatchLogsLogGroupArn": "arn:aws:logs:eu-west-1:1:log-group:calls:*"}},
	}}
	for id, r := range rec.Resources {
		r.SetConstructPath("App/Base/" + id + "/Resource")
	}
	all := Sources(map[addrs.StackRef]*state.Record{app: rec}, app, "App")
	for address, want := range map[string]string{"": "own", "App/Base": "own", "App/Base/Packets": "packets", "App/Base/Trail": "calls"} {
		sources := WithoutTraffic(all)
		if address != "" {
			var err error
			if sources, err = Select(all, address); err != nil {
				t.Fatal(err)
			}
		}
		if groups, _ := Groups(sources); len(groups) != 1 || groups[0].Name != want {
			t.Errorf("%q has the log groups %v, want %s", address, groups, want)
		}
	}
}
