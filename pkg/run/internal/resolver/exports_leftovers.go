package resolver

import (
	"context"
	"regexp"

	"github.com/slipway-cdk/slipway/internal/util/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ExportUser is an importer whose state still names a resource that its producer has replaced.
type ExportUser struct {
	Stack string
	// ID is the importer's ID if it is deployed together with the producer.
	ID string
}

// Users finds the importers of a stack that still use one of its replaced resources, by the resource's physical ID. That happens when an
// importer's deploy has failed after the export had changed.
func (g ExportGuard) Users(ctx context.Context, req request.Request, s request.Stack, physicalIDs []string) (map[string][]ExportUser, error) {
	importers, _, err := g.States.Of(s.State()).FindImporters(ctx, nil)
	if err != nil || len(importers) == 0 {
		return nil, err
	}
	inside, err := g.deployedTogether(ctx, req)
	if err != nil {
		return nil, err
	}
	users, seen := map[string][]ExportUser{}, map[runlog.StackRef]bool{}
	for _, i := range importers {
		ref := runlog.StackRef{Account: s.Account, Region: i.Region, Name: i.Stack}
		if seen[ref] {
			continue
		}
		seen[ref] = true
		files, err := g.States.Find(ctx, ref)
		if err != nil {
			return nil, err
		}
		rec, _, _, err := files.LoadLenient(ctx)
		if err != nil && !state.IsNotFound(err) {
			return nil, err
		}
		for _, id := range physicalIDs {
			if rec != nil && mentions(rec, id) {
				users[id] = append(users[id], ExportUser{Stack: i.Stack, ID: importerID(inside, s, i)})
			}
		}
	}
	return users, nil
}

// mentions reports whether a property of a stack's resources has a physical ID, alone or as a whole part of an ARN or a URL.
func mentions(rec *state.Record, physicalID string) bool {
	whole := regexp.MustCompile(`(^|[^\w.-])` + regexp.QuoteMeta(physicalID) + `($|[^\w-])`)
	names := func(leaf any) bool {
		text, _ := leaf.(string)
		return whole.MatchString(text)
	}
	for _, r := range rec.Resources {
		if jsonvalue.Any(r.Properties, names) {
			return true
		}
	}
	return false
}
