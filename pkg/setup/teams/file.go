// Package teams turns the file of `slipway setup` into what a company needs: the stacks of its callers' roles, the onboarding of its
// accounts, and the rules of its admission policy. It does no I/O.
package teams

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/resource/partition"
)

// File describes a control plane, the accounts that it deploys to, and the teams that use it.
type File struct {
	// Control is the account of the control plane. It gets no app.
	Control Control `json:"control"`
	// ExecutionPolicy has the IAM policies of each account's execution role: ARNs, or the names of policies in that account.
	ExecutionPolicy List `json:"executionPolicy"`
	// Accounts has the accounts of the apps, by a name of your choice.
	Accounts map[string]*Account `json:"accounts"`
	// Teams has the teams by their names, with which the names of their roles begin.
	Teams map[string]*Team `json:"teams"`

	// nodes has the place in the file of each key, by its path.
	nodes map[string]*yaml.Node
}

// Control describes the account of the control plane.
type Control struct {
	// Account is the account's ID.
	Account AccountID `json:"account"`
	// Profile is the AWS profile of its administrator. The default is the command's own credentials.
	Profile string `json:"profile"`
	// Region is the region of the control plane.
	Region string `json:"region"`
	// AlarmEmail gets the control plane's alarms. Without it, they go to the approvers' topic.
	AlarmEmail string `json:"alarmEmail"`
}

// Account describes an account of the apps.
type Account struct {
	// Account is the account's ID.
	Account AccountID `json:"account"`
	// Profile is the AWS profile of its administrator.
	Profile string `json:"profile"`
	// ExecutionPolicy replaces the file's for this account.
	ExecutionPolicy List `json:"executionPolicy"`
	// Previews lets pull requests deploy previews. Keep production data out of such an account.
	Previews bool `json:"previews"`
	// Approvers has the roles of the control account, by name or ARN, of which one must approve each change. Setup creates "approvers".
	Approvers List `json:"approvers"`
	// Readers has the ARNs of further roles and users that may assume the read-only role.
	Readers List `json:"readers"`
	// LogPrefixes has the prefixes of further log groups that the read-only role may read.
	LogPrefixes List `json:"logPrefixes"`
}

// Team describes a team.
type Team struct {
	// Prefixes has the beginnings of the names of the team's stacks. The CDK begins a name with that of its Stage.
	Prefixes List `json:"prefixes"`
	// Accounts has the names of the accounts that the team deploys to. The default is all of them.
	Accounts List `json:"accounts"`
	// Regions get asset storage, besides the control plane's region. They don't limit where the team may deploy.
	Regions List `json:"regions"`
	// GitHub is the team's repository as the subject of its tokens has it, such as acme/web or acme@123/web@456.
	GitHub string `json:"github"`
	// ApproveInGitHub lets a job of the GitHub environment slipway-approval approve the deploys of the main branch.
	ApproveInGitHub bool `json:"approveInGitHub"`
	// DenyDiff keeps pull requests from comparing the app with the accounts that have approvers.
	DenyDiff bool `json:"denyDiff"`
	// Inbox lets the team deploy by an upload.
	Inbox bool `json:"inbox"`
	// ExecutionPolicy gives the team an execution role of its own in each of its accounts, with these policies.
	ExecutionPolicy List `json:"executionPolicy"`
}

// AccountID is the ID of an AWS account. It keeps its leading zeros, with or without quotes.
type AccountID string

// List is a list of texts. A single one needs no brackets.
type List []string

// Parse reads and checks a file. The error has an *input.Error for each mistake.
func Parse(body []byte) (*File, error) {
	text, err := input.Text(body)
	if err != nil {
		return nil, err
	}
	var root yaml.Node
	if err := yaml.Unmarshal(text, &root); err != nil {
		return nil, err
	}
	if len(root.Content) == 0 {
		return nil, &input.Error{Reason: "it has only comments"}
	}

	f := &File{}
	d := decoder{nodes: map[string]*yaml.Node{"": root.Content[0]}}
	d.decode(root.Content[0], "", reflect.ValueOf(f).Elem())
	if len(d.mistakes) > 0 {
		return nil, errors.Join(d.mistakes...)
	}

	f.nodes = d.nodes
	f.normalize()
	return f, f.check()
}

func (f *File) normalize() {
	f.Control.Region = partition.Region(f.Control.Region)
	f.Control.Account = f.Control.Account.withoutDashes()
	for _, a := range f.Accounts {
		a.Account = a.Account.withoutDashes()
	}

	for _, t := range f.Teams {
		t.Regions = collections.Map(t.Regions, partition.Region)
		t.Prefixes = collections.Map(t.Prefixes, func(prefix string) string { return strings.TrimSuffix(prefix, "*") })
		if len(t.Accounts) == 0 {
			t.Accounts = f.AccountNames()
		}
	}
}

// withoutDashes accepts the spelling of the AWS console, 1111-2222-3333.
func (id AccountID) withoutDashes() AccountID {
	return AccountID(strings.ReplaceAll(string(id), "-", ""))
}

// AccountNames returns the sorted names of the accounts.
func (f *File) AccountNames() []string { return slices.Sorted(maps.Keys(f.Accounts)) }

// TeamNames returns the sorted names of the teams.
func (f *File) TeamNames() []string { return slices.Sorted(maps.Keys(f.Teams)) }

// teamsIn returns the sorted names of the teams that deploy to an account.
func (f *File) teamsIn(account string) []string {
	return slices.DeleteFunc(f.TeamNames(), func(team string) bool { return !slices.Contains(f.Teams[team].Accounts, account) })
}

// UsesGitHub reports whether a team has a repository.
func (f *File) UsesGitHub() bool {
	return slices.ContainsFunc(f.TeamNames(), func(team string) bool { return f.Teams[team].GitHub != "" })
}

// Mistake returns an error at the key with a path, such as "accounts.dev.profile". If the file lacks that key, it is at the key around it.
func (f *File) Mistake(path, format string, args ...any) error {
	for f.nodes[path] == nil {
		path = path[:max(strings.LastIndexByte(path, '.'), 0)]
	}
	return mistakeAt(f.nodes[path], format, args...)
}

func mistakeAt(n *yaml.Node, format string, args ...any) error {
	return &input.Error{Line: n.Line, Column: n.Column, Reason: fmt.Sprintf(format, args...)}
}
