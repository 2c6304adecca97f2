package teams

import (
	"errors"
	"regexp"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/setup/onboarding"
)

// The forms of the file's values. None has a character that a policy or a pattern would interpret.
var (
	nameForm       = lazy.Regexp(`^[a-z][a-z0-9-]{0,23}$`)
	accountForm    = lazy.Regexp(`^[0-9]{12}$`)
	regionForm     = lazy.Regexp(`^[a-z]{2,8}(-[a-z]+)+-[0-9]+$`)
	prefixForm     = lazy.Regexp(`^[A-Za-z][A-Za-z0-9-]*$`)
	repositoryForm = lazy.Regexp(`^[\w.@-]+/[\w.@-]+$`)
	policyForm     = lazy.Regexp(`^(arn:[a-z-]+:iam::(aws|[0-9]{12}):policy/)?[\w+=,.@/-]+$`)
	roleForm       = lazy.Regexp(`^(arn:[a-z-]+:iam::[0-9]{12}:(role|user)/)?[\w+=,.@/-]+$`)
	emailForm      = lazy.Regexp(`^[^@\s]+@[^@\s]+$`)
)

// checker collects the mistakes of a file.
type checker struct {
	*File

	mistakes []error
}

func (c *checker) fail(path, format string, args ...any) {
	c.mistakes = append(c.mistakes, c.Mistake(path, format, args...))
}

// want checks that each value has a form, which what describes.
func (c *checker) want(path string, form *regexp.Regexp, what string, values ...string) {
	for _, value := range values {
		switch {
		case value == "":
			c.fail(path, "%s is missing, and must be %s", path, what)
		case !form.MatchString(value):
			c.fail(path, "%q is not %s", value, what)
		}
	}
}

const (
	anAccountID = "an account ID of 12 digits"
	aName       = "a name of at most 24 lowercase letters, digits and hyphens"
	aRegion     = "a region such as eu-west-1"
)

func (f *File) check() error {
	c := &checker{File: f}
	c.want("control.account", accountForm(), anAccountID, string(f.Control.Account))
	c.want("control.region", regionForm(), aRegion, f.Control.Region)
	if f.Control.AlarmEmail != "" {
		c.want("control.alarmEmail", emailForm(), "an email address", f.Control.AlarmEmail)
	}
	if len(f.Accounts) == 0 {
		c.fail("accounts", "accounts is missing, and must have at least one account")
	}

	owners := map[AccountID]string{f.Control.Account: "the control plane"}
	for _, name := range f.AccountNames() {
		c.checkAccount(name, owners)
	}
	for i, name := range f.TeamNames() {
		c.checkTeam(name)
		for _, other := range f.TeamNames()[:i] {
			c.checkPrefixes(name, other)
		}
	}
	return errors.Join(c.mistakes...)
}

func (c *checker) checkAccount(name string, owners map[AccountID]string) {
	a := c.Accounts[name]
	path := "accounts." + name
	c.want(path, nameForm(), aName, name)
	c.want(path+".account", accountForm(), anAccountID, string(a.Account))
	c.want(path+".approvers", roleForm(), "the name or the ARN of a role", a.Approvers...)

	if owner, taken := owners[a.Account]; taken && a.Account != "" {
		c.fail(path+".account", "account %s is also that of %s, and each needs an account of its own", a.Account, owner)
	}
	owners[a.Account] = name

	if a.Previews && len(a.Approvers) > 0 {
		c.fail(path+".previews", "previews deploy code that nobody has approved, so an account with approvers can't have them")
	}
	if err := (onboarding.ReadOnly{Readers: a.Readers}).Check(); err != nil {
		c.fail(path+".readers", "%s", diag.From(err)[0].Summary)
	}
	if err := (onboarding.ReadOnly{LogPrefixes: a.LogPrefixes}).Check(); err != nil {
		c.fail(path+".logPrefixes", "%s", diag.From(err)[0].Summary)
	}

	switch {
	case len(a.ExecutionPolicy) > 0:
		c.checkPolicies(path+".executionPolicy", a.ExecutionPolicy, name)
	case len(c.ExecutionPolicy) > 0:
		c.checkPolicies("executionPolicy", c.ExecutionPolicy, name)
	default:
		c.fail(path, "account %s has no executionPolicy, and there is no default for what stacks may create", name)
	}
}

// checkPolicies checks the policies of a role in an account.
func (c *checker) checkPolicies(path string, policies List, account string) {
	c.want(path, policyForm(), "the ARN or the name of an IAM policy", policies...)
	for _, policy := range policies {
		parsed, err := arn.Parse(policy)
		if err == nil && parsed.AccountID != "aws" && parsed.AccountID != string(c.Accounts[account].Account) {
			c.fail(path, "a role in %s can't use a policy of account %s; write only its name, and create it in each account", account, parsed.AccountID)
		}
	}
}

func (c *checker) checkTeam(name string) {
	t := c.Teams[name]
	path := "teams." + name
	c.want(path, nameForm(), aName, name)
	c.want(path+".prefixes", prefixForm(), "the beginning of a stack's name, with letters, digits and hyphens", t.Prefixes...)
	c.want(path+".regions", regionForm(), aRegion, t.Regions...)

	if name == platform {
		c.fail(path, "the name %s is taken by the administrators", name)
	}
	if len(t.Prefixes) == 0 {
		c.fail(path, "team %s has no prefixes, so it could deploy no stack", name)
	}
	if t.GitHub != "" || t.ApproveInGitHub {
		c.want(path+".github", repositoryForm(), "a repository such as acme/web", t.GitHub)
	}

	for _, account := range t.Accounts {
		if c.Accounts[account] == nil {
			c.fail(path+".accounts", "there is no account %q; %s", account, alternatives(account, c.AccountNames()))
			continue
		}
		c.checkPolicies(path+".executionPolicy", t.ExecutionPolicy, account)
	}
}

// checkPrefixes refuses prefixes with which two teams could deploy the same stack. Many names in AWS ignore the letter case.
func (c *checker) checkPrefixes(team, other string) {
	if !slices.ContainsFunc(c.Teams[team].Accounts, func(account string) bool { return slices.Contains(c.Teams[other].Accounts, account) }) {
		return
	}

	for _, ours := range c.Teams[team].Prefixes {
		for _, theirs := range c.Teams[other].Prefixes {
			a := strings.ToLower(ours)
			b := strings.ToLower(theirs)
			if strings.HasPrefix(a, b) || strings.HasPrefix(b, a) {
				c.fail("teams."+team+".prefixes", "the prefix %s of %s overlaps the prefix %s of %s", ours, team, theirs, other)
			}
		}
	}
}
