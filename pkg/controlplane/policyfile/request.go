package policyfile

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/controlplane/admission"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
)

// Who identifies the caller that the admission policy would see. The argument is an IAM unique ID, the ARN of a user, role or session, or
// "inbox/NAME" for an upload to an inbox (an S3 prefix where every upload starts a deploy).
func (d Directory) Who(ctx context.Context, caller string) (admission.Who, error) {
	inbox, isInbox := strings.CutPrefix(caller, layout.InboxPrefix)
	switch {
	case isInbox:
		return admission.Who{Inbox: inbox}, nil
	case isRoleID(caller):
		return admission.Who{Principal: caller + ":*"}, nil
	case isARN(caller):
		id, err := d.ID(ctx, caller)
		return admission.Who{Principal: id}, err
	}
	return admission.Who{Principal: caller}, nil
}

// Options returns request options in which the listed options are set. The option names are spelled as in admission rules. Options fails
// if the command or an option is not valid in a rule.
func Options(command string, names []string) (request.Options, error) {
	var options request.Options
	if command == "*" {
		return options, errors.New(`a request has one command, so it can't be "*"`)
	}
	probe, err := json.Marshal(admission.Policy{Version: 1, Rules: []admission.Rule{{Commands: []string{command}, Options: names}}})
	if err != nil {
		return options, err
	}
	if _, err := admission.ParsePolicy(probe); err != nil {
		return options, cmp.Or(errors.Unwrap(err), err) // without the number of the probe's rule
	}
	for _, name := range names {
		if !set(&options, name) {
			return options, fmt.Errorf("there is no option %q", name)
		}
	}
	return options, nil
}

// set sets the field of options that has the given JSON key, and reports whether it succeeded. It uses an arbitrary value of the right
// type, because an admission rule checks only whether an option is set.
func set(options *request.Options, name string) bool {
	for _, value := range []string{`true`, `"set"`, `["set"]`, `{"set": "set"}`} {
		dec := json.NewDecoder(strings.NewReader(fmt.Sprintf(`{%q: %s}`, name, value)))
		dec.DisallowUnknownFields()
		if dec.Decode(options) == nil {
			return true
		}
	}
	return false
}
