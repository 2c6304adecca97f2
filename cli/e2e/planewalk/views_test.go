//go:build !localonly

package planewalk

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"

	"github.com/slipway-cdk/slipway/cli/console"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/rollout/board"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// shown is what the board says about a stack in one column.
type shown struct {
	// place has the accounts of the row. It is empty unless another row has the same stacks.
	column, place, stack string
	commit, version      string
	// mark warns that the stack may not have that version. It is empty if the board is sure.
	mark string
}

// readBoard returns a person's board, and the commands that it advises.
func (w *walk) readBoard(who person) (entries []shown, advice []string) {
	var b board.Board
	w.check(w.console(who).call("board", nil, &b))

	for _, table := range b.Tables {
		for _, app := range table.Apps {
			for i, cell := range app.Cells {
				for _, r := range cell.Running {
					for _, stack := range r.Stacks {
						entries = append(entries, shown{table.Environments[i], app.Place, stack, r.Commit, r.Version, string(r.Mark)})
					}
				}
				for _, a := range cell.Activity {
					// The approver has no right to deploy, and so none to retry.
					if a.Next != "" && (who == developer || a.Approval != nil) {
						advice = append(advice, a.Next)
					}
				}
			}
		}
	}
	return entries, advice
}

// offer is an action that a view offers.
type offer struct {
	// kind is the view and the action, such as "board: runs approve".
	kind string
	// subject is the ID of the run or the rollout.
	subject string
	// knowsFreezes is true if the view promises that no freeze refuses what the action releases.
	knowsFreezes bool
	// take returns the ID of the run or rollout that goes on, or the refusal.
	take func() (string, error)
}

// boardOffers returns the commands that the board advises.
func (w *walk) boardOffers() (offers []offer) {
	for _, line := range w.advice {
		o := w.advised("board", line)
		o.knowsFreezes = true
		offers = append(offers, o)
	}
	return offers
}

var advisedCommand = regexp.MustCompile("`(slipway (?:rollout retry|rollout revert|runs approve) [a-z0-9][^`]*)`")

// terminalOffers returns the approvals, retries and reverts that `runs show` advises for a run or a rollout.
func (w *walk) terminalOffers(id string) (offers []offer) {
	o := w.command(developer, "", "runs", "show", id)
	text := strings.Join(strings.Fields(o.stdout+o.stderr), " ")
	for _, match := range advisedCommand.FindAllStringSubmatch(text, -1) {
		offers = append(offers, w.advised("terminal", match[1]))
	}
	return offers
}

// advised returns the offer of a printed command. The person who has the right runs it.
func (w *walk) advised(view, line string) offer {
	args := strings.Fields(line)[1:]
	o := offer{kind: view + ": " + args[0] + " " + args[1], subject: args[2]}
	o.take = func() (string, error) {
		if args[0] == "runs" {
			return o.subject, w.run(approver, nil, append(args, "--yes")...).err()
		}
		return w.startRollout(nil, args...)
	}
	return o
}

// actions has the reasons for which a page disables its buttons.
type actions struct{ CannotApprove, CannotReject any }

// buttons returns the offers of an approval's page. body returns what the page sends with a verdict.
func (w *walk) buttons(page, id string, can actions, body func(verdict string) any) (offers []offer) {
	add := func(verdict string) {
		offers = append(offers, offer{kind: "page of a " + page + ": " + verdict, subject: id, knowsFreezes: verdict == "approve", take: func() (string, error) {
			return id, w.console(approver).call(page+"s/"+id+"/decision", body(verdict), new(any))
		}})
	}

	if can.CannotApprove == nil {
		add("approve")
	}
	if can.CannotReject == nil {
		add("reject")
	}
	return offers
}

// pageOffers returns the decisions that the approver's console offers on the page of a run or a rollout that waits.
func (w *walk) pageOffers(id string) []offer {
	var page struct {
		Digest, Reply string
		Reverted      []string
		Actions       actions
	}

	if !spec.ValidID(id) {
		w.check(w.console(approver).call("runs/"+id+"/approval", nil, &page))
		return w.buttons("run", id, page.Actions, func(verdict string) any { return map[string]any{"verdict": verdict, "digest": page.Digest} })
	}

	w.check(w.console(approver).call("rollouts/"+id+"/plans", nil, &page))
	return w.buttons("rollout", id, page.Actions, func(verdict string) any {
		return map[string]any{"result": verdict, "reply": page.Reply, "allowStale": len(page.Reverted) > 0}
	})
}

// listed is a run or a rollout in one of the console's lists.
type listed struct {
	ID         string
	Standing   string
	Approval   any
	Failure    any
	End        int64
	FinishedAt string
}

func (l listed) isOpen() bool { return l.End == 0 && l.FinishedAt == "" }

// asks reports whether its own page has an approval. A rollout may also need an approval because one of its runs does.
func (l listed) asks() bool {
	if spec.ValidID(l.ID) {
		return l.Approval != nil
	}
	return l.Standing == "NEEDS APPROVAL"
}

// rollouts returns the console's list of rollouts, the oldest first.
func (w *walk) rollouts() (list []listed) {
	w.check(w.console(approver).call("rollouts", nil, &list))
	slices.Reverse(list)
	return list
}

// open returns the runs and the rollouts that the console lists as not ended.
func (w *walk) open(rollouts []listed) []listed {
	var list struct{ Runs []listed }
	w.check(w.console(approver).call("runs?limit=1000", nil, &list))
	slices.Reverse(list.Runs)
	return slices.DeleteFunc(append(list.Runs, rollouts...), func(l listed) bool { return !l.isOpen() })
}

// browser is signed in to a person's console.
type browser struct {
	server *console.Server
	key    string
}

func (w *walk) console(who person) *browser {
	if b := w.browsers[who]; b != nil {
		return b
	}

	b := &browser{server: console.New(w.as(who, ""), console.Options{Address: "localhost", AllowActions: true, Caller: who.String()})}
	_, token, _ := strings.Cut(b.server.Link(""), "token=")
	var session struct{ Key string }
	w.check(b.call("session", map[string]string{"token": token}, &session))
	b.key = session.Key
	w.browsers[who] = b
	return b
}

// call passes a request to the console's handler. It is a POST if it has a body.
func (b *browser) call(path string, body, response any) error {
	method := http.MethodGet
	if body != nil {
		method = http.MethodPost
	}
	encoded, err := json.Marshal(body)
	if err != nil {
		return err
	}

	request := httptest.NewRequest(method, "http://localhost/api/"+path, bytes.NewReader(encoded))
	request.Header.Set("Authorization", "Bearer "+b.key)
	recorded := httptest.NewRecorder()
	b.server.ServeHTTP(recorded, request)
	if recorded.Code != http.StatusOK {
		return fmt.Errorf("%s %s has the status %d: %s", method, path, recorded.Code, recorded.Body)
	}
	return json.Unmarshal(recorded.Body.Bytes(), response)
}

// err returns what a failed command has printed about its failure, on one line.
func (o outcome) err() error {
	if o.code == 0 {
		return nil
	}

	text := o.stderr
	if at := strings.Index(text, "Error: "); at >= 0 {
		text = text[at:]
	}
	return errors.New(texts.Clip(strings.Join(strings.Fields(text), " "), 500))
}
