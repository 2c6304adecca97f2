package planrisk

import (
	"fmt"
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/construct"
	"github.com/slipway-cdk/slipway/pkg/plan"
	"github.com/slipway-cdk/slipway/pkg/plan/allowchange"
	"github.com/slipway-cdk/slipway/pkg/plan/diff"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

func TestWhichChangesAtTheLevelStatefulAreLosses(t *testing.T) {
	const table, instance, deployment = "AWS::DynamoDB::Table", "AWS::EC2::Instance", "Custom::CDKBucketDeployment"
	deleted := func(typeName string) diff.Change {
		return diff.Change{Type: typeName, Action: diff.ActionDelete, Stateful: IsStateful(typeName)}
	}
	updated := func(typeName string, pc diff.PropertyChange) diff.Change {
		return diff.Change{Type: typeName, Action: diff.ActionUpdate, Changes: []diff.PropertyChange{pc}}
	}
	retained := diff.Change{Type: table, Action: diff.ActionDelete, Stateful: true, Retain: true}
	ifEmpty := diff.Change{Type: "AWS::S3::Bucket", Action: diff.ActionDelete, Stateful: true, OnlyIfEmpty: true}
	outside := diff.Change{Type: "Custom::Seed", Action: diff.ActionCreate, DeletesOutside: []string{"deletes objects in shared"}}
	handlerLoss := diff.PropertyChange{Path: "Prune", Losses: []diff.Loss{{Property: "Prune", Summary: "deletes"}}}
	overwritesLive := updated("AWS::SQS::Queue", diff.PropertyChange{Path: "DelaySeconds", Old: 1, New: 2})
	overwritesLive.LiveLosses = []diff.Loss{{Property: "MessageRetentionPeriod", Summary: "lowers"}}
	host := construct.Origin{ConstructPath: "App/Host/Resource"}

	for name, c := range map[string]struct {
		change   diff.Change
		beside   []diff.Change
		evidence Evidence
		want     plan.LossKind
	}{
		"a deleted table":       {change: deleted(table), want: plan.LossDeleted},
		"a deleted key":         {change: deleted("AWS::KMS::Key"), want: plan.LossDeleted},
		"a deleted hosted zone": {change: deleted("AWS::Route53::HostedZone"), want: plan.LossDeleted},
		"a deleted EKS cluster": {change: deleted("Custom::AWSCDK-EKS-Cluster"), want: plan.LossDeleted},
		"a deleted instance":    {change: deleted(instance), want: plan.LossDeleted},
		"a deleted log group":   {change: deleted("AWS::Logs::LogGroup")},
		"an unknown handler":    {change: deleted("Custom::Seed")},
		"a replaced instance":   {change: diff.Change{Type: instance, Action: diff.ActionReplace}, want: plan.LossReplaced},
		"an instance that gets a new logical ID": {
			change: diff.Change{Type: instance, Action: diff.ActionDelete, Origin: host},
			beside: []diff.Change{{LogicalID: "New", Type: instance, Action: diff.ActionCreate, Origin: host}},
		},
		"a retained table":                {change: retained},
		"a retained table and a new one":  {change: retained, beside: []diff.Change{{Type: table, Action: diff.ActionCreate}}, want: plan.LossAbandoned},
		"a retained table that has moved": {change: retained, evidence: Evidence{Succeeded: true}, want: plan.LossAbandoned},
		"a replaced and retained table":   {change: diff.Change{Type: table, Action: diff.ActionReplace, Stateful: true, Retain: true}, want: plan.LossReplaced},
		"a bucket that must be empty":     {change: ifEmpty},
		"a renamed bucket":                {change: ifEmpty, evidence: Evidence{Succeeded: true}, want: plan.LossDeleted},
		"a shorter retention":             {change: updated("AWS::SQS::Queue", diff.PropertyChange{Path: "MessageRetentionPeriod", Old: "600", New: "60"})},
		"a retention that only AWS has":   {change: overwritesLive, want: plan.LossOverwritten},
		"a regenerated secret": {
			change: updated("AWS::SecretsManager::Secret", diff.PropertyChange{Path: "GenerateSecretString.PasswordLength", New: 40}), want: plan.LossOverwritten,
		},
		"a handler that begins to prune":  {change: updated(deployment, handlerLoss), want: plan.LossOverwritten},
		"a handler that sets a retention": {change: updated("Custom::LogRetention", handlerLoss)},
		"a preview's own table":           {change: deleted(table), evidence: Evidence{Disposable: true}},
		"a preview that deletes outside":  {change: outside, evidence: Evidence{Disposable: true}, want: plan.LossOutside},
		"a preview's unknown handler":     {change: outside, evidence: Evidence{Disposable: true, GuessesOutside: true}},
	} {
		t.Run(name, func(t *testing.T) {
			c.change.LogicalID = "It"
			v := plan.StackView{Stack: "App", Command: "deploy", Changes: append(c.beside, c.change)}
			if len(DataRisks(v)) != 1 {
				t.Fatalf("the risks are %+v, want one", DataRisks(v))
			}

			var got plan.LossKind
			for _, loss := range FindLosses(v, func(diff.Change) Evidence { return c.evidence }) {
				got += loss.Kind
			}
			if got != c.want {
				t.Errorf("the loss is %q, want %q", got, c.want)
			}
		})
	}
}

func TestWhichValuesCoverAHandlerThatEmptiesAStore(t *testing.T) {
	loss := StackLoss{Stack: addrs.StackRef{Name: "Web"}, Loss: plan.Loss{
		LogicalID: "Files", ConstructPath: "Web/Files/Resource", Properties: []string{"Prune"}, AllowChange: "stateful=Data/Site",
		Store: &plan.Store{Stack: "Data", LogicalID: "Site12", ConstructPath: "Data/Site/Resource"},
	}}
	for value, want := range map[string]bool{
		"stateful=Data/Site": true, "stateful=Web/Files": true, "stateful=Web/Files#Prune": true,
		"stateful=Web/Files#Exclude": false, "stateful=Data/Other": false, "Data/Site": false,
	} {
		if _, got := loss.AllowedBy(allowchange.Valid([]string{value}).For(allowchange.Stateful)); got != want {
			t.Errorf("%s covers the loss: %t, want %t", value, got, want)
		}
	}
}

func TestTheAdviceForManyLossesIsMergedAndStillCoversThem(t *testing.T) {
	v := plan.StackView{Stack: "Prod-Data", Command: "deploy"}
	for i := range maxNamed + 1 {
		origin := construct.Origin{ConstructPath: fmt.Sprintf("Prod/Data/Queues/Q%d/Resource", i)}
		v.Changes = append(v.Changes, diff.Change{LogicalID: fmt.Sprint("Q", i), Type: "AWS::SQS::Queue", Action: diff.ActionDelete, Stateful: true, Origin: origin})
	}
	v.Changes = append(v.Changes, diff.Change{LogicalID: "Bare", Type: "AWS::SQS::Queue", Action: diff.ActionDelete, Stateful: true})
	v.Losses = FindLosses(v, func(diff.Change) Evidence { return Evidence{} })

	got := ValuesFor(Losses([]plan.StackView{v}))

	if want := []string{"stateful=Prod/Data/Queues/**", "stateful=Prod-Data/Bare"}; !slices.Equal(got, want) {
		t.Errorf("the values are %q, want %q", got, want)
	}
}
