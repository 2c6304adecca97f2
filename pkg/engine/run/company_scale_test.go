package run_test

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aws/smithy-go"
	"golang.org/x/time/rate"

	"github.com/slipway-cdk/slipway/internal/testsupport/functionroles"
	"github.com/slipway-cdk/slipway/internal/testsupport/intercept"
	"github.com/slipway-cdk/slipway/internal/testsupport/pagedlist"
	"github.com/slipway-cdk/slipway/internal/testsupport/sample"
	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
	"github.com/slipway-cdk/slipway/pkg/app/assembly"
	"github.com/slipway-cdk/slipway/pkg/controlplane/schedule"
	"github.com/slipway-cdk/slipway/pkg/engine/audit"
	"github.com/slipway-cdk/slipway/pkg/engine/run"
	"github.com/slipway-cdk/slipway/pkg/engine/tasks"
	"github.com/slipway-cdk/slipway/pkg/report/stackview"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
	"github.com/slipway-cdk/slipway/pkg/state"
	"github.com/slipway-cdk/slipway/pkg/state/retention"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

var companyAccounts = flag.Int("accounts", 2, "the number of accounts in TestADayOfACompany, which is compared with a tenth of them")

const stacksOfAnAccount = 25

// meteredCompany is a company whose requests are counted. Step Functions has the default quotas of the smaller regions.
type meteredCompany struct {
	*company
	run.Executions
	describes, starts *rate.Limiter

	countsMu sync.Mutex
	counts   map[string]int
}

func metered(c *company) *meteredCompany {
	e := c.engine
	m := &meteredCompany{company: c, Executions: e.Executions, counts: map[string]int{}, describes: rate.NewLimiter(10, 250), starts: rate.NewLimiter(150, 800)}
	paged := pagedlist.Objects{Objects: c.objects, OnPage: func() { m.count("S3 list") }}
	e.Objects = c.guard().Objects(intercept.Objects(func(call intercept.Call, do func(objectstore.Store) error) error {
		if call.Name != "list" {
			m.count("S3 " + call.Name)
		}
		return do(paged)
	}))
	e.States.Objects = e.Objects
	e.Log = c.guard().RunLog(intercept.RunLog(func(call intercept.Call, do func(runlog.Store) error) error {
		if !strings.HasPrefix(call.Name, "forget") { // One such call stands for any number of requests.
			m.count("run log " + call.Name)
		}
		return do(c.log)
	}))
	e.Executions = m
	e.Roles = c.hosted
	e.Start = func(ctx context.Context, name string, input []byte) error {
		if err := m.limit("StartExecution", m.starts); err != nil {
			return err
		}
		return c.StartExecution(ctx, name, input)
	}
	c.beforeInvocations(func(string) error {
		m.count("invocation")
		return nil
	})
	return m
}

func (m *meteredCompany) count(request string) {
	m.countsMu.Lock()
	defer m.countsMu.Unlock()
	m.counts[request]++
}

func (m *meteredCompany) limit(request string, quota *rate.Limiter) error {
	m.count(request)
	if quota.Allow() {
		return nil
	}
	m.Errorf("%s has exceeded its quota", request)
	return &smithy.GenericAPIError{Code: "ThrottlingException"}
}

// Running implements run.Executions.
func (m *meteredCompany) Running(ctx context.Context, name string) (bool, error) {
	if err := m.limit("DescribeExecution", m.describes); err != nil {
		return false, err
	}
	return m.Executions.Running(ctx, name)
}

// requestsOf returns the requests that are made during a function and in the minute after it.
func (m *meteredCompany) requestsOf(do func()) map[string]int {
	m.countsMu.Lock()
	clear(m.counts)
	m.countsMu.Unlock()
	do()
	time.Sleep(time.Minute)
	m.countsMu.Lock()
	defer m.countsMu.Unlock()
	return maps.Clone(m.counts)
}

func nthStack(n int) *assembly.Stack {
	name := fmt.Sprint("service", n%stacksOfAnAccount)
	return &assembly.Stack{ID: name, Name: name, Account: fmt.Sprint(200_000_000_000 + n/stacksOfAnAccount), Region: region}
}

