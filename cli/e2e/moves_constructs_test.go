package e2e

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/uniqueid"
	"github.com/slipway-cdk/slipway/pkg/state/moves"
)

// constructsOf returns the template of a stack whose resources are at some paths, with the logical IDs that the CDK gives them. The last name
// of a path says what it is: a queue with a policy, a topic, or else a table.
func constructsOf(stack string, paths ...string) string {
	resources := map[string]any{}
	add := func(path, typeName string, properties map[string]any) string {
		id := uniqueid.Of(strings.Split(path+"/Resource", "/"))
		resources[id] = map[string]any{"Type": typeName, "Properties": properties, "Metadata": map[string]any{"aws:cdk:path": stack + "/" + path + "/Resource"}}
		return id
	}
	for _, path := range paths {
		switch filepath.Base(path) {
		case "Jobs":
			queue := add(path, "AWS::SQS::Queue", nil)
			// The CDK writes the queue's whole path into the name of a subscription.
			add(path+"/"+uniqueid.Of(strings.Split(stack+"/"+path, "/")), "AWS::SNS::Subscription", map[string]any{
				"Protocol": "sqs", "TopicArn": "arn:aws:sns:us-east-1:444455556666:news", "Endpoint": map[string]any{"Fn::GetAtt": []string{queue, "Arn"}},
			})
		case "Alerts":
			add(path, "AWS::SNS::Topic", nil)
		default:
			add(path, "AWS::DynamoDB::Table", map[string]any{
				"BillingMode": "PAY_PER_REQUEST", "KeySchema": []any{map[string]any{"AttributeName": "id", "KeyType": "HASH"}},
				"AttributeDefinitions": []any{map[string]any{"AttributeName": "id", "AttributeType": "S"}},
			})
		}
	}
	body, _ := json.Marshal(map[string]any{"Resources": resources})
	return strings.ReplaceAll(string(body), `"Properties":null,`, "")
}

// newWritingWorld is newGroupWorld for a test of `refactor --write`, which writes to the working directory. Such a test can't be parallel.
func newWritingWorld(t *testing.T) groupWorld {
	w := openGroupWorld(t)
	t.Chdir(w.app)
	return w
}

func (w groupWorld) synthConstructs(stack string, paths ...string) {
	w.synth(stack, constructsOf(stack, paths...))
}

func (w groupWorld) wantEntries(want ...string) {
	w.Helper()
	body, _ := os.ReadFile(filepath.Join(w.app, moves.FileName))
	entries, _ := moves.Parse(body)
	var got []string
	for _, e := range entries {
		got = append(got, e.From+">"+e.To)
	}
	if !slices.Equal(got, want) {
		w.Fatalf("the file has the entries %q, want %q", got, want)
	}
}

const deployKeepingData = "deploy --all --require-approval stateful"

func TestOneEntryWrapsTheStackOfEveryEnvironment(t *testing.T) {
	w := newWritingWorld(t)
	for _, stack := range []string{"Shop-prod", "Shop-dev"} {
		w.synthConstructs(stack, "Orders", "Carts", "Jobs")
		w.expect(0, deployAll)
	}
	before := w.live()
	w.synthConstructs("Shop-dev", "Backend/Orders", "Backend/Carts", "Backend/Jobs")
	w.expect(0, "refactor --write", "only because their paths share a suffix")
	w.wantEntries("*>*/Backend")
	w.expect(0, deployKeepingData)

	// Production skips a commit.
	w.synthConstructs("Shop-dev", "Core/Orders", "Core/Carts", "Core/Jobs")
	w.expect(0, "refactor --write")
	w.wantEntries("*>*/Backend", "*/Backend>*/Core")
	w.synthConstructs("Shop-prod", "Core/Orders", "Core/Carts", "Core/Jobs")
	w.expect(0, deployKeepingData, "!to create", "!to delete")
	w.wantLive(before...)
}

