package sim

import (
	"context"
	"fmt"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/pkg/engine/wiring"
	"github.com/slipway-cdk/slipway/pkg/lib/asl"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/behind"
	"github.com/slipway-cdk/slipway/pkg/store/runlog/objects"
)

// enableWriteBehind makes a process write its run log in the background, as --direct does.
func (pl *executionHost) enableWriteBehind() {
	pl.writer = pl.w.process(pl.p.name + " writes")
	pl.writer.machine = pl
	pl.writer.writesBehind = true
	pl.adopt(pl.writer)
	pl.writeBehind = behind.New(functionroles.Guard{Errorf: pl.w.denied}.Objects(pl.w.objectsOf(pl.writer)), pl.writer, wiring.WriteKind)
	pl.writeBehind.Lost = pl.loseRun
	pl.log = &objects.Store{Objects: pl.writeBehind, Behind: pl.writeBehind, Clock: pl.writer, Mark: pl.w.writeIDGenerator(pl.writer, pl.p.name)}
}

// writeIDGenerator returns a function that generates deterministic IDs for writes to the run log. Each call of that function blocks until
// the simulation's scheduler resumes it. The run log combines concurrent operations into one write, and this pause lets the scheduler
// decide which operations are combined.
func (w *world) writeIDGenerator(p *process, who string) func(of string) string {
	made := map[string]int{}
	return func(of string) string {
		w.s.parkAny(&gate{p: p, method: "log.mark", detail: of, orderingOnly: true})
		w.s.mu.Lock()
		defer w.s.mu.Unlock()
		made[of]++
		return fmt.Sprintf("%016x", hashed(w.seed, who, of, number(made[of])))
	}
}

// wakeParent is called when the execution x has ended. If x deployed one stack of a larger deployment, wakeParent wakes that deployment's
// execution, as --local and --direct do.
func (pl *executionHost) wakeParent(x asl.Execution) {
	if x.Machine != runMachine {
		return
	}
	h, err := pl.w.log.Header(context.Background(), runOf(x))
	if err != nil || h.Parent == "" {
		return
	}
	if parent, err := pl.w.log.Header(context.Background(), h.Parent); err == nil {
		pl.executor.Wake(runExecutions + parent.Execution)
	}
}

// inBackground starts background work in a --direct process. The state machine continues without waiting for that work.
func (pl *executionHost) inBackground(p *process, do func()) {
	pl.writeBehind.Do(func() {
		p.run(func() error {
			p.s.yield(p, "background")
			do()
			return nil
		})
	})
}
