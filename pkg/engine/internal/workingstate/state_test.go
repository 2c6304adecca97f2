package workingstate

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/internal/testsupport/testwriter"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/stackstate"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestASaveThatLosesARaceKeepsThePendingDeletionsOfTheWinner(t *testing.T) {
	ctx := t.Context()
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	stack := addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "S"}
	files := testwriter.Of(t, stackstate.New(&state.Store{Objects: &memory.Objects{}}, nil).Of(addrs.StateAddress{StackRef: stack}))
	load := func() *State {
		ws, err := Load(ctx, files.Files)
		must(ws, err)
		return ws
	}
	topic := func(id string) *state.Resource {
		return &state.Resource{PhysicalID: id, ResourceType: "AWS::SNS::Topic", Properties: map[string]any{}}
	}
	first := load()
	first.Record.Resources["R"], first.Changed = topic("old"), true
	must(first.Save(ctx, files, time.Time{}, "first", state.Generation{}))

	// The loser reads between the winner's two writes.
	winner := load()
	winner.Sidecar.Cleanup = []state.OldHalf{{LogicalID: "R", Resource: topic("old")}}
	must(files.SaveSidecar(ctx, winner.Sidecar, winner.SidecarETag))
	loser := load()
	winner.Record.Resources["R"] = topic("new")
	must(files.Save(ctx, winner.Record, winner.StateETag))

	loser.Record.Resources["Other"], loser.Changed = topic("other"), true
	if _, err := loser.Save(ctx, files, time.Time{}, "loser", state.Generation{}); !errors.Is(err, state.ErrModified) {
		t.Fatalf("the save returns %v, want ErrModified", err)
	}
	if pending := load().Cleanup; len(pending) != 1 || pending[0].Resource.PhysicalID != "old" {
		t.Errorf("the pending deletions are %+v, want the old topic", pending)
	}
}

// denyingObjects reports the state as missing, as S3 may for a new object, until the read is repeated.
type denyingObjects struct{ objectstore.Store }

func (o denyingObjects) Get(ctx context.Context, key string) (objectstore.Object, error) {
	if strings.HasSuffix(key, "/state.json") && !objectstore.IsExpected(ctx) {
		return objectstore.Object{}, objectstore.ErrNotFound
	}

	return o.Store.Get(ctx, key)
}

func TestANewStateIsFoundAlthoughS3DeniesIt(t *testing.T) {
	ctx, objects := t.Context(), &memory.Objects{}
	at := addrs.StateAddress{StackRef: addrs.StackRef{Account: "111111111111", Region: "eu-west-1", Name: "S"}}
	files := testwriter.Of(t, stackstate.New(&state.Store{Objects: objects}, nil).Of(at))

	first, err := Load(ctx, files.Files)
	if err != nil {
		t.Fatal(err)
	}

	first.Record.Resources["R"] = &state.Resource{PhysicalID: "topic", ResourceType: "AWS::SNS::Topic", Properties: map[string]any{}}
	first.Changed = true
	if _, err := first.Save(ctx, files, time.Now(), "first", state.Generation{}); err != nil {
		t.Fatal(err)
	}

	second, err := Load(ctx, stackstate.New(&state.Store{Objects: denyingObjects{objects}}, nil).Of(at))
	if err != nil {
		t.Fatal(err)
	}

	if second.Record.Resources["R"] == nil {
		t.Error("the stack has lost its resource")
	}
}
