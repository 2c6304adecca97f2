package sandbox

import (
	"maps"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/lib/jsonvalue"
)

// With crossRegionReferences, the CDK passes values through SSM parameters in the consumer's region. The sandbox does what the two
// handlers do (aws-cdk-lib 2.278, core/lib/dist/core/cross-region-ssm-writer-handler and cross-region-ssm-reader-handler).
const (
	exportWriterType = "Custom::CrossRegionExportWriter"
	exportReaderType = "Custom::CrossRegionExportReader"
)

// importedValues returns the response data of a reader: its imports, whose dynamic references are already resolved.
func (c *customCall) importedValues() map[string]any {
	if c.event.ResourceType != exportReaderType {
		return nil
	}
	imports, _ := get(c.event.ResourceProperties, "ReaderProps/imports")
	values, _ := imports.(map[string]any)
	return values
}

// writeExports creates the parameters that a writer has gained, and deletes those that it has lost. Like the real handler, it does not
// update a parameter whose value has changed.
func (c *customCall) writeExports() error {
	if c.event.ResourceType != exportWriterType {
		return nil
	}
	target := Caller{Account: c.caller.Account, Region: getString(c.event.ResourceProperties, "WriterProps/region")}
	before := exportsOf(c.event.OldResourceProperties)
	after := exportsOf(c.event.ResourceProperties)
	if c.event.RequestType == "Delete" {
		before = after
		after = nil
	}
	for _, name := range slices.Sorted(maps.Keys(before)) {
		if _, stays := after[name]; !stays {
			if err := c.deleteParameter(target, name); err != nil {
				return err
			}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		if _, written := before[name]; !written {
			if err := c.putParameter(target, name, after[name]); err != nil {
				return err
			}
		}
	}
	return nil
}

func exportsOf(properties map[string]any) map[string]any {
	exports, _ := get(properties, "WriterProps/exports")
	values, _ := exports.(map[string]any)
	return values
}

func (c *customCall) deleteParameter(in Caller, name string) error {
	old, found, err := find(c.tx, in, parameterType, name)
	if err != nil || !found {
		return err
	}
	return drop(c.tx, old.id)
}

// putParameter creates or overwrites a parameter, which is visible at once.
func (c *customCall) putParameter(in Caller, name string, value any) error {
	t, err := c.s.lookup(routeDirect, parameterType)
	if err != nil {
		return err
	}
	if err := c.deleteParameter(in, name); err != nil {
		return err
	}
	text, _ := jsonvalue.FormatScalar(value)
	o := &operation{mutation: mutation{caller: in, route: routeDirect, typeName: parameterType}, s: c.s, tx: c.tx, t: t, now: c.s.now()}
	row, err := o.completeModel(map[string]any{"Name": name, "Type": "String", "Value": text}, nil, nil)
	if err != nil {
		return err
	}
	row.createdAt = millis(o.now)
	_, err = row.insert(c.tx, t, c.s.shapes[parameterType], c.s.relations)
	return err
}
