package slow

import (
	"slices"
	"time"
)

// maxRequests is how many requests Cloud Control has in progress before it throttles. cdkd has measured no throttling at 20, and some at 30.
const maxRequests = 29

// requests tracks the requests to Cloud Control.
type requests struct {
	// open has the tokens of those whose end no caller has seen.
	open map[string]bool
	// most is the highest number of those so far.
	most int
}

func (q *requests) refuse(c Call, _ time.Time) *apiError {
	begins := c.Service == "cloudcontrolapi" && slices.Contains([]string{"CreateResource", "UpdateResource", "DeleteResource"}, c.Operation)
	if begins && len(q.open) >= maxRequests {
		return &rateExceeded
	}

	return nil
}

func (q *requests) follow(c Call, r *response, _ time.Time) {
	if c.Service != "cloudcontrolapi" {
		return
	}

	event := at(parse(r.body), "ProgressEvent")

	switch token := text(event, "RequestToken"); text(event, "OperationStatus") {
	case "PENDING", "IN_PROGRESS":
		q.open[token] = true
		q.most = max(q.most, len(q.open))
	default:
		delete(q.open, token)
	}
}

// MostAtCloudControl returns the highest number of requests that Cloud Control has had in progress at once.
func (a *Account) MostAtCloudControl() int {
	a.mu.Lock()
	defer a.mu.Unlock()

	return a.requests.most
}
