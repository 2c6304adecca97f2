package state

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sort"
	"strings"
	"time"

	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore/ahead"
)

// KeptDeployments is the number of runs per stack whose events are kept (docs/maintainers/state-format.md#events).
const KeptDeployments = 20

// DeploymentEvent is one event of a run, stored as one line of deployments/{runId}.jsonl (docs/maintainers/state-format.md#events). It never contains
// resource properties.
type DeploymentEvent struct {
	Timestamp     string                     `json:"timestamp"` // ISO 8601 in UTC; see DeploymentTime
	EventType     string                     `json:"eventType"`
	StackName     string                     `json:"stackName"`
	Command       string                     `json:"command,omitempty"`
	Region        string                     `json:"region,omitempty"`
	CdkdVersion   string                     `json:"cdkdVersion,omitempty"`
	Result        string                     `json:"result,omitempty"`    // SUCCEEDED or FAILED
	Operation     string                     `json:"operation,omitempty"` // CREATE, UPDATE or DELETE
	LogicalID     string                     `json:"logicalId,omitempty"`
	ResourceType  string                     `json:"resourceType,omitempty"`
	ProvisionedBy string                     `json:"provisionedBy,omitempty"`
	PhysicalID    string                     `json:"physicalId,omitempty"`
	DurationMs    *int64                     `json:"durationMs,omitempty"`
	Counts        *DeploymentCounts          `json:"counts,omitempty"`
	Reason        string                     `json:"reason,omitempty"`
	Error         *DeploymentError           `json:"error,omitempty"`
	Extra         map[string]json.RawMessage `json:"-"`
}

type plainDeploymentEvent DeploymentEvent

func (v DeploymentEvent) MarshalJSON() ([]byte, error) {
	return withExtra(plainDeploymentEvent(v), v.Extra)
}
func (v *DeploymentEvent) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainDeploymentEvent)(v), &v.Extra)
}

// DeploymentCounts holds the counts in a RUN_FINISHED event.
type DeploymentCounts struct {
	Created int `json:"created"`
	Updated int `json:"updated"`
	Deleted int `json:"deleted"`
	Failed  int `json:"failed,omitempty"`
	Skipped int `json:"skipped,omitempty"`
}

// DeploymentError describes a failure in a stored event of a deploy. Secrets in it are redacted.
type DeploymentError struct {
	Name         string `json:"name"`
	Message      string `json:"message"`
	AWSErrorCode string `json:"awsErrorCode,omitempty"`
	RequestID    string `json:"requestId,omitempty"`
}

// DeploymentRun is a run's entry in deployments/index.json.
type DeploymentRun struct {
	RunID       string                     `json:"runId"`
	Command     string                     `json:"command"`
	CdkdVersion string                     `json:"cdkdVersion,omitempty"`
	StartedAt   string                     `json:"startedAt"`
	FinishedAt  string                     `json:"finishedAt,omitempty"`
	Result      string                     `json:"result"`
	EventCount  int                        `json:"eventCount"`
	Extra       map[string]json.RawMessage `json:"-"`
}

type plainDeploymentRun DeploymentRun

func (v DeploymentRun) MarshalJSON() ([]byte, error) {
	return withExtra(plainDeploymentRun(v), v.Extra)
}
func (v *DeploymentRun) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainDeploymentRun)(v), &v.Extra)
}

// DeploymentIndex is deployments/index.json: the newest runs of a stack, newest first.
type DeploymentIndex struct {
	IndexVersion int                        `json:"indexVersion"`
	StackName    string                     `json:"stackName"`
	Region       string                     `json:"region"`
	Runs         []DeploymentRun            `json:"runs"`
	LastModified int64                      `json:"lastModified"`
	Extra        map[string]json.RawMessage `json:"-"`
}

type plainDeploymentIndex DeploymentIndex

func (v DeploymentIndex) MarshalJSON() ([]byte, error) {
	return withExtra(plainDeploymentIndex(v), v.Extra)
}
func (v *DeploymentIndex) UnmarshalJSON(data []byte) error {
	return intoWithExtra(data, (*plainDeploymentIndex)(v), &v.Extra)
}

