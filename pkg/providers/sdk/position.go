package sdk

import (
	"encoding/json"
	"fmt"
	"time"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

const (
	handleVersion = provider.HandleVersion
	providerName  = "direct"
)

// These are the values of position.Operation and position.Phase. They are saved with the progress of unfinished operations, which another
// process may resume, so they must not change.
const (
	opCreate = "create"
	opUpdate = "update"
	opDelete = "delete"

	phaseCreate         = "create"
	phaseUnknownOutcome = "doubt"
	// phaseUnmark checks that the resource's name is unused. It runs before a create that has to omit the tag that identifies the
	// operation.
	phaseUnmark = "unmark"
	// phaseWritable waits until an unfinished resource accepts the first write of an update or a delete.
	phaseWritable = "writable"
	// phaseSetup applies the facets with AfterCreate, in the update of a resource whose create was cut off.
	phaseSetup = "setup"
	// phaseStable waits until the resource accepts the next update call.
	phaseStable = "stable"
	phaseFacets = "facets"
	// phaseAwait waits until the resource is as stable as the deploy requires, for example with --full-wait.
	phaseAwait   = "await"
	phaseRead    = "read"
	phasePrepare = "prepare"
	phaseDelete  = "delete"
	phaseGone    = "gone"
	phaseDone    = "done"
)

// position is the progress of an operation. It is saved in the provider.Handle between polls, so that any process can continue.
type position struct {
	Operation string `json:"operation"`
	Phase     string `json:"phase"`
	// Facet is the index in Kind.Facets of the next group of properties to apply.
	Facet int `json:"facet,omitempty"`
	// Rounds counts how many times the current Facet's Put function has asked to be called again with ErrAgain.
	Rounds int `json:"rounds,omitempty"`
	// ID is the physical ID of the resource, once it is known.
	ID string `json:"id,omitempty"`
	// Entered is when the operation began its current phase or Facet.
	Entered time.Time `json:"entered,omitzero"`
	// Tries counts how many times the operation has waited in phaseUnknownOutcome or phaseWritable.
	Tries int `json:"tries,omitempty"`
	// Stumbles counts the consecutive failed calls in this phase. Waits for the resource are not counted.
	Stumbles int `json:"stumbles,omitempty"`
	// UnknownCreates counts the create calls with an unknown outcome. UnknownSince is the time of the last one.
	UnknownCreates int       `json:"doubts,omitempty"`
	UnknownSince   time.Time `json:"doubtSince,omitzero"`
	// Unsent is true while the provider is still checking that the name is unused, or is in phaseWritable. The operation has sent no write yet.
	Unsent bool `json:"unsent,omitempty"`
	// Unchecked is true if the provider was not allowed to check whether the name was in use. A resource with that name may then have existed
	// before the create.
	Unchecked bool `json:"unchecked,omitempty"`
	// Unstable is true if the last check has found the resource below the level Settled.
	Unstable bool `json:"unstable,omitempty"`
	// NotInForce has what Call.NotInForce has reported.
	NotInForce *provider.NotInForce `json:"notInForce,omitempty"`
	// Written is true if a call of an update or a delete has succeeded. For a create, ID says that.
	Written bool `json:"written,omitempty"`
	// Taken is true if the service has reported that the name is taken.
	Taken bool `json:"taken,omitempty"`
	// Unmarked is true if the create is sent without the tag that identifies the operation, because the role may not set tags. It is set only
	// after the name was found to be unused.
	Unmarked bool      `json:"unmarked,omitempty"`
	Begun    time.Time `json:"begun,omitzero"`
	// Notes has the strings that the Kind's steps saved with Call.Note.
	Notes map[string]string `json:"notes,omitempty"`
	// Stopped is true if the update has stopped spreading its version. Kept has the properties that keep their old values because of that.
	Stopped bool           `json:"stopped,omitempty"`
	Kept    map[string]any `json:"kept,omitempty"`
	// described caches the last response to the resource's Describe request, so that the stability check and the final read can share one
	// request. It is kept only in memory.
	described any
	stepReport
}

// stepReport is what the last step has reported about its wait. It is kept only in memory.
type stepReport struct {
	// waiting is the sentence of Call.Waiting. It may have a secret until the engine has redacted it.
	waiting string
	// failing is set by Call.Failing.
	failing bool
	// leaves is the text of Call.Spreading.
	leaves string
	// facetSent is true if the step has called Call.Sent, and prolonged if it has called Call.Prolong.
	facetSent, prolonged bool
	// repeats is true if the step has returned ErrWait.
	repeats bool
}

// created records the ID of the new resource and advances to phaseStable.
func (p *position) created(id string) {
	p.ID = id
	p.Phase = phaseStable
	p.Facet = 0
}

// hasWritten reports whether the operation has changed something in AWS.
func (p *position) hasWritten() bool {
	return p.Written || (p.Operation == opCreate && p.ID != "")
}

// since returns when the provider began searching for the resource after a create with an unknown outcome.
func (p *position) since(now time.Time) time.Time {
	if p.UnknownSince.IsZero() {
		p.UnknownSince = now
	}
	return p.UnknownSince
}

// passive reports whether the operation only waits for AWS. See provider.Handle.Passive.
func (p *position) passive() bool {
	return p.Stumbles == 0 && (p.Phase == phaseStable || p.Phase == phaseAwait || p.Phase == phaseGone || p.Phase == phaseWritable)
}

func (p *position) handle() (*provider.Handle, error) {
	data, err := json.Marshal(p)
	if err != nil {
		return nil, err
	}
	return &provider.Handle{Version: handleVersion, Provider: providerName, Data: data, Passive: p.passive()}, nil
}

// open decodes the saved progress of an operation. Another process may have saved it.
func open(req provider.Request, h provider.Handle) (position, error) {
	var pos position
	if h.Provider != providerName || h.Version != handleVersion {
		return pos, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle",
			Message: fmt.Sprintf("the operation on %s was begun by %s, version %d; this is %s, version %d", req.LogicalID, h.Provider, h.Version, providerName, handleVersion),
		}
	}
	if err := json.Unmarshal(h.Data, &pos); err != nil || pos.Operation == "" || pos.Phase == "" {
		return pos, &provider.Error{
			Kind: provider.KindFailed, Code: "UnknownHandle", Err: err,
			Message: fmt.Sprintf("the handle of the operation on %s can't be read", req.LogicalID),
		}
	}
	return pos, nil
}