// deployNth deploys a version of a stack that has two resources and an export.
func (m *meteredCompany) deployNth(n int, version string) string {
	stack := nthStack(n)
	template := two(fmt.Sprint(version, n))
	template["Outputs"] = object{"Version": object{"Value": version, "Export": object{"Name": stack.Name}}}
	files := filesOf(map[string]object{stack.Name: template})
	files["manifest.json"] = []byte(testfiles.Manifest(testfiles.Stack{ID: stack.Name, Account: stack.Account, Region: region}))
	asm := m.assemblyOf(files)
	return must(m.as(ann).Submit(m.Context(), asm, asm.Stacks, run.Submission{Command: runlog.CommandDeploy}))(m)
}

// populate deploys the stacks of some accounts, and gives each stack a full history.
func (m *meteredCompany) populate(accounts int) {
	var rules []any
	for n := range accounts {
		id := nthStack(n * stacksOfAnAccount).Account
		rules = append(rules, object{
			"principals": []string{"*"}, "stacks": []string{"*"}, "commands": []string{"deploy", "destroy", "state-pull"},
			"accounts": []string{id}, "roles": []string{"arn:aws:iam::" + id + ":role/slipway"},
		})
		m.setPolicy(string(encoded(object{"version": 1, "rules": rules[n:]})))
		for i := n * stacksOfAnAccount; i < (n+1)*stacksOfAnAccount; i++ {
			m.succeeds(m.deployNth(i, "first"))
			for older := range 19 {
				runID := state.DeploymentRunID(time.Now(), uint32(older))
				key := layout.DeploymentEvents.Key(m.engine.States.OfAccount(id).OwnPrefix(), nthStack(i).Name, region, runID)
				must(m.objects.Put(m.Context(), key, nil, objectstore.Condition{}))(m)
			}
		}
	}
	m.setPolicy(string(encoded(object{"version": 1, "rules": rules})))
}

// day plays the schedules and the sweeps of one day, while every tenth stack is deployed. It returns the drift checks, and how many
// old runs were deleted.
func (m *meteredCompany) day(stacks int, version string) (checks []string, deleted int) {
	var pipelines sync.WaitGroup
	for n := 0; n < stacks; n += 10 {
		pipelines.Go(func() {
			time.Sleep(8 * time.Hour / time.Duration(stacks) * time.Duration(n/200*200)) // in bursts of 20
			m.succeeds(m.deployNth(n, version))
		})
	}
	ctx := functionroles.As(m.Context(), functionroles.Janitor)
	began := time.Now()
	checks = must(schedule.Drift(ctx, m.engine, account))(m)
	deleted = must(schedule.Collect(ctx, m.engine, retention.MinAge))(m)
	for next := began; next.Sub(began) < 24*time.Hour; next = next.Add(5 * time.Minute) {
		time.Sleep(time.Until(next))
		equal(m, 0, len(must(m.engine.Sweep(ctx))(m).Ended), "runs that a sweep had to recover: %v")
		done := must(schedule.Continue(ctx, m.engine, account, retention.MinAge))(m)
		checks = append(checks, done.Started...)
		deleted += done.Runs
	}
	pipelines.Wait()

	checked := map[addrs.StackRef]bool{}
	var last time.Time
	for _, id := range checks {
		h := m.outcome(id)
		// A check reports a stack as locked if it is being deployed.
		if h.Result != runlog.ResultPartial || !strings.Contains(string(must(run.TaskReport(m.Context(), m.engine, id))(m).Body), "lock") {
			m.succeeds(id)
		}
		checked[h.Audit.Stacks[0].StackRef] = true
		last = later(last, h.FinishedAt)
	}
	if len(checks) != stacks || len(checked) != stacks {
		m.Errorf("%d drift checks have covered %d stacks, want %d", len(checks), len(checked), stacks)
	}
	m.Logf("%d stacks: the drift checks took %s, and %d old runs were deleted", stacks, last.Sub(began), deleted)
	return checks, deleted
}

