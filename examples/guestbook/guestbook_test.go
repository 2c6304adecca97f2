package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/examples/internal/apptest"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
)

func TestMain(m *testing.M) { apptest.Main(m, main) }

func TestGuestbook(t *testing.T) {
	asm, err := apptest.Synthesize(t)
	if err != nil {
		t.Fatal(err)
	}
	if len(asm.Stacks) != 2 || asm.Stacks[0].Name != "GuestbookData" || asm.Stacks[1].Name != "GuestbookWeb" {
		t.Fatalf("stacks %v", asm.Stacks)
	}
	web := asm.Stacks[1]
	if len(web.DependsOn) != 1 || !bytes.Contains(web.Template, []byte("Fn::ImportValue")) {
		t.Errorf("the web stack depends on %v", web.DependsOn)
	}
	if len(web.Assets) != 1 {
		t.Fatalf("assets %v", web.Assets)
	}
	if _, err := os.Stat(filepath.Join(web.Assets[0].Path, "index.js")); err != nil {
		t.Errorf("the code is not in the assembly: %v", err)
	}
	for _, s := range asm.Stacks {
		if len(s.Messages) > 0 {
			t.Errorf("%s: %v", s.Name, s.Messages)
		}
		apptest.Template(t, s)
	}
	// Turn off the CDK's own validation for the rest of the test, because it takes most of the time of a synthesis. The app has already
	// passed that validation above, with its default settings. The app with changed settings is still validated by Slipway, during the
	// deploy.
	t.Setenv("CDK_VALIDATION", "false")
	changed := mustSynthesize(t, settings(taken)...)
	t.Run("settings change the web stack alone", func(t *testing.T) { testSettings(t, asm, changed) })
	t.Run("a failing resource in the middle", func(t *testing.T) { testFailingResource(t, asm, changed) })
}

func testSettings(t *testing.T, before, after *assembly.Assembly) {
	if !bytes.Equal(before.Stacks[0].Template, after.Stacks[0].Template) {
		t.Error("the data stack changed")
	}
	for _, want := range []string{`"Hello, world"`, `"VisibilityTimeout": 90`, `GET /notes`, `"RedrivePolicy"`, `"QueueName": "inbox"`} {
		if !bytes.Contains(after.Stacks[1].Template, []byte(want)) || bytes.Contains(before.Stacks[1].Template, []byte(want)) {
			t.Errorf("the template does not change to hold %s", want)
		}
	}
}

func TestABadSettingIsExplained(t *testing.T) {
	_, err := apptest.Synthesize(t, "visibility=soon")
	if err == nil || !strings.Contains(err.Error(), "visibility must be a number of seconds") {
		t.Errorf("error %v", err)
	}
}
