package run_test

import (
	"context"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// generatorWorld has a handler that returns its property V as a secret: firstPassword for "1", and secondPassword otherwise.
func generatorWorld(t *testing.T) *world {
	w := secretWorld(t)
	w.cloud.around = func(_ context.Context, verb string, req provider.Request, do try) (provider.Progress, error) {
		p, err := do()
		if provider.IsCustom(req.Type) && verb != "delete" {
			value := secondPassword
			if req.Properties["V"] == "1" {
				value = firstPassword
			}
			p.NoEcho = true
			p.Attributes = object{"Password": value, "Login": object{"Password": value}, "Pair": "user:" + value, "Cidr": "10.1.0.0/16"}
		}
		return p, err
	}
	return w
}

func generated(v string, more object) object {
	return resources(with(object{"C": handled(firstHandler, v), "A": showing(att("C", "Password"))}, more))
}

func TestANewReaderOfASealedAttributeNeedsNoRequestToTheHandler(t *testing.T) {
	for name, value := range map[string]object{
		"the attribute":      att("C", "Password"),
		"a field of it":      att("C", "Login.Password"),
		"a part of its text": {"Fn::Select": []any{1, object{"Fn::Split": []any{":", att("C", "Pair")}}}},
	} {
		t.Run(name, func(t *testing.T) {
			w := generatorWorld(t)
			w.succeeded(w.deploy(generated("1", nil)))
			w.cloud.forget()
			next := generated("1", object{
				"B":   showing(value),
				"Vpc": object{"Type": "AWS::EC2::VPC", "Properties": object{"CidrBlock": att("C", "Cidr")}},
			})
			w.succeeded(w.deploy(next))
			w.succeeded(w.deploy(next), calls("create B", "create Vpc"))
			w.has("B", "DisplayName", firstPassword)
			concealed(w)
		})
	}
}

func TestARollbackReturnsToTheSealedAttributesOfTheOldResource(t *testing.T) {
	for _, later := range []bool{false, true} {
		w := generatorWorld(t)
		w.succeeded(w.deploy(generated("1", nil)))
		w.cloud.script("update C", script{id: "C-new"})
		w.failed(w.deploy(generated("2", object{"Bad": failingAfter("A")}), func(o *request.Options) { o.NoRollback = later }))
		if later {
			w.succeeded(w.rollback())
		}
		w.cloud.forget()
		w.succeeded(w.deploy(generated("1", object{"B": showing(att("C", "Password"))})), calls("create B"))
		w.has("A", "DisplayName", firstPassword)
		w.has("B", "DisplayName", firstPassword)
		concealed(w)
	}
}

func TestSealedAttributesAreDeletedWithTheirResource(t *testing.T) {
	w := generatorWorld(t)
	sealed := func() []string {
		return slices.DeleteFunc(slices.Sorted(maps.Keys(w.sidecar().Next.Masked)), func(key string) bool { return !strings.HasSuffix(key, ".@") })
	}
	w.succeeded(w.deploy(generated("1", nil)))
	w.cloud.script("update C", script{id: "C-new"})
	w.succeeded(w.deploy(generated("2", nil)))
	same(w, "the sealed attributes after a replacement", []string{"C.@"}, sealed())
	w.succeeded(w.deploy(one("A", showing("plain"))))
	empty(w, sealed(), "a deleted resource has no sealed attributes")
}

func TestAttributesThatCannotBeDecryptedOnlyBlockTheirReaders(t *testing.T) {
	for name, edit := range map[string]func(*state.Sidecar){
		"release 0.3.0 has not stored them": func(c *state.Sidecar) { delete(c.Next.Masked, "C.@") },
		"they are damaged":                  func(c *state.Sidecar) { c.Next.Masked["C.@"] = strings.Repeat("A", 64) },
	} {
		t.Run(name, func(t *testing.T) {
			w := generatorWorld(t)
			w.succeeded(w.deploy(generated("1", nil)))
			w.editSidecar(edit)
			w.cloud.forget()
			w.failed(w.deploy(generated("1", object{"B": showing(att("C", "Password"))})), says("attribute C.Password is needed"), calls())
			w.succeeded(w.deploy(generated("1", object{"B": showing("plain")})), calls("create B"))
		})
	}
}

func TestNoPlanOrErrorShowsASealedAttribute(t *testing.T) {
	read := att("C", "Password")
	reader := func(typeName string, properties object) object {
		return generated("1", object{"B": object{"Type": typeName, "Properties": properties}})
	}
	for name, template := range map[string]object{
		"an invalid block":    reader("AWS::EC2::VPC", object{"CidrBlock": read}),
		"an invalid number":   reader("AWS::SQS::Queue", object{"DelaySeconds": read}),
		"an invalid constant": reader("AWS::SSM::Parameter", object{"Type": read, "Value": read}),
		"an invalid argument": reader("AWS::SNS::Topic", object{"DisplayName": object{"Fn::Select": []any{0, object{"Fn::Cidr": []any{read, 2, 8}}}}}),
		"a policy": reader("AWS::IAM::ManagedPolicy", object{"PolicyDocument": object{
			"Statement": []any{object{"Effect": "Allow", "Action": "s3:GetObject", "Resource": read}},
		}}),
		"an output":             publishing(generated("1", nil), object{"Fn::Select": []any{1, object{"Fn::Split": []any{":", att("C", "Pair")}}}}),
		"the name of an export": with(generated("1", nil), object{"Outputs": object{"O": object{"Value": "x", "Export": object{"Name": read}}}}),
	} {
		t.Run(name, func(t *testing.T) {
			w := generatorWorld(t)
			w.succeeded(w.deploy(generated("1", nil)))
			stacks := []appStack{{name: "App", template: template}}
			for _, a := range []app{
				{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: stacks},
				{command: runlog.CommandDeploy, stacks: stacks},
			} {
				w.holds(w.finish(w.submitApp(a)), silent(firstPassword))
			}
			concealed(w)
		})
	}
}

func TestAHandlerThatGetsASecretCanReturnOne(t *testing.T) {
	w := generatorWorld(t)
	for _, c := range []struct{ v, want string }{{"1", firstPassword}, {"2", secondPassword}} {
		second := handled(firstHandler, c.v)
		second["Properties"].(object)["Password"] = att("C", "Password")
		w.succeeded(w.deploy(generated("1", object{"D": second, "B": showing(att("D", "Password"))})))
		w.has("B", "DisplayName", c.want)
	}
	concealed(w)
}
