package run

import (
	"context"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// capable is an account, a provider and a cleaner with optional methods. Its name tells its instances apart.
type capable struct {
	Facts
	provider.Provider
	Attributes
	name string
}

func (capable) Clean(context.Context, provider.Request) error { return nil }

// decorated hides the optional methods of what it wraps.
type decorated struct {
	Facts
	provider.Provider
}

func TestADecoratorDoesNotTurnOffADependencyThatIsAField(t *testing.T) {
	inner := capable{name: "inner"}
	outer := decorated{inner, inner}
	e := &Engine{Executions: struct{ Executions }{}, Facts: outer, Lookups: Lookups{Attributes: inner}, CustomCleaner: inner}
	if got := e.planner().Facts.Lookups; got != (Lookups{Attributes: inner}) {
		t.Errorf("the planner has the lookups %+v", got)
	}
	if got := e.executor().Cleaner("Custom::Seed", outer); got != inner {
		t.Errorf("the cleaner of a custom resource is %v", got)
	}
	if got := e.executor().Cleaner("AWS::SQS::Queue", outer); got != nil {
		t.Errorf("a queue has the cleaner %v", got)
	}
}

func TestAnEngineWithoutTheFieldsFindsTheMethodsAsTheReleaseDid(t *testing.T) {
	released, field := capable{name: "released"}, capable{name: "field"}
	e := &Engine{Facts: released}
	if got := e.lookups(); got != (Lookups{Attributes: released}) {
		t.Errorf("the lookups are %+v", got)
	}
	if got := e.cleanerOf("Custom::Seed", released); got != released {
		t.Errorf("the cleaner is %v", got)
	}
	if e.Lookups.Attributes = field; e.lookups().Attributes != field {
		t.Error("the field does not take precedence")
	}
}
