package objects

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// lastSecond is the latest Unix time that an entry in the list of runs can represent, in the year 2286. An entry's key starts with the time
// from the run's creation until lastSecond, so the newest run sorts first.
const lastSecond = 9_999_999_999

// entryOf returns the name of the empty S3 object that represents a run in the list of runs. The name includes every field that a filter
// can match, so filtering needs no reads.
func entryOf(h runlog.Header) string {
	parts := []string{countdown(h.CreatedAt), h.RunID, h.Root, h.Stack.Account, h.Stack.Region, h.Stack.Name}
	for i, p := range parts {
		parts[i] = escape(p)
	}
	return strings.Join(parts, "~")
}

func countdown(t time.Time) string {
	return fmt.Sprintf("%019d", max(time.Unix(lastSecond, 0).Sub(t), 0))
}

// listed holds the fields that are encoded in the key of a run's entry in the list of runs.
type listed struct {
	countdown   string
	runID, root string
	stack       addrs.StackRef
	key         string
}

func readEntry(prefix, key string) (listed, error) {
	parts := strings.Split(strings.TrimPrefix(key, prefix), "~")
	if len(parts) != 6 {
		return listed{}, fmt.Errorf("object %q is not a valid entry of a run list", key)
	}
	for i := range parts {
		var err error
		if parts[i], err = unescape(parts[i]); err != nil {
			return listed{}, err
		}
	}
	return listed{
		countdown: parts[0], runID: parts[1], root: parts[2], key: key,
		stack: addrs.StackRef{Account: parts[3], Region: parts[4], Name: parts[5]},
	}, nil
}

// brief returns what an entry says about its run.
func (l listed) brief() runlog.Header {
	left, _ := strconv.ParseInt(l.countdown, 10, 64) // An invalid time sorts the run first.
	h := runlog.Header{RunID: l.runID, Root: l.root, Kind: runlog.KindDeployment, Stack: l.stack, CreatedAt: time.Unix(lastSecond, -left).UTC()}
	if l.stack.Name != "" {
		h.Kind = runlog.KindStack
	}
	return h
}

// unreadable returns the header that a listing shows for a run whose run.json is damaged or has a newer format. The run counts as open,
// so that nothing of it is collected.
func (l listed) unreadable(cause error) runlog.Header {
	h := l.brief()
	h.Status = runlog.StatusOpen
	h.Failure = &runlog.Failure{Code: "run_unreadable", Summary: "the run can't be read", Detail: cause.Error()}
	return h
}

func (l listed) matches(f runlog.Filter) bool {
	if !f.Since.IsZero() && l.countdown > countdown(f.Since) || !f.Before.IsZero() && l.countdown <= countdown(f.Before) {
		return false
	}
	is := func(want, got string) bool { return want == "" || want == got }
	return is(f.Root, l.root) && is(f.Stack.Account, l.stack.Account) && is(f.Stack.Region, l.stack.Region) && is(f.Stack.Name, l.stack.Name)
}

// putListEntries adds a run that is about to be created to the list of all runs. Unless the run is already closed, it also adds it to the
// list of open runs. Each entry is an empty S3 object.
func (s *Store) putListEntries(ctx context.Context, h runlog.Header) error {
	entry := entryOf(h)
	group, ctx := errgroup.WithContext(ctx)
	for _, prefix := range []string{listPrefix, openPrefix} {
		if prefix == openPrefix && h.Status == runlog.StatusClosed {
			continue
		}
		group.Go(func() error {
			_, err := s.Objects.Put(ctx, prefix+entry, nil, objectstore.Condition{})
			return err
		})
	}
	return group.Wait()
}

// unlistOpen removes a closed run from the list of open runs. If the removal fails or the process dies first, the next listing removes the
// entry.
func (s *Store) unlistOpen(ctx context.Context, h runlog.Header) {
	_ = s.Objects.Delete(context.WithoutCancel(ctx), openPrefix+entryOf(h), objectstore.Condition{})
}

const (
	// listPage is the number of keys that S3 returns for one request.
	listPage = 1000
	// pastRoot is how many older entries a listing of a deployment's runs examines after that of the deployment itself. Its other runs are
	// newer, unless a process with a slower clock has created them during a recovery.
	pastRoot = 250
	// readsAtOnce is how many headers, operations or events one call reads at once.
	readsAtOnce = 64
)

// ListRuns implements runlog.Store. It reads the list from the newest run on, at one request for a thousand entries, until it has reached
// the filter's limit or passed its root. It reads only the headers of the runs that match the filter.
func (s *Store) ListRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	out, err := s.listRuns(ctx, f)
	if err != nil {
		return nil, fmt.Errorf("listing runs: %w", err)
	}
	return out, nil
}

