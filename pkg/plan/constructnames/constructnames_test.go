package constructnames

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

const (
	auth   = "AuthNestedStackAuthNestedStackResource7067002B"
	authV2 = "Apiauthv2NestedStackauthv2NestedStackResourceEA4B935F"
)

func stack(name string) addrs.StackRef {
	return addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: name}
}

func at(path string) construct.Origin { return construct.NewOrigin(path, "") }

func app() *Index {
	x := &Index{}
	x.AddTree(addrs.StackRef{Name: "Web"}, construct.NewTree([]construct.Note{
		{Path: "Web/Jobs/Resource", LogicalID: "JobsDF1CC2D4"},
		{Path: "Web/Tasks/Resource", LogicalID: "Queue"},
		{Path: "Web/Auth.NestedStack/Auth.NestedStackResource", LogicalID: auth},
		{Path: "Web/Api/auth-v2.NestedStack/auth-v2.NestedStackResource", LogicalID: authV2},
		{Path: "Web/Auth/Topic/Resource", LogicalID: "TopicBFC7AF6E"},
	}))
	x.Add(stack("Web"), "Jobs00000000", at("Web/Jobs/Resource"))
	x.Add(stack("Data"), "OrdersA9B65338", at("Dev/Data/Orders/Resource"))
	x.Add(addrs.StackRef{Account: "222222222222", Region: "eu-west-1", Name: "Data"}, "OrdersA9B65338", at("Prod/Data/Orders/Resource"))
	return x
}

func TestAReferenceNamesTheConstructThatHasTheValue(t *testing.T) {
	const arn = "OutputFnGetAttOrdersA9B65338Arn4AEF841C"
	for ref, want := range map[string]string{
		"JobsDF1CC2D4.Arn":                    "Jobs.Arn",
		"Unknown0A1B2C3D.Arn":                 "Unknown0A1B2C3D.Arn",
		"output:Data|eu-west-1|Publish" + arn: "Dev/Data/Orders.Arn",
		"output:Data|eu-west-1|Publish" + arn + "|arn:aws:iam::222222222222:role/r": "Prod/Data/Orders.Arn",
		"output:Data|us-east-1|Publish" + arn:                                       "output Publish" + arn + " of stack Data",
		"output:Data|eu-west-1|TableArn":                                            "output TableArn of stack Data",
		"export:Data:Exports" + arn:                                                 "Dev/Data/Orders.Arn",
		"export:Data:ExportsOutputRefOrdersA9B65338D3E7C34F":                        "Dev/Data/Orders",
		"export:DbHost": "export DbHost",
		"export:Web:ExportsOutputFnGetAtt" + auth + "OutputsWebAuthTopic2599465FRef0A1B2C3D":               "Web/Auth/Topic",
		"parameter:referencetoWebJobs7C5264BFArn":                                                          "Jobs.Arn",
		"referencetoWebAuthNestedStackAuthNestedStackResourceB40C53C0OutputsWebAuthTopic2599465FTopicName": "Auth/Topic.TopicName",
		auth + ".Outputs.WebAuthTopic2599465FRef":                                                          "Auth/Topic",
		auth + ".Outputs.Url": "Auth.Outputs.Url",
	} {
		if got := app().Reference(stack("Web"), ref); got != want {
			t.Errorf("%s reads %s, want %s", ref, got, want)
		}
	}
}

