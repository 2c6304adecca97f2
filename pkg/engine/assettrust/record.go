package assettrust

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

const (
	// maxSessions limits the entries that the sessions of one role have for one content. A pipeline has another session for each job.
	maxSessions = 20
	// updateAttempts allows for the teams that publish one of the CDK's handlers at the same time.
	updateAttempts = 30
	// uploadTime is longer than any upload of a control plane, whose publisher has a timeout of 15 minutes.
	uploadTime = time.Hour
)

// Place is the destination of an asset. Its Store is a bucket, or "account/region/repository".
type Place struct{ Store, Name string }

// File returns the place of an object.
func File(bucket, key string) Place { return Place{Store: bucket, Name: key} }

// Image returns the place of an image.
func Image(account, region, repository, tag string) Place {
	return Place{Store: account + "/" + region + "/" + repository, Name: tag}
}

// id is the same for all spellings that may reach one object. Two objects can safely share a record, because entries match by digest.
func (p Place) id() string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(strings.ToLower(p.Store)+"\n"+path.Clean("/"+p.Name))))
}

// DigestOf reads content, and returns its digest as "sha256:…". That is also the form of an image's digest.
func DigestOf(content io.Reader) (string, error) {
	sum := sha256.New()
	_, err := io.Copy(sum, content)
	return fmt.Sprintf("sha256:%x", sum.Sum(nil)), err
}

// Entry says that a caller has sent some content for a place.
type Entry struct {
	// Publisher is the caller's aws:userid, or "inbox/NAME".
	Publisher string `json:"publisher"`
	// Digest is that of the object, or of the image's manifest.
	Digest string `json:"digest"`
	// Source is the digest of the files of a zip archive, and otherwise the same as Digest. It stays the same if a later release
	// compresses those files differently.
	Source string `json:"source"`
}

// Record lists the callers who have sent content for one place.
type Record struct {
	// Store and Name are those of the place, for an administrator who reads the file.
	Store   string  `json:"store"`
	Name    string  `json:"name"`
	Entries []Entry `json:"entries"`
	// LastUpload is when the latest upload began.
	LastUpload time.Time `json:"lastUpload"`

	etag string
}

var documents = format.Document{Member: "version", Newest: 1}

// Digests returns the distinct digests of the entries.
func (r Record) Digests() (digests []string) {
	for _, e := range r.Entries {
		if !slices.Contains(digests, e.Digest) {
			digests = append(digests, e.Digest)
		}
	}
	return digests
}

// Publishers returns the callers who have sent a content or its source, the earliest first.
func (r Record) Publishers(digest string) (publishers []string) {
	sources := map[string]bool{digest: true}
	for _, e := range r.Entries {
		sources[e.Source] = sources[e.Source] || e.Digest == digest
	}
	for _, e := range r.Entries {
		if sources[e.Source] && !slices.Contains(publishers, e.Publisher) {
			publishers = append(publishers, e.Publisher)
		}
	}
	return publishers
}

// MadeFrom reports whether a content is what a source yields.
func (r Record) MadeFrom(digest, source string) bool {
	return slices.ContainsFunc(r.Entries, func(e Entry) bool { return e.Digest == digest && (e.Source == source || e.Digest == source) })
}

// add adds an entry, unless the record has it. If the caller's role has too many sessions there, the second one makes room. The first
// stays, because it may be the one that has uploaded the content.
func (r *Record) add(entry Entry) {
	if slices.Contains(r.Entries, entry) {
		return
	}
	role, _, _ := strings.Cut(entry.Publisher, ":")
	var sessions []int
	for i, e := range r.Entries {
		if e.Digest == entry.Digest && strings.HasPrefix(e.Publisher, role+":") {
			sessions = append(sessions, i)
		}
	}
	if len(sessions) >= maxSessions {
		r.Entries = slices.Delete(r.Entries, sessions[1], sessions[1]+1)
	}
	r.Entries = append(r.Entries, entry)
}

// Records reads and writes the records in a state bucket. Its methods are idempotent.
type Records struct {
	Objects objectstore.Store
	Clock   clock.Clock
}

