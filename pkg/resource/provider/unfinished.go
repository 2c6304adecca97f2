package provider

import "time"

// CodeStopped is the code of the error with which a provider ends a wait because of Request.Stop.
const CodeStopped = "Stopped"

// Unfinished describes a create or an update that has ended before its resource was stable. It is stored in the resource's state entry.
type Unfinished struct {
	// Create is true if the resource has not been stable since it was created.
	Create bool `json:"create,omitempty"`
	// Partial is true if the operation may not have made all of its writes, because a forced unlock has cut it off.
	Partial bool `json:"partial,omitempty"`
	// Spreading is true if a rolling update, an instance refresh or a canary has not completed. An update with an UpdatePolicy then rolls a
	// group even if no property differs.
	Spreading bool `json:"spreading,omitempty"`
	// Request is the token of the request to Cloud Control that was open when a Partial operation was given up, or "".
	Request string `json:"request,omitempty"`
}

// Outstanding says what an operation in progress still has to do. The engine needs that to explain a wait, and to give it up.
type Outstanding struct {
	// Deadline is when the operation times out. It is zero if only AWS limits it.
	Deadline time.Time
	// Unwritten lists the top-level properties that a create has not written yet.
	Unwritten []string
	// Leaves is set while the operation spreads a version. It says what stays in the account if the operation is never polled again, such
	// as "the suspended scaling processes AZRebalance and HealthCheck". Like Progress.Waiting, it quotes only names.
	Leaves string
}
