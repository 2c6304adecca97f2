package dynamodb

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// putTable compares the changes with the live table and sends the first update that is still needed. UpdateTable accepts only one kind of
// change at a time, and creates or deletes only one index.
// https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_UpdateTable.html
//
// The order matters. Indexes are deleted first, to make room for new ones. The billing mode comes next, because it determines the
// throughput that a new index needs. Encryption comes last, because that change may still look necessary after it was made. If the template
// gives a key alias, the live table does not show whether it already uses that key.
func putTable(ctx context.Context, c *call) error {
	live, err := describe(ctx, c)
	if err != nil {
		return err
	}
	var pending []*dynamodb.UpdateTableInput
	for _, kind := range []func(*call, *types.TableDescription) ([]*dynamodb.UpdateTableInput, error){
		dropIndexes, changeBilling, changeWarmThroughput, buildIndexes, changeStream, changeClass, changeProtection, changeEncryption,
	} {
		due, err := kind(c, live)
		if err != nil {
			return err
		}
		pending = append(pending, due...)
	}
	pending = slices.DeleteFunc(pending, func(in *dynamodb.UpdateTableInput) bool { return c.Noted(warmNote(in)) != "" })
	if len(pending) == 0 {
		return nil
	}
	in, err := nextUpdate(c, live, pending)
	if err != nil {
		return err
	}
	in.TableName = &c.PhysicalID
	_, err = c.Client.UpdateTable(ctx, in)
	if awscall.Code(err) == "ValidationException" && in.SSESpecification != nil && sdk.Says(err, "already encrypted") {
		err = nil
	}
	if err != nil {
		return err
	}

	if note := warmNote(in); note != "" {
		c.Note(note, "sent")
	}
	if len(pending) > 1 {
		return sdk.ErrAgain
	}
	return nil
}

// warmNote returns the key of the note which says that a request for more warm throughput was sent, or "" for any other request. The table
// stays active and shows its old value for about ten minutes, so the request would look necessary again and hold up those that follow.
// https://github.com/aws-controllers-k8s/dynamodb-controller/blob/15f1f14a/docs/api-quirks/table-throughput-billing.md, DDB-TABLE-179
func warmNote(in *dynamodb.UpdateTableInput) string {
	if in.WarmThroughput != nil {
		return "warm throughput"
	}
	for _, change := range in.GlobalSecondaryIndexUpdates {
		if change.Update != nil && change.Update.WarmThroughput != nil {
			return "warm throughput of " + aws.ToString(change.Update.IndexName)
		}
	}
	return ""
}

// index is a global secondary index as declared in the template.
type index struct {
	types.GlobalSecondaryIndex
}

func indexes(v any) ([]index, error) {
	var out []index
	for _, given := range jsonvalue.Objects(v) {
		var i index
		if err := sdk.Into(collections.Omit(given, "ContributorInsightsSpecification"), &i.GlobalSecondaryIndex, nil); err != nil {
			return nil, err
		}
		out = append(out, i)
	}
	return out, nil
}

func names(list []index) []string {
	var out []string
	for _, i := range list {
		out = append(out, aws.ToString(i.IndexName))
	}
	return out
}

// built returns the table's existing global secondary index with the given name, or nil.
func built(live *types.TableDescription, name string) *types.GlobalSecondaryIndexDescription {
	for i := range live.GlobalSecondaryIndexes {
		if aws.ToString(live.GlobalSecondaryIndexes[i].IndexName) == name {
			return &live.GlobalSecondaryIndexes[i]
		}
	}
	return nil
}

// builtAs reports whether a live index has the desired keys and projection, which can't be updated.
func (i index) builtAs(live *types.GlobalSecondaryIndexDescription) bool {
	keys := func(list []types.KeySchemaElement) []string {
		var out []string
		for _, k := range list {
			out = append(out, string(k.KeyType)+" "+aws.ToString(k.AttributeName))
		}
		return out
	}
	projected := func(p *types.Projection) []string {
		if p == nil {
			return nil
		}
		out := slices.Sorted(slices.Values(p.NonKeyAttributes))
		return append(out, string(p.ProjectionType))
	}
	return slices.Equal(keys(i.KeySchema), keys(live.KeySchema)) && slices.Equal(projected(i.Projection), projected(live.Projection))
}

