package views

import (
	"cmp"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/internal/feature/rollouts/eventlog"
	"github.com/slipway-cdk/slipway/internal/util/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout"
)

// RolloutDocument is a rollout with its events.
type RolloutDocument struct {
	eventlog.Summary
	Events []eventlog.Event `json:"events"`
}

// NewRolloutDocument is a rollout of which nothing has been read.
func NewRolloutDocument(id string) *RolloutDocument {
	return &RolloutDocument{Summary: eventlog.Summary{ID: id, Status: eventlog.Running}, Events: []eventlog.Event{}}
}

// Rollouts prints rollouts, one a line.
func (s *Streams) Rollouts(list []eventlog.Summary, asJSON bool) error {
	if asJSON {
		return WriteJSON(s.Out, list)
	}
	if len(list) == 0 {
		s.Notice("There are no rollouts.")
		return nil
	}
	var rows [][]string
	for _, r := range list {
		at := cmp.Or(r.Failure, r.Approval, r.Service, r.Step, r.Stage, &rollout.Data{})
		rows = append(rows, []string{r.ID, r.Flow, r.Caller, moment(r.StartedAt), r.Status, place(*at)})
	}
	s.table([]string{"rollout", "flow", "by", "started", "status", "at"}, rows)
	return nil
}

// Rollout prints the events of a rollout, and where it stands.
func (s *Streams) Rollout(r *RolloutDocument, asJSON bool) error {
	if !asJSON {
		s.rolloutEvents(s.Out, r, 0, false)
	}
	return s.RolloutResult(r, asJSON)
}

// RolloutProgress prints the events of a rollout after the first few.
func (s *Streams) RolloutProgress(r *RolloutDocument, shown int) {
	s.rolloutEvents(s.Err, r, shown, s.Quiet)
}

func (s *Streams) rolloutEvents(to Stream, r *RolloutDocument, shown int, quiet bool) {
	for _, e := range r.Events[shown:] {
		if e.Type == eventlog.Ended || quiet && e.Type != rollout.ApprovalRequested && e.Type != eventlog.Warned {
			continue
		}
		what, paint := strings.ReplaceAll(lastWord(e.Type), "_", " "), to.palette().dim
		switch {
		case strings.HasSuffix(what, "failed"):
			paint = to.palette().red
		case strings.HasSuffix(what, "succeeded"):
			paint = to.palette().green
		case e.Type == rollout.ApprovalRequested || e.Type == eventlog.Warned:
			paint = to.palette().yellow
		}
		to.say(strings.TrimSpace(e.Time.Local().Format(time.TimeOnly)+"  "+pad(paint(Clean(what)), 20)+Clean(rolloutEvent(r.ID, e))), 10)
		if e.Type == rollout.ApprovalRequested && r.Approval != nil && r.Approval.Reply == e.Data.Reply {
			s.Notice("Approve it with `slipway rollout approve %s`, or stop it with `reject`.", r.ID)
		}
	}
}

// rolloutEvent is what an event is about.
func rolloutEvent(id string, e eventlog.Event) string {
	switch e.Type {
	case eventlog.Started:
		return id + ", " + e.Message + ", by " + e.By
	case eventlog.RunStarted:
		return e.Run
	case eventlog.PolicyDecided:
		return texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" ", lastWord(e.Trigger), e.Data.Stage), e.Result+" by "+e.By, e.Message)
	case eventlog.ApprovalDecided:
		return texts.JoinNonEmpty(": ", texts.JoinNonEmpty(" by ", e.Result, e.By), e.Message)
	}
	return texts.JoinNonEmpty(": ", place(e.Data), e.Message, cmp.Or(e.Data.Error, e.Data.Reason))
}

// place names a stage, a step or a service.
func place(d rollout.Data) string {
	if d.Environment == d.Stage {
		d.Environment = ""
	}
	return texts.JoinNonEmpty(" / ", d.Stage, texts.JoinNonEmpty(" in ", lastWord(d.StepType), d.Environment), d.Service)
}

func lastWord(name string) string { return name[strings.LastIndexByte(name, '.')+1:] }

// RolloutResult says where a rollout stands, and why it has failed.
func (s *Streams) RolloutResult(r *RolloutDocument, asJSON bool) error {
	if r.Failure != nil {
		s.flowFailure("the rollout has failed", *r.Failure)
	}
	switch {
	case asJSON:
		return WriteJSON(s.Out, r)
	case r.Over():
		s.Text("Rollout %s: %s after %s.", r.ID, r.Status, Elapsed(r.FinishedAt.Sub(r.StartedAt)))
	default:
		s.Text("Rollout %s: %s.", r.ID, r.Status)
	}
	return nil
}