// DeploymentTime renders a time as cdkd's events do: ISO 8601 in UTC with milliseconds.
func DeploymentTime(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

// DeploymentRunID is a run ID in cdkd's form, which sorts by time: YYYYMMDDTHHMMSSmmmZ-xxxxxxxx. random
// supplies the eight hex digits.
func DeploymentRunID(t time.Time, random uint32) string {
	stamp := strings.NewReplacer("-", "", ":", "", ".", "").Replace(DeploymentTime(t))
	return fmt.Sprintf("%s-%08x", stamp, random)
}

// EncodeEvents renders events as JSON lines.
func EncodeEvents(events []DeploymentEvent) ([]byte, error) {
	var b bytes.Buffer
	for _, e := range events {
		line, err := format.Marshal(e)
		if err != nil {
			return nil, fmt.Errorf("encoding a deployment event of stack %s: %w", e.StackName, err)
		}
		b.Write(line)
		b.WriteByte('\n')
	}
	return b.Bytes(), nil
}

// DecodeEvents reads JSON lines. It drops a truncated last line, which a killed writer can leave.
func DecodeEvents(data []byte) ([]DeploymentEvent, error) {
	var out []DeploymentEvent
	lines := bytes.Split(data, []byte("\n"))
	for i, line := range lines {
		if len(bytes.TrimSpace(line)) == 0 {
			continue
		}
		var e DeploymentEvent
		if err := unmarshal(line, &e); err != nil {
			if i == len(lines)-1 {
				break
			}
			return nil, fmt.Errorf("line %d of the deployment events: %w", i+1, err)
		}
		out = append(out, e)
	}
	return out, nil
}

// WriteDeployment stores the events of a run in cdkd's format, and adds the run to the index. It then deletes the events of runs that have
// dropped out of the index. It sets run.EventCount, and is idempotent.
func (s *Store) WriteDeployment(ctx context.Context, stack, region string, events []DeploymentEvent, run DeploymentRun) error {
	fail := func(err error) error {
		return fmt.Errorf("writing the deployment events of stack %s in %s: %w", stack, partition.Region(region), err)
	}
	if run.RunID == "" || strings.ContainsAny(run.RunID, "/\\") {
		return fail(errors.New("the run has no usable id"))
	}
	body, err := EncodeEvents(events)
	if err != nil {
		return fail(err)
	}
	// Read the index of past runs before writing this run's event file. If the index is missing, LoadDeployments rebuilds it by reading all
	// event files, and it should not have to read this one too.
	x, etag, loadErr := s.LoadDeployments(ctx, stack, region)
	if _, err := s.Objects.Put(ctx, s.eventsKey(stack, region, run.RunID), body, objectstore.Condition{}); err != nil {
		return fail(err)
	}
	run.EventCount = len(events)
	if loadErr != nil {
		return fail(loadErr)
	}
	before := x.Runs
	if x, err = s.indexDeployment(ctx, stack, region, run, x, etag); err != nil {
		return fail(err)
	}
	if len(x.Runs) < KeptDeployments {
		return nil
	}
	return s.pruneDeployments(ctx, stack, region, x.Runs[len(x.Runs)-1].RunID, before)
}

// indexDeployment adds a run to the index x, which was read with the given ETag. After a conflict it reads the index again.
func (s *Store) indexDeployment(ctx context.Context, stack, region string, run DeploymentRun, x *DeploymentIndex, etag string) (*DeploymentIndex, error) {
	first := true
	err := s.index(s.stackKey(stack, region, layout.DeploymentIndex)).Update(ctx, func() (_ []byte, _ string, err error) {
		if !first {
			if x, etag, err = s.LoadDeployments(ctx, stack, region); err != nil {
				return nil, "", err
			}
		}
		first = false
		runs := []DeploymentRun{run}
		for _, have := range x.Runs {
			if have.RunID != run.RunID {
				runs = append(runs, have)
			}
		}
		sort.SliceStable(runs, func(i, j int) bool { return runs[i].RunID > runs[j].RunID })
		x.Runs = runs[:min(len(runs), KeptDeployments)]
		x.LastModified = s.now().UnixMilli()
		body, err := pretty(x)
		return body, etag, err
	})
	return x, err
}

// LoadDeployments returns the index of a stack's runs and its ETag. If the index is missing or damaged, it is rebuilt from the event files
// (docs/maintainers/state-format.md#events). The ETag is then "" for a missing index, and the stored file's ETag for a damaged one.
func (s *Store) LoadDeployments(ctx context.Context, stack, region string) (*DeploymentIndex, string, error) {
	obj, err := s.Objects.Get(ctx, s.stackKey(stack, region, layout.DeploymentIndex))
	if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
		return nil, "", fmt.Errorf("reading the deployments index of stack %s: %w", stack, err)
	}
	if err == nil {
		x := &DeploymentIndex{}
		err := versioned(obj.Body, x, &x.IndexVersion, "deployments index", stack, "indexVersion")
		if err == nil {
			return x, obj.ETag, nil
		}
		if !IsDamaged(err) {
			return nil, "", err
		}
	}
	x, err := s.deriveDeployments(ctx, stack, region)
	return x, obj.ETag, err
}

