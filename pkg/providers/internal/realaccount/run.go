//go:build emulators

package realaccount

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/internal/testsupport/awsemulated"
	"github.com/slipway-cdk/slipway/pkg/lib/clock"
)

// Region is the region that the cases are written for.
const Region = "us-east-1"

// Options are the user's settings for a run. They come from flags, so that an environment variable can't start a run.
type Options struct {
	// Dir is the directory for the test report and for the list of resources to clean up (see Ledger). If Dir is empty, no test runs.
	Dir string
	// Account is the account ID that the user passes to confirm the target account.
	Account string
	// Only is a regular expression that chooses cases by name.
	Only             string
	Expensive, Clean bool
}

// Flags registers the options with the test binary.
func Flags() *Options {
	var o Options
	flag.StringVar(&o.Dir, "aws.dir", "", "run on an AWS account, and keep the ledger and the report in this directory")
	flag.StringVar(&o.Account, "aws.account", "", "the ID of that account, as confirmation")
	flag.StringVar(&o.Only, "aws.only", "", "run only the cases whose names match this regular expression")
	flag.BoolVar(&o.Expensive, "aws.expensive", false, "also run the cases with expensive types")
	flag.BoolVar(&o.Clean, "aws.clean", false, "only remove what an earlier run has left")
	return &o
}

// Case is one test on the account.
type Case struct {
	Name string
	// Types has the type of each resource that the case creates.
	Types []string
	// Rounds is how many times each resource is created.
	Rounds int
	// LeftOut is the reason why the case can't run on AWS. It is empty if the case can run.
	LeftOut string
	Run     func(*Session) error
}

// Session gives access to an account whose ID has been confirmed.
type Session struct {
	Account string
	Config  aws.Config
	// Clock runs in real time, or fifty times faster if the endpoint is an emulator.
	Clock  clock.Scaled
	Ledger *Ledger
}

// Run runs the cases of a suite. It returns an error if a case fails or a resource is left behind. It prints the cost before it sends any
// request. Until the account is confirmed, it calls only GetCallerIdentity.
func Run(ctx context.Context, o Options, suite string, cases []Case, out io.Writer) error {
	only, err := regexp.Compile(o.Only)
	if err != nil {
		return fmt.Errorf("ONLY is not a valid regular expression: %w", err)
	}
	if awsemulated.Program() != "" {
		return runOnEmulator(ctx, o.Dir, suite, slices.DeleteFunc(cases, func(c Case) bool { return !only.MatchString(c.Name) }), out)
	}
	chosen, leftOut := choose(cases, only, o.Expensive)
	if !o.Clean {
		fmt.Fprintf(out, "%s: %d cases run in %s and %d are left out. They cost at most about %.2f US dollars.\n", suite, len(chosen), Region, len(leftOut), cost(chosen))
	}
	s, err := confirm(ctx, o.Account)
	if err != nil {
		return err
	}
	dir := filepath.Join(o.Dir, s.Account)
	if s.Ledger, err = openLedger(filepath.Join(dir, suite+"-ledger.json"), aws.ToString(s.Config.BaseEndpoint)); err != nil {
		return err
	}
	defer s.Ledger.lock.Close()
	if err := s.clean(ctx, out); err != nil || o.Clean {
		return err
	}
	where := cmp.Or(aws.ToString(s.Config.BaseEndpoint), "AWS") + ", in account " + s.Account
	r := report{path: filepath.Join(dir, suite+".md"), suite: suite, where: where, started: time.Now(), planned: len(chosen), leftOut: leftOut}
	for _, c := range chosen {
		started := time.Now()
		failure := c.Run(s)
		left := s.clean(ctx, out)
		r.add(c.Name, time.Since(started), errors.Join(failure, left))
		fmt.Fprintln(out, r.rows[len(r.rows)-1])
		// A resource that can't be deleted keeps costing money, so stop before creating more resources.
		if err := errors.Join(left, r.write()); err != nil {
			return err
		}
	}
	return r.finish(out)
}

var accountID = regexp.MustCompile(`^\d{12}$`)

func confirm(ctx context.Context, account string) (*Session, error) {
	if !accountID.MatchString(account) {
		return nil, errors.New("nothing was run. To confirm, give the 12-digit ID of an account that holds nothing else: make test-aws ACCOUNT=ID")
	}
	cfg, err := config.LoadDefaultConfig(ctx, config.WithRegion(Region))
	if err != nil {
		return nil, fmt.Errorf("reading the AWS configuration: %w", err)
	}
	if cfg.HTTPClient == nil {
		cfg.HTTPClient = awshttp.NewBuildableClient()
	}
	caller, err := sts.NewFromConfig(cfg).GetCallerIdentity(ctx, &sts.GetCallerIdentityInput{})
	if err != nil {
		return nil, fmt.Errorf("asking STS for the account of the credentials: %w", err)
	}
	if actual := aws.ToString(caller.Account); actual != account {
		return nil, fmt.Errorf("nothing was run: ACCOUNT is %s, but the credentials are for account %s", account, actual)
	}
	s := &Session{Account: account, Config: cfg, Clock: clock.Scaled{Speed: 1}}
	if strings.HasPrefix(aws.ToString(cfg.BaseEndpoint), "http://127.0.0.1:") {
		s.Clock.Speed = 50
	}
	return s, nil
}

// report is the outcome of a suite. It is written after each case, so that even a killed run leaves a report.
type report struct {
	path, suite     string
	where           string
	started         time.Time
	planned, failed int
	rows, leftOut   []string
}

func (r *report) add(name string, took time.Duration, failure error) {
	result := "passed"
	if failure != nil {
		r.failed++
		result = "FAILED: " + strings.NewReplacer("|", `\|`, "\n", "<br>").Replace(failure.Error())
	}
	r.rows = append(r.rows, fmt.Sprintf("| %s | %s | %s |", name, took.Round(time.Second), result))
}

func (r *report) write() error {
	text := fmt.Sprintf("# %s on %s\n\n%s, started at %s. %d of %d cases have run, and %d have failed.\n\n| case | time | result |\n|---|---|---|\n%s\n",
		r.suite, r.where, Region, r.started.UTC().Format(time.RFC3339), len(r.rows), r.planned, r.failed, strings.Join(r.rows, "\n"))
	if len(r.leftOut) > 0 {
		text += "\n## Left out\n\n- " + strings.Join(r.leftOut, "\n- ") + "\n"
	}
	return os.WriteFile(r.path, []byte(text), 0o600)
}

// finish writes the report, and returns an error if a case has failed.
func (r *report) finish(out io.Writer) error {
	if err := r.write(); err != nil {
		return err
	}
	fmt.Fprintln(out, "The report is in", r.path)
	if r.failed > 0 {
		return fmt.Errorf("%d of %d cases have failed", r.failed, r.planned)
	}
	return nil
}
