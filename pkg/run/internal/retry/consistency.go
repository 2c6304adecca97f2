package retry

import "time"

// consistencyWindow is how long a write may take to become visible to all services. It usually takes seconds.
// https://docs.aws.amazon.com/IAM/latest/UserGuide/troubleshoot.html#troubleshoot_general_eventual-consistency
const consistencyWindow = 2 * time.Minute

// RecentlyWritten reports whether a write may not have been visible everywhere when an attempt began. The start of the attempt counts,
// because a service may take minutes to report what it found missing then. The result depends only on the two times, so an operation that
// is resumed after a crash gets no extra time. A scaled clock shows real time, so there consistencyPolicy runs out of tries first.
func RecentlyWritten(written, began time.Time) bool {
	return !written.IsZero() && began.Sub(written) < consistencyWindow
}
