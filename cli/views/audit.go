package views

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// requester returns the name of a run's requester for a table. It prefers the IAM principal, which AWS has verified, to the user@host name
// that the requester's own CLI sent.
func requester(a *runlog.Audit) string {
	if a == nil {
		return "-"
	}
	return cmp.Or(audit.Requester(a), a.Name, "-")
}

func principalAndName(principal, name string) string {
	if principal == "" || name == "" || strings.Contains("/"+principal+" ", "/"+name+" ") {
		return cmp.Or(principal, name)
	}
	return principal + " (" + name + ")"
}

// printAudit prints the audit record of a command, one field per line. The record may be nil.
func printAudit(w io.Writer, command runlog.Command, a *runlog.Audit) {
	if a == nil {
		return
	}
	fact := func(label, value string) { printFact(w, label, value) }
	fact("requested by", principalAndName(audit.RequesterWithID(a), a.Name))
	fact("credentials", a.Credentials)
	if u := a.Uploader; u != nil && u.Requester+u.SourceIP+u.RequestID != "" {
		fact("uploaded by", fmt.Sprintf("%s from %s, S3 request %s", u.Requester, u.SourceIP, u.RequestID))
	}
	fact("message", claimedMessage(a.Message))
	fact("archive", audit.Archive(a))
	fact("source", audit.Claimed(a.SourceURL))
	fact("flow", a.Flow)
	fact("rollout", cmp.Or(a.Rollout, a.StartedRollout))
	fact("revert", audit.Revert(a))
	for _, r := range a.Reviews {
		label := "rejected by"
		if r.Approved {
			label = "approved by"
		}
		scope := " for " + stackNames(r.Stacks)
		switch {
		case r.Rollout != "":
			scope = ", in the rollout"
		case len(r.Stacks) == 0:
			scope = ", as one of several approvers"
		}
		who := principalAndName(audit.NameWithID(r.Principal, r.PrincipalARN), r.Name)
		fact(label, texts.JoinNonEmpty(": ", who+" at "+formatTime(r.At)+scope, r.Comment))
	}
	var accounts, roles []string
	for _, s := range a.Stacks {
		accounts = append(accounts, s.Account)
		if s.Role != "" {
			roles = append(roles, s.Role)
		}
	}
	distinct := func(list []string) string {
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(list))), ", ")
	}
	fact("account", distinct(accounts))
	fact("role", distinct(roles))
	fact("options", strings.Join(a.Options, ", "))
	fact("allowed", strings.Join(a.AllowChange, ", "))
	fact("commit", texts.JoinNonEmpty(": ", a.Commit, a.Subject))
	if command == audit.PolicyPut {
		fact("policy digest", a.Assembly)
		fact("S3 version", a.PolicyVersion)
	} else {
		fact("assembly", a.Assembly)
	}
}
