package remote

import (
	"cmp"
	"context"
	"strconv"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/aws/consolelink"
	"github.com/slipway-cdk/slipway/pkg/mode/plane"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// logMargin widens the time range in which a run's logs are searched, to allow for clock skew.
const logMargin = 5 * time.Minute

// linkTimeout limits how long Link waits for the header of a run.
const linkTimeout = 10 * time.Second

// Link returns the AWS console URL of a run's execution, or "" if it is unknown.
func (p *Plane) Link(runID string) string {
	if p.Console == nil {
		return ""
	}
	if name, ok := p.started.Load(runID); ok {
		return p.Console(name.(string))
	}
	ctx, cancel := context.WithTimeout(context.Background(), linkTimeout)
	defer cancel()
	h, err := p.Runs.Header(ctx, runID)
	if err != nil {
		return ""
	}
	return p.runLinks(h).Execution
}

// runLinks implements plane.Capabilities.RunLinks.
func (p *Plane) runLinks(h runlog.Header) (links plane.RunLinks) {
	if p.Console != nil && h.Execution != "" {
		links.Execution = p.Console(h.Execution)
	}
	if p.logs != nil {
		links.Logs = p.logs(h)
	}
	return links
}

// logsLink returns the URL of a CloudWatch Logs query. The query finds the lines that the control plane's Lambda functions have logged for
// a run.
func logsLink(d descriptor.Descriptor, h runlog.Header) string {
	prefix := strings.TrimSuffix(d.StateMachine[strings.LastIndexByte(d.StateMachine, ':')+1:], "run")
	var groups []string
	for _, function := range []string{"planner", "provisioner", "publisher", "janitor"} {
		groups = append(groups, "/aws/lambda/"+prefix+function)
	}
	id := h.RunID
	if h.Kind == runlog.KindDeployment {
		// The runs of all the deployment's stacks have IDs that start with the same timestamp. Search the logs for that timestamp.
		id, _, _ = strings.Cut(id, "-")
	}
	query := "fields @timestamp, level, msg, runId, op, @message\n| filter runId like " + strconv.Quote(id) + "\n| sort @timestamp asc"
	// If the run has not finished, search eight days of logs, because a run can wait seven days for its approval.
	end := cmp.Or(h.FinishedAt, h.CreatedAt.AddDate(0, 0, 8))
	return consolelink.Logs(d.Region, groups, query, h.CreatedAt.Add(-logMargin), end.Add(logMargin))
}
