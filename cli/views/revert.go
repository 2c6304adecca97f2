package views

import (
	"cmp"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/planrisk"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/state/deployed"
)

// StackVersions is one stack in the output of `slipway revert --list`.
type StackVersions struct {
	Stack   string `json:"stack"`
	Account string `json:"account"`
	Region  string `json:"region"`
	// HeldBy is the ID of the revert that holds the stack.
	HeldBy string `json:"heldBy,omitempty"`
	// Incomplete and Pruned are the IDs of a later deploy that has not succeeded, or has destroyed the stack.
	Incomplete string `json:"incomplete,omitempty"`
	Pruned     string `json:"pruned,omitempty"`
	// Versions begins with the newest one.
	Versions []Version `json:"versions"`
}

// Version is one version of a stack.
type Version struct {
	ID      string    `json:"id"`
	Time    time.Time `json:"time"`
	Commit  string    `json:"commit,omitempty"`
	Subject string    `json:"subject,omitempty"`
	// RevertTo is the ID of the version that a revert has restored.
	RevertTo string `json:"revertTo,omitempty"`
	// Available is false if the version could not be stored.
	Available bool `json:"available"`
}

// VersionsOf returns the document of `slipway revert --list`.
func VersionsOf(stacks []stackview.Versioned) []StackVersions {
	list := []StackVersions{}
	for _, s := range stacks {
		r := s.Record
		entry := StackVersions{
			Stack: s.Name, Account: s.Account, Region: s.Region, HeldBy: r.HeldBy, Versions: []Version{},
			Incomplete: cmp.Or(r.Partly, &deployed.Source{}).ID(), Pruned: cmp.Or(r.Pruned, &deployed.Source{}).ID(),
		}
		for _, v := range r.Versions {
			version := Version{ID: v.ID(), Time: v.Time, Commit: v.Commit, Subject: v.Subject, Available: v.Available()}
			if v.Revert != nil {
				version.RevertTo = v.Revert.Version
			}
			entry.Versions = append(entry.Versions, version)
		}
		list = append(list, entry)
	}
	return list
}

// KeptVersions prints the versions of some stacks.
func (s *Streams) KeptVersions(list []StackVersions, asJSON bool) error {
	if asJSON {
		return WriteJSON(s.Out, list)
	}
	if len(list) == 0 {
		s.Text("No stack has versions yet. Each deploy that changes a stack makes one.")
	}

	for i, stack := range list {
		if i > 0 {
			s.Text("")
		}
		s.Text("Stack %s (%s, %s)", stack.Stack, stack.Account, stack.Region)
		s.stackVersions(stack)
	}
	return nil
}

func (s *Streams) stackVersions(stack StackVersions) {
	switch {
	case len(stack.Versions) == 0:
		s.Text("It has no versions yet. Its next successful deploy makes the first.")
		return
	case stack.Pruned != "":
		s.Text("The deploy %s has pruned it.", stack.Pruned)
	case stack.Incomplete != "":
		s.Text("The later deploy %s is incomplete.", stack.Incomplete)
	}
	if stack.HeldBy != "" {
		s.Text("The revert %s holds it. A job that changes it needs --allow-change revert=%s.", stack.HeldBy, stack.HeldBy)
	}

	var rows [][]string
	for _, v := range stack.Versions {
		note := v.Subject
		if v.RevertTo != "" {
			note = "revert to " + v.RevertTo
		}
		if !v.Available {
			note = texts.JoinNonEmpty("; ", "unavailable", note)
		}
		rows = append(rows, []string{v.ID, v.Time.UTC().Format(time.RFC3339), cmp.Or(audit.ShortCommit(v.Commit), "-"), cmp.Or(note, "-")})
	}
	s.table([]string{"version", "deployed", "commit", "subject"}, rows)
}

// revert prints the version that a stack returns to, and the consent that a revert or its hold needs.
func (p planPrinter) revert(v plan.StackView) {
	if r := v.Revert; r != nil {
		commit := texts.JoinNonEmpty(" ", audit.ShortCommit(r.Commit), audit.Subject(r.Commit, r.Subject))
		p.line("  " + Clean(texts.JoinNonEmpty(": ", "returns to version "+r.Version, commit)))
	}

	for _, loss := range v.Losses {
		if planrisk.OfRevert(loss) {
			p.line(wrap("  "+p.yellow("! "+Clean(loss.Summary)), p.width, 4))
		}
	}
}
