package synth

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws/arn"

	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
)

// AccountCredentials says how a deploy from this machine (--direct) gets credentials for one target account. Exactly one field is set.
type AccountCredentials struct {
	// RoleARN is the role to assume in the account, using the caller's credentials.
	RoleARN string `json:"roleArn,omitempty"`
	// Profile names a profile in the user's AWS configuration. That profile must have credentials for the target account.
	Profile string `json:"profile,omitempty"`
}

// section holds the settings under "context" → "slipway" in cdk.json.
type section struct {
	// Mode is "local", "direct" or "control-plane". A flag or an environment variable overrides it.
	Mode string `json:"mode,omitempty"`
	// StateBucket is the name of the state bucket.
	StateBucket string `json:"stateBucket,omitempty"`
	// Accounts has the credentials that --direct uses, by account ID.
	Accounts map[string]AccountCredentials `json:"accounts,omitempty"`
	// CloudControl selects the resource types that Slipway deploys through the Cloud Control API.
	CloudControl []string `json:"cloudControl,omitempty"`
	// CloudFormation selects the resource types that Slipway leaves to CloudFormation. Each such resource gets a CloudFormation stack of
	// its own.
	CloudFormation []string `json:"cloudFormation,omitempty"`
	// StackNameTag is the key of a tag that every resource gets, with the name of its stack as the value.
	StackNameTag string `json:"stackNameTag,omitempty"`
	// AllowChange has values of --allow-change for every deploy of the app. Unlike "allowChange" at the top of cdk.json, which the CDK CLI
	// reads too, it may have values with the check "stateful".
	AllowChange []string `json:"allowChange,omitempty"`
	// AlwaysUseNpx turns off the shortcuts that start the app and its programs sooner. Every call of npx then goes through the real npx,
	// esbuild starts through its launcher, and `slipway watch` starts no process before a file is saved.
	AlwaysUseNpx bool `json:"alwaysUseNpx,omitempty"`
	// Group is the default value of the --group flag, for `slipway deploy` and `slipway diff`.
	Group string `json:"group,omitempty"`
}

func invalidSection(detail string) error {
	return diag.Diagnostics{{
		Severity: diag.Error, Code: "invalid_setting", Summary: `"slipway" in the context of cdk.json is not valid`, Detail: detail,
		Next: `It may have "mode", "stateBucket", "group", "stackNameTag", "alwaysUseNpx", the lists "allowChange", "cloudControl" and "cloudFormation", ` +
			`and "accounts" such as {"111122223333": {"roleArn": "ARN"}, "444455556666": {"profile": "prod"}}.`,
	}}
}

func readSection(projectContext map[string]any) (s section, err error) {
	if projectContext["slipway"] == nil {
		return s, nil
	}
	body, err := json.Marshal(projectContext["slipway"])
	if err == nil {
		err = input.DecodeKnown(body, &s)
	}
	if err != nil {
		return s, invalidSection(err.Error())
	}
	return s, nil
}

// CloudControl returns the resource types that the project is configured to deploy through Cloud Control. The setting is under the context
// key "slipway". The error is a diag.Diagnostics.
func CloudControl(projectContext map[string]any) ([]string, error) {
	s, err := readSection(projectContext)
	return s.CloudControl, err
}

// CloudFormation returns the resource types that the project is configured to deploy through CloudFormation. The setting is under the
// context key "slipway". The error is a diag.Diagnostics.
func CloudFormation(projectContext map[string]any) ([]string, error) {
	s, err := readSection(projectContext)
	return s.CloudFormation, err
}

// AllowChange returns the values of --allow-change under the context key "slipway". The error is a diag.Diagnostics.
func AllowChange(projectContext map[string]any) ([]string, error) {
	s, err := readSection(projectContext)
	return s.AllowChange, err
}

// Accounts returns the credentials that are configured for each account under the context key "slipway". It rejects unknown keys, because
// a misspelled key would make a deploy use the wrong credentials. The error is a diag.Diagnostics.
func Accounts(projectContext map[string]any) (map[string]AccountCredentials, error) {
	s, err := readSection(projectContext)
	if err != nil {
		return nil, err
	}
	for _, account := range slices.Sorted(maps.Keys(s.Accounts)) {
		switch c := s.Accounts[account]; {
		case !ValidAccount(account):
			return nil, invalidSection(fmt.Sprintf("%q is not an account ID, which has 12 digits", account))
		case (c.RoleARN == "") == (c.Profile == ""):
			return nil, invalidSection("account " + account + ` needs either "roleArn" or "profile"`)
		case c.RoleARN != "" && RoleAccount(c.RoleARN) != account:
			return nil, invalidSection(fmt.Sprintf("%q is not the ARN of a role in account %s", c.RoleARN, account))
		}
	}
	return s.Accounts, nil
}

// ValidAccount reports whether a text is an AWS account ID.
func ValidAccount(id string) bool {
	return len(id) == len("111122223333") && strings.Trim(id, "0123456789") == ""
}

// RoleAccount returns the account in the ARN of an IAM role, or "" if the text is not such an ARN.
func RoleAccount(role string) string {
	parsed, err := arn.Parse(role)
	if err != nil || parsed.Service != "iam" || !strings.HasPrefix(parsed.Resource, "role/") {
		return ""
	}
	return parsed.AccountID
}
