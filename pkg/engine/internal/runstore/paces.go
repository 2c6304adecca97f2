package runstore

import (
	"context"
	"errors"
	"maps"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// paceTTL is how long a pace stays in force after its last use.
	paceTTL = 5 * time.Minute
	// paceAttempts is how often a change is attempted while other runs change the same object.
	paceAttempts = 3
)

// PacesKey returns the key of an account's paces.
func PacesKey(account string) string { return layout.Paces.Key(account) }

// pacesDocument is slipway/paces/{account}.json.
type pacesDocument struct {
	// Paces are by "{region}/{service}", or by the service alone if its quotas are global.
	Paces map[string]plan.Pace `json:"paces"`
}

// SharedPaces stores the request rates (paces) of an account's throttled services, so that all runs of a control plane share them. It
// shows them as a run in one region sees them. The rates are only advice, and a run that can't read or write them uses its own.
type SharedPaces struct {
	Objects         objectstore.Store
	Clock           clock.Clock
	Account, Region string
}

// Use calls decide with the current paces, by service, and stores what it has changed. decide returns the paces that remain limited.
// It is called again after a conflict, and its last call counts. Use returns false, without a call, if the paces can't be read.
func (s SharedPaces) Use(ctx context.Context, now time.Time, decide func(map[string]plan.Pace) map[string]plan.Pace) bool {
	decided := false
	// The rates are only advice, so a failed write is ignored.
	_ = objectstore.Shared{Store: s.Objects, Key: PacesKey(s.Account), Clock: s.Clock, Attempts: paceAttempts}.Update(ctx, func() ([]byte, string, error) {
		doc, etag, err := s.read(ctx, now)
		if err != nil {
			return nil, "", err
		}
		decided = true
		before := map[string]plan.Pace{}
		for name, p := range doc.Paces {
			if service := name[strings.LastIndex(name, "/")+1:]; s.name(service) == name {
				before[service] = p
			}
		}
		if !s.apply(doc, before, decide(before), now) {
			return nil, "", nil
		}
		body, err := Encode(PacesKey(s.Account), &doc)
		return body, etag, err
	})
	return decided
}

// read returns the paces that have not expired, and their ETag. A damaged object counts as empty.
func (s SharedPaces) read(ctx context.Context, now time.Time) (pacesDocument, string, error) {
	doc := pacesDocument{Paces: map[string]plan.Pace{}}
	obj, err := s.Objects.Get(ctx, PacesKey(s.Account))
	if IsAbsent(err) {
		return doc, "", nil
	}
	var found pacesDocument
	if err == nil {
		err = Decode(PacesKey(s.Account), obj.Body, &found)
	}
	if _, damaged := errors.AsType[*format.DamagedError](err); damaged {
		return doc, obj.ETag, nil
	}
	maps.Copy(doc.Paces, found.Paces)
	maps.DeleteFunc(doc.Paces, func(_ string, p plan.Pace) bool { return !p.Limited() || now.Sub(p.At) > paceTTL })
	return doc, obj.ETag, err
}

// apply puts the paces that a decision has used into the document, and reports whether there are any. Tokens that time alone has
// added are not a use.
func (s SharedPaces) apply(doc pacesDocument, before, after map[string]plan.Pace, now time.Time) (changed bool) {
	for service := range before {
		if !after[service].Limited() {
			delete(doc.Paces, s.name(service))
			changed = true
		}
	}
	for service, p := range after {
		if unused := before[service].Refill(now); p.Limited() && (p.PerSecond != unused.PerSecond || p.Tokens != unused.Tokens) {
			doc.Paces[s.name(service)] = p
			changed = true
		}
	}
	return changed
}

// name returns a service's key in the document.
func (s SharedPaces) name(service string) string {
	if resourcetype.IsGlobalService(service) {
		return service
	}
	return s.Region + "/" + service
}
