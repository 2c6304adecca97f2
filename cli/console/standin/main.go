// Command standin serves the console for the browser tests. It uses the --local backend in the working directory. A test writes the run
// log and the bucket directly, so it can instantly fake a one-hour deploy of 5,000 resources. The command prints the current sign-in link
// at startup and after each instruction from standard input.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/slipway-cdk/slipway/cli/console"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/approval"
	"github.com/slipway-cdk/slipway/pkg/engine/freeze"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/mode/local"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/eventlog"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

type instruction struct {
	Header *runlog.Header
	Events []runlog.Event
	// Objects maps keys to the contents to write to the bucket.
	Objects map[string]string
	// Headers are the run summaries to store. A summary's StateETag may name a key in the Objects field. It is then replaced with that
	// object's real ETag.
	Headers []runlog.Header
	// Denied, if set, is a key prefix. All later reads of objects under that prefix fail.
	Denied *string
	// Count makes the command print a number instead of the sign-in link: how many state files were read since the previous Count.
	Count bool
	// Away simulates an outage. If it is true, every call to the store of runs and events fails until the test sends its next instruction.
	Away bool
	// Rollout is the ID of the rollout that RolloutEvents are added to.
	Rollout       string
	RolloutEvents []eventlog.Event
	// Request, if set, is returned by later queries for a rollout's approval request.
	Request *spec.Review
	// Board, if set, is returned by later queries for the board. Until then, the board is read from the store.
	Board *board.Board
	// Records say what stacks run. As in a summary, StateETag may name a key in the Objects field.
	Records []deployed.Record
	// Freezes, if set, are the freezes of the stand-in for a control plane.
	Freezes *freeze.List
	// Direct are the run summaries to store in the log of --direct.
	Direct []runlog.Header
}

type standin struct {
	plane.Plane
	plane.RolloutQueries
	unreachable atomic.Bool
	denied      atomic.Pointer[string]
	stateReads  atomic.Int64
	request     atomic.Pointer[spec.Review]
	board       atomic.Pointer[board.Board]
	// team is nil unless the stand-in acts as a control plane.
	team *team
}

// Capabilities enables only the queries about rollouts. If it enabled the other features of the --local backend, the console would report
// the test's fake runs as abandoned, because no process is running them.
func (s *standin) Capabilities() plane.Capabilities {
	if s.team != nil {
		return plane.Capabilities{Rollouts: inertRollouts{}, RolloutQueries: s, Queries: s.team, Principal: "AROAWEB:ann"}
	}
	return plane.Capabilities{Rollouts: inertRollouts{}, RolloutQueries: s}
}

// inertRollouts refuses the page's actions, because a test's rollouts are only events in the log.
type inertRollouts struct{ plane.Rollouts }

var errInert = errors.New("the stand-in executes no rollouts")

func (inertRollouts) Decide(context.Context, string, spec.Decision) error { return errInert }
func (inertRollouts) Cancel(context.Context, string, string) error        { return errInert }

// team responds to queries about stacks as a control plane does, for a caller whose rules cover the stacks with a prefix.
type team struct {
	plane.Queries
	reader  stackview.Reader
	freezes atomic.Pointer[freeze.List]
}

func newTeam(p plane.Plane, prefix string) *team {
	states := p.States()
	return &team{reader: stackview.Reader{
		States: states, Log: p.Log(), DirectLog: &objects.Store{Objects: states.Objects}, Objects: states.Objects, Plans: p.PlanViews,
		Access: func(stack addrs.StackRef) stackview.Rights {
			return stackview.Rights{Names: strings.HasPrefix(stack.Name, prefix)}
		},
	}}
}

func (t *team) View(ctx context.Context, q stackview.Query) (stackview.Response, error) {
	response, err := t.reader.Read(ctx, q)
	if freezes := t.freezes.Load(); freezes != nil && response.Details != nil {
		response.Details.Freezes = freezes.Notices(q.Stacks[0], time.Now())
	}
	return response, err
}

// Review responds with the request for approval that the test has put into the bucket. It records no decision.
func (t *team) Review(ctx context.Context, runID, _ string, _ approval.Decision) (approval.Request, error) {
	return approval.Read(ctx, t.reader.Objects, runID)
}

func (s *standin) Plans(context.Context, string) (spec.Review, error) {
	return *s.request.Load(), nil
}

func (s *standin) Board(ctx context.Context) (board.Board, error) {
	if b := s.board.Load(); b != nil {
		return *b, nil
	}
	return s.RolloutQueries.Board(ctx)
}