// previousIndex returns the named index from the previous template, or nil if that template had no such index.
func previousIndex(c *call, name *string) map[string]any {
	return itemWith(c.Previous["GlobalSecondaryIndexes"], "IndexName", *name)
}

// indexChanged reports whether the template has changed one of the given fields of an index. The live index may differ from the template
// for other reasons, such as auto scaling, and an update leaves those differences alone.
func indexChanged(c *call, name *string, fields ...string) bool {
	before := previousIndex(c, name)
	now := itemWith(c.Properties["GlobalSecondaryIndexes"], "IndexName", *name)
	return slices.ContainsFunc(fields, func(field string) bool { return !sdk.Same(c.Type, field, before[field], now[field]) })
}

// rebuilds reports whether the template has changed the keys or the projection of an index, unless a secret has hidden that from the plan.
func rebuilds(c *call, name *string) bool {
	isShown := !c.Guards.Indexes || slices.Contains(c.Guards.ShownRebuilds, *name)
	return isShown && indexChanged(c, name, "KeySchema", "Projection")
}

// dropIndexes deletes the indexes that were removed from the template. It also deletes indexes whose keys or projection changed; the
// planner asks the user to consent to such a rebuild.
func dropIndexes(c *call, live *types.TableDescription) (due []*dynamodb.UpdateTableInput, err error) {
	if !c.Changed("GlobalSecondaryIndexes") {
		return nil, nil
	}
	now, err := indexes(c.Properties["GlobalSecondaryIndexes"])
	if err != nil {
		return nil, err
	}
	before, err := indexes(c.Previous["GlobalSecondaryIndexes"])
	if err != nil {
		return nil, err
	}
	drop := sdk.Without(names(before), names(now))
	for _, i := range now {
		switch at := built(live, *i.IndexName); {
		case at == nil || i.builtAs(at):
		case previousIndex(c, i.IndexName) == nil:
			return nil, sdk.Invalid("the table already has an index " + *i.IndexName + " with other keys or another projection: " +
				"give the new index another name, or delete the existing one")
		case rebuilds(c, i.IndexName):
			drop = append(drop, *i.IndexName)
		case indexChanged(c, i.IndexName, "KeySchema", "Projection"):
			c.NotInForce(provider.NotInForce{
				Properties: []string{"GlobalSecondaryIndexes"},
				Reason:     "a secret gives an index other keys or another projection, and the plan has not shown that the index is rebuilt",
				Next:       "Give the index a new name, or write its keys and its projection without a secret.",
			})
		}
	}
	for _, name := range drop {
		if built(live, name) != nil {
			due = append(due, &dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{
				{Delete: &types.DeleteGlobalSecondaryIndexAction{IndexName: &name}},
			}})
		}
	}
	return due, nil
}

// buildIndexes returns the UpdateTable requests that create the missing global secondary indexes. It also returns one for each index whose
// keys or projection changed, because such an index is deleted (by dropIndexes) and then recreated.
func buildIndexes(c *call, live *types.TableDescription) (due []*dynamodb.UpdateTableInput, err error) {
	if !c.Changed("GlobalSecondaryIndexes") {
		return nil, nil
	}
	now, err := indexes(c.Properties["GlobalSecondaryIndexes"])
	if err != nil {
		return nil, err
	}
	for _, i := range now {
		if at := built(live, *i.IndexName); at != nil && (i.builtAs(at) || !rebuilds(c, i.IndexName)) {
			continue
		}
		in := dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{
			{Create: (*types.CreateGlobalSecondaryIndexAction)(&i.GlobalSecondaryIndex)},
		}}
		if err := sdk.Into(c.Properties, &in, nil, "AttributeDefinitions"); err != nil {
			return nil, err
		}
		due = append(due, &in)
	}
	return due, nil
}

// unlimited is the value that removes an on-demand maximum.
// https://docs.aws.amazon.com/amazondynamodb/latest/APIReference/API_OnDemandThroughput.html
const unlimited = -1

