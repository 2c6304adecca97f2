package diagnosis

import (
	"strconv"

	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
)

// memoryLimit matches Lambda's error for a function that asks for more memory than its account allows. New accounts have lower limits:
// https://docs.aws.amazon.com/lambda/latest/dg/gettingstarted-limits.html.
var memoryLimit = lazy.Regexp(`'MemorySize' value failed to satisfy constraint: Member must have value less than or equal to (\d+)`)

// mostMemory is the memory that a function can have in any account, in MB.
const mostMemory = 10_240

// MemoryAdvice returns the advice for an error which says that the account limits a function's memory, and "" for any other message.
func MemoryAdvice(stack, message string) string {
	match := memoryLimit().FindStringSubmatch(message)
	if match == nil {
		return ""
	}
	if limit, err := strconv.Atoi(match[1]); err != nil || limit >= mostMemory {
		return ""
	}

	allowed := "This account allows a function at most " + match[1] + " MB. "
	if descriptor.IsOwnStack(stack) {
		return allowed + "Repeat your bootstrap command with --parameter " + descriptor.MemoryParameter + "=" + match[1]
	}
	return allowed + "Lower the function's memory size, or ask AWS Support to raise the limit."
}
