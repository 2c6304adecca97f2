package local

import (
	"context"
	"encoding/json"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
)

func credentialsApp(t *testing.T, status string, serial int, note string) *assembly.Assembly {
	t.Helper()
	keeping := func(id, attribute string) object {
		return resource("AWS::SSM::Parameter", object{"Type": "String", "Description": note, "Value": object{"Fn::GetAtt": []any{id, attribute}}})
	}
	return writeApp(t, map[string]object{"Keys": {
		"Resources": object{
			"User":     resource("AWS::IAM::User", object{}),
			"Key":      resource("AWS::IAM::AccessKey", object{"UserName": ref("User"), "Status": status, "Serial": serial}),
			"Pool":     resource("AWS::Cognito::UserPool", object{}),
			"Client":   resource("AWS::Cognito::UserPoolClient", object{"UserPoolId": ref("Pool"), "GenerateSecret": true, "AccessTokenValidity": serial}),
			"OfKey":    keeping("Key", "SecretAccessKey"),
			"OfClient": keeping("Client", "ClientSecret"),
		},
		"Outputs": object{"Secret": object{"Value": object{"Fn::GetAtt": []any{"Key", "SecretAccessKey"}}}},
	}}, nil)
}

// secretOnlyOnCreate is a provider that, like IAM, reveals an access key's secret only when the key is created. After an update, it returns
// the attributes that are already in the stack's state.
type secretOnlyOnCreate struct{ provider.Provider }

func (o secretOnlyOnCreate) Update(ctx context.Context, req provider.Request) (provider.Progress, error) {
	p, err := o.Provider.Update(ctx, req)
	if _, once := provider.SecretAttribute(req.Type); once {
		p = provider.Progress{Done: true, PhysicalID: req.PhysicalID, Attributes: req.Attributes}
	}
	return p, err
}

func TestCredentialsReachTheirReadersButNotTheState(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir(), WrapProvider: func(p provider.Provider) provider.Provider { return secretOnlyOnCreate{p} }})
	deploy := func(status string, serial int, note string) {
		t.Helper()
		app := credentialsApp(t, status, serial, note)
		h := deployWith(t, p, app, request.Options{})
		record, _, err := p.States().Load(t.Context(), "Keys", p.region)
		if h.Result != runlog.ResultSucceeded || err != nil {
			t.Fatalf("got %v, %v; want SUCCEEDED and no error", describeRun(t, p, h), err)
		}
		stored := string(must(json.Marshal(record))(t)) + describeRun(t, p, h)
		for id, attribute := range map[string]string{"Key": "SecretAccessKey", "Client": "ClientSecret"} {
			reported, _ := live(t, p, "Keys", id)[attribute].(string)
			if kept := live(t, p, "Keys", "Of"+id)["Value"]; kept != reported || strings.Contains(stored, reported) {
				t.Errorf("%s is %q, its reader has %q, and stored is %s", attribute, reported, kept, stored)
			}
		}
		if id := record.Resources["Client"].Attributes["ClientId"]; id == secret.Mask {
			t.Error("the id of the client is concealed, too")
		}
		unchanged(t, p, app, status+" "+note)
	}
	deploy("Active", 1, "one")
	deploy("Inactive", 1, "one")
	deploy("Inactive", 1, "two") // The readers are sent their sealed values.
	deploy("Active", 2, "two")
	deploy("Active", 3, "two")
}

func TestAStageMovesToAnotherAPIAndStaysWithCloudControlOnceItIsThere(t *testing.T) {
	p := openPlane(t, Options{Dir: t.TempDir()})
	deploy := func(api, note string, opts request.Options, want provider.Route) *assembly.Assembly {
		t.Helper()
		app := writeApp(t, map[string]object{"Apis": {"Resources": object{
			"One":   resource("AWS::ApiGateway::RestApi", object{"Name": "one"}),
			"Two":   resource("AWS::ApiGateway::RestApi", object{"Name": "two"}),
			"Stage": resource("AWS::ApiGateway::Stage", object{"RestApiId": ref(api), "StageName": "prod", "Description": note}),
		}}}, nil)
		if h := deployWith(t, p, app, opts); h.Result != runlog.ResultSucceeded {
			t.Fatalf("got %s, want SUCCEEDED: %v", h.Result, describeRun(t, p, h))
		}
		have := stateResources(t, p, "Apis")
		if live(t, p, "Apis", "Stage")["RestApiId"] != have[api].PhysicalID || have["Stage"].ProvisionedBy != string(want) || len(liveKeys(t, p)) != 3 {
			t.Errorf("%s, %s: %+v among %v", api, note, have["Stage"], liveKeys(t, p))
		}
		return app
	}
	deploy("One", "a", request.Options{}, provider.RouteSDK)
	deploy("Two", "a", request.Options{}, provider.RouteSDK)
	deploy("One", "a", request.Options{RecreateVia: map[string]provider.Route{"Stage": provider.RouteCloudControl}}, provider.RouteCloudControl)
	deploy("One", "b", request.Options{}, provider.RouteCloudControl)
	destroyAll(t, p, deploy("Two", "b", request.Options{}, provider.RouteCloudControl))
}