func sameMaximum(want, live *types.OnDemandThroughput) bool {
	maximum := func(t *types.OnDemandThroughput) (int64, int64) {
		if t == nil {
			return unlimited, unlimited
		}
		return orUnlimited(t.MaxReadRequestUnits), orUnlimited(t.MaxWriteRequestUnits)
	}
	r1, w1 := maximum(want)
	r2, w2 := maximum(live)
	return r1 == r2 && w1 == w2
}

func orUnlimited(n *int64) int64 {
	if n == nil {
		return unlimited
	}
	return *n
}

// maximumOf returns a copy of the on-demand throughput t in which each unset maximum is -1, which DynamoDB reads as "no limit".
func maximumOf(t *types.OnDemandThroughput) *types.OnDemandThroughput {
	if t == nil {
		t = new(types.OnDemandThroughput)
	}
	return &types.OnDemandThroughput{MaxReadRequestUnits: aws.Int64(orUnlimited(t.MaxReadRequestUnits)), MaxWriteRequestUnits: aws.Int64(orUnlimited(t.MaxWriteRequestUnits))}
}

// limitsOf returns the on-demand throughput t without the maximums that are -1, or nil if none remains. DescribeTable shows a removed
// maximum as -1 for about a second, and omits it from then on.
// https://github.com/aws-controllers-k8s/dynamodb-controller/blob/15f1f14a/docs/api-quirks/table-throughput-billing.md, DDB-TABLE-178
func limitsOf(t *types.OnDemandThroughput) *types.OnDemandThroughput {
	if sameMaximum(nil, t) {
		return nil
	}

	limit := func(n *int64) *int64 {
		if orUnlimited(n) == unlimited {
			return nil
		}
		return n
	}
	return &types.OnDemandThroughput{MaxReadRequestUnits: limit(t.MaxReadRequestUnits), MaxWriteRequestUnits: limit(t.MaxWriteRequestUnits)}
}

func sameThroughput(want *types.ProvisionedThroughput, live *types.ProvisionedThroughputDescription) bool {
	return want == nil || live != nil && aws.ToInt64(want.ReadCapacityUnits) == aws.ToInt64(live.ReadCapacityUnits) && aws.ToInt64(want.WriteCapacityUnits) == aws.ToInt64(live.WriteCapacityUnits)
}

// keepScaled returns the throughput to send. If the template has not changed the read capacity or the write capacity, that capacity keeps
// its live value. UpdateTable requires both values, and auto scaling may have adjusted the unchanged one.
func keepScaled(previous any, want *types.ProvisionedThroughput, live *types.ProvisionedThroughputDescription) *types.ProvisionedThroughput {
	if want == nil || live == nil {
		return want
	}
	pick := func(field string, desired, current *int64) *int64 {
		if aws.ToInt64(current) > 0 && sdk.Text(object(previous)[field]) == sdk.Text(aws.ToInt64(desired)) {
			return current
		}
		return desired
	}
	return &types.ProvisionedThroughput{
		ReadCapacityUnits:  pick("ReadCapacityUnits", want.ReadCapacityUnits, live.ReadCapacityUnits),
		WriteCapacityUnits: pick("WriteCapacityUnits", want.WriteCapacityUnits, live.WriteCapacityUnits),
	}
}

func billingMode(live *types.TableDescription) types.BillingMode {
	if live.BillingModeSummary == nil || live.BillingModeSummary.BillingMode == "" {
		return types.BillingModeProvisioned
	}
	return live.BillingModeSummary.BillingMode
}