func (s *Store) deriveDeployments(ctx context.Context, stack, region string) (*DeploymentIndex, error) {
	x := &DeploymentIndex{IndexVersion: IndexVersion, StackName: stack, Region: partition.Region(region), Runs: []DeploymentRun{}}
	infos, err := s.Objects.List(ctx, s.eventsPrefix(stack, region), objectstore.Bounds{})
	if err != nil {
		return nil, fmt.Errorf("listing the deployments of stack %s: %w", stack, err)
	}
	for i := len(infos) - 1; i >= 0 && len(x.Runs) < KeptDeployments; i-- {
		runID := layout.DeploymentEvents.Value(infos[i].Key, "run")
		if runID == "" {
			continue
		}
		events, err := s.LoadDeploymentEvents(ctx, stack, region, runID)
		if err != nil {
			continue // skip an unreadable event file, so that the other runs are still listed
		}
		run := DeploymentRun{RunID: runID, Result: "UNKNOWN", EventCount: len(events)}
		for _, e := range events {
			switch e.EventType {
			case "RUN_STARTED":
				run.Command = e.Command
				run.CdkdVersion = e.CdkdVersion
				run.StartedAt = e.Timestamp
			case "RUN_FINISHED":
				run.Result = e.Result
				run.FinishedAt = e.Timestamp
			}
		}
		x.Runs = append(x.Runs, run)
	}
	return x, nil
}

// LoadDeploymentEvents returns the events of one run, or ErrNotFound.
func (s *Store) LoadDeploymentEvents(ctx context.Context, stack, region, runID string) ([]DeploymentEvent, error) {
	obj, err := s.Objects.Get(ctx, s.eventsKey(stack, region, runID))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, fmt.Errorf("events of run %s of stack %s: %w", runID, stack, ErrNotFound)
	}
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s of stack %s: %w", runID, stack, err)
	}
	events, err := DecodeEvents(obj.Body)
	if err != nil {
		return nil, fmt.Errorf("reading the events of run %s of stack %s: %w", runID, stack, err)
	}
	return events, nil
}

// pruneDeployments deletes the event file of every run whose ID sorts before oldest. It finds these files with an S3 listing.
//
// indexed has the runs that the stack's index listed, newest first. It only saves time: if the last of those runs is too old, its file is
// deleted without waiting for the listing.
func (s *Store) pruneDeployments(ctx context.Context, stack, region, oldest string, indexed []DeploymentRun) error {
	base := s.eventsPrefix(stack, region)
	ctx = ahead.List(ctx, s.Objects, base)
	deleted := ""
	if len(indexed) > 0 {
		last := indexed[len(indexed)-1].RunID
		if last != "" && last < oldest && !strings.ContainsAny(last, "/\\") && s.Objects.Delete(ctx, s.eventsKey(stack, region, last), objectstore.Condition{}) == nil {
			deleted = last
		}
	}
	infos, err := s.Objects.List(ctx, base, objectstore.Bounds{})
	if err != nil {
		return fmt.Errorf("pruning the deployment events of stack %s: %w", stack, err)
	}
	for _, info := range infos {
		runID := layout.DeploymentEvents.Value(info.Key, "run")
		if runID == "" || runID >= oldest || runID == deleted {
			continue
		}
		if err := s.Objects.Delete(ctx, info.Key, objectstore.Condition{}); err != nil {
			return fmt.Errorf("pruning the deployment events of stack %s: %w", stack, err)
		}
	}
	return nil
}
