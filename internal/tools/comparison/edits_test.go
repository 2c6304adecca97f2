//go:build outsidedata

package comparison

import (
	"maps"
	"slices"
	"strings"
)

// edit is a change of a template that meets a rule of the planner. The corpus has few of them, because its apps are meant to deploy.
type edit struct {
	before, after string
	// flags are passed to a further deploy of the second version.
	flags []string
}

const (
	retained = "DeletionPolicy: Retain, UpdateReplacePolicy: Retain"
	noEcho   = "Parameters: {Secret: {Type: String, NoEcho: true, Default: hunter2hunter2}}\n"
	never    = "Conditions: {Never: {Fn::Equals: [a, b]}}\n"
)

var (
	handlers = role("Role", "") + function("One", "") + function("Two", "")
	alias    = resource("Version", "AWS::Lambda::Version", "FunctionName: {Ref: Function}")
)

func index(projection string) string {
	return "GlobalSecondaryIndexes: [{IndexName: byKey, KeySchema: [{AttributeName: a, KeyType: HASH}], Projection: {ProjectionType: " + projection + "}}]"
}

// domain waits for the resource Table, so that both are always replaced in the same order.
func domain(version string) string {
	return resource("Domain", "AWS::OpenSearchService::Domain", "EngineVersion: OpenSearch_"+version, "DependsOn: Table")
}

func service(image string) string {
	return resource("Task", "AWS::ECS::TaskDefinition", "ContainerDefinitions: [{Name: web, Image: "+image+", Memory: 128, Environment: [{Name: T, Value: {Ref: Topic}}]}]") +
		resource("Service", "AWS::ECS::Service", "TaskDefinition: {Ref: Task}") + topic("Topic", image)
}

