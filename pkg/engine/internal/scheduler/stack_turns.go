package scheduler

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/engine/internal/nested"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/planner"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
)

// The operations of a run that write one resourcetype.SharedSetting take turns, in every phase. A nested stack counts as one operation
// that writes the settings of all its resources. TakeTurns orders the outermost stacks.

// settingWrite is a write of a shared setting. target names the bucket or role, and is "" if it may be any.
type settingWrite struct{ setting, target string }

func (w settingWrite) overlaps(other settingWrite) bool {
	return w.setting == other.setting && (w.target == other.target || w.target == "" || other.target == "")
}

// oneWriterAtATime removes the operations from a wave that would write a shared setting together with another operation.
func (s *StackTurn) oneWriterAtATime(ctx context.Context, next plan.Wave, opts plan.Options) plan.Wave {
	if !slices.ContainsFunc(next.Start, s.writesSetting) {
		return next
	}

	var begun []settingWrite
	for id, op := range s.OpStates() {
		if op.Status == plan.StatusRunning {
			begun = append(begun, s.settingWrites(ctx, id)...)
		}
	}

	var start []string
	for _, id := range next.Start {
		writes := s.settingWrites(ctx, id)
		if slices.ContainsFunc(writes, func(w settingWrite) bool { return slices.ContainsFunc(begun, w.overlaps) }) {
			continue
		}
		start = append(start, id)
		begun = append(begun, writes...)
	}
	return s.startOnly(next, start, opts)
}

// startOnly returns a wave in which all but some of the starts wait for a running operation.
func (s *StackTurn) startOnly(next plan.Wave, start []string, opts plan.Options) plan.Wave {
	if len(start) == len(next.Start) {
		return next
	}

	next.Waiting += len(next.Start) - len(start)
	next.Start = start

	if len(next.Start)+len(next.Poll) == 0 {
		opts.Stop = true // Only the running operations decide how long to wait.
		next.Wait = s.order.Next(s.OpStates(), opts).Wait
	}
	return next
}

func (s *StackTurn) writesSetting(id string) bool { return len(s.settingsOf(s.byID[id])) > 0 }

// settingsOf returns the names of the shared settings that an operation may write.
func (s *StackTurn) settingsOf(planned plan.Operation) []string {
	if resourcetype.IsStack(planned.Type) {
		return planner.SettingsWrittenIn(s.Request, nested.RefOf(s.Header.Stack, planned.LogicalID).Name)
	}
	if !resourcetype.IsCustom(planned.Type) {
		return nil
	}

	var known []map[string]any
	if was := s.before(planned); was != nil {
		known = append(known, was.Properties)
	}
	if s.tmpl != nil && s.tmpl.Resources[planned.LogicalID] != nil {
		known = append(known, s.tmpl.Resources[planned.LogicalID].Properties)
	}
	if known == nil { // A rollback recreates it.
		known = append(known, nil)
	}
	for _, properties := range known {
		if setting, shared := resourcetype.SharedSettingOf(planned.Type, properties); shared {
			return []string{setting.Name}
		}
	}
	return nil
}

// settingWrites returns the writes of an operation that is ready or running.
func (s *StackTurn) settingWrites(ctx context.Context, id string) (writes []settingWrite) {
	planned := s.byID[id]
	for _, setting := range s.settingsOf(planned) {
		writes = append(writes, settingWrite{setting, s.settingTarget(ctx, planned)})
	}
	return writes
}

// settingTarget returns settingWrite.target for an operation.
func (s *StackTurn) settingTarget(ctx context.Context, planned plan.Operation) string {
	if resourcetype.IsStack(planned.Type) {
		return ""
	}
	if was := s.before(planned); was != nil && planned.Action == plan.ActionDelete {
		return resourcetype.SharedSettingTarget(was.ResolvedProperties())
	}

	resolve := s.input
	if _, begun := s.Ops[planned.ID]; begun {
		resolve = s.pollInput
	}
	in, err := resolve(ctx, planned)
	if err != nil {
		return "" // The operation's own turn reports the error.
	}
	return resourcetype.SharedSettingTarget(in.Properties)
}
