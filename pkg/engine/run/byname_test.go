package run_test

import (
	"fmt"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// writer is a stack that makes something which others read by the name /p.
func writer(typeName string, properties object) appStack {
	return appStack{name: "Writer", template: resources(object{
		"T": showing("x"), "W": object{"Type": typeName, "Properties": with(object{"Name": "/p"}, properties)},
	})}
}

func parameterWriter(value any) appStack {
	return writer("AWS::SSM::Parameter", object{"Type": "String", "Value": value})
}

// parameterReader shows /p.
func parameterReader() appStack {
	p := object{"P": object{"Type": "AWS::SSM::Parameter::Value<String>", "Default": "/p"}}
	return appStack{name: "App", template: with(one("R", showing(ref("P"))), object{"Parameters": p}), dependsOn: []string{"Writer"}}
}

func TestAPlanTakesAParameterFromTheStackThatWritesIt(t *testing.T) {
	secretly := parameterWriter(ref("Password"))
	secretly.template, secretly.values = with(hidden(nil, nil), secretly.template), password(firstPassword)
	broken := parameterWriter("new")
	broken.template["Resources"].(object)["T"] = topic(object{"Nonsense": 1})
	for _, c := range []struct {
		name   string
		writer appStack
		want   string
	}{
		{"a text", parameterWriter("new"), "new"},
		{"what the deploy decides", parameterWriter(ref("T")), "unknown"},
		{"a secret", secretly, "unknown"},
		{"a handler, which may write anything", appStack{name: "Writer", template: custom("1")}, "unknown"},
		{"nothing", appStack{name: "Writer", template: row()}, "App is refused"},
		{"a stack that is refused", broken, "Writer is refused"},
	} {
		w := secretWorld(t)
		w.deploy(one("R", showing("old")))
		h := w.finish(w.submitApp(app{command: runlog.CommandPlan, of: runlog.CommandDeploy, stacks: []appStack{c.writer, parameterReader()}}))
		got := "unknown"
		if h.Result == runlog.ResultFailed {
			got = h.Diagnostics[len(h.Diagnostics)-1].Stack + " is refused"
		} else if change := must(w.engine.PlanViews(t.Context(), h.RunID))(t)[1].Changes[0].Changes[0]; !change.Unknown {
			got = fmt.Sprint(change.New)
		}
		equal(t, c.want, got, c.name+": %s")
	}
}

func TestAParameterThatIsDeletedFirstCannotBeRead(t *testing.T) {
	w := newWorld(t)
	w.ssm["/p"] = "v"
	w.cloud.script("create W", script{id: "/p"})
	w.succeeded(w.deployAll(parameterWriter("v")))
	w.failed(w.deployAll(appStack{name: "Writer", template: row()}, parameterReader()), unbegun, says("deployed before, deletes it"))
}

func TestAStackWaitsForWhatItsDynamicReferencesName(t *testing.T) {
	for service, first := range map[string]appStack{"ssm": parameterWriter("v"), "secretsmanager": writer("AWS::SecretsManager::Secret", nil)} {
		w := secretWorld(t)
		m := w.submitApp(app{command: runlog.CommandDeploy, stacks: []appStack{first, taker(object{"R": showing("{{resolve:" + service + ":/p}}")})}})
		m.until(func() bool { return len(m.items) > 0 })
		equal(t, 1, len(m.items), service+": %d stacks begin at once")
	}
}

func TestTheStateTracksTheSourcesOfItsValues(t *testing.T) {
	w, from := newWorld(t), appStack{name: "Giver", template: publishing(row(), "v")}
	output := object{"Fn::GetStackOutput": object{"StackName": "Giver", "OutputName": "Out"}}
	for _, c := range []struct {
		value          any
		imports, reads int
	}{{"v", 0, 0}, {importOf("out"), 1, 0}, {"v", 0, 0}, {output, 0, 1}, {"v", 0, 0}} {
		w.succeeded(w.deployAll(from, taker(object{"R": showing(c.value)})))
		rec := w.record("App")
		same(w, "imports and outputs read", []int{c.imports, c.reads}, []int{len(rec.Imports), len(rec.OutputReads)})
	}
	from.template = row()
	w.failed(w.deployAll(from, taker(object{"R": showing(importOf("out"))})), unbegun, says("no stack exports out"))
}

func TestAResourceIsNotReplacedWhileItsExportIsImported(t *testing.T) {
	w := newWorld(t)
	named := func(name string) appStack {
		return appStack{name: "Giver", template: publishing(one("A", topic(object{"TopicName": name})), ref("A"))}
	}
	w.succeeded(w.deployAll(named("one"), taker(object{"R": showing(importOf("out"))})))
	w.failed(w.deployAll(named("two")), unbegun, says("export out would change"))
}

func TestTheARNOfASecretOrdersStacksAsItsNameDoes(t *testing.T) {
	const secrets = "arn:aws:secretsmanager:" + region + ":" + account + ":secret:"
	for arn, atOnce := range map[string]int{
		secrets + "/p":        1,
		secrets + "/p-a1B2c3": 1,
		secrets + "/other":    2,
		"arn:aws:secretsmanager:" + region + ":222222222222:secret:/p": 2,
	} {
		stacks := []appStack{writer("AWS::SecretsManager::Secret", nil), taker(object{"R": showing("{{resolve:secretsmanager:" + arn + ":SecretString:::}}")})}
		m := secretWorld(t).submitApp(app{command: runlog.CommandDeploy, stacks: stacks})
		m.until(func() bool { return len(m.items) > 0 })
		equal(t, atOnce, len(m.items), arn+": %d stacks begin at once")
	}
}