func TestAMoveNamesAConstructOrAStack(t *testing.T) {
	for flag, app := range map[string][2]string{"Shop/Cart=Shop/Basket": {"Shop", "Basket"}, "*/Cart=*/Basket": {"Shop", "Basket"}, "Shop=Store": {"Store", "Cart"}} {
		t.Run(flag, func(t *testing.T) {
			w := newWritingWorld(t)
			w.synthConstructs("Shop", "Cart/Orders", "Cart/Jobs")
			w.expect(0, deployAll)
			before := w.live()
			w.synthConstructs(app[0], app[1]+"/Orders", app[1]+"/Jobs")
			w.expect(0, "refactor --only-mapped --yes --move "+flag)
			w.expect(0, deployKeepingData)
			w.wantLive(before...)

			// The line can still be written once this environment has moved.
			w.expect(0, "refactor --write --move "+flag)
			w.wantEntries(strings.Replace(flag, "=", ">", 1))
		})
	}
}

func TestAStatefulPairThatOnlyItsPathSupportsNeedsWrite(t *testing.T) {
	w := newGroupWorld(t)
	w.synthConstructs("Shop", "Jobs")
	w.expect(0, deployAll)
	w.synthConstructs("Shop", "Backend/Jobs")
	w.expect(0, "refactor --yes", "no pair of resources is certain", "--move")
}

func TestAStarNoLongerServesAStackThatHasKeptItsSource(t *testing.T) {
	w := newWritingWorld(t)
	w.moves("*/Orders", "*/Purchases")
	w.synthConstructs("Other", "Orders")
	w.expect(0, deployAll)
	before := w.live()
	w.synthConstructs("Other", "Purchases")
	w.expect(1, deployAll, "no longer applies to", `"Other/Purchases"`)
	w.expect(0, "refactor --write")
	w.wantEntries("*/Orders>*/Purchases", "Other/Orders>Other/Purchases")
	w.expect(0, deployKeepingData)
	w.wantLive(before...)
}

func TestTheRefusalsBelowAConstructEndOnceItsEntryHasServed(t *testing.T) {
	w := newGroupWorld(t)
	w.synthConstructs("Shop", "Orders", "Carts")
	w.expect(0, deployAll)
	w.moves("Shop", "Shop/Backend")
	w.synthConstructs("Shop", "Backend/Orders", "Backend/Carts", "Carts")
	w.expect(1, deployAll, "has not moved")
	w.synthConstructs("Shop", "Backend/Orders", "Carts")
	w.expect(0, deployKeepingData)
	w.synthConstructs("Shop", "Backend/Orders", "Backend/Carts", "Carts")
	w.expect(0, deployKeepingData, "1 to create")
}

func TestTwoChainsMayNotLeadOneTableToTwoAddresses(t *testing.T) {
	w := newGroupWorld(t)
	w.synthConstructs("Shop", "Cart/Orders")
	w.expect(0, deployAll)
	w.moves("Shop/Cart", "Shop/Left", "Shop/Cart", "Shop/Right")
	w.synthConstructs("Shop", "Left/Orders", "Right/Orders")
	w.expect(1, deployAll, "can't move to both")
	w.moves("Shop/Cart", "Shop/Left", "Shop/Cart", "Shop/Right", "Shop/Cart/Orders", "Shop/Right/Orders")
	w.expect(0, deployKeepingData, "1 to create")
}

func TestACircleBlocksOnlyTheDeploysThatNeedIt(t *testing.T) {
	w := newGroupWorld(t)
	w.moves("Shop/Orders", "Shop/Purchases", "Shop/Purchases", "Shop/Orders")
	w.synthConstructs("Shop", "Orders")
	w.expect(0, deployAll)
	w.expect(0, deployAll)
	w.synthConstructs("Shop", "Purchases")
	w.expect(1, deployAll, "form a cycle")
	w.expect(0, "destroy --all --yes --app "+w.app)
}

