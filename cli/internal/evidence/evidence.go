// Package evidence fetches the details of a failure from AWS: the log of a handler, the stopped task of an ECS service, or a decoded
// authorization message. Only the command line uses it, with the user's credentials or the read-only role, because logs can
// contain secrets.
package evidence

import (
	"context"
	"encoding/json"
	"errors"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/sts"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/report/diagnosis"
	"github.com/slipway-cdk/slipway/pkg/report/functionlogs"
	"github.com/slipway-cdk/slipway/pkg/resource/addrs"
)

// Logs returns the reader of the log groups in a stack's account and region.
type Logs = func(addrs.StackRef) functionlogs.Reader

// Fetch retrieves the details of a failure, such as a Lambda function's log. lead says where to look for them. cfg must be for the account
// and region in lead. If pause is nil, Fetch does not wait for a late log.
func Fetch(ctx context.Context, cfg aws.Config, logs Logs, lead diagnosis.Lead, pause diagnosis.Pause) []diagnosis.Evidence {
	switch {
	case lead.Function != "":
		return handlerLogs(ctx, cfg, logs(lead.Stack), lead, pause)
	case lead.Service != "":
		return stoppedTask(ctx, cfg, logs, lead)
	}
	return []diagnosis.Evidence{decoded(ctx, cfg, lead.Encoded)}
}

// unavailable returns an Evidence value that says that the details could not be fetched because a call failed.
func unavailable(title, action string, err error) diagnosis.Evidence {
	e := diagnosis.Evidence{Title: title, Problem: err.Error()}
	switch code := awscall.Code(err); {
	case strings.HasPrefix(code, "AccessDenied"), errors.Is(err, functionlogs.ErrDenied):
		e.Problem = "your credentials lack " + action
	case strings.HasSuffix(code, "NotFoundException"):
		e.Problem = "it does not exist; if the rollback has deleted it, deploy again with --no-rollback"
	}
	return e
}

// decoded decodes an encoded authorization failure message
// (https://docs.aws.amazon.com/STS/latest/APIReference/API_DecodeAuthorizationMessage.html).
func decoded(ctx context.Context, cfg aws.Config, encoded string) diagnosis.Evidence {
	const title = "the decoded authorization failure"
	out, err := sts.NewFromConfig(cfg).DecodeAuthorizationMessage(ctx, &sts.DecodeAuthorizationMessageInput{EncodedMessage: &encoded})
	if err != nil {
		return unavailable(title, "sts:DecodeAuthorizationMessage", err)
	}
	var message struct {
		ExplicitDeny      bool
		MatchedStatements struct {
			Items []struct{ StatementID string }
		}
		Context struct {
			Principal        struct{ ARN string }
			Action, Resource string
		}
	}
	text := aws.ToString(out.DecodedMessage)
	if json.Unmarshal([]byte(text), &message) != nil || message.Context.Action == "" {
		return diagnosis.Evidence{Title: title, Lines: []string{text}}
	}
	reason := "no statement allows it"
	if message.ExplicitDeny {
		reason = "an explicit deny"
		for _, statement := range message.MatchedStatements.Items {
			reason = texts.JoinNonEmpty(", statement ", reason, statement.StatementID)
		}
	}
	call := message.Context
	return diagnosis.Evidence{Title: title, Lines: []string{"principal: " + call.Principal.ARN, "action: " + call.Action, "resource: " + call.Resource, "reason: " + reason}}
}
