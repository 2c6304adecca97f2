package conformance

import (
	"errors"
	"regexp"
	"strings"
	"testing"
)

// unstable matches the parts of an error that stableError removes. The text of the capturing group is kept.
var unstable = regexp.MustCompile(strings.Join([]string{
	// Drop a prefix such as "after call 2: ". The number depends on how many times the provider has polled.
	`^(?:after )?call \d+: `,
	// Drop the list of IDs from a message such as "there are 2 where there should be 1: id1, id2".
	`(should be \d+): .*`,
	` \(the calls: .*`,
	// Drop the expected value from a message such as `reads "a", want "b"`. The test case already has that value.
	`, want .*`,
	`operation error |https response error `,
	// Drop the request ID. If it is empty, the response was an error page. The rest of the text is then only a parse error, so drop that
	// too.
	`, RequestID: (?:, .*|[^,]*)`,
}, "|"))

// generated matches the values that differ in each run.
var generated = regexp.MustCompile(strings.Join([]string{
	`[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`, // a UUID
	`([Cc]onf)?[0-9a-f]{8,}`,                    // a hexadecimal ID, or the stack's name
	`prx-tg-\w+`,                                // the target group of an RDS proxy
	`restapis/\w+`,                              // a REST API
	`\d{4}-\d\d-\d\dT[\d:.]+`,                   // a time
	`\d+(\.\d+){3}`,                             // an IP address
}, "|"))

// stableError returns the text of an error in a form that is the same in every run. The reports record it for each check that an emulator
// is expected to fail.
func stableError(err error) string {
	line := strings.Join(strings.Fields(err.Error()), " ")
	return generated.ReplaceAllString(unstable.ReplaceAllString(line, "$1"), "*")
}

// expectedError is the separator in the recorded result of a check that is expected to fail. The reason for the failure precedes it, and
// the error text follows it.
const expectedError = ". The expected error is "

func TestAStableErrorKeepsTheCauseAndNoGeneratedValue(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{`after call 2: Role reads "Conf0a1b2c3d-Role", want "other"`, `Role reads "*-Role"`},
		{"there are 2 where there should be 1: jgyv, kyft", "there are 2 where there should be 1"},
		{"deleting: NotFound: there is no route rtb-0123456789abcdef0", "deleting: NotFound: there is no route rtb-*"},
		{"call 1: 10.0.0.7 is in use since 2026-03-01T12:00:00.5 (the calls: A, B)", "* is in use since *"},
		{"operation error SSM: Get, https response error StatusCode: 200, RequestID: x7Q, not\na list", "SSM: Get, StatusCode: 200, not a list"},
		{"operation error SSM: Get, https response error StatusCode: 501, RequestID: , invalid character", "SSM: Get, StatusCode: 501"},
	} {
		if got := stableError(errors.New(c.text)); got != c.want {
			t.Errorf("%q becomes %q, want %q", c.text, got, c.want)
		}
	}
}
