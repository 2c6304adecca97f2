package stackview

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/stackgroup"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// Versioned is a stack with the record that lists its versions.
type Versioned struct {
	addrs.StackRef
	// App is a digest of the record's App, which the caller may not be allowed to see.
	App    string          `json:"app"`
	Record deployed.Record `json:"record"`
}

func (r Reader) versions(ctx context.Context) (list []Versioned, _ error) {
	records, err := deployed.Store{States: r.bucket(), Cache: r.Records}.Records(ctx)
	if err != nil {
		return nil, err
	}

	for _, record := range records {
		if !r.rights(record.State.StackRef).Names {
			continue
		}

		v := Versioned{StackRef: record.State.StackRef, App: fmt.Sprintf("%.8x", sha256.Sum256([]byte(record.App.String()))), Record: *record}
		v.Record.App = addrs.StackRef{}
		list = append(list, v)
	}

	slices.SortFunc(list, func(a, b Versioned) int { return stackgroup.Compare(a.StackRef, b.StackRef) })
	return list, nil
}