// changeBilling sets the mode and the throughput of the table and its indexes in one call, since a switch to provisioned
// capacity requires all of them. Only the table's on-demand maximum can't share a call with those of its indexes.
// https://github.com/aws-controllers-k8s/dynamodb-controller/blob/4534c4f1/docs/api-quirks/details/DDB-TABLE-433.md
func changeBilling(c *call, live *types.TableDescription) ([]*dynamodb.UpdateTableInput, error) {
	mode := cmp.Or(types.BillingMode(c.Text("BillingMode")), types.BillingModeProvisioned)
	provisioned := mode == types.BillingModeProvisioned
	var in, want dynamodb.UpdateTableInput
	due := false
	if err := sdk.Into(c.Properties, &want, nil, "ProvisionedThroughput", "OnDemandThroughput"); err != nil {
		return nil, err
	}
	switched := c.Changed("BillingMode") && mode != billingMode(live)
	if switched {
		in.BillingMode = mode
		due = true
	}
	if !switched {
		want.ProvisionedThroughput = keepScaled(c.Previous["ProvisionedThroughput"], want.ProvisionedThroughput, live.ProvisionedThroughput)
	}
	if provisioned && (switched || c.Changed("ProvisionedThroughput")) && !sameThroughput(want.ProvisionedThroughput, live.ProvisionedThroughput) {
		in.ProvisionedThroughput = want.ProvisionedThroughput
		due = true
	}
	if !provisioned && c.Changed("OnDemandThroughput") && !sameMaximum(want.OnDemandThroughput, live.OnDemandThroughput) {
		in.OnDemandThroughput = maximumOf(want.OnDemandThroughput)
		due = true
	}
	list, err := indexes(c.Properties["GlobalSecondaryIndexes"])
	if err != nil {
		return nil, err
	}
	for _, i := range list {
		at := built(live, *i.IndexName)
		if at == nil || !i.builtAs(at) || !switched && !indexChanged(c, i.IndexName, "ProvisionedThroughput", "OnDemandThroughput") {
			continue
		}
		if !switched {
			i.ProvisionedThroughput = keepScaled(previousIndex(c, i.IndexName)["ProvisionedThroughput"], i.ProvisionedThroughput, at.ProvisionedThroughput)
		}
		action := types.UpdateGlobalSecondaryIndexAction{IndexName: i.IndexName}
		switch {
		case provisioned && !sameThroughput(i.ProvisionedThroughput, at.ProvisionedThroughput):
			action.ProvisionedThroughput = i.ProvisionedThroughput
		case !provisioned && !sameMaximum(i.OnDemandThroughput, at.OnDemandThroughput):
			action.OnDemandThroughput = maximumOf(i.OnDemandThroughput)
		default:
			continue
		}
		in.GlobalSecondaryIndexUpdates = append(in.GlobalSecondaryIndexUpdates, types.GlobalSecondaryIndexUpdate{Update: &action})
		due = true
	}
	if !due {
		return nil, nil
	}

	if in.OnDemandThroughput != nil && len(in.GlobalSecondaryIndexUpdates) > 0 {
		ofIndexes := dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: in.GlobalSecondaryIndexUpdates}
		in.GlobalSecondaryIndexUpdates = nil
		return []*dynamodb.UpdateTableInput{&in, &ofIndexes}, nil
	}
	return []*dynamodb.UpdateTableInput{&in}, nil
}

// changeWarmThroughput raises the warm throughput of the table and its indexes. DynamoDB rejects a decrease, so removing the property or
// rolling back leaves the throughput unchanged. https://docs.aws.amazon.com/amazondynamodb/latest/developerguide/warm-throughput.html
func changeWarmThroughput(c *call, live *types.TableDescription) (due []*dynamodb.UpdateTableInput, err error) {
	if c.Undoing {
		return nil, nil
	}
	var want dynamodb.UpdateTableInput
	if err := sdk.Into(c.Properties, &want, nil, "WarmThroughput"); err != nil {
		return nil, err
	}
	differs := func(want *types.WarmThroughput, read, write *int64) bool {
		return want != nil && (aws.ToInt64(want.ReadUnitsPerSecond) != aws.ToInt64(read) || aws.ToInt64(want.WriteUnitsPerSecond) != aws.ToInt64(write))
	}
	at := live.WarmThroughput
	if at == nil {
		at = new(types.TableWarmThroughputDescription)
	}
	if c.Changed("WarmThroughput") && differs(want.WarmThroughput, at.ReadUnitsPerSecond, at.WriteUnitsPerSecond) {
		due = append(due, &dynamodb.UpdateTableInput{WarmThroughput: want.WarmThroughput})
	}
	if !c.Changed("GlobalSecondaryIndexes") {
		return due, nil
	}
	list, err := indexes(c.Properties["GlobalSecondaryIndexes"])
	if err != nil {
		return nil, err
	}
	for _, i := range list {
		at := built(live, *i.IndexName)
		if at == nil || !i.builtAs(at) || !indexChanged(c, i.IndexName, "WarmThroughput") {
			continue
		}
		warm := at.WarmThroughput
		if warm == nil {
			warm = new(types.GlobalSecondaryIndexWarmThroughputDescription)
		}
		if differs(i.WarmThroughput, warm.ReadUnitsPerSecond, warm.WriteUnitsPerSecond) {
			due = append(due, &dynamodb.UpdateTableInput{GlobalSecondaryIndexUpdates: []types.GlobalSecondaryIndexUpdate{
				{Update: &types.UpdateGlobalSecondaryIndexAction{IndexName: i.IndexName, WarmThroughput: i.WarmThroughput}},
			}})
		}
	}
	return due, nil
}

