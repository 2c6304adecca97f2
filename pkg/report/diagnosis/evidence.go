package diagnosis

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/clock"
	"github.com/slipway-cdk/slipway/pkg/report/timeline"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// Evidence is additional information from AWS about a cause, beyond the error message. It may contain secrets, so it is fetched with the
// user's own credentials and never stored.
type Evidence struct {
	// Title says what the evidence is, such as a function's log.
	Title string   `json:"title"`
	Lines []string `json:"lines,omitempty"`
	// Problem is the reason why no lines of evidence could be fetched.
	Problem string `json:"problem,omitempty"`
}

// Lead says where in AWS to look for details of a failure, such as logs. One of three fields is set: Function for a Lambda function's log,
// Service for an ECS service, or Encoded for an authorization failure.
type Lead struct {
	RunID string
	Stack addrs.StackRef
	// From and To are the start and the end of the operation.
	From, To time.Time
	// Function is the name of a custom resource's handler.
	Function string
	// LogicalID is that of the custom resource.
	LogicalID string
	// Concurrent is true if another custom resource of the stack had an operation at the same time. The two may share their handler.
	Concurrent bool
	// Related has the log groups of the functions that the run has deployed for the custom resource, separated by spaces. They include the
	// user's function behind a Provider or a Trigger, also if a rollback has deleted it.
	Related string
	// Cluster and Service identify an ECS service.
	Cluster, Service string
	// Encoded is the encoded message that EC2 returns with an authorization failure.
	Encoded string
}

// Fetcher fetches details of a failure from AWS, such as a function's log. The Lead argument says where to look. If fetching fails, the
// Fetcher puts the reason in Evidence.Problem.
type Fetcher func(context.Context, Lead) []Evidence

var (
	functionARN    = regexp.MustCompile(`^arn:[\w-]+:lambda:[\w-]+:(\d+):function:([\w-]+)`)
	serviceARN     = regexp.MustCompile(`^arn:[\w-]+:ecs:[\w-]+:\d+:service/([\w-]+)/([\w-]+)$`)
	encodedMessage = regexp.MustCompile(`Encoded authorization failure message: ([\w-]+)`)
	// If a custom resource's handler reports that a Delete failed, Slipway marks the operation as skipped instead of failed.
	// skippedByHandler extracts the handler's ARN from the end of that operation's message.
	skippedByHandler = regexp.MustCompile(`(arn:\S+)\)$`)
	// The CDK's Provider framework adds this line to the error of the user's handler. The framework's function knows the handler too, but a
	// rollback may have deleted it.
	frameworkLogs = regexp.MustCompile(`\bLogs: /aws/lambda/([\w-]+)`)
)

// HasLead reports whether AWS may have more details about an error, such as logs or an authorization message that can be decoded.
func HasLead(e runlog.OpError) bool { return e.Source != "" || encodedMessage.MatchString(e.Message) }

// leadOf returns where in AWS to find details about an operation that has ended, such as the log of a custom resource's handler. It returns
// nil if there is nowhere to look.
func leadOf(r *timeline.Run, op *timeline.Op) *Lead {
	e := cmp.Or(op.Error, &runlog.OpError{})
	source := sourceOf(op)
	lead := &Lead{RunID: r.RunID, Stack: r.Stack, From: time.UnixMilli(cmp.Or(op.Start, op.End)).UTC(), To: time.UnixMilli(op.End).UTC()}
	function := functionARN.FindStringSubmatch(source)
	service := serviceARN.FindStringSubmatch(source)
	encoded := encodedMessage.FindStringSubmatch(e.Message)
	switch {
	case op.End == 0:
		return nil
	case encoded != nil:
		lead.Encoded = encoded[1]
	case e.Kind == provider.KindAccessDenied || e.Kind == provider.KindInvalid:
		return nil // The request was rejected before any code ran, so there are no logs.
	case function != nil:
		lead.Stack.Account = function[1]
		lead.Function = function[2]
		lead.LogicalID = op.LogicalID
		lead.Concurrent = slices.ContainsFunc(r.Ops, func(other *timeline.Op) bool {
			overlaps := other.Start != 0 && other.Start < op.End && cmp.Or(other.End, op.End) > op.Start
			return overlaps && other.LogicalID != op.LogicalID && resourcetype.IsCustom(other.Type)
		})
		lead.Related = strings.Join(relatedLogs(r, op), " ")
		if handler := frameworkLogs.FindStringSubmatch(e.Message + " " + op.Message); handler != nil {
			lead.Function = handler[1]
		}
	case service != nil:
		lead.Cluster = service[1]
		lead.Service = service[2]
	default:
		return nil
	}
	return lead
}

