package controlplane

import (
	"context"
	"encoding/json"
	"io"
	"time"

	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/report/stacklist"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// MetricsNamespace is the namespace of the control plane's own metrics in CloudWatch. Durations, failures and throttles of functions and
// executions are left to AWS's own metrics, because every custom metric costs money.
const MetricsNamespace = "Slipway"

// The names of the metrics and their dimensions. Every metric has PlaneDimension as well.
const (
	PlaneDimension  = "Plane"
	ResultDimension = "Result" // a dimension of RunsMetric: SUCCEEDED, FAILED or PARTIAL
	StatusDimension = "Status" // a dimension of OperationsMetric: SUCCEEDED, FAILED or SKIPPED

	// RunsMetric counts finished runs. A deploy of several stacks counts once as a whole, and once more for each stack.
	RunsMetric        = "Runs"
	RunDurationMetric = "RunDuration" // from the submission of a run to its end, in seconds
	OperationsMetric  = "Operations"  // finished operations on resources and assets
	// DeploysMetric counts finished deploys, destroys and rollbacks, each once however many stacks it has. Its ResultDimension can also be
	// CANCELLED or REJECTED.
	DeploysMetric = "Deploys"
	// SettledMetric counts the runs, such as deploys, that were interrupted and then recovered.
	SettledMetric = "Settled"
	DriftedMetric = "DriftedResources" // the number of drifted resources in a stack, emitted at each scheduled drift check

	ThrottledMetric = "ThrottledOperations" // operation attempts that AWS throttled in a stack's account
	// QueuedMetric is the number of runs that wait in the control plane's queue. The scheduled maintenance job emits it.
	QueuedMetric = "QueuedRuns"
)

// metrics writes metrics in CloudWatch's embedded metric format. Each metric is a line in the function's log, from which CloudWatch
// extracts the value (https://docs.aws.amazon.com/AmazonCloudWatch/latest/monitoring/CloudWatch_Embedded_Metric_Format_Specification.html).
type metrics struct {
	out   io.Writer
	plane string
	now   func() time.Time
}

// metric is one CloudWatch data point.
type metric struct {
	name, unit string
	value      float64
	// dimension is the name of the metric's second dimension, if it has one. The first is always the control plane's name.
	dimension string
	of        string // the dimension's value
}

// write emits one log line for each metric. It adds the entries of the "about" map to each line as plain JSON fields, not as CloudWatch
// dimensions.
func (m *metrics) write(found []metric, about map[string]string) {
	if m == nil || m.out == nil {
		return
	}
	for _, f := range found {
		dimensions := []string{PlaneDimension}
		line := map[string]any{PlaneDimension: m.plane, f.name: f.value}
		if f.dimension != "" {
			dimensions = append(dimensions, f.dimension)
			line[f.dimension] = f.of
		}
		for k, v := range about {
			if v != "" {
				line[k] = v
			}
		}
		line["_aws"] = map[string]any{
			"Timestamp": m.now().UnixMilli(),
			"CloudWatchMetrics": []any{map[string]any{
				"Namespace": MetricsNamespace, "Dimensions": []any{dimensions},
				"Metrics": []any{map[string]any{"Name": f.name, "Unit": f.unit}},
			}},
		}
		b, err := json.Marshal(line)
		if err != nil {
			continue // encoding should not fail, because the line contains only strings and numbers
		}
		_, _ = m.out.Write(append(b, '\n')) // a lost metric must not fail the invocation
	}
}

type metricsKey struct{}

// resultOf returns the value of ResultDimension for the end of a run. The dashboard and users' alarms name these values, so a run that is
// refused, expired or superseded counts with its result.
func resultOf(end runlog.Event) string {
	if ending := standing.OfEnded(end.Result, end.Failure); ending.Is(standing.Cancelled, standing.Rejected) {
		return string(ending)
	}
	return string(end.Result)
}

// countDeploys emits DeploysMetric for the events that end a top-level run. It uses the events and not the function's response, because
// only they have the command, and because they include the runs that were recovered.
func countDeploys(ctx context.Context, events []runlog.Event) {
	m, _ := ctx.Value(metricsKey{}).(*metrics)
	for _, e := range events {
		deploys := stacklist.Deploys(e.Command) && !audit.PublishesOnly(e.Audit) && audit.StartedRollout(e.Audit) == ""
		if e.Type == runlog.RunFinished && e.RunID == e.Root && deploys {
			count := metric{name: DeploysMetric, unit: "Count", value: 1, dimension: ResultDimension, of: resultOf(e)}
			m.write([]metric{count}, map[string]string{"runId": e.RunID})
		}
	}
}

// metricsOf derives CloudWatch metrics from the payload and the response of one Lambda invocation. If an invocation is retried, it is
// counted twice. That is accurate enough for the alarms and graphs.
func metricsOf(payload, response []byte, now time.Time) []metric {
	var input struct {
		Action string `json:"action"`
	}
	var output struct {
		Status       runlog.OpStatus   `json:"status"`
		Settled      bool              `json:"settled"`
		Drifted      *float64          `json:"drifted"`
		Queued       *float64          `json:"queued"`
		APIThrottled bool              `json:"apiThrottled"`
		Closed       []run.Ended       `json:"closed"`
		Ended        []runlog.OpStatus `json:"ended"`
		Before       float64           `json:"before"`
		Cleanups     float64           `json:"failedCleanups"`
	}
	if json.Unmarshal(payload, &input) != nil || json.Unmarshal(response, &output) != nil {
		return nil
	}
	var out []metric
	if output.Drifted != nil {
		out = append(out, metric{name: DriftedMetric, unit: "Count", value: *output.Drifted})
	}
	if output.Queued != nil && input.Action == run.ActionSweep {
		out = append(out, metric{name: QueuedMetric, unit: "Count", value: *output.Queued})
	}
	if output.Cleanups > 0 {
		out = append(out, metric{name: FailedCleanupsMetric, unit: "Count", value: output.Cleanups})
	}
	if output.Before > 0 {
		out = append(out, metric{name: OperationsMetric, unit: "Count", value: output.Before, dimension: StatusDimension, of: string(runlog.OpSucceeded)})
	}
	for _, status := range output.Ended {
		// The response's "ended" field usually holds the statuses of operations. The scheduled maintenance job puts run IDs in the same
		// field. This check skips those IDs, so that they are not counted as operations.
		if status.Ended() {
			out = append(out, metric{name: OperationsMetric, unit: "Count", value: 1, dimension: StatusDimension, of: string(status)})
		}
	}
	if output.APIThrottled {
		out = append(out, metric{name: ThrottledMetric, unit: "Count", value: 1})
	}
	for _, r := range output.Closed {
		out = append(out, metric{name: RunsMetric, unit: "Count", value: 1, dimension: ResultDimension, of: r.Result})
		if began, err := time.Parse("20060102T150405.000Z", stampOf(r.RunID)); err == nil && now.After(began) {
			out = append(out, metric{name: RunDurationMetric, unit: "Seconds", value: now.Sub(began).Seconds()})
		}
	}
	switch {
	case input.Action == run.ActionSettle && output.Settled:
		out = append(out, metric{name: SettledMetric, unit: "Count", value: 1})
	case input.Action == "" && output.Status.Ended():
		out = append(out, metric{name: OperationsMetric, unit: "Count", value: 1, dimension: StatusDimension, of: string(output.Status)})
	}
	return out
}

// stampOf extracts the timestamp from a run ID such as "20261129T213124236Z-9d519276", in a form that time.Parse accepts.
func stampOf(runID string) string {
	if len(runID) < 19 {
		return ""
	}
	return runID[:15] + "." + runID[15:19]
}
