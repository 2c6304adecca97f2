package stackgroup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// Group describes one group of stacks in the Index file.
type Group struct {
	Name    string `json:"name"`
	Preview bool   `json:"preview,omitempty"`
	// Context is a digest of the CDK context values that were passed on the command line when the group was last deployed.
	Context string `json:"context,omitempty"`
	// Deployed is when the group was last deployed. It is set only for a preview (a group that expires).
	Deployed time.Time `json:"deployed,omitzero"`
	// Expires is the time after which the group may be destroyed. It is set only for a preview (a temporary group of stacks).
	Expires time.Time `json:"expires,omitzero"`
	// Plane names the control plane that deployed this temporary group of stacks, and that will destroy the group when it expires. It is
	// empty if the group was deployed with --local or --direct.
	Plane   string  `json:"plane,omitempty"`
	Cleanup Cleanup `json:"cleanup,omitzero"`
	Stacks  []Entry `json:"stacks"`
}

// Entry describes one stack in the index, which is the file that lists all groups of stacks.
type Entry struct {
	addrs.StackRef
	// DependsOn lists the stacks that this stack depends on in the CDK app (copied from Part.DependsOn). It determines the order in which
	// stacks are destroyed when the app is not available.
	DependsOn []string `json:"dependsOn,omitempty"`
	// Role is the IAM role that the control plane chose for this stack when it accepted the deploy. It is set only in a preview (a group
	// that expires). It has no external ID, unless release 0.4.0 has stored it: that comes from the admission policy when the role is used.
	Role *acting.Role `json:"role,omitempty"`
}

// Cleanup is a control plane's progress in destroying a preview (a temporary group of stacks) that expires. Each deploy resets it.
type Cleanup struct {
	Announced bool `json:"announced,omitempty"`
	// RunID is the ID of the latest run that was requested to destroy this expired group of stacks.
	RunID string `json:"runId,omitempty"`
	// Started is when the latest destroy run was requested.
	Started time.Time `json:"started,omitzero"`
	// Attempts counts the runs that have been requested so far to destroy this expired group of stacks.
	Attempts int `json:"attempts,omitempty"`
}

// Expired reports whether the group is a preview that has expired.
func (g Group) Expired(now time.Time) bool {
	return g.Preview && !g.Expires.IsZero() && !now.Before(g.Expires)
}

// Groups holds all groups in the Index file, keyed by group name.
type Groups map[string]Group

// Sorted returns the groups in the order of their names.
func (all Groups) Sorted() []Group {
	return slices.SortedFunc(maps.Values(all), func(a, b Group) int { return cmp.Compare(a.Name, b.Name) })
}

// Admits checks whether stacks may be deployed to the group that spec names. It returns an error diagnostic if the deploy would turn a
// permanent group into a preview (a group that expires) or vice versa, or would exceed the limit on previews. limit may be nil.
func (all Groups) Admits(spec Spec, limit *Limit) diag.Diagnostics {
	g, exists := all[spec.Name]
	if exists && g.Preview != spec.Preview {
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "group_name_taken", Summary: "the name " + spec.Name + " is taken by " + Title(g.Name, g.Preview),
			Detail: "a group can't become a preview, and a preview can't become permanent", Next: "Choose another name.",
		}}
	}
	if limit == nil || limit.counts(g) {
		return nil
	}
	count := 0
	for _, other := range all {
		if limit.counts(other) {
			count++
		}
	}
	if count < limit.Max {
		return nil
	}
	return diag.Diagnostics{{
		Severity: diag.Error, Code: codes.NotAdmitted, Summary: "the admission rule allows no further preview",
		Detail: fmt.Sprintf("its limit is %d, and it has %d", limit.Max, count),
	}}.WithNext("Wait until a preview expires or its owner removes it. ", diag.Slipway("gc").Flags("--previews"), " lists them.")
}

// Joining describes the deploy of one stack to a group.
type Joining struct {
	Spec    Spec
	Stack   Entry
	Context string
	Plane   string
	Now     time.Time
}

