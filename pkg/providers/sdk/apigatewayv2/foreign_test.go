package apigatewayv2

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk/sdktest"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// service responds to requests by method and path, and records them.
type service struct {
	responses map[string]string // the responses, keyed by request, such as "GET /v2/apis/a/routes"
	calls     []string
}

func (s *service) respond(r *http.Request, _ string) (int, string) {
	call := r.Method + " " + r.URL.Path
	s.calls = append(s.calls, call)
	if answer, ok := s.responses[call]; ok {
		return http.StatusOK, answer
	}
	return http.StatusConflict, `{"__type":"ConflictException","message":"Route with key GET /orders already exists for this API"}`
}

func (s *service) provider(t *testing.T, typeName string) provider.Provider {
	return sdktest.Provider(t, Service(), typeName, clocktest.NewFake(time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)), s.respond)
}

func orders(repeat bool) provider.Request {
	return provider.Request{
		Account: "123456789012", Region: "eu-west-1", Stack: "App", LogicalID: "Orders", Type: "AWS::ApiGatewayV2::Route",
		Properties: map[string]any{"ApiId": "a", "RouteKey": "GET /orders", "Target": "integrations/i", "AuthorizationType": "NONE"},
		Token:      "token", Operation: "operation", Attempt: 1, Repeat: repeat,
	}
}

// A create must not adopt somebody else's route, even if that route has the same key and the same properties.
func TestAForeignRouteIsNeverAdopted(t *testing.T) {
	theirs := &call{Request: orders(true)}
	theirs.Operation = "another operation"
	for _, name := range []string{"", "list", theirs.Marked("", maxOperationName)} {
		for _, repeat := range []bool{false, true} {
			s := &service{responses: map[string]string{
				"GET /v2/apis/a/routes": fmt.Sprintf(`{"items":[{"routeId":"r","routeKey":"GET /orders","target":"integrations/i","authorizationType":"NONE","operationName":%q}]}`, name),
			}}
			if p, err := s.provider(t, "AWS::ApiGatewayV2::Route").Create(t.Context(), orders(repeat)); !provider.IsAlreadyExists(err) {
				t.Errorf("operation name %q, repeated %v: %+v, %v", name, repeat, p, err)
			}
		}
	}
}

func TestARouteThatAnEarlierCallCreatedIsFound(t *testing.T) {
	c := &call{Request: orders(true)}
	item := fmt.Sprintf(`{"routeId":"r","routeKey":"GET /orders","target":"integrations/i","authorizationType":"NONE","operationName":%q}`, c.Marked("", maxOperationName))
	s := &service{responses: map[string]string{"GET /v2/apis/a/routes": `{"items":[` + item + `]}`, "GET /v2/apis/a/routes/r": item}}
	p, err := s.provider(t, "AWS::ApiGatewayV2::Route").Create(t.Context(), orders(true))
	if err != nil || !p.Done || p.PhysicalID != "r" || p.Observed["OperationName"] != nil {
		t.Errorf("got %+v, %v; want the route r, without an operation name", p, err)
	}
	if got := strings.Join(s.calls, ", "); got != "GET /v2/apis/a/routes, GET /v2/apis/a/routes/r" {
		t.Errorf("the calls are %s", got)
	}
}

// An API may have many identical integrations. A retried create must adopt only the one whose description has this operation's ID.
func TestOnlyTheIntegrationWithTheMarkIsOurs(t *testing.T) {
	req := provider.Request{
		Account: "123456789012", Region: "eu-west-1", Stack: "App", LogicalID: "Orders", Type: "AWS::ApiGatewayV2::Integration",
		Properties: map[string]any{"ApiId": "a", "IntegrationType": "AWS_PROXY", "Description": "orders"},
		Token:      "token", Operation: "operation", Attempt: 1, Repeat: true,
	}
	ours, theirs := &call{Request: req}, &call{Request: req}
	theirs.Operation = "another operation"
	item := func(id string, c *call) string {
		return fmt.Sprintf(`{"integrationId":%q,"integrationType":"AWS_PROXY","description":%q}`, id, c.Marked("orders", maxDescription))
	}
	const same = `{"integrationId":"same","integrationType":"AWS_PROXY","description":"orders"}`
	s := &service{responses: map[string]string{
		"GET /v2/apis/a/integrations":      `{"items":[` + same + "," + item("theirs", theirs) + "," + item("ours", ours) + `]}`,
		"GET /v2/apis/a/integrations/ours": item("ours", ours),
	}}
	p, err := s.provider(t, req.Type).Create(t.Context(), req)
	if err != nil || !p.Done || p.PhysicalID != "ours" || p.Observed["Description"] != "orders" {
		t.Errorf("got %+v, %v; want the integration ours, with the description orders", p, err)
	}
}
