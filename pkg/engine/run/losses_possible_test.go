package run_test

import (
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// possibleLosses has resources whose data depends on the attribute of a custom resource, and the options that allow their loss.
var possibleLosses = map[string]struct {
	user    object
	consent request.Options
}{
	"a secret's template": {
		user: typed("SecretsManager::Secret", object{"GenerateSecretString": object{
			"GenerateStringKey": "password", "SecretStringTemplate": joined(`{"host":"`, att("Lookup", "Value"), `"}`),
		}}),
		consent: allowingLossOf("App/User#GenerateSecretString"),
	},
	"a file system's key": {
		user:    typed("EFS::FileSystem", object{"Encrypted": true, "KmsKeyId": att("Lookup", "Value")}),
		consent: request.Options{ForceStatefulRecreation: true},
	},
	"an instance's image": {
		user:    typed("EC2::Instance", object{"ImageId": att("Lookup", "Value")}),
		consent: allowingLossOf("App/User"),
	},
}

func TestAnUnknownValueIsJudgedAtTheWrite(t *testing.T) {
	for name, c := range possibleLosses {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t)
			w.answerLookups()
			stack := func(value, nonce string) appStack {
				read := resourceOfType("Custom::Lookup", object{"ServiceToken": firstHandler, "Returns": value, "Nonce": nonce})
				return appStack{name: "App", template: resources(object{"Lookup": read, "User": c.user})}
			}
			w.succeeded(w.deployAll(stack("first", "1")))

			w.succeeded(w.deployAll(stack("first", "2")), calls("update Lookup"))

			w.failed(w.deployAll(stack("second", "3")), refusesLoss, calls("update Lookup", "update Lookup"))

			w.succeeded(w.deployApp(c.consent, stack("second", "3")))
		})
	}
}

func TestAReplacementThatFollowsACertainOneIsRefusedBeforeAnyChange(t *testing.T) {
	w := newWorld(t)
	stack := func(block string) appStack {
		return appStack{name: "App", template: resources(object{
			"Vpc":    typed("EC2::VPC", object{"CidrBlock": block}),
			"Subnet": typed("EC2::Subnet", object{"VpcId": ref("Vpc"), "CidrBlock": "10.0.0.0/24"}),
			"Host":   typed("EC2::Instance", object{"ImageId": "ami-1", "SubnetId": ref("Subnet")}),
		})}
	}
	w.succeeded(w.deployAll(stack("10.0.0.0/16")))

	w.failed(w.deployAll(stack("10.0.0.0/17")), refusesLoss, calls(), says("App/Host is replaced"))
}

func TestAStoreStaysNewForTheDeployThatContinuesItsCreator(t *testing.T) {
	stack := func(used string) appStack {
		return taker(object{"First": queue(object{}), "Second": queue(object{}), "User": showing(ref(used))})
	}
	for name, created := range map[string][]plan.NewStore{"an existing store": nil, "a new store": {{Stack: stackRef("App"), LogicalID: "Second"}}} {
		w := newWorld(t, name)
		w.succeeded(w.deployAll(stack("First")))

		continuing := func(req *request.Request) { req.CreatedBefore = created }
		h := w.finish(w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{stack("Second")}, change: continuing}))

		same(w, "the switch is refused", created != nil, h.Failure.HasCode(codes.DataLoss))
	}
}
