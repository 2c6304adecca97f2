package secrets

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// rejectsUpdates is a provider whose updates fail, and whose reads return live or unread.
type rejectsUpdates struct {
	provider.Provider
	failure *provider.Error
	live    object
	unread  error
}

func (r rejectsUpdates) Update(context.Context, provider.Request) (provider.Progress, error) {
	return provider.Progress{}, r.failure
}

func (r rejectsUpdates) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	return provider.Snapshot{Properties: r.live}, r.unread
}

func TestAFailedUpdateDoesNotQuoteThePreviousValueOfASecret(t *testing.T) {
	const (
		database = "AWS::RDS::DBInstance"
		quoting  = "marker-old is in use"
		redacted = "*** is in use"
		other    = "the size is not valid"
	)
	p := func(v any) object { return object{"P": v} }
	users := func(user object) object { return object{"Users": []any{user}} }
	unsupported := &provider.Error{Kind: provider.KindUnsupported}
	denied := &provider.Error{Kind: provider.KindAccessDenied}
	for _, c := range []struct {
		name, typeName     string
		stored, sent, live object
		same               []jsonvalue.Path
		unread             error
		kind               provider.Kind
		message, want      string
	}{
		{name: "the resource returns it", stored: p("***"), sent: p("new"), live: p("marker-old"), message: quoting, want: redacted},
		{name: "it is write-only", stored: p("***"), sent: p("new"), live: object{}, message: quoting, want: withheld},
		{name: "it is write-only and is removed", stored: p("***"), sent: object{}, live: object{}, message: quoting, want: withheld},
		{name: "the service hides it", stored: p("***"), sent: p("new"), live: p("****"), message: quoting, want: withheld},
		{name: "the update has already changed it", stored: p("***"), sent: p("new"), live: p("new"), message: quoting, want: withheld},
		{name: "the type can't be read", stored: p("***"), sent: p("new"), unread: unsupported, message: quoting, want: withheld},
		{
			name: "it is a write-only field in a list", stored: users(p("***")), sent: users(p("new")), live: users(object{}),
			message: quoting, want: withheld,
		},
		{name: "a reference had another value", stored: p(reference), sent: object{}, live: p("marker-old"), message: quoting, want: redacted},

		{name: "it is unchanged", stored: users(p("***")), sent: users(p("old")), same: []jsonvalue.Path{{"Users"}}, message: other, want: other},
		{name: "it is kept", stored: p("***"), sent: p("***"), message: other, want: other},
		{name: "a permission is missing", stored: p("***"), sent: p("new"), kind: provider.KindAccessDenied, message: other, want: other},
		{name: "a handler was not reached", typeName: "Custom::User", stored: p("***"), sent: p("new"), unread: unsupported, message: other, want: other},
		{name: "the value of a reference can't be read", stored: p(reference), sent: object{}, unread: denied, message: other, want: other},
	} {
		t.Run(c.name, func(t *testing.T) {
			before, err := json.Marshal(&state.Resource{PhysicalID: "db", ResourceType: cmp.Or(c.typeName, database), Properties: c.stored})
			if err != nil {
				t.Fatal(err)
			}
			input := runstore.OperationInput{
				Operation: plan.Operation{Action: plan.ActionUpdate}, Before: runlog.EntryOf(string(before)), Properties: c.sent,
				Secrets: &runstore.OperationSecrets{Same: c.same},
			}
			failure := &provider.Error{Kind: cmp.Or(c.kind, provider.KindInvalid), Code: "Rejected", Message: c.message}
			service := rejectsUpdates{failure: failure, live: c.live, unread: c.unread}
			redacting, req, err := Vault{}.Reveal(t.Context(), service, input, provider.Request{Properties: c.sent})
			if err != nil {
				t.Fatal(err)
			}
			_, err = redacting.Update(t.Context(), req)
			if got, ok := errors.AsType[*provider.Error](err); !ok || got.Message != c.want || got.Code != failure.Code {
				t.Errorf("got %v, want the code %s and the message %q", err, failure.Code, c.want)
			}
		})
	}
}

// declinesDeletes is a provider whose deletes fail, or are skipped as those of a handler are.
type declinesDeletes struct{ rejectsUpdates }

func (d declinesDeletes) Delete(context.Context, provider.Request) (provider.Progress, error) {
	if provider.FromHandler(d.failure) {
		return provider.Progress{Done: true, Skipped: "not deleted: " + d.failure.Error(), SkippedFor: d.failure}, nil
	}
	return provider.Progress{}, d.failure
}

func TestAFailedDeleteDoesNotQuoteARotatedSecret(t *testing.T) {
	for _, c := range []struct{ typeName, code, want string }{
		{"AWS::Athena::WorkGroup", "Rejected", "*** is in use"},
		{"Custom::User", provider.CodeHandlerFailed, withheldFromHandler().Plain},
	} {
		t.Run(c.typeName, func(t *testing.T) {
			before, err := json.Marshal(&state.Resource{PhysicalID: "db", ResourceType: c.typeName, Properties: object{"P": reference}})
			if err != nil {
				t.Fatal(err)
			}
			input := runstore.OperationInput{Operation: plan.Operation{Action: plan.ActionDelete, Type: c.typeName}, Before: runlog.EntryOf(string(before))}
			failure := &provider.Error{Kind: provider.KindFailed, Code: c.code, Message: "marker-old is in use"}
			service := declinesDeletes{rejectsUpdates{failure: failure, live: object{"P": "marker-old"}}}
			redacting, req, err := Vault{}.Reveal(t.Context(), service, input, provider.Request{Type: c.typeName})
			if err != nil {
				t.Fatal(err)
			}

			progress, err := redacting.Delete(t.Context(), req)
			if got := fmt.Sprint(progress.Skipped, err); !strings.Contains(got, c.want) || strings.Contains(got, "marker") {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
