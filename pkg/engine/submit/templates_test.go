package submit

import (
	"errors"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

func TestATemplateIsSentOnlyIfTheBucketIsNotKnownToHaveIt(t *testing.T) {
	broken := errors.New("the connection broke")
	for _, together := range []bool{false, true} {
		d := desk()
		d.Engine.Together = together
		objects := d.Engine.Objects
		var req request.Request
		for _, step := range []struct {
			name                  string
			deleted               bool
			readsFail, writesFail bool
			puts                  int32
		}{
			{name: "a write fails", writesFail: true, puts: 2},
			{name: "both are new", puts: 2},
			{name: "both are stored"},
			{name: "one was deleted", deleted: true, puts: 1},
			{name: "they can't be read", readsFail: true, puts: 2},
		} {
			if step.deleted {
				if err := objects.Delete(t.Context(), req.Stacks[0].TemplateKey, objectstore.Condition{}); err != nil {
					t.Fatal(err)
				}
			}
			var puts atomic.Int32
			d.Engine.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
				fails := step.readsFail
				if c.Name == "put" {
					puts.Add(1)
					fails = step.writesFail
				}
				if fails {
					return broken
				}
				return do(objects)
			})
			var err error
			req, err = d.Prepare(t.Context(), nil, twoStacks(), run.Submission{Command: runlog.CommandDeploy})
			if errors.Is(err, broken) != step.writesFail || puts.Load() != step.puts {
				t.Errorf("%s, together %t: %d writes, %v; want %d", step.name, together, puts.Load(), err, step.puts)
			}
		}
	}
}

func TestTheRolloutFunctionReadsNoTemplate(t *testing.T) {
	d := desk()
	d.Engine.Plane = "arn:aws:states:eu-west-1:111111111111:stateMachine:slipway-run"
	objects := d.Engine.Objects
	d.Engine.Objects = intercept.Objects(func(c intercept.Call, do func(objectstore.Store) error) error {
		if c.Name != "put" {
			t.Errorf("its role does not allow %s %s", c.Name, c.Of)
		}
		return do(objects)
	})
	if _, err := d.Prepare(t.Context(), nil, twoStacks(), run.Submission{Command: runlog.CommandDeploy}); err != nil {
		t.Fatal(err)
	}
}
