package lastresort

import (
	"context"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/scripted"
	"github.com/slipway-cdk/slipway/internal/testsupport/standins/cloudformation"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// lateReader is an SDK provider whose first reads return the value from before an update.
type lateReader struct {
	provider.Provider
	stale, reads int
}

func (r *lateReader) Read(context.Context, provider.Request) (provider.Snapshot, error) {
	r.reads++
	if r.reads <= r.stale {
		return provider.Snapshot{Properties: object{"VisibilityTimeout": 60.0}}, nil
	}
	return provider.Snapshot{Properties: object{"VisibilityTimeout": 30.0}}, nil
}

func TestARevertIsReadBack(t *testing.T) {
	const always = 1000
	for _, c := range []struct {
		name           string
		forward, stops bool
		stale, reads   int
		unrestored     []string
	}{
		{name: "the value is restored", reads: 1},
		{name: "the read is late", stale: 3, reads: 4},
		{name: "the value stays", stale: always, reads: maxStaleReads + 1, unrestored: []string{"VisibilityTimeout"}},
		{name: "the run stops", stops: true, stale: always, reads: 1, unrestored: []string{"VisibilityTimeout"}},
		{name: "the update is not a revert", forward: true, stale: always, reads: 1},
	} {
		t.Run(c.name, func(t *testing.T) {
			service := cloudformation.New(&scripted.Cloud{Live: map[string]scripted.Resource{}})
			stack := service.Add("own", []byte(`{
				"Resources": {"Resource": {
					"Type": "AWS::SQS::Queue", "DeletionPolicy": "Retain", "UpdateReplacePolicy": "Retain", "Properties": {"VisibilityTimeout": 60}
				}},
				"Outputs": {"`+refOutput+`": {"Value": {"Ref": "Resource"}}}
			}`), nil)
			p := Provider{Connect: func(string, string, bool) Service { return service }}
			reader := &lateReader{stale: c.stale}
			id := stack.IDs[logicalID]
			req := provider.Request{
				Type: "AWS::SQS::Queue", PhysicalID: id, Undoing: !c.forward,
				Previous: object{"VisibilityTimeout": 60.0}, Properties: object{"VisibilityTimeout": 30.0},
				OwnStack: &provider.OwnStack{ID: stack.ID, Ref: id, Reader: reader},
			}

			progress, err := p.Update(t.Context(), req)
			req.Stop = c.stops
			for err == nil && !progress.Done {
				progress, err = p.Poll(t.Context(), req, *progress.Handle)
			}
			if err != nil {
				t.Fatal(err)
			}

			var unrestored []string
			if progress.NotInForce != nil {
				unrestored = progress.NotInForce.Properties
			}
			if !slices.Equal(unrestored, c.unrestored) {
				t.Errorf("got the unrestored properties %v, want %v", unrestored, c.unrestored)
			}
			if reader.reads != c.reads {
				t.Errorf("got %d reads, want %d", reader.reads, c.reads)
			}
		})
	}
}
