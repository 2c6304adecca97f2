package alarms

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

var since = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)

// change is a state transition of an alarm. Its time is in minutes after the variable "since".
type change struct {
	minute int
	to     types.StateValue
}

func (c change) time() *time.Time { return aws.Time(since.Add(time.Duration(c.minute) * time.Minute)) }

// account is a fake CloudWatch API that holds the state transitions of each alarm. An alarm's name determines whether it is a composite
// alarm. Every response page has one item.
type account struct {
	alarms map[string][]change
	// summariesOnly is true if responses should omit HistoryData, whose format AWS does not document.
	summariesOnly bool
	historyErr    error
}

// listed reports whether the named alarm matches a request's filter on alarm types. An empty filter matches only metric alarms.
func listed(name string, wanted []types.AlarmType) bool {
	if strings.HasPrefix(name, "composite") {
		return slices.Contains(wanted, types.AlarmTypeCompositeAlarm)
	}
	return len(wanted) == 0 || slices.Contains(wanted, types.AlarmTypeMetricAlarm)
}

func page[T any](all []T, token *string) (items []T, next *string) {
	at, _ := strconv.Atoi(aws.ToString(token)) // the token for the first page is empty, which yields index 0
	if at+1 < len(all) {
		next = aws.String(strconv.Itoa(at + 1))
	}
	return all[at:min(at+1, len(all))], next
}

func (a account) DescribeAlarms(_ context.Context, in *sdk.DescribeAlarmsInput, _ ...func(*sdk.Options)) (*sdk.DescribeAlarmsOutput, error) {
	if len(in.AlarmNames) == 0 || len(in.AlarmNames) > 100 {
		return nil, fmt.Errorf("the request has %d names", len(in.AlarmNames))
	}
	found := slices.DeleteFunc(slices.Clone(in.AlarmNames), func(name string) bool { return a.alarms[name] == nil || !listed(name, in.AlarmTypes) })
	names, next := page(found, in.NextToken)
	out := &sdk.DescribeAlarmsOutput{NextToken: next}
	for _, name := range names {
		last := a.alarms[name][len(a.alarms[name])-1]
		if listed(name, nil) {
			out.MetricAlarms = append(out.MetricAlarms, types.MetricAlarm{AlarmName: &name, StateValue: last.to, StateUpdatedTimestamp: last.time()})
		} else {
			out.CompositeAlarms = append(out.CompositeAlarms, types.CompositeAlarm{AlarmName: &name, StateValue: last.to, StateUpdatedTimestamp: last.time()})
		}
	}
	return out, nil
}

func (a account) DescribeAlarmHistory(_ context.Context, in *sdk.DescribeAlarmHistoryInput, _ ...func(*sdk.Options)) (*sdk.DescribeAlarmHistoryOutput, error) {
	var items []types.AlarmHistoryItem
	from := types.StateValueInsufficientData
	for _, c := range a.alarms[*in.AlarmName] {
		item := types.AlarmHistoryItem{Timestamp: c.time(), HistorySummary: aws.String(fmt.Sprint("Alarm updated from ", from, " to ", c.to))}
		if !a.summariesOnly {
			item.HistoryData = aws.String(fmt.Sprintf(`{"version":"1.0","oldState":{"stateValue":%q},"newState":{"stateValue":%q}}`, from, c.to))
		}
		from = c.to
		if listed(*in.AlarmName, in.AlarmTypes) && !c.time().Before(aws.ToTime(in.StartDate)) {
			items = slices.Insert(items, 0, item)
		}
	}
	items, next := page(items, in.NextToken)
	return &sdk.DescribeAlarmHistoryOutput{AlarmHistoryItems: items, NextToken: next}, a.historyErr
}

func TestRead(t *testing.T) {
	const ok, alarm, noData = types.StateValueOk, types.StateValueAlarm, types.StateValueInsufficientData
	for name, test := range map[string]struct {
		changes       []change
		fired, raised bool
	}{
		"it has been OK all the time":           {[]change{{-5, ok}}, false, false},
		"it has had no data":                    {[]change{{-5, noData}}, false, false},
		"it has got its first data":             {[]change{{1, ok}}, false, false},
		"it has been firing since before":       {[]change{{-5, alarm}}, true, false},
		"it was cleared before":                 {[]change{{-5, alarm}, {-4, ok}, {1, noData}, {2, ok}}, false, false},
		"it was firing at the start":            {[]change{{-5, alarm}, {1, ok}}, true, false},
		"it has begun to fire":                  {[]change{{-5, ok}, {1, alarm}}, true, true},
		"it fired and cleared between polls":    {[]change{{-5, ok}, {1, alarm}, {2, ok}}, true, true},
		"it fired on a later page of a history": {[]change{{1, alarm}, {2, noData}, {3, ok}, {4, noData}, {5, ok}}, true, true},
	} {
		t.Run(name, func(t *testing.T) {
			for _, summariesOnly := range []bool{false, true} {
				api := account{alarms: map[string][]change{"metric": test.changes, "composite": test.changes}, summariesOnly: summariesOnly}
				list, err := Read(t.Context(), api, []string{"metric", "absent", "composite"}, since)
				if err != nil || len(list) != 2 {
					t.Fatalf("got %+v: %v; want 2 alarms", list, err)
				}
				for _, a := range list {
					if a.Fired != test.fired || a.Raised != test.raised || a.State != string(test.changes[len(test.changes)-1].to) {
						t.Errorf("with summaries only %t: got %+v", summariesOnly, a)
					}
				}
			}
		})
	}
}

func TestReadFindsMoreAlarmsThanOneCallTakes(t *testing.T) {
	api := account{alarms: map[string][]change{}}
	var want, got []string
	for i := range 201 {
		want = append(want, strconv.Itoa(i))
		api.alarms[want[i]] = []change{{-1, types.StateValueOk}}
	}
	list, err := Read(t.Context(), api, want, since)
	for _, a := range list {
		got = append(got, a.Name)
	}
	if err != nil || !slices.Equal(got, want) {
		t.Errorf("got %v: %v; want %v", got, err, want)
	}
}

func TestReadFailsWithoutTheHistoryOfAChangedAlarm(t *testing.T) {
	api := account{alarms: map[string][]change{"metric": {{1, types.StateValueOk}}}, historyErr: io.ErrUnexpectedEOF}
	if list, err := Read(t.Context(), api, []string{"metric"}, since); !errors.Is(err, api.historyErr) {
		t.Errorf("got %+v: %v; want %v", list, err, api.historyErr)
	}
}

// status is an HTTP client that returns the same status code for every request.
type status int

func (s status) Do(r *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: int(s), Header: http.Header{}, Body: http.NoBody, Request: r}, nil
}

// The error type matters: a rollout treats diag.Diagnostics as a permanent failure, and retries after any other error.
func TestOnlyADenialIsPermanent(t *testing.T) {
	for code, permanent := range map[status]bool{http.StatusForbidden: true, http.StatusServiceUnavailable: false} {
		config := func(_, region string) aws.Config {
			return aws.Config{Region: region, HTTPClient: code, RetryMaxAttempts: 1}
		}
		read := Reader(config, acting.Acting{Stack: addrs.StackRef{Account: "111111111111", Region: "eu-west-1"}})
		_, err := read(t.Context(), []string{"metric"}, since)
		list, denied := errors.AsType[diag.Diagnostics](err)
		if err == nil || denied != permanent || denied && !strings.Contains(list[0].Next, "cloudwatch:DescribeAlarmHistory") {
			t.Errorf("status %d gives %#v", code, err)
		}
	}
}
