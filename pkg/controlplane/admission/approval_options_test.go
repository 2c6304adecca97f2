package admission

import (
	"maps"
	"reflect"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/slipway-cdk/slipway/pkg/engine/option"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// turnOn gives a field some value other than zero.
func turnOn(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.String:
		v.SetString("x")
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case reflect.Map:
		v.Set(reflect.MakeMap(v.Type()))
		v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
	case reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Type().Field(i).Name != "Preview" { // A preview is a command of its own.
				turnOn(v.Field(i))
			}
		}
	default:
		v.SetInt(1)
	}
}

func TestAskingForMoreNeverMeansLessReview(t *testing.T) {
	const role = "arn:aws:iam::111111111111:role/wide"
	options := append(slices.Sorted(maps.Keys(option.Guarded(request.Options{}))), "*")
	rule := rapid.Custom(func(t *rapid.T) Rule {
		return Rule{
			Principals: []string{"*"}, Stacks: []string{"*"}, Options: rapid.SliceOf(rapid.SampledFrom(options)).Draw(t, "options"),
			Commands: rapid.SampledFrom([][]string{nil, {"deploy", "import"}, {"destroy"}}).Draw(t, "commands"),
			Roles:    rapid.SampledFrom([][]Role{nil, {{ARN: role}}}).Draw(t, "roles"),
			Approval: rapid.SampledFrom([]*Approval{nil, {By: []string{"a"}}, {By: []string{"b"}, When: []string{WhenDestructive}}}).Draw(t, "approval"),
		}
	})
	rapid.Check(t, func(t *rapid.T) {
		p := Policy{Rules: rapid.SliceOfN(rule, 1, 5).Draw(t, "rules")}
		ask := Ask{Who: Who{Principal: "me"}, Command: runlog.CommandDeploy, Stack: addrs.StackRef{Account: "111111111111", Name: "s"}, Own: "111111111111"}
		fields := reflect.ValueOf(&ask.Options).Elem()
		steps := []func(){func() { ask.Role = role }}
		for i := range fields.NumField() {
			steps = append(steps, func() { turnOn(fields.Field(i)) })
		}
		for _, askForMore := range rapid.Permutation(steps).Draw(t, "order") {
			before := p.Approvals(ask)
			askForMore()
			deciding, refused := p.ruleFor(ask)
			for _, needed := range append(before, deciding.Approval) {
				if refused == nil && needed != nil && !slices.Contains(p.Approvals(ask), needed) {
					t.Fatalf("%+v does not need %+v", ask, needed)
				}
			}
		}
	})
}