func (s *standin) Log() runlog.Store {
	return intercept.RunLog(func(_ intercept.Call, do func(runlog.Store) error) error {
		if s.unreachable.Load() {
			return errors.New("the network is down")
		}
		return do(s.Plane.Log())
	})
}

func (s *standin) States() *state.Store {
	states := *s.Plane.States()
	states.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if denied := s.denied.Load(); denied != nil && strings.HasPrefix(c.Of, *denied) {
			return errors.New("AccessDenied: the role may not read " + *denied)
		}
		if strings.HasSuffix(c.Of, "/state.json") {
			s.stateReads.Add(1)
		}
		return do(s.Plane.States().Objects)
	})
	return &states
}

// store writes the bucket objects and the run summaries that a test has sent. Each summary replaces any stored one with the same run ID.
func (s *standin) store(ctx context.Context, o instruction) (err error) {
	etags := map[string]string{}
	for key, body := range o.Objects {
		if etags[key], err = s.Plane.States().Objects.Put(ctx, key, []byte(body), objectstore.Condition{}); err != nil {
			return err
		}
	}
	for _, r := range o.Records {
		r.StateETag = cmp.Or(etags[r.StateETag], r.StateETag)
		if err := s.storeRecord(ctx, r); err != nil {
			return err
		}
	}
	if o.Freezes != nil {
		s.team.freezes.Store(o.Freezes)
	}
	for _, h := range o.Direct {
		if _, err := s.team.reader.DirectLog.CreateRun(ctx, h); err != nil {
			return err
		}
	}
	log := s.Plane.Log()
	for _, h := range o.Headers {
		h.StateETag = etags[h.StateETag]
		if _, err = log.CreateRun(ctx, h); errors.Is(err, runlog.ErrExists) {
			stored, _ := log.Header(ctx, h.RunID) // The error is ignored: if this read fails, the update below fails too.
			h.Version = stored.Version
			_, err = log.UpdateHeader(ctx, h)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// storeRecord writes the record of what a stack runs.
func (s *standin) storeRecord(ctx context.Context, r deployed.Record) error {
	body, err := format.Document{Member: "version", Newest: 1}.Encode(r)
	if err != nil {
		return err
	}

	states := s.Plane.States()
	key := deployed.Store{States: stackstate.New(states, s.Plane.Log())}.Key(r.State.StackRef)
	_, err = states.Objects.Put(ctx, key, body, objectstore.Condition{})
	return err
}

func main() {
	allowActions := flag.Bool("allow-actions", false, "enable the page's buttons")
	prefix := flag.String("team", "", "act as a control plane for a caller whose rules cover the stacks with this prefix")
	flag.Parse()
	if err := serve(context.Background(), *allowActions, *prefix); !errors.Is(err, io.EOF) {
		log.Fatal(err)
	}
}

func serve(ctx context.Context, allowActions bool, teamPrefix string) error {
	p, err := local.Open(ctx, local.Options{Dir: ".slipway"})
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s := &standin{Plane: p, RolloutQueries: p.Capabilities().RolloutQueries}
	if teamPrefix != "" {
		s.team = newTeam(p, teamPrefix)
	}
	s.request.Store(&spec.Review{})
	server := console.New(s, console.Options{Address: listener.Addr().String(), Place: "simulated AWS", AllowActions: allowActions})
	go func() { log.Fatal(server.Serve(ctx, listener)) }()
	fmt.Println(server.Link(""))
	for instructions := json.NewDecoder(os.Stdin); ; {
		var o instruction
		if err := instructions.Decode(&o); err != nil {
			return err
		}
		s.unreachable.Store(o.Away)
		s.denied.Store(cmp.Or(o.Denied, s.denied.Load()))
		s.request.Store(cmp.Or(o.Request, s.request.Load()))
		s.board.Store(cmp.Or(o.Board, s.board.Load()))
		if err := (eventlog.Log{Store: p.Log()}).Append(ctx, o.Rollout, o.RolloutEvents...); err != nil {
			return err
		}
		if o.Header != nil {
			o.Headers = append(o.Headers, *o.Header)
		}
		if err := s.store(ctx, o); err != nil {
			return err
		}
		if err := p.Log().Append(ctx, o.Events...); err != nil {
			return err
		}
		if o.Count {
			fmt.Println(s.stateReads.Swap(0))
		} else {
			fmt.Println(server.Link(""))
		}
	}
}
