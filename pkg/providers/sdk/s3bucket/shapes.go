package s3bucket

import (
	"encoding/json"
	"maps"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/format"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// object returns v as an object, or nil if it is not one.
func object(v any) map[string]any {
	m, _ := v.(map[string]any)
	return m
}

// plain converts an SDK value to JSON values with the SDK's field names, and omits unset fields.
func plain(v any) map[string]any {
	raw, err := json.Marshal(v)
	if err != nil {
		return nil
	}
	var out map[string]any
	if format.Unmarshal(raw, &out) != nil {
		return nil
	}
	return set(out).(map[string]any)
}

// set returns a copy of v with only the fields that have a value. It drops fields that are null or "", which is how the AWS SDK represents
// an unset field.
func set(v any) any {
	switch v := v.(type) {
	case map[string]any:
		out := map[string]any{}
		for k, e := range v {
			if e != nil && e != "" {
				out[k] = set(e)
			}
		}
		return out
	case []any:
		return collections.Map(v, set)
	}
	return v
}

// move copies fields from one object to another, and renames them.
func move(from, to map[string]any, names map[string]string) {
	for name, other := range names {
		if v := from[name]; v != nil {
			to[other] = v
		}
	}
}

func reversed(names map[string]string) map[string]string {
	out := map[string]string{}
	for k, v := range names {
		out[v] = k
	}
	return out
}

// These map the fields of lifecycle rules from CloudFormation's names to the API's.
var (
	expiration           = map[string]string{"ExpirationDate": "Date", "ExpirationInDays": "Days", "ExpiredObjectDeleteMarker": "ExpiredObjectDeleteMarker"}
	transition           = map[string]string{"StorageClass": "StorageClass", "TransitionDate": "Date", "TransitionInDays": "Days"}
	noncurrentTransition = map[string]string{"StorageClass": "StorageClass", "TransitionInDays": "NoncurrentDays", "NewerNoncurrentVersions": "NewerNoncurrentVersions"}
	conditions           = map[string]string{"Prefix": "Prefix", "ObjectSizeGreaterThan": "ObjectSizeGreaterThan", "ObjectSizeLessThan": "ObjectSizeLessThan"}
	sameInRules          = map[string]string{"Id": "ID", "Status": "Status", "AbortIncompleteMultipartUpload": "AbortIncompleteMultipartUpload", "NoncurrentVersionExpiration": "NoncurrentVersionExpiration"}
)

// ruleInput converts a lifecycle rule for the API.
func ruleInput(r map[string]any) map[string]any {
	out := map[string]any{"Filter": filterInput(r)}
	move(r, out, sameInRules)
	ends := map[string]any{}
	move(r, ends, expiration)
	if len(ends) > 1 && sdk.Text(ends["ExpiredObjectDeleteMarker"]) == "false" {
		// S3 rejects this field together with Days or Date, even if it is false. The CDK emits that combination.
		delete(ends, "ExpiredObjectDeleteMarker")
	}
	if len(ends) > 0 {
		out["Expiration"] = ends
	}
	if days := r["NoncurrentVersionExpirationInDays"]; days != nil && out["NoncurrentVersionExpiration"] == nil {
		out["NoncurrentVersionExpiration"] = map[string]any{"NoncurrentDays": days}
	}
	if list := transitions(r, "Transitions", "Transition", transition); len(list) > 0 {
		out["Transitions"] = list
	}
	if list := transitions(r, "NoncurrentVersionTransitions", "NoncurrentVersionTransition", noncurrentTransition); len(list) > 0 {
		out["NoncurrentVersionTransitions"] = list
	}
	return out
}

// transitions returns a lifecycle rule's storage class transitions in the API's form. A template can give them as a list and as a single
// value. The arguments many and one name these two properties, such as "Transitions" and "Transition".
func transitions(r map[string]any, many, one string, names map[string]string) []any {
	given := jsonvalue.Objects(r[many])
	if single, ok := r[one].(map[string]any); ok {
		given = append(given, single)
	}
	var out []any
	for _, t := range given {
		n := map[string]any{}
		move(t, n, names)
		// CloudFormation also accepts "Glacier", so convert it to the API's spelling.
		if n["StorageClass"] == "Glacier" {
			n["StorageClass"] = "GLACIER"
		}
		out = append(out, n)
	}
	return out
}

// filterInput builds the Filter of a lifecycle rule for the S3 API. A single condition is used as it is, and several are combined under
// And. Without any condition, the filter is an empty prefix, which matches all objects.
func filterInput(r map[string]any) map[string]any {
	given := map[string]any{}
	move(r, given, conditions)
	tags, _ := r["TagFilters"].([]any)
	switch {
	case len(given)+len(tags) == 0:
		return map[string]any{"Prefix": ""}
	case len(given)+len(tags) > 1:
		if len(tags) > 0 {
			given["Tags"] = tags
		}
		return map[string]any{"And": given}
	case len(tags) == 1:
		return map[string]any{"Tag": tags[0]}
	}
	return given
}

// ruleModel converts a lifecycle rule from the SDK's fields to CloudFormation's.
func ruleModel(r map[string]any) map[string]any {
	out := map[string]any{}
	move(r, out, reversed(sameInRules))
	if ends, ok := r["Expiration"].(map[string]any); ok {
		move(ends, out, reversed(expiration))
	}
	filter, _ := r["Filter"].(map[string]any)
	if and, ok := filter["And"].(map[string]any); ok {
		filter = and
	}
	move(filter, out, reversed(conditions))
	if tag, ok := filter["Tag"]; ok {
		out["TagFilters"] = []any{tag}
	}
	if tags, ok := filter["Tags"]; ok {
		out["TagFilters"] = tags
	}
	if prefix := r["Prefix"]; prefix != nil {
		out["Prefix"] = prefix
	}
	for many, names := range map[string]map[string]string{"Transitions": transition, "NoncurrentVersionTransitions": noncurrentTransition} {
		var list []any
		for _, t := range jsonvalue.Objects(r[many]) {
			n := map[string]any{}
			move(t, n, reversed(names))
			list = append(list, n)
		}
		if len(list) > 0 {
			out[many] = list
		}
	}
	return out
}

func websiteInput(site map[string]any) map[string]any {
	out := maps.Clone(site)
	if out["IndexDocument"] != nil {
		out["IndexDocument"] = map[string]any{"Suffix": out["IndexDocument"]}
	}
	if out["ErrorDocument"] != nil {
		out["ErrorDocument"] = map[string]any{"Key": out["ErrorDocument"]}
	}
	return out
}

func websiteModel(site map[string]any) map[string]any {
	if index, ok := site["IndexDocument"].(map[string]any); ok {
		site["IndexDocument"] = index["Suffix"]
	}
	if page, ok := site["ErrorDocument"].(map[string]any); ok {
		site["ErrorDocument"] = page["Key"]
	}
	return site
}

// notificationKinds has one entry for each kind of notification destination. `list` and `field` are CloudFormation's names for the list of
// configurations and for the destination's ARN field. `theirList` and `theirField` are the S3 API's names.
var notificationKinds = []struct{ list, field, theirList, theirField string }{
	{"LambdaConfigurations", "Function", "LambdaFunctionConfigurations", "LambdaFunctionArn"},
	{"QueueConfigurations", "Queue", "QueueConfigurations", "QueueArn"},
	{"TopicConfigurations", "Topic", "TopicConfigurations", "TopicArn"},
}

func notificationInput(given map[string]any) map[string]any {
	out := map[string]any{}
	if bridge, ok := given["EventBridgeConfiguration"].(map[string]any); ok && sdk.Text(bridge["EventBridgeEnabled"]) != "false" {
		out["EventBridgeConfiguration"] = map[string]any{}
	}
	for _, k := range notificationKinds {
		var list []any
		for _, n := range jsonvalue.Objects(given[k.list]) {
			to := map[string]any{"Events": []any{n["Event"]}, k.theirField: n[k.field]}
			if filter, ok := n["Filter"].(map[string]any); ok {
				key, _ := filter["S3Key"].(map[string]any)
				to["Filter"] = map[string]any{"Key": map[string]any{"FilterRules": key["Rules"]}}
			}
			list = append(list, to)
		}
		if len(list) > 0 {
			out[k.theirList] = list
		}
	}
	return out
}

// notificationModel converts the live notifications to CloudFormation's form, which has one item per event.
func notificationModel(live map[string]any) map[string]any {
	out := map[string]any{}
	if live["EventBridgeConfiguration"] != nil {
		out["EventBridgeConfiguration"] = map[string]any{"EventBridgeEnabled": true}
	}
	for _, k := range notificationKinds {
		var list []any
		for _, n := range jsonvalue.Objects(live[k.theirList]) {
			events, _ := n["Events"].([]any)
			for _, event := range events {
				item := map[string]any{"Event": event, k.field: n[k.theirField]}
				if filter, ok := n["Filter"].(map[string]any); ok {
					if key, ok := filter["Key"].(map[string]any); ok {
						item["Filter"] = map[string]any{"S3Key": map[string]any{"Rules": filterRules(key["FilterRules"])}}
					}
				}
				list = append(list, item)
			}
		}
		if len(list) > 0 {
			out[k.list] = list
		}
	}
	return out
}

// filterRules converts the names of filter rules to lowercase, as templates write them. The API returns them in another case.
func filterRules(v any) []any {
	var out []any
	for _, r := range jsonvalue.Objects(v) {
		out = append(out, map[string]any{"Name": strings.ToLower(sdk.Text(r["Name"])), "Value": sdk.Text(r["Value"])})
	}
	return out
}

// These map the fields of inventory configurations from CloudFormation's names to the API's.
var (
	sameInInventories = map[string]string{"Id": "Id", "Enabled": "IsEnabled", "IncludedObjectVersions": "IncludedObjectVersions", "OptionalFields": "OptionalFields"}
	inventoryTarget   = map[string]string{"BucketAccountId": "AccountId", "BucketArn": "Bucket", "Format": "Format", "Prefix": "Prefix"}
)

func inventoryInput(given map[string]any) map[string]any {
	target := map[string]any{}
	destination, _ := given["Destination"].(map[string]any)
	move(destination, target, inventoryTarget)
	out := map[string]any{
		"Destination": map[string]any{"S3BucketDestination": target},
		"Schedule":    map[string]any{"Frequency": given["ScheduleFrequency"]},
	}
	move(given, out, sameInInventories)
	if given["Prefix"] != nil {
		out["Filter"] = map[string]any{"Prefix": given["Prefix"]}
	}
	return out
}

func inventoryModel(live map[string]any) map[string]any {
	out := map[string]any{}
	move(live, out, reversed(sameInInventories))
	if destination, ok := live["Destination"].(map[string]any); ok {
		target, _ := destination["S3BucketDestination"].(map[string]any)
		to := map[string]any{}
		move(target, to, reversed(inventoryTarget))
		out["Destination"] = to
	}
	if schedule, ok := live["Schedule"].(map[string]any); ok {
		out["ScheduleFrequency"] = schedule["Frequency"]
	}
	if filter, ok := live["Filter"].(map[string]any); ok && filter["Prefix"] != nil {
		out["Prefix"] = filter["Prefix"]
	}
	return out
}
