package evidence

import (
	"cmp"
	"context"
	"regexp"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudwatchlogs"
	"github.com/aws/aws-sdk-go-v2/service/lambda"

	"github.com/slipway-cdk/slipway/internal/feature/diagnosis"
	"github.com/slipway-cdk/slipway/internal/util/texts"
)

const (
	shownLines = 20
	lineLength = 500
	maxPages   = 20
	// slack widens the time range of a log query. It allows for clock skew, and for lines that are logged after the handler's response.
	slack = 5 * time.Second
)

// userFunctions are the environment variables in which the CDK's Provider framework stores the ARNs of the user's handler functions.
var userFunctions = []string{"USER_ON_EVENT_FUNCTION_ARN", "USER_IS_COMPLETE_FUNCTION_ARN"}

// handlerLogs returns the last lines that a handler logged during an operation.
func handlerLogs(ctx context.Context, cfg aws.Config, lead diagnosis.Lead) []diagnosis.Evidence {
	group, variables := logGroupOf(ctx, cfg, lead.Function)
	found := []diagnosis.Evidence{logDuring(ctx, cfg, group, lead)}
	for _, name := range userFunctions {
		if _, function, ok := strings.Cut(variables[name], ":function:"); ok {
			function, _, _ = strings.Cut(function, ":")
			if other, _ := logGroupOf(ctx, cfg, function); other != group {
				found = append(found, logDuring(ctx, cfg, other, lead))
			}
		}
	}
	return found
}

// logGroupOf returns a function's log group and environment variables. It returns the default log group if a rollback has deleted the
// function.
func logGroupOf(ctx context.Context, cfg aws.Config, function string) (group string, variables map[string]string) {
	group = "/aws/lambda/" + function
	out, err := lambda.NewFromConfig(cfg).GetFunctionConfiguration(ctx, &lambda.GetFunctionConfigurationInput{FunctionName: &function})
	if err != nil {
		return group, nil
	}
	if out.LoggingConfig != nil {
		group = cmp.Or(aws.ToString(out.LoggingConfig.LogGroup), group)
	}
	if out.Environment != nil {
		variables = out.Environment.Variables
	}
	return group, variables
}

func logDuring(ctx context.Context, cfg aws.Config, group string, lead diagnosis.Lead) diagnosis.Evidence {
	title := "the log " + group
	pages := cloudwatchlogs.NewFilterLogEventsPaginator(cloudwatchlogs.NewFromConfig(cfg), &cloudwatchlogs.FilterLogEventsInput{
		LogGroupName: &group, StartTime: new(lead.From.Add(-slack).UnixMilli()), EndTime: new(lead.To.Add(slack).UnixMilli()),
	})
	var lines []string
	for n := 0; n < maxPages && pages.HasMorePages(); n++ {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return unavailable(title, "logs:FilterLogEvents", err)
		}
		for _, event := range page.Events {
			lines = appendLines(lines, aws.ToString(event.Message))
		}
	}
	if pages.HasMorePages() {
		title = "a part of " + title
	}
	return logEvidence(title, lines)
}

func endOfStream(ctx context.Context, cfg aws.Config, group, stream string) diagnosis.Evidence {
	title := "the log " + group + ", stream " + stream
	out, err := cloudwatchlogs.NewFromConfig(cfg).GetLogEvents(ctx, &cloudwatchlogs.GetLogEventsInput{
		LogGroupName: &group, LogStreamName: &stream, Limit: aws.Int32(shownLines), StartFromHead: new(false),
	})
	if err != nil {
		return unavailable(title, "logs:GetLogEvents", err)
	}
	var lines []string
	for _, event := range out.Events {
		lines = appendLines(lines, aws.ToString(event.Message))
	}
	return logEvidence(title, lines)
}

var (
	// signature and properties match text that must be redacted. Many custom resource handlers log their request, which contains a
	// presigned URL. The request's properties may also contain secrets that Slipway has resolved.
	signature  = regexp.MustCompile(`(X-Amz-(?:Signature|Security-Token|Credential)=)[^&"'\s]+`)
	properties = regexp.MustCompile(`(?s)(ResourceProperties\\?["']?\s*[:=]\s*)\{.*`)
	routine    = regexp.MustCompile(`^(START|END) RequestId: |^INIT_START `)
)

// appendLines appends the lines of a message, and drops the oldest lines if there are too many.
func appendLines(lines []string, message string) []string {
	if routine.MatchString(message) {
		return lines
	}
	message = signature.ReplaceAllString(properties.ReplaceAllString(message, "${1}***"), "${1}***")
	for line := range strings.FieldsFuncSeq(message, func(r rune) bool { return r == '\n' || r == '\r' }) {
		lines = append(lines, texts.Clip(strings.ReplaceAll(line, "\t", " "), lineLength))
	}
	return lines[max(len(lines)-shownLines, 0):]
}

func logEvidence(title string, lines []string) diagnosis.Evidence {
	if len(lines) == 0 {
		return diagnosis.Evidence{Title: title, Problem: "it has no lines from that time; they can take some seconds to arrive"}
	}
	return diagnosis.Evidence{Title: title, Lines: lines}
}
