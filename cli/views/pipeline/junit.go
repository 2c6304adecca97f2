package pipeline

import (
	"cmp"
	"encoding/xml"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/diag/codes"
	"github.com/slipway-cdk/slipway/pkg/lib/texts"
	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

type testSuites struct {
	XMLName xml.Name    `xml:"testsuites"`
	Name    string      `xml:"name,attr"`
	Suites  []testSuite `xml:"testsuite"`
}

type testSuite struct {
	Name     string     `xml:"name,attr"`
	Tests    int        `xml:"tests,attr"`
	Failures int        `xml:"failures,attr"`
	Errors   int        `xml:"errors,attr"`
	Skipped  int        `xml:"skipped,attr"`
	Time     string     `xml:"time,attr"`
	Cases    []testCase `xml:"testcase"`
}

type testCase struct {
	Class   string   `xml:"classname,attr"`
	Name    string   `xml:"name,attr"`
	File    string   `xml:"file,attr,omitempty"`
	Time    string   `xml:"time,attr,omitempty"`
	Failure *verdict `xml:"failure"`
	Error   *verdict `xml:"error"`
	Skipped *verdict `xml:"skipped"`
}

// verdict is the JUnit element that says why a test case did not pass. It holds the message twice, because some JUnit viewers show the XML
// attribute and others show the element's text.
type verdict struct {
	Message string `xml:"message,attr"`
	Text    string `xml:",chardata"`
}

func newVerdict(text string) *verdict { return &verdict{Message: text, Text: text} }

func seconds(d time.Duration) string { return fmt.Sprintf("%.3f", d.Seconds()) }

func (s *testSuite) add(c testCase) {
	switch s.Tests++; {
	case c.Failure != nil:
		s.Failures++
	case c.Error != nil:
		s.Errors++
	case c.Skipped != nil:
		s.Skipped++
	}
	c.Class = s.Name
	s.Cases = append(s.Cases, c)
}

// JUnit writes a suite for each run, with a case for each operation and one for the run itself. Errors outside a run become cases too, so a
// failed command never leaves a passing report.
func (r *Report) JUnit(w io.Writer, checkout fs.FS) error {
	doc := testSuites{Name: r.Command}
	if r.Simulated {
		doc.Name += " (simulated)"
	}
	for _, run := range r.runs() {
		doc.Suites = append(doc.Suites, run.suite(checkout))
	}
	own := testSuite{Name: r.Command, Time: seconds(0)}
	for _, d := range r.Problems {
		if d.Severity == diag.Error {
			file, _ := sourceIn(d.Origin, checkout)
			name := texts.JoinNonEmpty(": ", d.Where(), d.Summary)
			text := texts.JoinNonEmpty("\n", d.Error(), d.Next)
			own.add(testCase{Name: views.Clean(name), File: file, Error: newVerdict(views.CleanLines(text))})
		}
	}
	if len(doc.Suites)+own.Tests == 0 {
		only := testCase{Name: "plan"}
		if r.Plans == nil {
			only.Skipped = newVerdict(nothingToReport)
		}
		own.add(only)
	}
	if own.Tests > 0 {
		doc.Suites = append(doc.Suites, own)
	}
	body, err := xml.MarshalIndent(doc, "", "  ")
	if err == nil {
		_, err = fmt.Fprintf(w, "%s%s\n", xml.Header, body)
	}
	return err
}

func (r run) suite(checkout fs.FS) testSuite {
	suite := testSuite{Name: views.Clean(cmp.Or(texts.JoinNonEmpty(" in ", r.label, r.Stack.Region), "deployment")), Time: seconds(views.Duration(r.Header))}
	for _, s := range r.steps {
		c := testCase{Name: s.name(), Time: seconds(s.Time.Sub(s.began))}
		c.File, _ = sourceIn(s.Origin, checkout)
		switch {
		case s.failed():
			c.Failure = newVerdict(messageOf(s.Event))
		case s.stopped():
			c.Skipped = newVerdict(s.Code + ": " + messageOf(s.Event))
		case s.skipped():
			c.Skipped = newVerdict(messageOf(s.Event))
		case !s.ended && r.Result != runlog.ResultSucceeded:
			c.Error = newVerdict("the run has ended without its result")
		}
		suite.add(c)
	}
	for _, u := range r.Unstable {
		c := testCase{
			Name:    views.Clean("stabilize " + u.Label(u.LogicalID)),
			Skipped: newVerdict(texts.JoinNonEmpty(" ", "It is not stable yet.", r.waitAdvice())),
		}
		c.File, _ = sourceIn(u.Origin, checkout)
		suite.add(c)
	}
	whole := testCase{Name: r.name()}
	switch {
	case r.Failure.NotBegun(), r.Failure.HasCode(codes.Stopped):
		whole.Skipped = newVerdict(r.resultText())
	case r.Result != runlog.ResultSucceeded:
		whole.Failure = newVerdict(r.resultText())
	}
	suite.add(whole)
	return suite
}
