package workingstate

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/internal/model/stackstate"
)

// Blank is the ledger of a stack whose record is damaged: a save replaces that record.
func Blank(ctx context.Context, files stackstate.Files) (*State, error) {
	etag, err := files.ETag(ctx)
	if err != nil {
		return nil, err
	}
	l := &State{Record: CopyRecord(nil, files.StackRef), StateETag: etag, Masked: map[string]string{}}
	if err := l.loadSidecar(ctx, files); err != nil {
		return nil, err
	}
	l.Cleanup = l.Sidecar.Cleanup
	l.Inherit(files.Account)
	return l, nil
}

// Rename gives a recorded resource a logical ID that is free. What depends on it, and the digests of its secrets, follow.
func (l *State) Rename(from, to string) {
	digests := map[string]string{}
	for key, digest := range l.Masked {
		if path, of := strings.CutPrefix(key, from+"."); of {
			digests[path] = renamed(path, digest, from)
		}
	}
	l.Record.Resources[to] = l.Record.Resources[from]
	l.Mask(to, digests)
	l.takeOut(from, to)
}

// Forget takes a resource out of the record. It stays in AWS, so its generated name is taken.
func (l *State) Forget(id string) { l.takeOut(id) }

// takeOut removes a logical ID. What has depended on it depends on others instead.
func (l *State) takeOut(id string, instead ...string) {
	delete(l.Record.Resources, id)
	l.Mask(id, nil)
	for other, r := range l.Record.Resources {
		if at := slices.Index(r.Dependencies, id); at >= 0 {
			same := *r
			same.Dependencies = slices.Concat(r.Dependencies[:at], instead, r.Dependencies[at+1:])
			slices.Sort(same.Dependencies)
			l.Record.Resources[other] = &same
		}
	}
	if l.Record.StackInstanceID == "" && !slices.Contains(l.Sidecar.Retained, id) {
		l.Sidecar.Retained = append(slices.Clone(l.Sidecar.Retained), id)
		slices.Sort(l.Sidecar.Retained)
	}
	l.Changed = true
}

// madeFor separates the digest of a property from the logical ID that went into it, where the resource has another one by now.
const madeFor = " for "

// renamed is a digest after its resource was renamed. It can't be made anew without the template. That of an attribute is only
// ever a part of others.
func renamed(path, digest, from string) string {
	if digest == "" || strings.HasPrefix(path, "@") || strings.Contains(digest, madeFor) {
		return digest
	}
	return digest + madeFor + from
}

// DigestOf takes apart what Masked has for a property of a resource: the digest, and the logical ID that it was made for.
func DigestOf(id, masked string) (digest, of string) {
	digest, of, _ = strings.Cut(masked, madeFor)
	return digest, cmp.Or(of, id)
}