// Join adds a stack to its group. It removes the stack from every other group, except previews (groups that expire). If the stack's own
// group is a preview, Join also extends its expiry, but never shortens it.
func (all Groups) Join(j Joining) {
	for name, other := range all {
		if name != j.Spec.Name && !other.Preview {
			all.Remove(name, j.Stack.StackRef)
		}
	}
	if j.Spec.Name == "" {
		return
	}
	g := all[j.Spec.Name]
	g.Name = j.Spec.Name
	g.Preview = j.Spec.Preview
	g.Context = j.Context
	if g.Preview {
		g.Plane = cmp.Or(j.Plane, g.Plane)
		g.Cleanup = Cleanup{}
		g.Deployed = j.Now.UTC()
		if end := g.Deployed.Add(j.Spec.Life()); end.After(g.Expires) {
			g.Expires = end
		}
	}
	at, found := slices.BinarySearchFunc(g.Stacks, j.Stack, func(a, b Entry) int { return Compare(a.StackRef, b.StackRef) })
	if !found {
		g.Stacks = slices.Insert(g.Stacks, at, Entry{StackRef: j.Stack.StackRef})
	}
	g.Stacks[at].DependsOn = j.Stack.DependsOn
	if g.Preview && j.Plane != "" {
		g.Stacks[at].Role = nil
		if role := j.Stack.Role; role != nil {
			g.Stacks[at].Role = &acting.Role{ARN: role.ARN}
		}
	}
	all[g.Name] = g
}

// JoinLike adds a stack to a group with the role of one of its members, and leaves the group's expiry as it is.
func (all Groups) JoinLike(name string, stack, member addrs.StackRef) {
	g := all[name]
	joining := Entry{StackRef: stack}
	if i := slices.IndexFunc(g.Stacks, func(e Entry) bool { return e.StackRef == member }); i >= 0 {
		joining.Role = g.Stacks[i].Role
	}
	if at, found := slices.BinarySearchFunc(g.Stacks, stack, func(e Entry, ref addrs.StackRef) int { return Compare(e.StackRef, ref) }); !found {
		g.Stacks = slices.Insert(g.Stacks, at, joining)
	}
	all[name] = g
}

// Remove takes a stack out of a group. Removing the last stack deletes the group.
func (all Groups) Remove(name string, stack addrs.StackRef) {
	g := all[name]
	g.Stacks = slices.DeleteFunc(g.Stacks, func(e Entry) bool { return e.StackRef == stack })
	all[name] = g
	if len(g.Stacks) == 0 {
		delete(all, name)
	}
}

// Index is the file that lists all groups of stacks, including previews (groups that expire). Because it is a single file, concurrent
// deploys can't exceed the limit on the number of previews, and the periodic search for expired previews needs only one read.
type Index struct {
	Objects objectstore.Store
	States  stackstate.Bucket
}

type indexFile struct {
	Groups Groups `json:"groups"`
}

var indexFormat = format.Document{Member: "version", Newest: 1}

// maxAttempts limits how many times a conditional write is attempted. Each failure means that another run's write has succeeded.
const maxAttempts = 100

func (x Index) key() string { return layout.Groups.Key(x.States.Prefix()) }

// Read returns all groups. The result is not nil.
func (x Index) Read(ctx context.Context) (Groups, error) {
	all, _, err := x.load(ctx)
	return all, err
}

func (x Index) load(ctx context.Context) (all Groups, etag string, err error) {
	var file indexFile
	stored, err := x.Objects.Get(ctx, x.key())
	if errors.Is(err, objectstore.ErrNotFound) {
		return Groups{}, "", nil
	}
	if err == nil {
		err = indexFormat.Decode(x.key(), stored.Body, &file)
	}
	return collections.Merge(file.Groups), stored.ETag, x.explain(err)
}

// Update applies a change to the index with a conditional write, and skips the write if nothing changed. After a conflict, it runs the
// callback again.
func (x Index) Update(ctx context.Context, change func(Groups) error) error {
	var refused error
	err := objectstore.Shared{Store: x.Objects, Key: x.key(), Clock: x.States.Clock(), Attempts: maxAttempts}.Update(ctx, func() (body []byte, etag string, _ error) {
		body, etag, refused = x.changed(ctx, change)
		return body, etag, refused
	})
	return cmp.Or(refused, x.explain(err))
}

// changed reads the index and returns its body after a change, or nil if that is the same.
func (x Index) changed(ctx context.Context, change func(Groups) error) (body []byte, etag string, err error) {
	all, etag, err := x.load(ctx)
	if err != nil {
		return nil, "", err
	}
	before, err := indexFormat.Encode(indexFile{all})
	if err != nil {
		return nil, "", err
	}
	if err := change(all); err != nil {
		return nil, "", err
	}
	after, err := indexFormat.Encode(indexFile{all})
	if err != nil || bytes.Equal(before, after) {
		return nil, "", err
	}
	return after, etag, nil
}

func (x Index) explain(err error) error {
	switch {
	case err == nil:
		return nil
	case awscall.Code(err) == "AccessDenied":
		return diag.Diagnostics{{
			Severity: diag.Error, Code: "access_denied", Summary: "access to the index of groups is denied", Detail: err.Error(),
			Next: "Allow s3:GetObject and s3:PutObject on " + x.key() + " in the state bucket.",
		}}
	}
	return fmt.Errorf("accessing the index of groups: %w", err)
}
