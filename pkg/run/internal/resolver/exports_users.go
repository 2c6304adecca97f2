package resolver

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
	"github.com/slipway-cdk/slipway/pkg/intrinsic"
	"github.com/slipway-cdk/slipway/pkg/run/internal/crossstack"
	"github.com/slipway-cdk/slipway/pkg/run/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/run/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/run/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/run/request"
	"github.com/slipway-cdk/slipway/pkg/runlog"
	"github.com/slipway-cdk/slipway/pkg/state"
)

// ExportUser is an importer that may use a value which an export no longer has after the deploy.
type ExportUser struct {
	Export crossstack.Export
	Stack  runlog.StackRef
	// ID is the ID of the importer's outermost stack if that is among the request's stacks.
	ID string
}

// Users finds the users of some exports of a stack's family. Every importer is a user of an export that may change. Otherwise an importer
// is one if it still has an earlier value, for example because its deploy has failed.
func (g ExportGuard) Users(ctx context.Context, req request.Request, s request.Stack, exports []crossstack.Export) ([]ExportUser, error) {
	if len(exports) == 0 {
		return nil, nil
	}
	importers, _, err := g.States.Of(s.State().Named(state.OutermostStack(s.Name))).FindImporters(ctx, nil)
	if err != nil {
		return nil, err
	}
	var users []ExportUser
	for _, i := range importers {
		at := slices.IndexFunc(exports, func(e crossstack.Export) bool { return e.Name == i.ExportName })
		if at < 0 {
			continue
		}
		user := ExportUser{Export: exports[at], Stack: runlog.StackRef{Account: s.Account, Region: i.Region, Name: i.Stack}, ID: importerID(req.Stacks, s, i)}
		uses := user.Export.Changing || user.Export.Dropped
		if !uses {
			if uses, err = g.hasEarlierValue(ctx, user.Stack, i.ExportName); err != nil {
				return nil, err
			}
		}
		if uses {
			users = append(users, user)
		}
	}
	return users, nil
}

// hasEarlierValue reports whether an importer may have another value than the export's current one.
func (g ExportGuard) hasEarlierValue(ctx context.Context, importer runlog.StackRef, name string) (bool, error) {
	files, err := g.States.Find(ctx, importer)
	if err != nil {
		return false, err
	}
	current, err := g.currentValue(ctx, files, name)
	if state.IsNotFound(err) {
		return true, nil
	}
	var ws *workingstate.State
	if err == nil {
		ws, err = workingstate.Load(ctx, files)
	}
	if err != nil {
		_, transient := runstore.AsDiagnostics(err)
		return true, transient // A damaged state may have any value.
	}
	return slices.ContainsFunc(ws.ImportedValues(), func(v crossstack.Import) bool { return v.Name == name && v.Digest != current.Digest }), nil
}

// currentValue returns what a stack would get if it imported an export now.
func (g ExportGuard) currentValue(ctx context.Context, importer stackstate.Files, name string) (crossstack.Import, error) {
	export, at, err := importer.LookupExport(ctx, name)
	if err != nil || !secrets.HasMask(export.Value) {
		return crossstack.ImportOf(name, export.Value, ""), err
	}
	producer, err := workingstate.Load(ctx, g.States.Of(at))
	if err != nil {
		return crossstack.Import{}, err
	}
	return crossstack.ImportOf(name, export.Value, secrets.OutputDigest(producer.Masked, name)), nil
}

func (f FactSet) importOf(name string) crossstack.Import {
	return crossstack.ImportOf(name, f.Imports[name], f.NoEcho.Digests[intrinsic.ExportPrefix+name])
}

// ImportedValues returns the values that the template imports from the stacks of the state bucket.
func (f FactSet) ImportedValues() []crossstack.Import {
	var values []crossstack.Import
	for _, i := range f.ImportedFrom {
		values = append(values, f.importOf(i.ExportName))
	}
	return values
}

// Supersedes reports whether the template may no longer import a value.
func (f FactSet) Supersedes(v crossstack.Import) bool {
	_, known := f.Imports[v.Name]
	return !known || v.Digest != f.importOf(v.Name).Digest
}
