//go:build emulators

package oracle

import (
	"archive/zip"
	"bytes"
	"errors"
	"flag"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/s3"

	"github.com/slipway-cdk/slipway/internal/testsupport/emulated"
	"github.com/slipway-cdk/slipway/internal/testsupport/golden"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/measured"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
)

// TestBothWays creates, updates and deletes a stack for every template with both Slipway and CloudFormation, and compares the resources
// after each step. It runs only on MiniStack, because no other emulator's CloudFormation creates resources in the emulated services.
func TestBothWays(t *testing.T) {
	if emulator := emulated.Name(); emulator != emulated.MiniStack {
		t.Logf("the CloudFormation of %s is not compared with", emulator)
		return
	}
	trials, err := Trials()
	if err != nil {
		t.Fatal(err)
	}
	explanations, err := Explanations()
	if err != nil {
		t.Fatal(err)
	}
	direct := map[string]bool{}
	for _, c := range services.Coverage() {
		direct[c.Type] = true
	}
	used := make([]bool, len(explanations))
	for _, trial := range trials {
		t.Run(trial.Name, func(t *testing.T) {
			for _, typeName := range trial.Types() {
				if !direct[typeName] {
					t.Fatalf("%s has no direct provider", typeName)
				}
			}
			if trial.Archive != "" {
				archive(t, trial.Archive)
			}
			m, err := measure(t, trial, newEngine(t), newCFNStack(t, trial.Name))
			if err != nil {
				t.Fatal(err)
			}
			for _, d := range m.Differences {
				i := slices.IndexFunc(explanations, func(e Explanation) bool { return e.explains(trial.Name, d) })
				if i < 0 {
					t.Errorf("%s, %s of %s (%s): ours is %s, CloudFormation's %s, and nothing explains it", d.Stage, d.What, d.LogicalID, d.Type, d.Ours, d.Theirs)
					continue
				}
				used[i] = true
			}
			known, err := measured.Read[Measured]("results", trial.Name)
			if err != nil {
				t.Fatal(err)
			}
			t.Logf("%-24s %2d resources, %3d values after the create, %3d after the update, %2d differences", trial.Name, m.Resources, m.Create, m.Update, len(m.Differences))
			switch {
			case golden.Update():
				if err := measured.Write("results", trial.Name, m); err != nil {
					t.Fatal(err)
				}
			case !reflect.DeepEqual(m, known):
				t.Errorf("measured %+v, on record is %+v: run with SLIPWAY_TEST_UPDATE=1", m, known)
			}
		})
	}
	if !t.Failed() && !filtered() {
		for i, e := range explanations {
			if !used[i] {
				t.Errorf("%s of %s does not differ: take the explanation out", e.What, e.Type)
			}
		}
	}
}

// This test checks that MiniStack's CloudFormation still rejects each type in unsupportedByEmulator. If MiniStack starts to support one of
// them, add the type to the template of a Trial.
func TestTypesThatCloudFormationDoesNotHave(t *testing.T) {
	if emulated.Name() != emulated.MiniStack {
		t.Log("only MiniStack's CloudFormation is compared with")
		return
	}
	for _, typeName := range unsupportedByEmulator {
		f := newCFNStack(t, "without-"+strings.ToLower(typeName[strings.LastIndex(typeName, ":")+1:]))
		err := f.deploy(t, stageCreate, map[string]any{"Resources": map[string]any{"One": map[string]any{"Type": typeName}}})
		if err == nil || !strings.Contains(err.Error(), "Unrecognized resource types") {
			t.Errorf("%s: got %v, want an error about unrecognized resource types", typeName, err)
		}
	}
}

// archive creates a bucket and uploads code.zip to it.
func archive(t *testing.T, bucket string) {
	t.Helper()
	var code bytes.Buffer
	z := zip.NewWriter(&code)
	w, err := z.Create("python/one.py")
	if err == nil {
		_, err = w.Write([]byte("ONE = 1\n"))
	}
	if err := errors.Join(err, z.Close()); err != nil {
		t.Fatal(err)
	}
	client := s3.NewFromConfig(clients(t), func(o *s3.Options) { o.UsePathStyle = true })
	_, err = client.CreateBucket(t.Context(), &s3.CreateBucketInput{Bucket: &bucket})
	if err == nil {
		_, err = client.PutObject(t.Context(), &s3.PutObjectInput{Bucket: &bucket, Key: aws.String("code.zip"), Body: bytes.NewReader(code.Bytes())})
	}
	if err != nil {
		t.Fatal(err)
	}
}

// filtered reports whether the -run flag may have excluded some of the test templates.
func filtered() bool {
	f := flag.Lookup("test.run")
	return f != nil && f.Value.String() != "" && f.Value.String() != "TestBothWays"
}

// measure runs the trial with both Slipway and CloudFormation.
func measure(t *testing.T, trial Trial, ours *engine, theirs *cfnStack) (Measured, error) {
	t.Helper()
	stages := []string{stageCreate, stageUpdate}
	templates := map[string]map[string]any{stageCreate: trial.Template, stageUpdate: trial.Changed()}
	stacks := map[string]Stack{}
	records := map[string]stackState{}
	for _, stage := range stages {
		var err error
		if records[stage], err = ours.deploy(t, trial.Name, templates[stage]); err != nil {
			return Measured{}, fmt.Errorf("our %s: %w", stage, err)
		}
		if stacks[stage], err = ours.readStack(t, records[stage]); err != nil {
			return Measured{}, fmt.Errorf("reading what our %s has left: %w", stage, err)
		}
	}
	if err := errors.Join(ours.destroy(t, trial.Name), ours.expectNone(t, stacks[stageUpdate], records[stageUpdate])); err != nil {
		return Measured{}, fmt.Errorf("our deletion: %w", err)
	}
	m := Measured{Types: trial.Types(), Deleted: true}
	m.Resources = len(stacks[stageUpdate].Resources)
	var last Stack
	for _, stage := range stages {
		if err := theirs.deploy(t, stage, templates[stage]); err != nil {
			return Measured{}, fmt.Errorf("CloudFormation's %s: %w", stage, err)
		}
		their, err := theirs.readStack(t, ours, records[stage], stacks[stage])
		if err != nil {
			return Measured{}, fmt.Errorf("reading what CloudFormation's %s has left: %w", stage, err)
		}
		values, differ := Compare(stage, stacks[stage], their)
		m.Differences = append(m.Differences, differ...)
		if stage == stageCreate {
			m.Create = values
		} else {
			m.Update = values
		}
		last = their
	}
	if err := theirs.delete(t); err != nil {
		return Measured{}, fmt.Errorf("CloudFormation's deletion: %w", err)
	}
	m.Left = ours.leftovers(t, last, stacks[stageUpdate], records[stageUpdate])
	return m, nil
}
