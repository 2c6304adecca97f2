package iam

import (
	"context"
	"slices"

	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// policyCalls has the API calls that manage the policies of a user or a group.
type policyCalls struct {
	attach, detach, put, remove, get, list, attached apiCall
}

// apiCall calls one IAM API operation for the user or group in c, with "given" as additional input fields. It returns the response as JSON
// values.
type apiCall func(ctx context.Context, c *call, given map[string]any) (map[string]any, error)

// callOf wraps an IAM SDK operation as an apiCall. The apiCall passes the resource's physical ID in the named input field, such as
// "UserName".
func callOf[In, Out any](operation sdk.Operation[*iam.Client, In, Out, iam.Options], field string) apiCall {
	return func(ctx context.Context, c *call, given map[string]any) (map[string]any, error) {
		in := new(In)
		if err := sdk.Into(sdk.Filled(given, map[string]any{field: c.PhysicalID}), in, nil); err != nil {
			return nil, err
		}
		out, err := operation(c.Client, ctx, in)
		if err != nil {
			return nil, err
		}
		return sdk.Tree(out), nil
	}
}

// texts calls a paginated IAM list operation, and returns the strings at the given path in all pages, sorted.
func (a apiCall) texts(ctx context.Context, c *call, path string) (all []string, err error) {
	for page := (map[string]any{"IsTruncated": true}); page["IsTruncated"] == true; {
		page, err = a(ctx, c, map[string]any{"Marker": page["Marker"]})
		all = append(all, sdk.Texts(sdk.Dig(page, path))...)
	}
	slices.Sort(all)
	return all, err
}

// membership builds the update step for a list property, such as a user's Groups. It calls add for each new item and drop for each removed
// one, passing the item in the named input field.
func membership(property, field string, add, drop apiCall) sdk.Facet[*iam.Client] {
	with := func(a apiCall) func(context.Context, *call, string) error {
		return func(ctx context.Context, c *call, item string) error {
			return sdk.Err(a(ctx, c, map[string]any{field: item}))
		}
	}
	return sdk.Facet[*iam.Client]{Properties: []string{property}, Put: func(ctx context.Context, c *call) error {
		return move(ctx, c, []principals{{property, with(add), with(drop)}}, false)
	}}
}

func (h policyCalls) facets() []sdk.Facet[*iam.Client] {
	return []sdk.Facet[*iam.Client]{membership("ManagedPolicyArns", "PolicyArn", h.attach, h.detach), {Properties: []string{"Policies"}, Put: h.putInline}}
}

func (h policyCalls) putInline(ctx context.Context, c *call) error {
	return exchangeInline(c,
		func(name string, document any) error {
			return sdk.Err(h.put(ctx, c, map[string]any{"PolicyName": name, "PolicyDocument": document}))
		},
		func(name string) error { return sdk.Err(h.remove(ctx, c, map[string]any{"PolicyName": name})) })
}

// read reads the policies of a user or a group, and adds them to the properties in "model". It lists all inline policies only when drift
// detection asks for them (Request.AlsoRead). Otherwise it reads only the inline policies that the template or the state names, so that a
// deploy or an import needs no permission to list them.
func (h policyCalls) read(ctx context.Context, c *call, model map[string]any) (err error) {
	names := sdk.Texts(sdk.Dig(c.Known("Policies"), "*/PolicyName"))
	if slices.Contains(c.AlsoRead, "Policies") {
		if names, err = h.list.texts(ctx, c, "PolicyNames"); err != nil {
			return err
		}
	} else if len(names) == 0 {
		c.Skips("Policies")
	}
	var policies []any
	for _, name := range names {
		out, err := h.get(ctx, c, map[string]any{"PolicyName": name})
		if gone(err) != nil {
			return err
		}
		if err == nil {
			policies = append(policies, map[string]any{"PolicyName": name, "PolicyDocument": sdk.ParseDocument(new(sdk.Text(out["PolicyDocument"])))})
			model["Policies"] = policies
		}
	}
	return h.attached.into(ctx, c, model, "ManagedPolicyArns", "AttachedPolicies/*/PolicyArn")
}

// into calls an IAM list operation, and stores the strings at the given path of the response in model[property]. It skips the call if the
// caller does not need that property (see sdk.Call.Asks).
func (a apiCall) into(ctx context.Context, c *call, model map[string]any, property, path string) error {
	if !c.Asks(property) {
		return nil
	}
	list, err := a.texts(ctx, c, path)
	if len(list) > 0 {
		model[property] = sdk.Models(list)
	}
	return err
}

// stripped builds the function that prepares a user or group for deletion (Kind.Prepare). It runs the given update steps as if the template
// had removed all their properties, which removes the policies, for example. Items that were added outside the template remain, and block
// the delete.
func stripped(facets []sdk.Facet[*iam.Client]) func(context.Context, *call) error {
	return func(ctx context.Context, c *call) error {
		c.Properties = nil
		for _, f := range facets {
			if !slices.ContainsFunc(f.Properties, c.Removed) {
				continue
			}
			if err := f.Put(ctx, c); err != nil {
				return err
			}
		}
		return nil
	}
}
