package sqs

import (
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// policyProvider returns the provider of queue policies for a service whose queues have the given policies.
func policyProvider(t *testing.T, policies map[string]string) provider.Provider {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var in struct {
			QueueURL   string
			Attributes map[string]string
		}
		if err := json.NewDecoder(r.Body).Decode(&in); err != nil {
			t.Error(err)
		}
		if strings.HasSuffix(r.Header.Get("X-Amz-Target"), "SetQueueAttributes") {
			policies[in.QueueURL] = in.Attributes["Policy"]
		}
		if err := json.NewEncoder(w).Encode(map[string]any{"Attributes": map[string]string{"Policy": policies[in.QueueURL]}}); err != nil {
			t.Error(err)
		}
	}))
	t.Cleanup(server.Close)

	config := func(string, string) aws.Config { return aws.Config{Region: "eu-west-1", BaseEndpoint: &server.URL} }
	return Service().Providers(sdk.Env{Config: config, Clock: clock.Real{}})["AWS::SQS::QueuePolicy"]
}

func TestAPolicyDoesNotOverwriteAForeignOne(t *testing.T) {
	const own, foreign = `{"Statement":[{"Action":"sqs:SendMessage"}]}`, `{"Statement":[{"Action":"sqs:ReceiveMessage"}]}`
	on := func(queues ...any) map[string]any {
		return map[string]any{"Queues": queues, "PolicyDocument": sdk.Parsed(own)}
	}

	for _, c := range []struct {
		name, second    string
		update, refused bool
	}{
		{name: "a create finds no policy"},
		{name: "a create finds that of an earlier attempt", second: own},
		{name: "a create finds another one", second: foreign, refused: true},
		{name: "an update finds no policy", update: true},
		{name: "an update finds another one", second: foreign, update: true, refused: true},
	} {
		t.Run(c.name, func(t *testing.T) {
			policies := map[string]string{"second": c.second}
			p := policyProvider(t, policies)
			req := provider.Request{Type: "AWS::SQS::QueuePolicy", Properties: on("first", "second"), Guards: provider.Guards{Targets: true}}
			write := p.Create
			if c.update {
				policies["first"] = own
				req.PhysicalID = "first"
				req.Previous = on("first")
				write = p.Update
			}

			_, err := write(t.Context(), req)

			failure, _ := errors.AsType[*provider.Error](err)
			if refused := failure != nil && failure.Code == provider.CodeForeignPolicy && failure.NoEffect; refused != c.refused {
				t.Errorf("got %#v; want a refusal without effect: %t", err, c.refused)
			}
			if want := map[bool]string{true: foreign, false: own}[c.refused]; policies["second"] != want {
				t.Errorf("the queue has the policy %s, want %s", policies["second"], want)
			}
		})
	}
}
