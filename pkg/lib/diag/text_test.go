package diag

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func local(c Command) Command { return c.Flags("--local") }

func TestACommandIsSpelledInTheOrderOfItsArguments(t *testing.T) {
	const shop, inner = Address("111122223333/eu-west-1/Shop"), Address("Shop~Inner")
	for want, command := range map[string]Command{
		"slipway state list":                                       Slipway("state list"),
		"slipway state rm 'Shop~Inner' 'a queue' --force":          Slipway("state rm").On(inner).With("a queue").Flags("--force"),
		"slipway migrate --check 111122223333/eu-west-1/Shop":      Slipway("migrate").Flags("--check").On(shop, shop),
		"slipway refactor --ignore-stack Old --ignore-stack Older": Slipway("refactor").Option("--ignore-stack", "Old", "Older"),
		"slipway diff --context='a b'":                             Slipway("diff").Append(Arg{Flag: "--context='a b'", Quoted: true}),
	} {
		if got := command.Line(); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestCommandsThatShareABeginningStayApart(t *testing.T) {
	base := Slipway("state rm", "a", "b", "c")
	first := base.Flags("--force")
	base.Flags("--direct")

	if first.Has("--direct") {
		t.Errorf("the second command has changed the first: %s", first)
	}
}

func TestOnlyAdvisedCommandsAreCompleted(t *testing.T) {
	said := Say("The handler printed `slipway destroy Shop`. Run ", Slipway("state rm", "Shop", "a `b` c"), ".")

	got := said.Complete(local).Plain
	if want := "The handler printed `slipway destroy Shop`. Run `slipway state rm Shop 'a `b` c' --local`."; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestACompletedTextCanBeCompletedAgain(t *testing.T) {
	said := Join(" and ", Slipway("diff"), Slipway("diff", "Shop"))

	got := said.Complete(local).Complete(func(c Command) Command { return c.Option("--app", "out") }).Plain
	if want := "`slipway diff --local --app out` and `slipway diff Shop --local --app out`"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestAnErrorKeepsItsCommandsWhenItIsWrapped(t *testing.T) {
	cause := Say("see ", Slipway("doctor")).Err()
	for name, err := range map[string]error{
		"wrapped":      fmt.Errorf("reading the lock: %w", cause),
		"joined":       errors.Join(errors.New("timeout"), cause),
		"a part":       Say("the upload failed: ", cause).Err(),
		"a diagnostic": Diagnostics{Diagnostic{Severity: Error, Summary: "no upload"}.WithDetail(cause)},
	} {
		d := From(err)[0]
		if got := d.Advised.Of(d.Error()).Complete(local).Plain; !strings.HasSuffix(got, "see `slipway doctor --local`") {
			t.Errorf("%s: %s", name, got)
		}
	}
}

func TestADiagnosticForgetsTheCommandsOfAReplacedText(t *testing.T) {
	d := Diagnostic{}.WithDetail(Slipway("diff")).WithNext(Slipway("state rm", "hunter2")).WithNext("Deploy again.")

	if len(d.Advised) != 1 || d.Advised[0].Path != "diff" {
		t.Errorf("the diagnostic advises %v, want only the command of its detail", d.Advised)
	}
}

func TestAStoredDiagnosticIsCompletedHoweverItsWriterHasQuoted(t *testing.T) {
	const fromWindows = `{"next":"Run ` + "`" + `slipway import \"a b\"` + "`" + `.",
		"advised":[{"text":"slipway import \"a b\"","path":"import","args":[{"value":"a b"}]}]}`
	var d Diagnostic
	if err := json.Unmarshal([]byte(fromWindows), &d); err != nil {
		t.Fatal(err)
	}

	if got, want := d.NextText().Complete(local).Plain, "Run "+local(Slipway("import", "a b")).String()+"."; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