func (s *Store) listRuns(ctx context.Context, f runlog.Filter) ([]runlog.Header, error) {
	list := &listing{objects: s.Objects, filter: f}
	var out []runlog.Header
	counted := 0
	full := func() bool { return f.Limit > 0 && counted == f.Limit }

	// An entry may have no run, as when a lifecycle rule has expired it. Each further round therefore reads more than is missing.
	for spare := 0; !full(); spare = readsAtOnce {
		wanted := 0
		if f.Limit > 0 {
			wanted = f.Limit - counted + spare
		}
		entries, err := list.take(ctx, wanted)
		if err != nil {
			return nil, err
		}
		if len(entries) == 0 {
			break
		}

		found, err := s.headers(ctx, entries, f)
		if err != nil {
			return nil, err
		}
		for _, h := range found {
			if full() {
				break
			}
			out = append(out, h)
			if f.Counts(h.RunID, h.Root) {
				counted++
			}
		}
	}

	// Break ties in the creation time by run ID. Then remove duplicates, because a rejected CreateRun may have left a second list entry for a
	// run.
	slices.SortStableFunc(out, func(a, b runlog.Header) int {
		return cmp.Or(b.CreatedAt.Compare(a.CreatedAt), strings.Compare(b.RunID, a.RunID))
	})
	return slices.CompactFunc(out, func(a, b runlog.Header) bool { return a.RunID == b.RunID }), nil
}

// listing reads the entries that match a filter, newest first, and requests each page only when it is needed.
type listing struct {
	objects objectstore.Store
	filter  runlog.Filter

	// matching has the entries that have been read and not yet taken, and after is the last key that has been read.
	matching []listed
	after    string
	// sinceRoot counts the entries from that of the filter's root on.
	sinceRoot int
	ended     bool
}

// take returns the next entries, until n of them count towards the filter's limit. If n is not positive, it returns all that are left.
func (l *listing) take(ctx context.Context, n int) (taken []listed, _ error) {
	for counted := 0; n <= 0 || counted < n; {
		switch {
		case len(l.matching) > 0:
			next := l.matching[0]
			l.matching = l.matching[1:]
			taken = append(taken, next)
			if l.filter.Counts(next.runID, next.root) {
				counted++
			}
		case l.ended:
			return taken, nil
		default:
			if err := l.readPage(ctx); err != nil {
				return nil, err
			}
		}
	}
	return taken, nil
}

func (l *listing) readPage(ctx context.Context) error {
	f := l.filter
	prefix := listPrefix
	if f.Open {
		prefix = openPrefix
	}

	bounds := objectstore.Bounds{After: l.after}
	if f.Limit > 0 || (f.Root != "" && !f.Open) {
		bounds.Limit = listPage
	}
	infos, err := l.objects.List(ctx, prefix, bounds)
	if err != nil {
		return err
	}

	for _, info := range infos {
		entry, err := readEntry(prefix, info.Key)
		if err != nil {
			return err
		}
		if entry.matches(f) {
			l.matching = append(l.matching, entry)
		}
		if l.sinceRoot > 0 || entry.runID == f.Root {
			l.sinceRoot++
		}
		l.after = info.Key
	}
	l.ended = bounds.Limit == 0 || len(infos) < listPage || l.sinceRoot > pastRoot
	return nil
}

// headers reads the headers of runs, and omits those that don't exist or don't match the filter.
func (s *Store) headers(ctx context.Context, entries []listed, f runlog.Filter) ([]runlog.Header, error) {
	found := make([]runlog.Header, len(entries))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(readsAtOnce)
	for i, l := range entries {
		if !f.Counts(l.runID, l.root) {
			found[i] = l.brief()
			continue
		}
		group.Go(func() error {
			doc, _, err := s.read(ctx, l.runID)
			switch {
			case errors.Is(err, runlog.ErrNotFound):
				return nil
			case format.IsRefused(err):
				doc.Header = l.unreadable(err)
			case err != nil:
				return fmt.Errorf("reading run %s: %w", l.runID, err)
			case f.Open && doc.Header.Status == runlog.StatusClosed:
				// The run has ended, but the process that closed it did not remove it from the list of open runs. Remove it now.
				return s.Objects.Delete(ctx, l.key, objectstore.Condition{})
			case !f.Open && doc.Header.Status == runlog.StatusNew:
				// The process that created the run may have died before adding it to the list of open runs. Add it now, because recovery finds runs
				// through that list.
				_, _ = s.Objects.Put(ctx, openPrefix+strings.TrimPrefix(l.key, listPrefix), nil, objectstore.Condition{})
			}
			found[i] = doc.Header
			return nil
		})
	}
	if err := group.Wait(); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(found, func(h runlog.Header) bool { return h.RunID == "" }), nil
}
