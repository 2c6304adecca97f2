package migration

import (
	"context"
	"slices"

	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/aws/cfn"
	"github.com/slipway-cdk/slipway/pkg/engine/commands/draft"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/parallel"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/template"
)

// checkReaders refuses to migrate a stack while another stack of the app reads its outputs in CloudFormation. CloudFormation does not
// track Fn::GetStackOutput, so it would delete the stack, and could then no longer update the reader.
func (h *handover) checkReaders(ctx context.Context, old *cfn.Stack) error {
	source := h.root.StackRef
	source.Name = old.Name
	var readers []addrs.StackRef
	for _, link := range h.Request.Links {
		name := link.Reader.Name
		if link.Source != h.root.StackRef || slices.Contains(h.in.After, name) {
			continue
		}
		if link.Reader.Account != source.Account {
			if !h.in.All || h.DryRun { // Among several stacks, only the dry run knows which come first.
				h.Note(diag.Diagnostic{
					Severity: diag.Warning, Code: codes.ExportInUse, Stack: h.root.Name,
					Summary: "stack " + name + " in account " + link.Reader.Account + " depends on this stack",
					Next:    "Migrate it first, if CloudFormation still manages it.",
				})
			}
			continue
		}
		readers = append(readers, link.Reader)
	}

	check := func(reader addrs.StackRef) error {
		there := request.Stack{StackRef: reader, Role: h.Request.Stacks[0].Role}.Acting(ctx, h.Request.RunID)
		sources, err := outputSources(there, draft.CloudFormation(there, h.Session), reader)
		if err != nil || !slices.Contains(sources, source) {
			return err
		}
		return h.root.Refusal(codes.ExportInUse, "", "CloudFormation's stack "+reader.Name+" reads an output of "+old.Name,
			"Migrate ", reader.Name, " first, or both with ", diag.Slipway("migrate").On(reader, h.root.StackRef), ".")
	}
	for some := range slices.Chunk(readers, concurrentListings) {
		if err := parallel.Each(some, check); err != nil {
			return err
		}
	}
	return nil
}

// outputSources returns the stacks whose outputs a stack of CloudFormation reads, also in its nested stacks.
func outputSources(ctx context.Context, service cfn.Service, reader addrs.StackRef) ([]addrs.StackRef, error) {
	stack, err := service.Stack(ctx, reader.Name)
	if err != nil || stack == nil || stack.Empty() {
		return nil, err
	}
	body, err := service.Template(ctx, stack.ID)
	if err != nil {
		return nil, err
	}
	t, err := template.Parse(body)
	if err != nil {
		return nil, err
	}
	ids, err := service.Resources(ctx, stack.ID)
	if err != nil {
		return nil, err
	}
	sources := assembly.OutputSources(body, reader)
	for _, id := range t.Order {
		reader.Name = ids[id]
		if reader.Name != "" && resourcetype.IsStack(t.Resources[id].Type) {
			nested, err := outputSources(ctx, service, reader)
			if err != nil {
				return nil, err
			}
			sources = append(sources, nested...)
		}
	}
	return sources, nil
}
