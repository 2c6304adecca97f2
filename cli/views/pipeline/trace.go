package pipeline

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"regexp"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
	"github.com/slipway-cdk/slipway/pkg/store/standing"
)

// span is a span in OTLP's JSON encoding. The OpenTelemetry SDK is not used, because it is designed for live spans of the current process,
// and its exporters would link gRPC into the program.
type span struct {
	TraceID    string      `json:"traceId"`
	SpanID     string      `json:"spanId"`
	Parent     string      `json:"parentSpanId,omitempty"`
	Name       string      `json:"name"`
	Kind       int         `json:"kind"`
	Start      int64       `json:"startTimeUnixNano,string"`
	End        int64       `json:"endTimeUnixNano,string"`
	Attributes []attribute `json:"attributes"`
	Events     []spanEvent `json:"events,omitempty"`
	Status     spanStatus  `json:"status,omitzero"`
}

type spanEvent struct {
	Time       int64       `json:"timeUnixNano,string"`
	Name       string      `json:"name"`
	Attributes []attribute `json:"attributes,omitempty"`
}

type spanStatus struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
}

type attribute struct {
	Key   string            `json:"key"`
	Value map[string]string `json:"value"`
}

const (
	kindInternal = 1
	statusError  = 2
)

// attributes builds a list from alternating keys and values. It omits empty values.
func attributes(pairs ...string) (list []attribute) {
	for i := 0; i < len(pairs); i += 2 {
		if pairs[i+1] != "" {
			list = append(list, attribute{pairs[i], map[string]string{"stringValue": views.Clean(pairs[i+1])}})
		}
	}
	return list
}

// idOf derives an ID of size bytes from the names, so that exporting a run twice yields the same trace.
func idOf(size int, names ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(names, "\x00")))
	return hex.EncodeToString(sum[:size])
}

func spanID(names ...string) string { return idOf(8, names...) }

var traceParent = regexp.MustCompile(`^00-([0-9a-f]{32})-([0-9a-f]{16})-[0-9a-f]{2}$`)

// Tracing identifies the program that emits a trace, and the trace's parent span.
type Tracing struct {
	// Service and Version name the program.
	Service, Version string
	// Parent is the W3C traceparent of the run's parent span. An invalid value is ignored.
	Parent string
}

// Trace returns the run as one line of OTLP JSON. The run's span has a child for each stack, which has a child for each operation.
func (r *Report) Trace(of Tracing) []byte {
	traceID := idOf(16, "trace", r.Run.Root)
	outside := ""
	if m := traceParent.FindStringSubmatch(of.Parent); m != nil && strings.Trim(m[1], "0") != "" && strings.Trim(m[2], "0") != "" {
		traceID = m[1]
		outside = m[2]
	}
	spans := []span{}
	for i, run := range r.runs() {
		spans = append(spans, run.span())
		if i == 0 {
			spans[0].Parent = outside
		}
		for _, s := range run.steps {
			spans = append(spans, s.span(run))
		}
	}
	for i := range spans {
		spans[i].TraceID, spans[i].Kind, spans[i].End = traceID, kindInternal, max(spans[i].Start, spans[i].End)
	}
	environment := ""
	if r.Simulated {
		environment = "simulated"
	}
	type object = map[string]any
	body, _ := json.Marshal(object{"resourceSpans": []object{{ // Strings and numbers can't fail to encode.
		"resource":   object{"attributes": attributes("service.name", cmp.Or(of.Service, "slipway"), "service.version", of.Version, "deployment.environment.name", environment)},
		"scopeSpans": []object{{"scope": object{"name": "slipway"}, "spans": spans}},
	}}})
	return append(body, '\n')
}

func (r run) span() span {
	s := span{
		SpanID: spanID(r.RunID), Parent: spanID(cmp.Or(r.Parent, r.Root)), Name: r.name(), Start: r.began().UnixNano(), End: r.FinishedAt.UnixNano(),
		Attributes: attributes("slipway.run.id", r.RunID, "slipway.result", string(standing.OfRun(r.Header, false)), "slipway.stack", r.Stack.Name,
			"cloud.account.id", r.Stack.Account, "cloud.region", r.Stack.Region),
	}
	if r.Result != runlog.ResultSucceeded && !r.Failure.NotBegun() {
		s.Status = spanStatus{statusError, r.resultText()}
	}
	return s
}

func (s *step) span(in run) span {
	failure := cmp.Or(s.Error, &runlog.OpError{})
	out := span{
		SpanID: spanID(s.RunID, s.Subject()), Parent: spanID(s.RunID), Name: s.name(), Start: s.began.UnixNano(), End: s.Time.UnixNano(),
		Attributes: attributes("slipway.result", string(s.Type), "slipway.stack", s.Stack, "slipway.logical_id", s.LogicalID,
			"slipway.resource_type", s.ResourceType, "slipway.construct_path", s.ConstructPath, "slipway.physical_id", s.PhysicalID,
			"slipway.message", s.Message, "error.type", cmp.Or(failure.Code, string(failure.Kind)), "aws.request_id", failure.RequestID),
	}
	for _, e := range s.retries {
		out.Events = append(out.Events, spanEvent{Time: e.Time.UnixNano(), Name: "retry", Attributes: attributes("slipway.message", messageOf(e))})
	}
	if s.SettlingMs > 0 {
		out.Events = append(out.Events, spanEvent{Time: s.Time.Add(-time.Duration(s.SettlingMs) * time.Millisecond).UnixNano(), Name: "accepted"})
	}
	if !s.ended {
		out.End = in.FinishedAt.UnixNano()
	}
	if s.failed() {
		out.Status = spanStatus{statusError, messageOf(s.Event)}
	}
	return out
}
