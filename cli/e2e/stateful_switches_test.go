package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

const stopped = "approval is needed"

// retainedTable returns a table with a generated name.
func retainedTable(id, key string) string {
	return fmt.Sprintf(`%q: {"Type": "AWS::DynamoDB::Table", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {"BillingMode": "PAY_PER_REQUEST",
		"KeySchema": [{"AttributeName": %q, "KeyType": "HASH"}], "AttributeDefinitions": [{"AttributeName": %[2]q, "AttributeType": "S"}]}}`, id, key)
}

// synthShop writes an app whose stack Api reads a table of the stack home. The stack Data exists unless it is renamed.
func (w groupWorld) synthShop(k referenceKind, home, key string, keepsData bool) {
	stacks := []string{home, k.publishing(home, "Orders", spareTopic, retainedTable("Orders", key)), "Api<" + home, templateWith(valueUser(k.read(home, "Orders")))}
	if keepsData {
		stacks = append(stacks, "Data", templateWith(spareTopic))
	}
	w.synth(stacks...)
}

func TestTheLevelStatefulStopsWhenAReaderSwitchesToAnotherStore(t *testing.T) {
	t.Parallel()
	for name, play := range map[string]func(groupWorld, referenceKind){
		"an older commit after a refactor": func(w groupWorld, k referenceKind) {
			w.synthShop(k, "Core", "id", true)
			w.expect(0, "refactor --yes")
			w.expect(0, "diff --all --fail-on stateful")
			w.synthShop(k, "Data", "id", false)
			w.expect(1, "diff --all --fail-on stateful", "Api/User switches from", "Data-Orders-", "to the new, empty resource Data/Orders")
			w.expect(1, guardedDeploy, "older than a move")
		},
		"a renamed stack": func(w groupWorld, k referenceKind) {
			w.synthShop(k, "Storage", "id", false)
			w.expect(1, guardedDeploy, stopped, "Api/User switches from Data/Orders (Data-Orders-", "to the new, empty resource Storage/Orders")
		},
		"a move whose old stack is not selected": func(w groupWorld, k referenceKind) {
			w.synthShop(k, "Core", "id", true)
			w.expect(1, "deploy Api --require-approval stateful", stopped, "switches from Data/Orders")
			w.expect(0, "deploy Core --require-approval stateful")
			w.expect(1, "deploy Api --require-approval stateful", stopped, "switches from Data/Orders", "to Core/Orders (Core-Orders-")
		},
		"an orphan": func(w groupWorld, k referenceKind) {
			w.expect(0, "orphan Data Orders --yes --app "+w.app)
			w.expect(1, guardedDeploy, stopped, "switches from Data-Orders-")
		},
		"a replacement": func(w groupWorld, k referenceKind) {
			w.synthShop(k, "Data", "other", false)
			w.expect(1, guardedDeploy, stopped, "Data/Orders is replaced", "Api/User switches")
			if k.weak {
				w.expect(0, "deploy Data --yes"+anyLoss)
				w.expect(1, guardedDeploy, stopped, "switches from Data-Orders-")
			}
		},
		"a plan policy": func(w groupWorld, k referenceKind) {
			w.write("data.cel", "changes.filter(c, c.dataAtRisk)")
			policy := deployAll + " --policy " + w.app + "/data.cel"
			w.expect(0, policy)
			w.synthShop(k, "Storage", "id", false)
			w.expect(1, policy, "User")
			w.wantStacks("Api", "Data")
		},
	} {
		t.Run(name, func(t *testing.T) {
			eachReferenceKind(t, func(w groupWorld, k referenceKind) {
				w.synthShop(k, "Data", "id", false)
				w.expect(0, guardedDeploy)
				play(w, k)
			})
		})
	}
}