// sourceOf returns the ARN of the function or the service whose logs may show why an operation has failed, or "".
func sourceOf(op *timeline.Op) string {
	if m := skippedByHandler.FindStringSubmatch(op.Message); m != nil && op.Status == timeline.Skipped {
		return m[1]
	}
	return cmp.Or(op.Error, &runlog.OpError{}).Source
}

// WithoutSecretLogs returns the causes whose evidence may be printed into a job's log, and reports whether it has left any out. It leaves
// out the failures of each handler that has received a secret, also for another resource. The log can't be redacted, because only the
// engine knows the values.
func WithoutSecretLogs(c *timeline.Timeline, causes []Cause) (printable []Cause, withheld bool) {
	handlers := map[string]bool{}
	for _, r := range c.Runs {
		for _, op := range r.Ops {
			if op.SecretHandler != "" {
				handlers[op.SecretHandler] = true
			}
		}
	}

	secret := map[Lead]bool{}
	for _, r := range c.Runs {
		for _, op := range r.Ops {
			if !handlers[sourceOf(op)] {
				continue
			}
			if lead := leadOf(r, op); lead != nil && lead.Function != "" {
				secret[*lead] = true
			}
		}
	}

	printable = slices.DeleteFunc(slices.Clone(causes), func(cause Cause) bool { return cause.lead != nil && secret[*cause.lead] })
	return printable, len(printable) < len(causes)
}

// maxRelated limits the log groups that are searched in addition to that of the handler.
const maxRelated = 6

// relatedLogs returns the log groups of the functions that an operation has waited for, and the log groups that it has waited for itself.
// The nearest come first.
func relatedLogs(r *timeline.Run, op *timeline.Op) (groups []string) {
	seen := map[string]bool{}
	for next := slices.Clone(op.After); len(next) > 0 && len(groups) < maxRelated; next = next[1:] {
		before := r.Op(next[0])
		if before == nil || seen[before.ID] {
			continue
		}
		seen[before.ID] = true
		next = append(next, before.After...)
		if before.PhysicalID == "" {
			continue
		}
		for _, l := range resourcetype.Logs(before.Type, before.PhysicalID, nil) {
			if l.Group != "" && !slices.Contains(groups, l.Group) {
				groups = append(groups, l.Group)
			}
		}
	}
	return groups
}

// evidenceCommand returns an AWS CLI command that fetches the details that lead points to, such as a function's log. It is suggested so
// that the user can run it with other credentials.
func (rd Reader) evidenceCommand(lead *Lead) []string {
	switch {
	case lead == nil:
		return nil
	case lead.Function != "":
		return rd.aws(lead.Stack.Region, "logs", "tail", "/aws/lambda/"+lead.Function, "--since", lead.From.Format(time.RFC3339))
	case lead.Service != "":
		return rd.aws(lead.Stack.Region, "ecs", "list-tasks", "--cluster", lead.Cluster, "--service-name", lead.Service, "--desired-status", "STOPPED")
	}
	return rd.aws(lead.Stack.Region, "sts", "decode-authorization-message", "--encoded-message="+lead.Encoded)
}

const (
	// maxLeads is the maximum number of failures for which logs or decoded error messages are fetched from AWS. The limit keeps the user
	// from waiting long for the diagnosis.
	maxLeads = 3
	// fetchTimeout limits the time spent fetching logs and decoded error messages from AWS, so that the user does not wait long for the
	// diagnosis.
	fetchTimeout = LogDelay + 15*time.Second
)

// AddEvidence fetches details from AWS, such as logs, and adds them to the causes. It does so for at most maxLeads causes, and skips those
// for which there is nowhere to look.
func (rd Reader) AddEvidence(ctx context.Context, causes []Cause) {
	if rd.Fetch == nil || rd.Simulated {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()
	followed := 0
	for i, c := range causes {
		if c.lead != nil && followed < maxLeads {
			followed++
			causes[i].Evidence = rd.Fetch(ctx, *c.lead)
		}
	}
}

// Remembering returns a Fetcher that briefly caches its results, for use by a web page that polls for updates. It is safe for concurrent
// use.
func (fetch Fetcher) Remembering(clk clock.Clock) Fetcher {
	if fetch == nil {
		return nil
	}
	const lifetime = 10 * time.Second // Cache only briefly, because more log lines may still arrive.
	var mu sync.Mutex
	var expires time.Time
	known := map[Lead][]Evidence{}
	return func(ctx context.Context, lead Lead) []Evidence {
		mu.Lock()
		defer mu.Unlock()
		if clk.Now().After(expires) {
			clear(known)
		}
		if known[lead] == nil {
			known[lead] = fetch(ctx, lead)
			expires = clk.Now().Add(lifetime)
		}
		return known[lead]
	}
}