func TestReferencesInAGrantAreWrittenInBraces(t *testing.T) {
	got := app().References(stack("Web"), "${Queue}, ${aws:userid}, ${Auth.Outputs.WebAuthTopic2599465FRef}, (known after deploy: Queue.Arn, export:Db)/*")
	if want := "${Queue}, ${aws:userid}, ${Auth/Topic}, ${Tasks.Arn, export Db}/*"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestANestedStackIsNamedByAPathThatLeadsBackToIt(t *testing.T) {
	for _, c := range []struct {
		names       *Index
		stack, want string
	}{
		{app(), "Web~" + authV2, "Web~Api/auth-v2"},
		{app(), "111111111111/Web~" + authV2 + "~Child", "111111111111/Web~Api/auth-v2~Child"},
		{&Index{}, "Web~" + auth, "Web~Auth"},
		{&Index{}, "Web~" + authV2, "Web~" + authV2},
	} {
		if got := c.names.Stack(c.stack); got != c.want {
			t.Errorf("%s reads %s, want %s", c.stack, got, c.want)
		}
	}
	if got := Resource("111111111111/Web~"+auth, "TopicBFC7AF6E", at("Web/Auth/Topic/Resource")); got != "111111111111/Web/Auth/Topic" {
		t.Errorf("a resource of a nested stack reads %s", got)
	}
}

func TestOnlyTheCDKsOutputsCountAsGenerated(t *testing.T) {
	for _, c := range []struct {
		stack, output string
		want          bool
	}{
		{"Web", "ExportsOutputRefJobsDF1CC2D40A1B2C3D", true},
		{"Web~" + auth, "WebAuthTopic2599465FRef", true},
		{"Dev-Api~Child", "DevApiChildTopic2599465FArn", true},
		{"Web", "WebAuthTopic2599465FRef", false},
		{"Web~" + auth, "WebApiEndpoint4F160690", false},
		{"Web~" + auth, "Report20240101Url", false},
	} {
		if got := app().GeneratedOutput(c.stack, c.output); got != c.want {
			t.Errorf("the output %s of %s is generated: %t, want %t", c.output, c.stack, got, c.want)
		}
	}
}

func TestAMessageNamesConstructs(t *testing.T) {
	for text, want := range map[string]string{
		"JobsDF1CC2D4 (AWS::SQS::Queue) needs TopicBFC7AF6E.":         "Web/Jobs (AWS::SQS::Queue) needs Web/Auth/Topic.",
		"JobsDF1CC2D4's JobsDF1CC2D4.Arn":                             "Web/Jobs's Web/Jobs.Arn",
		"stack Web~" + auth + " uses Web/JobsDF1CC2D4":                "stack Web~Auth uses Web/Jobs",
		"the export Web:ExportsOutputRefJobsDF1CC2D40A1B2C3D is used": "the export ${Web/Jobs} is used",
		// These stay: two IDs of one construct, an ID that is also a word, commands, values, physical names and an ambiguous ID.
		"JobsDF1CC2D4 looks like Jobs00000000":                 "",
		"the Queue is full":                                    "",
		"run `slipway state rm Web JobsDF1CC2D4`":              "",
		`the names "JobsDF1CC2D4" and 'JobsDF1CC2D4'`:          "",
		"Web-JobsDF1CC2D4-7f0e, arn:aws:iam::1:x/JobsDF1CC2D4": "",
		"OrdersA9B65338 is in two stages":                      "",
	} {
		if want == "" {
			want = text
		}
		if got := app().Message(stack("Web"), "", construct.Origin{}, text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestADiagnosticKeepsItsLocationAndItsAdvice(t *testing.T) {
	d := diag.Diagnostic{
		Stack: "Web", LogicalID: "JobsDF1CC2D4", Path: "Properties.QueueName", Summary: "JobsDF1CC2D4 is replaced", Detail: "TopicBFC7AF6E changes",
		Next: "Deploy with --recreate JobsDF1CC2D4.",
	}
	want := d
	want.Summary = "Web/Jobs is replaced"
	want.Detail = "Web/Auth/Topic changes"
	want.Origin = at("Web/Jobs/Resource")
	if difference := cmp.Diff(want, app().Diagnostic(d)); difference != "" {
		t.Errorf("(-want +got):\n%s", difference)
	}
}

func TestWhatAPlanStoresReadsAsAWholePath(t *testing.T) {
	x := app()
	const dev, prod = "111111111111", "222222222222"
	for _, c := range [][2]string{
		{x.Moved(dev, "Data/Orders"), "Dev/Data/Orders"},
		{x.Moved(prod, "Data"), "Prod/Data"},
		{x.Moved(dev, "Gone/Orders"), "Gone/Orders"},
		{x.Stored(prod, "Data/Data/Orders"), "Prod/Data/Orders"},
		{x.Stored(dev, "Data/WithoutPath"), "Data/WithoutPath"},
		{x.Stored(dev, "Web~"+auth+"/Auth/Topic"), "Web/Auth/Topic"},
		{x.References(stack("Data"), "${Data/Orders.Arn}"), "${Orders.Arn}"},
		{x.Message(stack("Data"), "OrdersA9B65338", construct.Origin{}, "create Data/Orders failed"), "create Dev/Data/Orders failed"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
}

func TestTheObjectsOfAnImportedBucketGetItsName(t *testing.T) {
	const objects = `{"Fn::Join": ["", [{"Fn::ImportValue": "Data:ExportsOutputFnGetAttOrdersA9B65338Arn4AEF841C"}, "/*"]]}`
	v := plan.StackView{
		Stack: "Web", Account: "111111111111", Region: "eu-west-1", Access: []diff.AccessChange{{LogicalID: "Policy", On: []string{"arn:first/*"}}},
		Changes: []diff.Change{{LogicalID: "Policy", Changes: []diff.PropertyChange{{Path: "On", New: "arn:first/*"}}}},
	}
	x := app()

	x.AddTemplate(v, []byte(`{"Resources": {"Policy": {"Properties": {"On": `+objects+`}}}}`))

	if got, want := x.ARN("arn:first/*"), "${Dev/Data/Orders.Arn}/*"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestOnlyAnImportedARNGetsTheNameOfItsResource(t *testing.T) {
	const imported = `{"Fn::ImportValue": "Data:ExportsOutputFnGetAttOrdersA9B65338Arn4AEF841C"}`
	v := plan.StackView{
		Stack: "Web", Account: "111111111111", Region: "eu-west-1", Access: []diff.AccessChange{{LogicalID: "Policy", On: []string{"arn:first"}}},
		Changes: []diff.Change{{LogicalID: "Policy", Changes: []diff.PropertyChange{{Path: "On", New: []any{"arn:first", "arn:second"}}}}},
	}
	for declared, want := range map[string]string{
		imported + `, "arn:second"`:                               "${Dev/Data/Orders.Arn}/*",
		`"arn:first", ` + imported:                                "arn:first/*",
		imported + `, {"Ref": "AWS::NoValue"}, "arn:second"`:      "arn:first/*",
		imported + `, {"Fn::If": ["C", "arn:second", "arn:two"]}`: "arn:first/*",
	} {
		x := app()
		x.AddTemplate(v, []byte(`{"Resources": {"Policy": {"Properties": {"On": [`+declared+`]}}}}`))
		if got := x.ARN("arn:first/*"); got != want {
			t.Errorf("with the list %s, got %s, want %s", declared, got, want)
		}
	}
}