// Read returns the record of a place. It has no entries if none is stored.
func (s Records) Read(ctx context.Context, at Place) (Record, error) {
	r := Record{Store: at.Store, Name: at.Name}
	key := layout.AssetRecord.Key(at.id())
	object, err := s.Objects.Get(ctx, key)
	if errors.Is(err, objectstore.ErrNotFound) {
		return r, nil
	}
	if err == nil {
		err = documents.Decode(key, object.Body, &r)
	}
	if err != nil {
		return Record{}, fmt.Errorf("reading the publishers of asset %s: %w", at.Name, err)
	}
	r.etag = object.ETag
	return r, nil
}

// Announce adds the entry of an upload. The upload must not begin before it has returned.
func (s Records) Announce(ctx context.Context, at Place, entry Entry) error {
	return s.update(ctx, at, func(r *Record) bool {
		r.add(entry)
		r.LastUpload = s.Clock.Now().UTC()
		return true
	})
}

// Join adds a caller who has sent the source of the stored content. It adds nobody to content that has no entry, because the stacks of
// other callers accept such content, and would then refuse it.
func (s Records) Join(ctx context.Context, at Place, entry Entry) error {
	return s.update(ctx, at, func(r *Record) bool {
		if slices.Contains(r.Entries, entry) || !r.MadeFrom(entry.Digest, entry.Source) {
			return false
		}
		r.add(entry)
		return true
	})
}

func (s Records) update(ctx context.Context, at Place, change func(*Record) bool) error {
	shared := objectstore.Shared{Store: s.Objects, Key: layout.AssetRecord.Key(at.id()), Clock: s.Clock, Attempts: updateAttempts}
	return shared.Update(ctx, func() ([]byte, string, error) {
		r, err := s.Read(ctx, at)
		if err != nil || !change(&r) {
			return nil, "", err
		}
		body, err := documents.Encode(r)
		return body, r.etag, err
	})
}

func acceptanceKey(at Place, stack, digest string) string {
	return layout.AssetAcceptance.Key(at.id(), fmt.Sprintf("%x", sha256.Sum256([]byte(stack+"\n"+digest))))
}

// Accept notes that a stack has accepted a content. Each note is an object of its own, so that the stacks that share an asset don't
// compete for its record.
func (s Records) Accept(ctx context.Context, at Place, stack, digest string) error {
	_, err := s.Objects.Put(ctx, acceptanceKey(at, stack, digest), nil, objectstore.Condition{IfNoneMatch: true})
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) {
		return fmt.Errorf("noting that stack %s uses asset %s: %w", stack, at.Name, err)
	}
	return nil
}

// Accepted reports whether Accept has been called with the same arguments.
func (s Records) Accepted(ctx context.Context, at Place, stack, digest string) (bool, error) {
	_, err := s.Objects.Get(ctx, acceptanceKey(at, stack, digest))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return false, fmt.Errorf("checking whether stack %s uses asset %s: %w", stack, at.Name, err)
	}
	return err == nil, nil
}

// Remove deletes the record of an asset that has been deleted. seen must have been read before that deletion. The record stays if an
// upload may have followed the deletion, because content without an entry is accepted by every stack.
func (s Records) Remove(ctx context.Context, at Place, seen Record) error {
	if seen.etag == "" || s.Clock.Now().Sub(seen.LastUpload) < uploadTime {
		return nil
	}
	notes, err := s.Objects.List(ctx, layout.AssetAcceptance.Prefix(at.id()), objectstore.Bounds{})
	for _, note := range notes {
		if err == nil {
			err = s.Objects.Delete(ctx, note.Key, objectstore.Condition{})
		}
	}
	if err == nil {
		err = s.Objects.Delete(ctx, layout.AssetRecord.Key(at.id()), objectstore.Condition{IfMatch: seen.etag})
	}
	if err != nil && !errors.Is(err, objectstore.ErrPrecondition) && !errors.Is(err, objectstore.ErrNotFound) {
		return fmt.Errorf("deleting the record of asset %s: %w", at.Name, err)
	}
	return nil
}
