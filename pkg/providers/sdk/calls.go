package sdk

import (
	"context"
	"errors"
	"fmt"
	"reflect"
)

// Operation is a method expression of an SDK client, such as (*sqs.Client).DeleteQueue.
type Operation[C, In, Out, O any] = func(client C, ctx context.Context, in *In, options ...func(*O)) (*Out, error)

// ReadByID returns a function that calls an SDK operation, passing the physical ID in the named input field.
func ReadByID[C, In, Out, O any](operation Operation[C, In, Out, O], field string) func(context.Context, *Call[C]) (*Out, error) {
	name := inputBuilder[In](field)
	return func(ctx context.Context, c *Call[C]) (*Out, error) {
		return operation(c.Client, ctx, name(&c.PhysicalID))
	}
}

// CreateNamed builds a Kind.Create function for a type whose physical ID is its name. The request contains the name property, the other
// listed properties and the tags.
func CreateNamed[C, In, Out, O any](operation Operation[C, In, Out, O], name string, properties ...string) func(context.Context, *Call[C]) (string, error) {
	properties = append([]string{name}, properties...)
	return func(ctx context.Context, c *Call[C]) (string, error) {
		in := new(In)
		if err := errors.Join(Into(c.Properties, in, nil, properties...), intoTags(c.Tags(), in)); err != nil {
			return "", err
		}
		_, err := operation(c.Client, ctx, in)
		return c.Text(name), err
	}
}

// intoTags sets the Tags field of an SDK input. The field is a list in some services and a map in others.
func intoTags[In any](tags map[string]string, in *In) error {
	if f, _ := reflect.TypeFor[In]().FieldByName("Tags"); f.Type.Kind() == reflect.Slice {
		return Into(map[string]any{"Tags": TagModel(tags)}, in, nil)
	}
	return Into(map[string]any{"Tags": tags}, in, nil)
}

// CallByID is like ReadByID, but discards the response. A typical Delete is CallByID((*sqs.Client).DeleteQueue, "QueueUrl").
func CallByID[C, In, Out, O any](operation Operation[C, In, Out, O], field string) func(context.Context, *Call[C]) error {
	read := ReadByID(operation, field)
	return func(ctx context.Context, c *Call[C]) error {
		_, err := read(ctx, c)
		return err
	}
}

// PutByID builds the function that updates a group of properties (Facet.Put). It is like CallByID, but also writes the listed properties
// into the input.
func PutByID[C, In, Out, O any](operation Operation[C, In, Out, O], field string, renames Renames, properties ...string) func(context.Context, *Call[C]) error {
	name := inputBuilder[In](field)
	return func(ctx context.Context, c *Call[C]) error {
		in := name(&c.PhysicalID)
		if err := Into(c.Properties, in, renames, properties...); err != nil {
			return err
		}
		_, err := operation(c.Client, ctx, in)
		return err
	}
}

// PutOrRemove builds the update function (Facet.Put) for a property that one API call sets and another removes.
func PutOrRemove[C any](property string, put, remove func(context.Context, *Call[C]) error) func(context.Context, *Call[C]) error {
	return func(ctx context.Context, c *Call[C]) error {
		if c.Has(property) {
			return put(ctx, c)
		}
		return remove(ctx, c)
	}
}

// TagsBy builds the step that updates a resource's tags, from two calls like TagResource and UntagResource. Their inputs must have the
// fields Tags and TagKeys. The function "id" returns the resource's identifier, usually an ARN, which goes into the named field of each
// input.
func TagsBy[C, Set, SetOut, Drop, DropOut, O any](set Operation[C, Set, SetOut, O], drop Operation[C, Drop, DropOut, O], field string, id func(*Call[C]) *string) Facet[C] {
	tagged := inputBuilder[Set](field)
	untagged := inputBuilder[Drop](field)
	return Tags("Tags",
		func(ctx context.Context, c *Call[C], tags map[string]string) error {
			in := tagged(id(c))
			if err := intoTags(tags, in); err != nil {
				return err
			}
			_, err := set(c.Client, ctx, in)
			return err
		},
		func(ctx context.Context, c *Call[C], keys []string) error {
			in := untagged(id(c))
			if err := Into(map[string]any{"TagKeys": keys}, in, nil); err != nil {
				return err
			}
			_, err := drop(c.Client, ctx, in)
			return err
		})
}

// ID returns the resource's physical ID. Pass it to TagsBy if the service's tagging calls identify the resource by its physical ID.
func ID[C any](c *Call[C]) *string { return &c.PhysicalID }

// inputBuilder returns a function that builds an SDK input with a resource's ID in the named field. inputBuilder itself panics if there is
// no such field, so the mistake shows when the provider is built rather than during a deploy.
func inputBuilder[In any](field string) func(id *string) *In {
	f, ok := reflect.TypeFor[In]().FieldByName(field)
	if !ok || f.Type != reflect.TypeFor[*string]() {
		panic(fmt.Sprintf("%s has no text %s", reflect.TypeFor[In](), field))
	}
	return func(id *string) *In {
		in := new(In)
		reflect.ValueOf(in).Elem().FieldByIndex(f.Index).Set(reflect.ValueOf(id))
		return in
	}
}
