//go:build outsidedata

package comparison

func one(name, template string) stack { return stack{name: name, template: template} }

// reader returns a stack that is deployed after the stack Data.
func reader(template string) stack {
	return stack{name: "Web", template: template, after: []string{"Data"}}
}

const imported = "{Fn::ImportValue: shared}"

// stories meet the rules that concern several stacks or several commands.
var stories = map[string]func(*session){
	"an imported export changes": func(s *session) {
		web := reader(parameter("Reader", imported) + table("Table", "a", "TableName: "+imported))
		s.useStacks(one("Data", topic("Topic", "one")+export("shared", "{Fn::GetAtt: [Topic, TopicName]}")), web)
		s.diff()
		s.deploy()
		s.run("destroy", "Data", "--exclusively", "--app", s.app, "--yes", "--json")
		s.upgrade(s.write(one("Data", topic("Topic", "two")+export("shared", "{Fn::GetAtt: [Topic, TopicName]}")), web))
		s.destroy()
	},
	"an export and its reader leave together": func(s *session) {
		s.useStacks(one("Data", queue("Stays", "")+topic("Topic", "one")+export("shared", "{Ref: Topic}")), reader(nested("Child", parameter("Reader", imported), "")))
		s.deploy()
		after := s.write(one("Data", queue("Stays", "")), reader(nested("Child", parameter("Reader", "none"), "")))
		s.run("deploy", "Data", "--exclusively", "--app", after, "--yes", "--json")
		s.upgrade(after)
		s.destroy()
	},
	"two stacks have one export": func(s *session) {
		s.useStacks(one("Data", queue("Queue", "")+export("shared", "a")), reader(queue("Queue", "")+export("shared", "b")))
		s.diff("--json")
		s.deploy()
	},
	"a stack reads an output of another": func(s *session) {
		web := reader(parameter("Reader", "{Fn::GetStackOutput: {StackName: Data, OutputName: Out}}"))
		s.useStacks(one("Data", topic("Topic", "one")+"Outputs: {Out: {Value: {Ref: Topic}}}"), web)
		s.deploy()
		s.upgrade(s.write(one("Data", topic("Topic", "two")+"Outputs: {Out: {Value: {Ref: Topic}}}"), web))
		s.run("destroy", "Data", "--exclusively", "--app", s.app, "--yes", "--json")
	},
	"a stack can't be compared before another is deployed": func(s *session) {
		s.useStacks(one("Data", resource("Gateway", "AWS::EC2::InternetGateway", "")+resource("Name", "AWS::SSM::Parameter", "Name: gateway, Type: String, Value: {Ref: Gateway}")),
			reader("Parameters: {In: {Type: 'AWS::SSM::Parameter::Value<String>', Default: gateway}}\nConditions: {Empty: {Fn::Equals: [{Ref: In}, '']}}\n"+
				queue("Queue", "")+queue("Maybe", "", "Condition: Empty")))
		s.diff()
		s.deploy()
		s.destroy()
	},
	"resources move between stacks": func(s *session) {
		moved := table("Table", "a", "") + topic("Topic", "news") + policy("Policy", "worker", "s3:*")
		s.useStacks(one("Data", role("Role", "RoleName: worker")), reader(queue("Queue", "")+moved))
		s.deploy()
		s.upgrade(s.write(one("Data", role("Role", "RoleName: worker")+moved), reader(queue("Queue", ""))))
	},
	"two stacks have one policy": func(s *session) {
		data := one("Data", role("Role", "RoleName: worker")+resource("Policy", "AWS::IAM::RolePolicy", "RoleName: {Ref: Role}, PolicyName: access, PolicyDocument: {}"))
		s.useStacks(data)
		s.deploy()
		s.upgrade(s.write(data, reader(policy("Policy", "worker", "s3:*"))))
		s.deploy("--preview=pr-1")
	},
	"a name is taken, and its resource is imported": func(s *session) {
		s.useStacks(one("Web", table("Table", "a", "TableName: orders", retained)))
		s.deploy()
		s.destroy("--delete-retained=false")
		s.diff("--json")
		s.deploy()
		s.deploy("--preview=pr-1", "--import-existing-resources")
		s.diff("--json", "--import-existing-resources")
		s.deploy("--import-existing-resources")
	},
	"a stack is protected, and loses its resources": func(s *session) {
		s.useStacks(stack{name: "Web", template: queue("Queue", ""), protected: true}, one("Data", queue("Queue", "")), one("Empty", ""))
		s.deploy()
		s.destroy()
		s.useStacks(stack{name: "Web", protected: true}, one("Data", ""))
		s.diff("--json")
		s.deploy()
		s.deploy("--preview=pr-1")
		s.run("deploy", "Data", "--app", s.app, "--yes", "--json")
		s.run("destroy", "Web", "--from-state", "--remove-protection", "--yes", "--json")
	},
	"a stack has an invalid name": func(s *session) {
		s.useStacks(one("my_stack", queue("Queue", "")))
		s.diff("--json")
		s.deploy()
	},
	"a group loses a stack": func(s *session) {
		all := func(flags ...string) {
			s.run(append([]string{"deploy", "**", "--app", s.app, "--yes", "--json"}, flags...)...)
		}
		s.useStacks(one("Data", table("Table", "a", "")), reader(queue("Queue", "")))
		all("--group=shop")
		all("--group=other")
		all("--preview=pr-1")
		s.useStacks(one("Data", table("Table", "a", "")))
		all("--group=shop")
		all("--group=shop", "--prune")
		all("--group=other", "--change-group")
		s.run("destroy", "--group=other", "--yes", "--json")
	},
	"a preview is deployed without its flag": func(s *session) {
		s.useStacks(one("Web-pr-1", role("Role", "")+function("Function", "FunctionName: worker-pr-1")+table("Table", "a", "", retained)))
		s.deploy("--preview=pr-1")
		s.diff("--json")
		s.deploy()
		s.deploy("--preview=pr-2")
		s.run("destroy", "--preview=pr-1", "--yes", "--json")
	},
	"parameters are kept": func(s *session) {
		s.useStacks(one("Web", "Parameters: {Size: {Type: Number, MaxValue: 9}, Secret: {Type: String, NoEcho: true}}\n"+
			queue("Queue", "DelaySeconds: {Ref: Size}")+parameter("Reader", "{Ref: Secret}")))
		s.diff("--json")
		s.deploy("--parameters=Size=10", "--parameters=Secret=hunter2hunter2")
		s.deploy("--parameters=Size=1", "--parameters=Secret=hunter2hunter2")
		s.diff("--json", "--parameters=Size=2")
		s.deploy("--parameters=Size=2")
		s.deploy("--no-previous-parameters")
	},
	"a first deploy fails": func(s *session) {
		app := s.write(one("Web", table("Table", "a", "TableName: orders", retained)+nested("Child", queue("Queue", ""), "")))
		s.use(s.withFailure(app))
		s.deploy()
		s.deploy("--no-rollback")
		s.run("rollback", "Web", "--dry-run")
		failed := s.local
		s.rollback("Web", "--revert-failed", "--orphan=Child")
		s.local = failed
		s.destroy()
		s.local = failed
		s.use(app)
		s.deploy()
		s.rollback("Web")
	},
	"a saved plan becomes stale": func(s *session) {
		const file = ".slipway/" + savedPlan
		s.useStacks(one("Web", queue("Queue", "")+topic("Topic", "one")))
		s.deploy()
		s.useStacks(one("Web", queue("Queue", "DelaySeconds: 5")))
		s.run("plan", "--app", s.app, "-o", file)
		s.run("deploy", "--plan", file, "--yes", "--json")
		s.run("deploy", "--plan", file, "--yes", "--json")
	},
	"an asset stays, and then changes": func(s *session) {
		for _, version := range [][2]string{{"one", "a"}, {"one", "b"}, {"two", "b"}} {
			asset := version[0]
			s.useStacks(stack{name: "Web", asset: asset, template: parameter("Key", asset+".txt") + parameter("Other", version[1])})
			s.run("deploy", "--app", s.app, "--yes", "--json")
		}
	},
	"a failed deploy has added and removed nested stacks": func(s *session) {
		s.useStacks(one("Web", nested("Old", nested("Inner", queue("Queue", ""), ""), "")))
		s.prepare()
		s.use(s.withFailure(s.write(one("Web", nested("New", nested("Inner", queue("Queue", ""), ""), "")))))
		s.deploy("--no-rollback")
		s.use(s.withFailure(s.write(one("Web", nested("Old", topic("Topic", "news"), "")))))
		s.deploy("--no-rollback")
		s.rollback()
	},
	"an instance calls cfn-init": func(s *session) {
		instance := func(content string) string {
			const calls = "cfn-init --stack ${AWS::StackName} --resource Instance --role r\\ncfn-signal --stack ${AWS::StackName} --resource Instance --role r"
			return noEcho + resource("Instance", "AWS::EC2::Instance", `ImageId: ami-12345678, UserData: {Fn::Base64: {Fn::Sub: "`+calls+`"}}`,
				"Metadata: {AWS::CloudFormation::Init: {config: {files: {/a: {content: "+content+"}}}}}", "CreationPolicy: {ResourceSignal: {Count: 1}}")
		}
		s.useStacks(one("Web", instance("{Ref: Secret}")))
		s.deploy()
		s.useStacks(one("Web", instance("plain")))
		s.deploy()
	},
	"a deploy is rehearsed": func(s *session) {
		s.useStacks(one("Web", role("Role", "")+function("Function", "")+resource("Vpc", "AWS::EC2::VPC", "CidrBlock: 10.0.0.0/16")))
		s.run("rehearse", "--app", s.app, "--print-policy")
	},
	"a deploy needs an approval": func(s *session) {
		s.useStacks(one("Web", role("Role", "")+policy("Policy", "{Ref: Role}", "s3:*")))
		s.run("deploy", "--app", s.app, "--require-approval=broadening")
		s.diff("--fail", "--security-only")
		s.deploy("--on-drift=fail")
		s.deploy("--dry-run")
		s.run("destroy", "--app", s.app, "--dry-run")
	},
}
