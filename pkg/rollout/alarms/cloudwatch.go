// Package alarms reads alarms from AWS. It is separate from package durable so that a program that supports only --local need not link
// the CloudWatch client.
package alarms

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	sdk "github.com/aws/aws-sdk-go-v2/service/cloudwatch"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/schemas"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatch/types"
	"github.com/aws/smithy-go/transport/http/protocol/awsjson"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/rollout/spec"
)

// namesPerCall is the maximum number of alarm names in one DescribeAlarms request.
const namesPerCall = 100

// Unless these types are requested, DescribeAlarms and DescribeAlarmHistory return only metric alarms.
var bothTypes = []types.AlarmType{types.AlarmTypeMetricAlarm, types.AlarmTypeCompositeAlarm}

// API is the part of the CloudWatch client that the reader uses.
type API interface {
	sdk.DescribeAlarmsAPIClient
	sdk.DescribeAlarmHistoryAPIClient
}

// Reader returns an alarm reader for the account, region and IAM role that the second argument specifies. The config function returns the
// AWS configuration for an account and region.
func Reader(config func(account, region string) aws.Config, as acting.Acting) spec.AlarmReader {
	// The SDK's default protocol for CloudWatch is CBOR. Like Slipway's CloudWatch provider, this client uses JSON, which the AWS emulators
	// also support.
	client := sdk.NewFromConfig(config(as.Stack.Account, as.Stack.Region), func(o *sdk.Options) { o.Protocol = awsjson.New10(schemas.GraniteServiceVersion20100801) })
	return func(ctx context.Context, names []string, since time.Time) ([]spec.Alarm, error) {
		list, err := Read(acting.With(ctx, as), client, names, since)
		if code := awscall.Code(err); code == "AccessDenied" || code == "AccessDeniedException" || awscall.Status(err) == http.StatusForbidden {
			return nil, diag.Diagnostics{{
				Severity: diag.Error, Code: "alarms_unreadable",
				Summary: "the alarms of " + as.Stack.Account + "/" + as.Stack.Region + " can't be read", Detail: err.Error(),
				Next: "Allow cloudwatch:DescribeAlarms and cloudwatch:DescribeAlarmHistory on all resources.",
			}}
		}
		return list, err
	}
}

// Read implements spec.AlarmReader with the given client. If an alarm's state changed after the given time, Read also reads the alarm's
// history. It therefore never misses an alarm that fired between two calls.
func Read(ctx context.Context, api API, names []string, since time.Time) ([]spec.Alarm, error) {
	var list []spec.Alarm
	add := func(name *string, state types.StateValue, reason *string, updated *time.Time) (err error) {
		a := spec.Alarm{Name: aws.ToString(name), State: string(state), Reason: aws.ToString(reason), Fired: state == types.StateValueAlarm}
		switch changed := updated == nil || !updated.Before(since); {
		case a.Fired:
			a.Raised = changed
		case changed:
			a.Fired, a.Raised, err = firedSince(ctx, api, a.Name, since)
		}
		list = append(list, a)
		return err
	}
	for some := range slices.Chunk(names, namesPerCall) {
		for pages := sdk.NewDescribeAlarmsPaginator(api, &sdk.DescribeAlarmsInput{AlarmNames: some, AlarmTypes: bothTypes}); pages.HasMorePages(); {
			page, err := pages.NextPage(ctx)
			if err != nil {
				return nil, fmt.Errorf("describing alarms: %w", err)
			}
			for _, a := range page.MetricAlarms {
				if err := add(a.AlarmName, a.StateValue, a.StateReason, cmp.Or(a.StateTransitionedTimestamp, a.StateUpdatedTimestamp)); err != nil {
					return nil, err
				}
			}
			for _, a := range page.CompositeAlarms {
				if err := add(a.AlarmName, a.StateValue, a.StateReason, cmp.Or(a.StateTransitionedTimestamp, a.StateUpdatedTimestamp)); err != nil {
					return nil, err
				}
			}
		}
	}
	return list, nil
}

// firedSince reads an alarm's history after the given time. The first result is true if the alarm entered or left the state ALARM. The
// second is true only if the alarm entered that state.
func firedSince(ctx context.Context, api API, name string, since time.Time) (fired, raised bool, _ error) {
	in := &sdk.DescribeAlarmHistoryInput{AlarmName: &name, AlarmTypes: bothTypes, HistoryItemType: types.HistoryItemTypeStateUpdate, StartDate: &since}
	items, err := awscall.All(ctx, sdk.NewDescribeAlarmHistoryPaginator(api, in), func(page *sdk.DescribeAlarmHistoryOutput) []types.AlarmHistoryItem {
		return page.AlarmHistoryItems
	})
	if err != nil {
		return false, false, fmt.Errorf("reading the history of alarm %s: %w", name, err)
	}
	for _, item := range items {
		if item.Timestamp != nil && item.Timestamp.Before(since) {
			continue
		}
		var change struct{ OldState, NewState struct{ StateValue string } }
		if json.Unmarshal([]byte(aws.ToString(item.HistoryData)), &change) != nil || change.NewState.StateValue == "" {
			summary := aws.ToString(item.HistorySummary) // for example, "Alarm updated from OK to ALARM"
			fired = fired || strings.Contains(summary, spec.AlarmFiring)
			raised = raised || strings.HasSuffix(summary, spec.AlarmFiring)
			continue
		}
		raised = raised || change.NewState.StateValue == spec.AlarmFiring
		fired = fired || raised || change.OldState.StateValue == spec.AlarmFiring
	}
	return fired, raised, nil
}