func TestWhichValuesSwitchAStore(t *testing.T) {
	stores := retainedTable("A", "id") + "," + retainedTable("B", "id") + "," + plainQueue + "," + spareTopic
	const more = `"C": {"Type": "AWS::SQS::Queue"}`
	arn := func(id string) string { return `{"Fn::GetAtt": ["` + id + `", "Arn"]}` }
	function := func(variables string) string {
		return `"Fn": {"Type": "AWS::Lambda::Function", "Properties": {"Role": "arn:aws:iam::123456789012:role/r", "Runtime": "python3.12", "Handler": "a.b",
			"Code": {"ZipFile": "x"}, "Environment": {"Variables": {` + variables + `}}}}`
	}
	mapping := func(id, queue string) string {
		return function(`"A": "a"`) + `, "` + id + `": {"Type": "AWS::Lambda::EventSourceMapping", "Properties": {"FunctionName": {"Ref": "Fn"}, "EventSourceArn": ` + arn(queue) + `}}`
	}
	policy := func(resource string) string {
		return `"Policy": {"Type": "AWS::IAM::ManagedPolicy", "Properties": {"PolicyDocument": {"Statement": [{"Effect": "Allow", "Action": "*", "Resource": ` + resource + `}]}}}`
	}
	secret := func(id string) string {
		return strings.ReplaceAll(`"ID": {"Type": "AWS::SecretsManager::Secret"}, "IDAttached": {"Type": "AWS::SecretsManager::SecretTargetAttachment",
			"Properties": {"SecretId": {"Ref": "ID"}, "TargetId": "db", "TargetType": "AWS::RDS::DBInstance"}}`, "ID", id)
	}
	passed := func(value string) string {
		return strings.Replace(innerStack, `"TemplateURL"`, `"Parameters": {"Value": `+value+`}, "TemplateURL"`, 1)
	}
	const repositories = `"Blue": {"Type": "AWS::ECR::Repository", "Properties": {"RepositoryName": "blue/api"}},
		"Green": {"Type": "AWS::ECR::Repository", "Properties": {"RepositoryName": "green/api"}},`
	// A queue and a table have each of these names.
	var namesakes string
	for _, name := range []string{"orders", "users"} {
		table := strings.Replace(retainedTable(name+"Table", "id"), `"BillingMode"`, `"TableName": "`+name+`", "BillingMode"`, 1)
		namesakes += table + `, "` + name + `Waiting": {"Type": "AWS::SQS::Queue", "Properties": {"QueueName": "` + name + `"}},`
	}
	among := func(others, value string) string { return others + valueUser(value) }
	queueName := func(id string) string { return `{"Fn::GetAtt": ["` + id + `", "QueueName"]}` }
	for name, c := range map[string]struct {
		before, after string
		// says is empty if the deploy passes.
		says string
	}{
		"another table":            {valueUser(refTo("A")), valueUser(refTo("B")), "from App/A"},
		"another table's ARN":      {valueUser(arn("A")), valueUser(arn("B")), "to App/B"},
		"a new queue":              {valueUser(refTo("Queue")), valueUser(refTo("C")) + "," + more, "the new, empty resource App/C"},
		"from a table outside":     {valueUser(`"legacy"`), valueUser(refTo("A")), "from legacy to App/A"},
		"to a table outside":       {valueUser(refTo("A")), valueUser(`"legacy"`), "to legacy"},
		"to a new custom name":     {valueUser(`"legacy"`), valueUser(refTo("N")) + `, "N": {"Type": "AWS::S3::Bucket", "Properties": {"BucketName": "files"}}`, "resource App/N"},
		"within a text":            {valueUser(`"use legacy now"`), valueUser(`{"Fn::Sub": "use ${C} now"}`) + "," + more, "from legacy"},
		"two variables swapped":    {function(`"X": {"Ref": "A"}, "Y": {"Ref": "B"}`), function(`"X": {"Ref": "B"}, "Y": {"Ref": "A"}`), "Fn switches"},
		"under another variable":   {function(`"X": {"Ref": "A"}`), function(`"Y": {"Ref": "B"}`), "Fn switches from App/A"},
		"a renamed mapping":        {mapping("Old", "Queue"), mapping("New", "C") + "," + more, "Old gives way to a resource that switches from App/Queue"},
		"in a nested stack":        {passed(refTo("Queue")), passed(refTo("C")) + "," + more, "User switches from App/Queue"},
		"an attached secret":       {secret("S") + "," + valueUser(refTo("SAttached")), secret("S") + "," + secret("T") + "," + valueUser(refTo("TAttached")), "resource App/T"},
		"a further variable":       {function(`"X": {"Ref": "A"}`), function(`"X": {"Ref": "A"}, "Y": {"Ref": "C"}`) + "," + more, ""},
		"a variable less":          {function(`"X": {"Ref": "A"}, "Y": {"Ref": "B"}`), function(`"X": {"Ref": "A"}`), ""},
		"a renamed variable":       {function(`"X": {"Ref": "A"}`), function(`"Y": {"Ref": "A"}`), ""},
		"a further store in text":  {valueUser(`{"Fn::Sub": "first ${A}"}`), valueUser(`{"Fn::Sub": "both ${A} ${C}"}`) + "," + more, ""},
		"the ARN for the name":     {valueUser(refTo("A")), valueUser(arn("A")), ""},
		"from the asset bucket":    {valueUser(`"cdk-hnb659fds-assets-123456789012-us-east-1"`), valueUser(refTo("C")) + "," + more, ""},
		"a queue for a topic":      {valueUser(refTo("Spare")), valueUser(refTo("Queue")), ""},
		"a narrower wildcard":      {valueUser(`"arn:aws:sqs:*"`), valueUser(arn("Queue")), ""},
		"a policy for another one": {policy(arn("A")), policy(arn("B")), ""},
		"a word that is a name":    {unprotectedTable("orders") + "," + valueUser(`"carts"`), unprotectedTable("orders") + "," + valueUser(`"orders"`), ""},

		"names with one ending": {among(repositories, refTo("Blue")), among(repositories, refTo("Green")), "from App/Blue (blue/api) to App/Green"},
		"that ending outside":   {among(repositories, refTo("Blue")), among(repositories, `"red/api"`), "to red/api"},
		"a table like a queue":  {among(namesakes, refTo("ordersTable")), among(namesakes, refTo("A")), "from App/ordersTable"},
		"a queue like a table":  {among(namesakes, queueName("ordersWaiting")), among(namesakes, queueName("Queue")), "from App/ordersWaiting"},
		"to its namesake":       {among(namesakes, arn("ordersTable")), among(namesakes, arn("ordersWaiting")), "to App/ordersWaiting"},
		"literal names":         {among(namesakes, `"orders"`), among(namesakes, `"users"`), "from App/ordersTable"},
		"quoted names":          {among(namesakes, `"table = 'orders'"`), among(namesakes, `"table = 'users'"`), "from App/ordersTable"},
		"names in a sentence":   {among(namesakes, `"Lists orders"`), among(namesakes, `"Lists users"`), ""},
		"names of handlers":     {among(namesakes, `"orders.main"`), among(namesakes, `"users.main"`), ""},
		"references in a sentence": {
			among(namesakes, `{"Fn::Sub": "scan ${ordersTable}"}`), among(namesakes, `{"Fn::Sub": "scan ${usersTable}"}`), "from App/ordersTable",
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newGroupWorld(t)
			w.write("inner.json", `{"Parameters": {"Value": {"Type": "String"}}, "Resources": {`+valueUser(refTo("Value"))+`}}`)
			w.synth("App", templateWith(stores, c.before))
			w.expect(0, guardedDeploy)
			w.synth("App", templateWith(stores, c.after))
			if c.says == "" {
				w.expect(0, guardedDeploy, "!switches")
			} else {
				w.expect(1, guardedDeploy, stopped, c.says)
			}
		})
	}
}

// A revert destroys no stack, so it does not change the stack that has the table in use.
func TestARevertAsksBeforeAReaderLeavesTheTableOfANewerStack(t *testing.T) {
	eachReferenceKind(t, func(w groupWorld, k referenceKind) {
		w.write("flow.yaml", "{environments: {prod: null}, steps: [{type: deploy, environment: prod, options: {allowChange: ['stateful=**']}}]}")
		for _, home := range []string{"Data", "Storage"} {
			w.synthShop(k, home, "id", false)
			w.expect(0, "rollout run "+filepath.Join(w.app, "flow.yaml"))
		}
		out, _ := w.execute("rollout", "revert", "prod", "--until-approval")
		if said := strings.Join(strings.Fields(out), " "); !strings.Contains(said, "Api/User switches from Storage-Orders-") || strings.Contains(said, "prod is back") {
			w.Errorf("the revert does not ask:\n%s", out)
		}
	})
}
