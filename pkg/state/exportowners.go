package state

import (
	"context"
	"fmt"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// ExportOwnersIn finds out which stacks, other than self, already export the given names. It considers only stacks that scope includes.
//
// It looks the names up in the exports index of self.Region, and a name that is not in that index counts as unused. The index holds only
// one stack per name. If scope excludes that stack, another may export the name too, so ExportOwnersIn then searches the state files.
func (s *Store) ExportOwnersIn(ctx context.Context, scope Scope, names []string, self Ref) (map[string]Ref, error) {
	self.Region = partition.Region(self.Region)
	x, err := s.storedExports(ctx, self.Region)
	if err != nil {
		return nil, err
	}
	var candidates []scanned
	search := x == nil
	for i := 0; i < len(names) && !search; i++ {
		e, ok := x.Exports[names[i]]
		ref := Ref{Stack: e.ProducerStack, Region: partition.Region(e.ProducerRegion)}
		if !ok || slices.ContainsFunc(candidates, func(c scanned) bool { return c.ref == ref }) {
			continue
		}
		if ok, err = scope.includes(ctx, ref); err != nil {
			return nil, err
		}
		search = !ok
		if ok && ref != self {
			rec, _, _, _ := s.LoadLenient(ctx, ref.Stack, ref.Region) // a stack whose state is missing or unreadable does not count as owning the export
			candidates = append(candidates, scanned{ref: ref, rec: rec})
		}
	}
	if search {
		if candidates, err = s.scan(ctx, scope, self); err != nil {
			return nil, fmt.Errorf("searching the exports of %s: %w", self.Region, err)
		}
	}
	owners := map[string]Ref{}
	for _, c := range candidates {
		exported := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return c.rec == nil || !c.rec.surelyExports(name) })
		if search && len(exported) > 0 {
			if ok, err := scope.matches(ctx, c.ref); err != nil {
				return nil, err
			} else if !ok {
				continue
			}
		}
		for _, name := range exported {
			owners[name] = c.ref
		}
	}
	return owners, nil
}

// surelyExports reports whether a stack definitely exports a name. Some state files list outputs and exports together, without saying which
// is which. Output names have only letters and digits, so in such a file "Net:VpcId" is certainly an export, but "VpcId" may be either.
func (r *Record) surelyExports(name string) bool {
	_, exported := r.Exports()[name]
	return exported && (r.ExportNames != nil || !plainName().MatchString(name))
}

// plainName matches valid output names.
var plainName = lazy.Regexp(`^[A-Za-z0-9]+$`)
