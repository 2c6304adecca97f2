//go:build emulators

package conformance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/aws-sdk-go-v2/service/dynamodb"
	"github.com/aws/aws-sdk-go-v2/service/iam"

	"github.com/slipway-cdk/slipway/internal/emulators"
	"github.com/slipway-cdk/slipway/internal/testsupport/awsemulated"
	"github.com/slipway-cdk/slipway/pkg/lib/clock/clocktest"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/realaccount"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/providers/services"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

var onAccount = realaccount.Flags()

// TestOnAnAccount runs the lifecycle of every case on a real AWS account. It is the first half of `make test-aws`.
func TestOnAnAccount(t *testing.T) {
	if onAccount.Dir == "" {
		return // Testing on a real account was not requested.
	}
	cases, leftOut := amendedCases(t)
	var all []realaccount.Case
	for _, c := range cases {
		// Rounds is how many resources the test creates. Each check in lifeCycle creates one, and two of those checks create a second one.
		// checkFields creates one too.
		one := realaccount.Case{Name: c.Name, Types: []string{c.Type}, Rounds: len(lifeCycle) + 3, LeftOut: leftOut[c.Name]}
		for _, n := range c.Needs {
			one.Types = append(one.Types, n.Type)
			removable := slices.ContainsFunc(services.Coverage(), func(covered sdk.Coverage) bool { return covered.Type == n.Type })
			if !removable && awsemulated.Program() == "" {
				one.LeftOut = "it needs " + n.Type + ", which has no SDK provider that could remove it after a kill"
			}
		}
		one.Run = func(s *realaccount.Session) error { return lifeOnAccount(t, s, c) }
		all = append(all, one)
	}
	if err := realaccount.Run(t.Context(), *onAccount, "conformance", all, os.Stdout); err != nil {
		t.Fatal(err)
	}
}

func lifeOnAccount(t *testing.T, s *realaccount.Session, c Case) error {
	c, err := withRealValues(t.Context(), s.Config, c)
	if err != nil {
		return err
	}

	var failures []error
	chosen := slices.DeleteFunc(slices.Clone(checks), func(k check) bool { return !slices.Contains(lifeCycle, k.name) })
	if slices.ContainsFunc(c.singlyChangeable(), func(name string) bool { return len(optionalFields(c, name)) > 0 }) {
		chosen = append(chosen, check{"fields", (*life).checkFields})
	}
	for _, k := range chosen {
		l := &life{lab: labAt(t, s.Config), c: c}
		open := l.open
		l.open = func(typeName string) provider.Provider {
			p := open(typeName)
			if p == nil {
				return nil
			}
			return s.Ledger.Recording(map[string]provider.Provider{typeName: p})[typeName]
		}
		l.account = s.Account
		l.onAccount = true
		l.region = realaccount.Region
		l.clock = clocktest.NewFake(time.Now())
		l.yield = func(d time.Duration) { time.Sleep(s.Clock.Wall(d)) }
		err := l.prepare()
		if err == nil {
			err = k.run(l)
		}
		if err == nil {
			err = l.deleteDependencies()
		}
		if err != nil {
			l.cleanUpAfterFailure()
			failures = append(failures, fmt.Errorf("%s: %w", k.name, err))
		}
	}
	return errors.Join(failures...)
}

func TestAnAccountIsUsedOnlyWhenItIsConfirmed(t *testing.T) {
	e := realaccount.Emulate(t, "100000000001")
	if e == nil {
		return
	}
	for _, test := range []struct {
		name, account, says string
		calls               []string
	}{
		{"no ID", "", "To confirm, give the 12-digit ID", nil},
		{"a word", "yes", "To confirm, give the 12-digit ID", nil},
		{"another ID", "100000000002", "the credentials are for account 100000000001", []string{"GetCallerIdentity"}},
	} {
		succeeded, output, calls := e.Run("", "-aws.account="+test.account)
		if succeeded || !strings.Contains(output, test.says) || !strings.Contains(output, "US dollars") || !slices.Equal(calls, test.calls) {
			t.Errorf("with %s it calls %v and says:\n%s", test.name, calls, output)
		}
	}
}

func TestARunOnAnAccountLeavesOutExpensiveTypesAndWritesAReport(t *testing.T) {
	e := realaccount.Emulate(t, "100000000003")
	if e == nil {
		return
	}
	succeeded, output, calls := e.Run("", "-aws.account="+e.Account, "-aws.only=^(sqs-queue|rds-dbinstance|apigateway-account)$")
	if !succeeded || !slices.Contains(calls, "CreateQueue") || slices.Contains(calls, "CreateDBInstance") || slices.Contains(calls, "CreateRole") {
		t.Fatalf("it calls %v and says:\n%s", calls, output)
	}
	report, err := os.ReadFile(filepath.Join(e.Dir, e.Account, "conformance.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"1 of 1 cases have run, and 0 have failed", "| sqs-queue |", "rds-dbinstance: AWS::RDS::DBInstance is expensive", "apigateway-account: it would"} {
		if !strings.Contains(string(report), want) {
			t.Errorf("the report lacks %q:\n%s", want, report)
		}
	}
	if _, output, _ := e.Run("", "-aws.only=^rds-dbinstance$", "-aws.expensive"); !strings.Contains(output, "1 cases run") {
		t.Errorf("when asked for expensive types it says:\n%s", output)
	}
}

func TestWhatAKilledRunHasCreatedIsRemoved(t *testing.T) {
	e := realaccount.Emulate(t, "100000000004")
	if e == nil {
		return
	}
	cfg := emulators.Config(t)
	cfg.Credentials = credentials.NewStaticCredentialsProvider(e.Account, "testing", "")
	existing := func() int {
		roles, err := iam.NewFromConfig(cfg).ListRoles(t.Context(), &iam.ListRolesInput{})
		if err != nil {
			t.Fatal(err)
		}
		tables, err := dynamodb.NewFromConfig(cfg).ListTables(t.Context(), &dynamodb.ListTablesInput{})
		if err != nil {
			t.Fatal(err)
		}
		return len(roles.Roles) + len(tables.TableNames)
	}
	account := "-aws.account=" + e.Account
	for _, test := range []struct{ only, killAfter, next string }{
		{"^iam-policy$", "CreateRole", "-aws.clean"},
		{"^iam-policy$", "PutRolePolicy", "-aws.only=^sqs-queue-fifo$"},
		{"^dynamodb-table-billing$", "UpdateTable", "-aws.clean"},
	} {
		if succeeded, output, _ := e.Run(test.killAfter, account, "-aws.only="+test.only); succeeded || existing() == 0 {
			t.Fatalf("the run that is killed after %s leaves nothing:\n%s", test.killAfter, output)
		}
		if succeeded, output, _ := e.Run("", account, test.next); !succeeded || existing() != 0 {
			t.Fatalf("after a kill after %s, the run with %s leaves %d resources:\n%s", test.killAfter, test.next, existing(), output)
		}
	}
}
