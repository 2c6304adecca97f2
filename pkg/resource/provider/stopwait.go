package provider

// This file has the errors and the sentences that all providers use for a stopping run and for an unfinished resource.

// BusyReason is the Progress.Waiting of an update or a delete whose resource does not accept it yet.
const BusyReason = "the resource does not accept this change until its earlier one has ended"

// StoppedBeforeWrite returns the error that ends a wait which precedes the first write. noEffect is false if a write may have been sent anyway.
func StoppedBeforeWrite(noEffect bool) error {
	return &Error{Kind: KindFailed, Code: CodeStopped, NoEffect: noEffect, Message: "the run has stopped before this change could begin"}
}

// StoppedBeforeSignals returns the error that ends a wait for signals. physicalID identifies the resource that the create leaves, if there is one.
func StoppedBeforeSignals(physicalID string) error {
	return &Error{Kind: KindFailed, Code: CodeStopped, PhysicalID: physicalID, Message: "the run has stopped before the signals arrived"}
}

// StopDenied returns the Progress.Waiting of an operation that keeps waiting, because its role lacks the action that would stop something.
func StopDenied(what, action string) string {
	return what + " can't be stopped, because " + action + " is denied"
}
