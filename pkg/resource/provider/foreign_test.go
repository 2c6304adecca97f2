package provider

import (
	"context"
	"testing"
)

// knowing is a Cloud Control that has one resource, and reports the delete of any other as a success.
type knowing struct {
	Provider
	id      string
	deleted *[]string
}

func (k knowing) Read(_ context.Context, req Request) (Snapshot, error) {
	if req.PhysicalID != k.id {
		return Snapshot{}, &Error{Kind: KindNotFound}
	}
	return Snapshot{PhysicalID: k.id}, nil
}

func (k knowing) Delete(_ context.Context, req Request) (Progress, error) {
	*k.deleted = append(*k.deleted, req.PhysicalID)
	return Progress{Done: true, PhysicalID: req.PhysicalID}, nil
}

func TestAGuessedIdentifierIsVerifiedBeforeADelete(t *testing.T) {
	for guess, deletes := range map[string]bool{"auth|api": true, "auth": false, "": false} {
		var deleted []string
		registry := Registry{
			CloudControl: knowing{id: "auth|api", deleted: &deleted}, Provisionable: func(string) bool { return true },
			ForeignID: func(Request) (string, bool) { return guess, false },
		}
		p, _, err := registry.For("AWS::ApiGatewayV2::Authorizer", RouteSDK, nil)
		if err != nil {
			t.Fatal(err)
		}

		progress, err := p.Delete(t.Context(), Request{PhysicalID: "auth"})

		if (err == nil) != deletes || (len(deleted) == 1) != deletes {
			t.Errorf("with the guess %q, it has deleted %q, and returns %v", guess, deleted, err)
		}
		if deletes && (progress.PhysicalID != "auth" || !progress.KeepsRoute) {
			t.Errorf("the state would lose cdkd's ID: %+v", progress)
		}
	}
}
