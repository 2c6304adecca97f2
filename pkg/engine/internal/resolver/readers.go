package resolver

import (
	"context"
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/workingstate"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/crossstack"
	"github.com/slipway-cdk/slipway/pkg/state/restore"
)

// Reader is a stack that may use an export or an output of another stack.
type Reader struct {
	// Stack may be a nested stack.
	Stack addrs.StackRef
	// Name is the name of the export, or the crossstack.OutputName of the output as its own stack knows it.
	Name string
	// withRole is true if the reference has a RoleArn.
	withRole bool
}

// Weak reports whether the stack reads the value with Fn::GetStackOutput. Such a reference blocks only the removal of the whole stack.
func (r Reader) Weak() bool { return crossstack.IsWeak(r.Name) }

// Label names the reader in a message about a producer.
func (r Reader) Label(producer addrs.StackRef) string {
	switch {
	case r.Stack.Account != producer.Account:
		return r.Stack.Name + " (" + r.Stack.Account + ", " + r.Stack.Region + ")"
	case partition.Region(r.Stack.Region) != partition.Region(producer.Region):
		return r.Stack.Name + " (" + r.Stack.Region + ")"
	}
	return r.Stack.Name
}

// idAmong returns the ID of the stack that the reader is, or is nested in. It returns "" if that is none of these stacks.
func (r Reader) idAmong(stacks []request.Stack) string {
	for _, s := range stacks {
		samePlace := s.Account == r.Stack.Account && partition.Region(s.Region) == partition.Region(r.Stack.Region)
		if samePlace && (s.Name == r.Stack.Name || s.Name == state.OutermostStack(r.Stack.Name)) {
			return s.ID()
		}
	}
	return ""
}

// OtherAccounts has the crossstack.Forecast.Readers of some outermost stacks.
type OtherAccounts map[addrs.StackRef][]addrs.StackRef

// readers lists the readers of a stack and of its nested stacks. It reads every state of the account, in all regions. Of other accounts it
// reads only the given stacks. unread are the states that may hide a reader.
func (g ExportGuard) readers(ctx context.Context, at addrs.StateAddress, others []addrs.StackRef) (readers []Reader, unread []state.Unread, _ error) {
	found, unread, err := g.States.Of(at).FindReaders(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, r := range found {
		name := r.Name
		if r.Weak {
			name = crossstack.OutputName(crossstack.Output{Stack: r.SourceStack, Region: at.Region, Name: r.Name})
		}
		readers = append(readers, Reader{Stack: addrs.StackRef{Account: at.Account, Region: r.Region, Name: r.Stack}, Name: name})
	}
	for open := slices.Clone(others); len(open) > 0; open = open[1:] {
		ref := open[0]
		ws, err := g.load(ctx, ref)
		if err != nil {
			if _, transient := runstore.AsDiagnostics(err); transient != nil {
				return nil, nil, transient
			}
			unread = append(unread, state.Unread{Stack: ref.Name, Region: ref.Region, Err: err})
			continue
		}
		for _, o := range outputsWithRole(ws) {
			if o.Account == at.Account && o.Region == partition.Region(at.Region) && o.Stack == at.Name {
				o.Account = ""
				readers = append(readers, Reader{Stack: ref, Name: crossstack.OutputName(o), withRole: true})
			}
		}
		for _, id := range slices.Sorted(maps.Keys(ws.Record.Resources)) {
			if resourcetype.IsStack(ws.Record.Resources[id].ResourceType) {
				open = append(open, nested.RefOf(ref, id))
			}
		}
	}
	return readers, unread, nil
}

func (g ExportGuard) load(ctx context.Context, ref addrs.StackRef) (*workingstate.State, error) {
	files, err := g.States.Find(ctx, ref)
	if err != nil {
		return nil, err
	}
	return workingstate.Load(ctx, files)
}

// outputsWithRole returns the outputs that a stack reads with a role. Releases up to 0.5.0 have recorded them only among the values
// from outside.
func outputsWithRole(ws *workingstate.State) (outputs []crossstack.Output) {
	add := func(o crossstack.Output, ok bool) {
		if ok && o.Account != "" && !slices.Contains(outputs, o) {
			outputs = append(outputs, o)
		}
	}
	for _, v := range ws.ImportedValues() {
		add(crossstack.ParseOutput(v.Name))
	}
	for _, key := range slices.Sorted(maps.Keys(restore.OutsideOf(ws.Generation))) {
		add(outputWithRole(key))
	}
	return outputs
}

// ExportUser is a reader of one export or output of a forecast.
type ExportUser struct {
	Reader
	Export crossstack.Export
	// ID is the ID of the reader's outermost stack if that is among the request's stacks.
	ID string
	// Outdated is true if the reader may use a value which the export no longer has after the deploy. That is so if the export may change,
	// and if the reader still has an earlier value, for example because its deploy has failed.
	Outdated bool
}

// Users finds the readers of some exports and outputs of a stack's family. req.Forecast must be that of the family. It reads nothing if
// there are no exports.
func (g ExportGuard) Users(ctx context.Context, req request.Request, s request.Stack, exports []crossstack.Export) ([]ExportUser, error) {
	if len(exports) == 0 {
		return nil, nil
	}
	producer := s.State().Named(state.OutermostStack(s.Name))
	readers, _, err := g.readers(ctx, producer, req.Forecast.Readers)
	if err != nil {
		return nil, err
	}
	var users []ExportUser
	for _, r := range readers {
		at := slices.IndexFunc(exports, func(e crossstack.Export) bool { return e.Name == r.Name })
		if at < 0 {
			continue
		}
		user := ExportUser{Reader: r, Export: exports[at], ID: r.idAmong(req.Stacks), Outdated: exports[at].Changing || exports[at].Dropped}
		if !user.Outdated {
			if user.Outdated, err = g.hasEarlierValue(ctx, producer, r); err != nil {
				return nil, err
			}
		}
		users = append(users, user)
	}
	return users, nil
}