var edits = map[string]edit{
	"stateful resources are replaced": {
		before: table("Table", "a", "") + table("Indexed", "a", index("ALL")) + domain("2.11"),
		after:  table("Table", "b", "") + table("Indexed", "a", index("KEYS_ONLY")) + domain("2.13"),
	},
	"a replacement keeps its custom name": {
		before: role("Role", "RoleName: worker") + table("Table", "a", "TableName: orders") + parameter("Reader", "{Ref: Table}"),
		after:  role("Role", "RoleName: worker, Path: /new/") + table("Table", "b", "TableName: orders") + parameter("Reader", "{Ref: Table}"),
	},
	"a logical ID changes": {
		before: topic("Old", "news") + table("OldTable", "a", ""),
		after:  topic("New", "news") + table("NewTable", "a", ""),
	},
	"retention changes": {
		before: table("Kept", "a", "", retained) + table("Leaves", "a", "", retained) + table("Replaced", "a", "", retained),
		after:  table("Kept", "a", "") + table("Replaced", "b", "", retained) + export("kept", "{Ref: Kept}"),
	},
	"a custom resource gets another handler": {
		before: handlers + custom("A", "Custom::A", "One", "") + custom("B", "Custom::B", "One", "") + custom("C", "Custom::C", "One", "V: 1"),
		after:  handlers + custom("A", "Custom::A", "Two", "") + custom("B", "Custom::Other", "One", "") + custom("C", "Custom::C", "One", "V: 2"),
	},
	"types change": {
		before: handlers + custom("A", "Custom::A", "One", "") + nested("B", queue("Queue", ""), "") + topic("C", "news"),
		after:  handlers + queue("A", "") + queue("B", "") + queue("C", ""),
	},
	"resources are recreated": {
		before: handlers + custom("A", "Custom::A", "One", "") + nested("B", queue("Queue", ""), "") + table("C", "a", ""),
		after:  handlers + custom("A", "Custom::A", "One", "") + nested("B", queue("Queue", ""), "") + table("C", "a", ""),
		flags:  []string{"--recreate=A", "--recreate=B", "--recreate=C"},
	},
	"the template is invalid": {
		after: never + queue("Absent", "", "Condition: Never") + queue("Waits", "", "DependsOn: Absent") + queue("Snapshot", "", "DeletionPolicy: Snapshot"),
	},
	"values are invalid": {
		after: queue("Queue", "DelaySeconds: 9999, Misspelt: 1") + resource("Vpc", "AWS::EC2::VPC", "CidrBlock: 10.0.0.0/8"),
		flags: []string{"--disable-validation", "--dry-run"},
	},
	"two resources have one name": {
		after: topic("A", "news") + topic("B", "news") + role("Role", "") + policy("P", "{Ref: Role}", "s3:*") + policy("Q", "{Ref: Role}", "sqs:*"),
	},
	"a policy gets another logical ID": {
		before: role("Role", "") + policy("Old", "{Ref: Role}", "s3:GetObject"),
		after:  role("Role", "") + policy("New", "{Ref: Role}", "s3:*"),
	},
	"a function with parts is replaced": {
		before: role("Role", "") + function("Function", "FunctionName: worker") + alias,
		after:  role("Role", "") + function("Function", "FunctionName: worker, PackageType: Zip") + alias,
		flags:  []string{"--recreate=Function", "--replace"},
	},
	"secrets and signals": {
		before: noEcho + parameter("Reader", "{Ref: Secret}"),
		after: strings.Replace(noEcho, "hunter2", "changed", 1) + parameter("Reader", "{Ref: Secret}") +
			resource("Handle", "AWS::CloudFormation::WaitConditionHandle", "") +
			resource("Wait", "AWS::CloudFormation::WaitCondition", "Handle: {Ref: Handle}, Timeout: '60'") +
			resource("Instance", "AWS::EC2::Instance", "ImageId: ami-12345678", "Metadata: {AWS::CloudFormation::Init: {config: {}}}",
				"CreationPolicy: {ResourceSignal: {Count: 1}}"),
	},
	"protected and encrypted resources": {
		after: resource("Key", "AWS::KMS::Key", "") + queue("Queue", "KmsMasterKeyId: {Ref: Key}", retained) +
			table("Table", "a", "SSESpecification: {SSEEnabled: true, KMSMasterKeyId: {Ref: Key}}", retained) +
			table("Protected", "a", "DeletionProtectionEnabled: true") + resource("Setting", "AWS::ApiGateway::Account", ""),
	},
	"a service still uses what is replaced": {before: service("one"), after: service("two"), flags: []string{"--no-wait"}},
	"resources take other routes": {
		before: queue("Queue", "") + topic("Topic", "news"),
		after:  queue("Queue", "DelaySeconds: 5") + topic("Topic", "news") + queue("New", ""),
		flags:  []string{"--cloud-control=AWS::SQS::Queue", "--cloudformation=AWS::SNS::Topic", "--tags=team=a"},
	},
	"a resource moves into a nested stack": {
		before: table("Table", "a", "") + topic("Topic", "news") + nested("Child", queue("Queue", ""), ""),
		after:  nested("Child", queue("Queue", "")+table("Table", "a", "")+topic("Topic", "news"), ""),
	},
	"a nested stack can't be compared": {
		before: nested("Leaves", table("Table", "a", "", retained)+queue("Queue", ""), ""),
		after: resource("Gateway", "AWS::EC2::InternetGateway", "") + nested("Child", "Parameters: {In: {Type: String}}\n"+
			"Conditions: {Empty: {Fn::Equals: [{Ref: In}, '']}}\n"+queue("Queue", "")+queue("Maybe", "", "Condition: Empty"), "Parameters: {In: {Ref: Gateway}}"),
	},
}

// situations are the places in which each edit is made.
var situations = []string{"stack", "nested", "preview"}

func editNames() (names []string) {
	for _, name := range slices.Sorted(maps.Keys(edits)) {
		for _, situation := range situations {
			names = append(names, situation+": "+name)
		}
	}
	return names
}

func playEdit(s *session, name string) {
	situation, name, _ := strings.Cut(name, ": ")
	e := edits[name]
	var flags []string
	if situation == "preview" {
		flags = []string{"--preview=pr-1"}
	}
	write := func(template string) string {
		template += parameter("Anchor", "a")
		if situation == "nested" {
			template = nested("Outer", template, "")
		}
		return s.write(stack{name: "Web", template: template})
	}
	s.use(write(e.before))
	if s.prepare(flags...) != 0 {
		s.t.Fatalf("the first version does not deploy: %v", s.deploy(flags...).documents["stderr"])
	}
	after := write(e.after)
	s.use(after)
	s.diff(flags...)
	if e.flags != nil {
		deployed := s.local
		own := slices.Clone(e.flags)
		for i := range own {
			if situation == "nested" {
				own[i] = strings.Replace(own[i], "--recreate=", "--recreate=Outer/", 1)
			}
		}
		s.deploy(slices.Concat(flags, own)...)
		s.local = deployed
	}
	s.upgrade(after, flags...)
	s.destroy("--delete-retained=false")
}
