package state

import (
	"context"

	"github.com/slipway-cdk/slipway/internal/lazy"
)

// ExportOwners names the stacks that export these names, in the region of self and its account. It goes by the index of
// indexRegion, and believes the records: a name that the index does not have is free.
func (s *Store) ExportOwners(ctx context.Context, indexRegion string, names []string, self Ref, account string) (map[string]Ref, error) {
	self.Region = Region(self.Region)
	x, _, err := s.LoadExports(ctx, indexRegion)
	if err != nil {
		return nil, err
	}
	owners := map[string]Ref{}
	for _, name := range names {
		e, ok := x.Exports[name]
		owner := Ref{Stack: e.ProducerStack, Region: Region(e.ProducerRegion)}
		if !ok || owner == self || owner.Region != self.Region {
			continue
		}
		rec, _, _, err := s.LoadLenient(ctx, owner.Stack, owner.Region)
		if err != nil {
			continue // it is gone, or can't be read: no reason to keep another stack from its work
		}
		if _, exported := rec.Exports()[name]; !exported || rec.ExportNames == nil && plainName().MatchString(name) {
			// A record that does not tell exports from outputs may have an output of that name.
			continue
		}
		if of := rec.account(); of == "" || account == "" || of == account {
			owners[name] = owner
		}
	}
	return owners, nil
}

// plainName is what outputs can be called.
var plainName = lazy.Regexp(`^[A-Za-z0-9]+$`)

var arnAccount = lazy.Regexp(`^arn:[a-z0-9-]+:[a-z0-9-]+:[a-z0-9-]*:([0-9]{12}):`)

// account is that of the stack's resources, as an ARN of one of them tells; "" where none does.
func (r *Record) account() string {
	for _, res := range r.Resources {
		for _, v := range append([]any{res.PhysicalID}, res.Attributes["Arn"]) {
			text, _ := v.(string)
			if m := arnAccount().FindStringSubmatch(text); m != nil {
				return m[1]
			}
		}
	}
	return ""
}
