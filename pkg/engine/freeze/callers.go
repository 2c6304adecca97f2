package freeze

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// The control plane's functions may not write the admission policy, so the freezes of `slipway freeze` have a file of their own.

// MaxDuration limits a caller's freeze. A longer one belongs in the admission policy, where its administrators see it.
const MaxDuration = 31 * 24 * time.Hour

// writeAttempts limits how often Change starts again after another caller's write.
const writeAttempts = 5

var document = format.Document{Member: "version", Newest: 1}

// Order is what a caller asks for.
type Order struct {
	// End lifts the freeze. Otherwise it begins now, or gets another end and reason.
	End    bool      `json:"end,omitempty"`
	Until  time.Time `json:"until,omitzero"`
	Reason string    `json:"reason,omitempty"`
}

// Check returns why an order can't be carried out at a time.
func (o Order) Check(now time.Time) error {
	switch {
	case o.End:
		return nil
	case !o.Until.After(now):
		return errors.New("its end is not in the future")
	case o.Until.Sub(now) > MaxDuration:
		return errors.New("it lasts more than 31 days, which only a freeze in the admission policy may")
	}
	return o.Of(Freeze{}).check()
}

// Of returns the freeze that an order makes of the selectors and the exceptions in scope.
func (o Order) Of(scope Freeze) Freeze {
	scope.Reason = o.Reason
	scope.Until = o.Until.UTC().Format(time.RFC3339)
	return scope
}

// Outcome has the freezes that an order has begun or ended.
type Outcome struct {
	Ended   bool `json:"ended"`
	Freezes List `json:"freezes"`
}

// SameStacks reports whether two freezes have the same selectors.
func SameStacks(a, b Freeze) bool {
	return slices.Equal(a.Accounts, b.Accounts) && slices.Equal(a.Regions, b.Regions) && slices.Equal(a.Stacks, b.Stacks)
}

type callersFile struct {
	Freezes List `json:"freezes"`
}

// OfCallers returns the freezes of `slipway freeze`. If they can't be used, the error is diag.Diagnostics, so that no change is allowed.
func OfCallers(ctx context.Context, objects objectstore.Store) (List, error) {
	list, _, err := readCallers(ctx, objects)
	return list, err
}

func readCallers(ctx context.Context, objects objectstore.Store) (_ List, etag string, _ error) {
	key := layout.Freezes.Key()
	obj, err := objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", nil
	}
	if err != nil {
		return nil, "", fmt.Errorf("reading %s: %w", key, err)
	}

	var file callersFile
	if err = document.Decode(key, obj.Body, &file); err == nil {
		err = file.Freezes.Validate()
	}
	if err != nil {
		return nil, "", diag.Diagnostics{{
			Severity: diag.Error, Code: "invalid_admission_policy", Summary: "the freezes of the callers can't be read", Detail: err.Error(),
			Next: "An administrator of the control plane has to delete " + key + " in its state bucket, which ends those freezes.",
		}}
	}
	return file.Freezes, obj.ETag, nil
}

// Change replaces the callers' freezes that are still in force by what edit makes of them. It calls edit again after a conflict.
func Change(ctx context.Context, objects objectstore.Store, now time.Time, edit func(List) List) (err error) {
	for range writeAttempts {
		if err = tryChange(objectstore.Fresh(ctx), objects, now, edit); !errors.Is(err, objectstore.ErrPrecondition) {
			break
		}
	}
	return err
}

func tryChange(ctx context.Context, objects objectstore.Store, now time.Time, edit func(List) List) error {
	list, etag, err := readCallers(ctx, objects)
	if err != nil {
		return err
	}

	inForce := slices.DeleteFunc(list, func(f Freeze) bool {
		_, until := Period(f)
		return !until.After(now)
	})
	body, err := document.Encode(callersFile{Freezes: edit(inForce)})
	if err != nil {
		return err
	}

	key := layout.Freezes.Key()
	if _, err := objects.Put(ctx, key, body, objectstore.Condition{IfMatch: etag, IfNoneMatch: etag == ""}); err != nil {
		return fmt.Errorf("writing %s: %w", key, err)
	}
	return nil
}
