package template_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/template"
)

func TestYAMLBecomesEquivalentJSON(t *testing.T) {
	for _, c := range []struct{ name, text, want string }{
		{"names in their order", "b: 1\na: {d: x, c: [1, 2.50]}\n", `{"b":1,"a":{"d":"x","c":[1,2.50]}}`},
		{"short forms", "a: !Ref X\nb: !GetAtt Web.Outputs.Url\nc: !GetAtt [X, Arn]\nd: !Sub '${A}:<b>'\ne: !If [Big, !Ref A, !Ref 'AWS::NoValue']\nf: !Condition Big\ng: !GetAZs ''\nh: !Join\n  - ','\n  - [x]\n",
			`{"a":{"Ref":"X"},"b":{"Fn::GetAtt":["Web","Outputs.Url"]},"c":{"Fn::GetAtt":["X","Arn"]},"d":{"Fn::Sub":"${A}:<b>"},"e":{"Fn::If":["Big",{"Ref":"A"},{"Ref":"AWS::NoValue"}]},"f":{"Condition":"Big"},"g":{"Fn::GetAZs":""},"h":{"Fn::Join":[",",["x"]]}}`},
		{"a number in a function is text", "a: !Base64 10\nb: !ImportValue 012", `{"a":{"Fn::Base64":"10"},"b":{"Fn::ImportValue":"012"}}`},
		{"anchors", "a: &x {b: 1}\nc: *x\nd: [*x, &y z, *y]", `{"a":{"b":1},"c":{"b":1},"d":[{"b":1},"z","z"]}`},
		{"dates are text", "AWSTemplateFormatVersion: 2010-09-09\na: 2012-10-17", `{"AWSTemplateFormatVersion":"2010-09-09","a":"2012-10-17"}`},
		{"words of YAML 1.1", "a: yes\nb: Off\nc: True\nd: ~\ne:\nf: 'yes'\ng: y\non: x", `{"a":true,"b":false,"c":true,"d":null,"e":null,"f":"yes","g":"y","on":"x"}`},
		{"text that looks like numbers", "a: '012'\nb: \"22:22\"\nc: !!str 012\n123456789012: x\n'012345678901': y\nd: 1.2.3\ne: 10.0.0.0/16", `{"a":"012","b":"22:22","c":"012","123456789012":"x","012345678901":"y","d":"1.2.3","e":"10.0.0.0/16"}`},
		{"blocks", "a: |\n  x\n  y\nb: >-\n  x\n  y\n", `{"a":"x\ny\n","b":"x y"}`},
		{"JSON", "{\"a\": [\"é\", null, true, 1e3]}", `{"a":["é",null,true,1e3]}`},
		{"old Mac line ends, a marker and comments", "---\r# x\ra: 1 # y\rb: 2\r", `{"a":1,"b":2}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := template.FromYAML([]byte(c.text))
			if err != nil || string(got) != c.want {
				t.Fatalf("%v\n%s, want\n%s", err, got, c.want)
			}
		})
	}
}

func TestYAMLErrorsNameTheirPosition(t *testing.T) {
	bomb := "a0: &a0 [x, x, x, x, x, x, x, x, x, x]\n"
	for i := range 9 {
		bomb += fmt.Sprintf("a%d: &a%d [%s*a%d]\n", i+1, i+1, strings.Repeat(fmt.Sprintf("*a%d, ", i), 9), i)
	}
	for _, c := range []struct{ name, text, want string }{
		{"an account ID that begins with 0", "a:\n  b: 012345670123", "line 2, column 6: YAML 1.1 may read this number as another one"},
		{"one with an 8, as a key", "a:\n  048591011584: x", "line 2, column 3: YAML 1.1 may read"},
		{"ports", "a: 22:22", "line 1, column 4: YAML 1.1 may read"},
		{"hexadecimal", "a: 0x1F", "line 1, column 4: YAML 1.1 may read"},
		{"infinity", "a: .inf", "line 1, column 4: YAML 1.1 may read"},
		{"a key that stands twice", "a: 1\nb: 2\na: 3", `line 3, column 1: the key "a" occurs twice`},
		{"a merge", "a: &x {b: 1}\nc:\n  <<: *x", "line 3, column 3: CloudFormation has no merge keys"},
		{"an unknown function", "a: !GetAttr x.y", "line 1, column 4: there is no function !GetAttr; did you mean !GetAtt?"},
		{"a tag that CloudFormation lacks", "a: !!binary aGk=", "line 1, column 4: CloudFormation does not know the tag !!binary"},
		{"a tab", "a:\n  b: 1\n\tc: 2", "line 3, column 1: while scanning a plain scalar: found a tab"},
		{"a tab in front", "a:\n\tb: 1", "line 2, column 1: a tab can't indent"},
		{"a list that is not closed", "a: [1,\nb: 2", "line 3, column 1: "},
		{"an alias of nothing", "a: *x", "line 1, column 4: unknown anchor"},
		{"two documents", "a: 1\n---\nb: 2", "expected single document, found multiple"},
		{"comments only", "# nothing", "no documents in stream"},
		{"Markdown around it", "```yaml\na: 1\n```", "line 1, column 1: "},
		{"an anchor within itself", "a: &a [*a]", "it nests deeper than 512 levels"},
		{"aliases that stand for a billion words", bomb, "its aliases stand for more than 524288 values"},
		{"aliases of a long text", "a: &a " + strings.Repeat("x", 1<<20) + "\nb: [" + strings.Repeat("*a, ", 20) + "]", "with its aliases written out it has more than 16777216 bytes"},
		{"a key that is a list", "[1]: 2", "line 1, column 1: a key is not text"},
	} {
		t.Run(c.name, func(t *testing.T) {
			got, err := template.FromYAML([]byte(c.text))
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("%.200s, %v, want %q", got, err, c.want)
			}
		})
	}
	if _, err := template.FromYAML([]byte(strings.Repeat("[", limits.Depth+5) + strings.Repeat("]", limits.Depth+5))); err == nil || !strings.Contains(err.Error(), "deeper than 512 levels") {
		t.Errorf("got %v, want an error about more than 512 levels", err)
	}
}

func FuzzFromYAML(f *testing.F) {
	for _, seed := range []string{"a: !GetAtt b.c\nd: &x [1, *x]", "a: 012", "{a: !If [b, c, 'd']}", "? a\n: b", "- |\n  x"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := template.FromYAML(text)
		if err != nil {
			return
		}
		if _, err := template.Parse(got); err != nil && strings.Contains(err.Error(), "not valid JSON") {
			t.Fatalf("%q became %s: %v", text, got, err)
		}
	})
}
