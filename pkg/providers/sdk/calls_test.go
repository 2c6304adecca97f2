package sdk

import (
	"context"
	"reflect"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// recordingClient is a client that records the inputs of its operations.
type recordingClient struct{ sent []any }

type (
	listTag struct{ Key, Value *string }
	moveIn  struct{ BookId, Place *string }
	markIn  struct {
		BookArn *string
		Tags    []listTag
	}
	labelIn struct {
		BookArn *string
		Tags    map[string]string
	}
	unmarkIn struct {
		BookArn *string
		TagKeys []string
	}
	emptyOutput struct{}
)

func recordInput[In any](s *recordingClient, _ context.Context, in *In, _ ...func(*emptyOutput)) (*emptyOutput, error) {
	s.sent = append(s.sent, *in)
	return new(emptyOutput), nil
}

func TestStepsOfOneCall(t *testing.T) {
	id := "b1"
	arn := "arn:b1"
	place := "top"
	key := "k"
	value := "v"
	byARN := func(*Call[*recordingClient]) *string { return &arn }
	move := PutByID(recordInput[moveIn], "BookId", Renames{"Position": "Place"}, "Position")
	tags := func(from, to string) map[string]any {
		tagged := func(v string) any { return []any{map[string]any{"Key": v, "Value": value}} }
		return map[string]any{"Tags": tagged(to), "Previous": tagged(from)}
	}
	for name, c := range map[string]struct {
		step       func(context.Context, *Call[*recordingClient]) error
		properties map[string]any
		want       []any
	}{
		"a call by id":          {CallByID(recordInput[moveIn], "BookId"), nil, []any{moveIn{BookId: &id}}},
		"properties":            {move, map[string]any{"Position": place, "Colour": "red"}, []any{moveIn{&id, &place}}},
		"a property that is":    {PutOrRemove("Position", move, CallByID(recordInput[unmarkIn], "BookArn")), map[string]any{"Position": place}, []any{moveIn{&id, &place}}},
		"a property that isn't": {PutOrRemove("Position", move, CallByID(recordInput[unmarkIn], "BookArn")), nil, []any{unmarkIn{BookArn: &id}}},
		"tags as a list": {
			TagsBy(recordInput[markIn], recordInput[unmarkIn], "BookArn", byARN).Put, tags("old", key),
			[]any{unmarkIn{&arn, []string{"old"}}, markIn{&arn, []listTag{{&key, &value}}}},
		},
		"tags as a map": {
			TagsBy(recordInput[labelIn], recordInput[unmarkIn], "BookArn", ID).Put, tags("old", key),
			[]any{unmarkIn{&id, []string{"old"}}, labelIn{&id, map[string]string{key: value}}},
		},
	} {
		s := new(recordingClient)
		call := Call[*recordingClient]{Client: s, Request: provider.Request{Type: "Custom::Book", PhysicalID: id, Properties: c.properties}}
		if before := c.properties["Previous"]; before != nil {
			call.Previous = map[string]any{"Tags": before}
		}
		if err := c.step(t.Context(), &call); err != nil || !reflect.DeepEqual(s.sent, c.want) {
			t.Errorf("%s: sent %+v: %v", name, s.sent, err)
		}
	}
}

func TestACreateOfANamedType(t *testing.T) {
	s := new(recordingClient)
	id := "b1"
	place := "top"
	call := Call[*recordingClient]{Client: s, Request: provider.Request{Type: "Custom::Book", Token: "t", Properties: map[string]any{"BookArn": id, "Colour": "red"}}}
	if made, err := CreateNamed(recordInput[labelIn], "BookArn")(t.Context(), &call); made != id || err != nil {
		t.Errorf("made %q: %v", made, err)
	}
	if want := (labelIn{&id, map[string]string{MarkKey: call.Mark()}}); !reflect.DeepEqual(s.sent, []any{want}) {
		t.Errorf("sent %+v", s.sent)
	}
	call.Properties["Size"] = place
	call.unmarked = true
	if _, err := CreateNamed(recordInput[markIn], "BookArn")(t.Context(), &call); err != nil || !reflect.DeepEqual(s.sent[1], markIn{BookArn: &id}) {
		t.Errorf("without tags: sent %+v: %v", s.sent[1], err)
	}
}

func TestAStepNeedsAFieldForTheID(t *testing.T) {
	defer func() {
		if recover() == nil {
			t.Error("a field that the input does not have is taken")
		}
	}()
	CallByID(recordInput[moveIn], "BookID")
}