// The first day leaves the runs that the second one collects. `make bench-company` runs this test with 200 accounts.
func TestADayOfACompany(t *testing.T) {
	sample.Slow(t)
	totals := map[string][]float64{}
	for _, accounts := range []int{max(*companyAccounts/10, 1), *companyAccounts} {
		inCompany(t, 1000, everybody, func(c *company) {
			m := metered(c)
			stacks := accounts * stacksOfAnAccount
			m.populate(accounts)
			old, _ := m.day(stacks, "second")
			time.Sleep(7 * 24 * time.Hour)
			t.Logf("the requests of a day: %v", m.requestsOf(func() {
				if _, deleted := m.day(stacks, "third"); deleted < len(old) {
					t.Errorf("the collection has deleted %d runs, want at least the %d old drift checks", deleted, len(old))
				}
			}))
			equal(c, 0, int(c.throttles.Load()), "throttled invocations: %v")
			equal(c, 0, len(must(c.log.ListRuns(c.Context(), runlog.Filter{Open: true}))(c)), "open runs: %v")
			equal(c, 2*stacks, len(c.cloud.live), "live resources: %v")
			for n := range stacks {
				want := "first"
				if n%10 == 0 {
					want = "third"
				}
				stack := nthStack(n)
				stored, _, err := c.engine.States.OfAccount(stack.Account).Load(c.Context(), stack.Name, region)
				if err != nil || stored.Outputs["Version"] != want {
					t.Fatalf("stack %d has the state %+v (%v), want the %s version", n, stored, err, want)
				}
			}

			measure := func(command string, submit func() string) {
				total := 0
				for _, n := range m.requestsOf(func() { c.succeeds(submit()) }) {
					total += n
				}
				totals[command] = append(totals[command], float64(total))
			}
			byName := func(sub run.Submission) func() string {
				return func() string { return must(c.as(ann).Submit(c.Context(), nil, []*assembly.Stack{nthStack(1)}, sub))(c) }
			}
			measure("deploy", func() string { return m.deployNth(1, "fourth") })
			measure("outputs", byName(taskOf(tasks.StatePull, tasks.PullInput{Stack: nthStack(1).Name})))
			measure("destroy", byName(run.Submission{Command: runlog.CommandDestroy}))
		})
	}
	for _, command := range slices.Sorted(maps.Keys(totals)) {
		n := totals[command]
		t.Logf("%s: %v requests in the small company, and %v in the large one", command, n[0], n[1])
		if math.Abs(n[1]-n[0]) > n[0]/10 {
			t.Errorf("the requests of %s differ by more than 10 %%", command)
		}
	}
}

func TestSweepsStayWithinTheQuotaAndStillFindEveryDeadRun(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		metered(c)
		const dead = 300
		for n := range dead {
			id := state.DeploymentRunID(time.Now(), uint32(n))
			must(c.log.CreateRun(c.Context(), runlog.Header{
				RunID: id, Root: id, Kind: runlog.KindDeployment, Command: runlog.CommandDeploy, Status: runlog.StatusNew, Execution: id, CreatedAt: time.Now(),
			}))(c)
		}
		ended := 0
		for range 20 {
			time.Sleep(5 * time.Minute)
			ended += len(must(c.engine.Sweep(c.Context()))(c).Ended)
		}
		equal(c, dead, ended, "recovered runs: %v")
	})
}

func TestReadsHaveTheirOwnPartOfTheAuditTrail(t *testing.T) {
	inCompany(t, 1000, everybody, func(c *company) {
		for _, version := range []string{"first", "second"} {
			c.succeeds(c.requestDeploy(ann, "web", two(version)))
			must(c.as(ann).Capabilities().Queries.View(c.Context(), stackview.Query{Subject: stackview.List}))(c)
			time.Sleep(time.Minute)
		}
		equal(c, 2, len(c.objects.Bodies(audit.Prefix)), "records that a search for changes has to read: %v")
		var commands []runlog.Command
		for _, h := range must(audit.Search(c.Context(), c.objects, audit.Filter{}, time.Now()))(c) {
			commands = append(commands, h.Command)
		}
		equal(c, fmt.Sprintf("[%[1]s deploy %[1]s deploy]", tasks.StackView), fmt.Sprint(commands), "the whole trail: %v")
	})
}