// changeStream disables the current stream before it enables one with a different view type.
func changeStream(c *call, live *types.TableDescription) (due []*dynamodb.UpdateTableInput, err error) {
	if !c.Changed("StreamSpecification") {
		return nil, nil
	}
	want := types.StreamViewType(sdk.Text(object(c.Properties["StreamSpecification"])["StreamViewType"]))
	at := streamView(live)
	if at == want {
		return nil, nil
	}
	if at != "" {
		due = append(due, &dynamodb.UpdateTableInput{StreamSpecification: &types.StreamSpecification{StreamEnabled: aws.Bool(false)}})
	}
	if want != "" {
		due = append(due, &dynamodb.UpdateTableInput{StreamSpecification: &types.StreamSpecification{StreamEnabled: aws.Bool(true), StreamViewType: want}})
	}
	return due, nil
}

// streamView returns the view type of the table's stream, or "" if there is no stream.
func streamView(live *types.TableDescription) types.StreamViewType {
	if s := live.StreamSpecification; s != nil && aws.ToBool(s.StreamEnabled) {
		return s.StreamViewType
	}
	return ""
}

func tableClass(live *types.TableDescription) types.TableClass {
	if live.TableClassSummary == nil || live.TableClassSummary.TableClass == "" {
		return types.TableClassStandard
	}
	return live.TableClassSummary.TableClass
}

func changeClass(c *call, live *types.TableDescription) ([]*dynamodb.UpdateTableInput, error) {
	want := types.TableClass(c.Text("TableClass"))
	if !c.Changed("TableClass") || want == "" || want == tableClass(live) {
		return nil, nil
	}
	return []*dynamodb.UpdateTableInput{{TableClass: want}}, nil
}

func changeProtection(c *call, live *types.TableDescription) ([]*dynamodb.UpdateTableInput, error) {
	want := c.Text("DeletionProtectionEnabled") == "true"
	if !c.Changed("DeletionProtectionEnabled") || want == aws.ToBool(live.DeletionProtectionEnabled) {
		return nil, nil
	}
	return []*dynamodb.UpdateTableInput{{DeletionProtectionEnabled: &want}}, nil
}

// encrypted reports whether a table uses a KMS key in the account, rather than an AWS owned key.
func encrypted(live *types.TableDescription) bool {
	return live.SSEDescription != nil && live.SSEDescription.Status != types.SSEStatusDisabled && live.SSEDescription.Status != types.SSEStatusDisabling
}

func changeEncryption(c *call, live *types.TableDescription) ([]*dynamodb.UpdateTableInput, error) {
	if !c.Changed("SSESpecification") {
		return nil, nil
	}
	in := dynamodb.UpdateTableInput{SSESpecification: &types.SSESpecification{Enabled: aws.Bool(false)}}
	given := object(c.Properties["SSESpecification"])
	if sdk.Text(given["SSEEnabled"]) != "true" {
		if !encrypted(live) {
			return nil, nil
		}
		return []*dynamodb.UpdateTableInput{&in}, nil
	}
	if key := sdk.Text(given["KMSMasterKeyId"]); encrypted(live) && key != "" && strings.HasSuffix(aws.ToString(live.SSEDescription.KMSMasterKeyArn), key) {
		return nil, nil
	}
	in.SSESpecification = nil
	return []*dynamodb.UpdateTableInput{&in}, sdk.Into(c.Properties, &in, renames, "SSESpecification")
}
