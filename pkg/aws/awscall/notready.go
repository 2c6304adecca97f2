package awscall

import (
	"slices"
	"time"
)

// NotReadyCodes returns the codes with which Lambda rejects an invocation because the function is being created, updated or restored. The
// function has not run. Lambda makes a function Inactive after some idle weeks, and restores it when it rejects the next invocation. The
// state machines have the same codes, and a test compares them.
// https://docs.aws.amazon.com/lambda/latest/api/API_Invoke.html#API_Invoke_Errors
func NotReadyCodes() []string {
	return []string{
		"CodeArtifactUserPendingException", "ENINotReadyException", "ResourceConflictException", "ResourceNotReadyException",
		"SnapStartNotReadyException",
	}
}

// NotReady reports whether the error of an invocation has one of NotReadyCodes.
func NotReady(err error) bool { return slices.Contains(NotReadyCodes(), Code(err)) }

// ReadyTimeout is how long a function may take to become ready. A restore takes a minute or two.
const ReadyTimeout = 10 * time.Minute