func TestTheReverseOfAnotherBranchIsRecordedOnlyOnRequest(t *testing.T) {
	w := newWritingWorld(t)
	w.synthConstructs("Shop", "Orders")
	w.expect(0, deployAll)
	w.moves("Shop/Orders", "Shop/Purchases")
	w.synthConstructs("Shop", "Purchases")
	w.expect(0, deployAll)

	w.moves()
	w.synthConstructs("Shop", "Orders")
	w.expect(0, "refactor --write", "is not recorded")
	w.wantEntries()
	w.expect(0, "refactor --write --move Shop/Purchases=Shop/Orders")
	w.wantEntries("*/Purchases>*/Orders")
}

func TestTheFileIsWrittenForAPreviewAndAfterAFailedDeploy(t *testing.T) {
	for name, deploy := range map[string]func(groupWorld){
		"a preview": func(w groupWorld) { w.expect(0, deployAll+" --preview ann") },
		"a failed deploy": func(w groupWorld) {
			w.expect(0, deployAll)
			w.synth("Shop-ann", strings.Replace(constructsOf("Shop-ann", "Orders", "Alerts"), `{"Resources":{`,
				`{"Resources":{"Failing":{"Type":"AWS::SQS::Queue","DependsOn":"`+uniqueid.Of([]string{"Alerts", "Resource"})+`"},`, 1))
			w.expect(1, deployAll+" --no-rollback")
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWritingWorld(t)
			w.synthConstructs("Shop-ann", "Orders")
			deploy(w)
			w.synthConstructs("Shop-ann", "Purchases")
			w.expect(0, "refactor --write")
			w.wantEntries("*/Orders>*/Purchases")
		})
	}
}

// The topic has a derived name, and only its own pair says where its parent was.
func TestAResourceThatFollowsNothingGetsAnEntry(t *testing.T) {
	w := newWritingWorld(t)
	w.synthConstructs("Shop", "Orders", "Cart/Carts", "Provider8693BB64/Alerts")
	w.expect(0, deployAll)
	before := w.live()
	w.synth("Shop", constructsOf("Shop", "Orders"), "Core", constructsOf("Core", "Cart/Carts", "Provider8693BB64/Alerts"))
	w.expect(0, "refactor --write")
	w.expect(0, deployKeepingData, "!to create", "!to delete")
	w.wantLive(before...)
}

func TestTheLogGroupOfARenamedFunctionNeedsNoAdvice(t *testing.T) {
	w := newWritingWorld(t)
	synth := func(name, code string) {
		function := `"Type": "AWS::Lambda::Function", "Properties": {"Runtime": "python3.12", "Handler": "index.handler",
			"Role": {"Fn::GetAtt": ["` + derivedID(name+"/ServiceRole") + `", "Arn"]}, "Code": {"ZipFile": "` + code + `"}}`
		role := `"Type": "AWS::IAM::Role", "Properties": {"AssumeRolePolicyDocument": {"Version": "2012-10-17",
			"Statement": [{"Effect": "Allow", "Action": "sts:AssumeRole", "Principal": {"Service": "lambda.amazonaws.com"}}]}}`
		logs := `"Type": "AWS::Logs::LogGroup", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain",
			"Properties": {"LogGroupName": {"Fn::Join": ["", ["/aws/lambda/", {"Ref": "` + derivedID(name) + `"}]]}}`
		w.synth("Shop", withConstructs("Shop", name, function, name+"/ServiceRole", role, name+"/LogGroup", logs))
	}
	synth("Worker", "old")
	w.expect(0, deployAll)
	before := w.live()
	synth("Handler", "new")
	w.expect(0, "diff", "Shop/Handler looks like Shop/Worker", "!LogGroup looks like")
	w.expect(0, "refactor --write", "!--move", "!all the same")
	w.expect(0, deployKeepingData)
	w.wantLive(before...)
}
