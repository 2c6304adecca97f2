package diff

import (
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/slipway-cdk/slipway/pkg/lib/collections"
)

func TestAGroupWithoutInlineEgressRulesIsNotTakenToBeOpen(t *testing.T) {
	const (
		https      = `"IpProtocol":"tcp","FromPort":443,"ToPort":443,"CidrIp":"0.0.0.0/0"`
		database   = `"IpProtocol":"tcp","FromPort":5432,"ToPort":5432,"CidrIp":"10.0.0.0/24"`
		everything = `"IpProtocol":"-1","CidrIp":"0.0.0.0/0"`
		tagged     = `,"Tags":[{"Key":"a","Value":"b"}]`

		gainsHTTPS      = "${G} gains egress tcp 443 on 0.0.0.0/0"
		gainsDatabase   = "${G} gains egress tcp 5432 on 10.0.0.0/24"
		gainsEverything = "${G} gains egress everything on 0.0.0.0/0"
	)
	group := func(properties string) string {
		return `,"G":{"Type":"AWS::EC2::SecurityGroup","Properties":{"GroupDescription":"g","VpcId":"vpc-1"` + properties + `}}`
	}
	inline := func(rule string) string { return `,"SecurityGroupEgress":[{` + rule + `}]` }
	ruleOf := func(group string) string {
		return `,"Out":{"Type":"AWS::EC2::SecurityGroupEgress","Properties":{"GroupId":` + group + `,` + database + `}}`
	}
	rule := ruleOf(`{"Ref":"G"}`)
	foreign := ruleOf(`"sg-other"`)

	for name, test := range map[string]struct {
		before, after string
		want          []string
	}{
		"it gains a rule to the internet": {group("") + rule, group(inline(https)) + rule, []string{gainsHTTPS}},
		"it allows everything instead":    {group("") + rule, group(inline(everything)), []string{gainsEverything}},
		"another stack may have closed it": {
			group(""), group(inline(https)), []string{gainsHTTPS, "${G} loses egress everything on 0.0.0.0/0 - keeps egress tcp 443"},
		},
		"it gains a tag":                                {group(""), group(tagged), nil},
		"it loses its last rule and gains a tag":        {group("") + rule, group(tagged), []string{"${G} loses egress tcp 5432 on 10.0.0.0/24"}},
		"it loses its inline rule":                      {group(inline(https)) + rule, group("") + rule, []string{"${G} loses egress tcp 443 on 0.0.0.0/0"}},
		"it loses its last inline rule":                 {group(inline(https)), group(""), []string{"${G} loses egress tcp 443 on 0.0.0.0/0"}},
		"its rule for all traffic stays as the default": {group(inline(everything)), group(""), nil},
		"its rule becomes a resource":                   {group(inline(database)), group("") + rule, nil},
		"its rule becomes an inline rule":               {group("") + rule, group(inline(database)), nil},
		"it is created with a rule":                     {"", group("") + rule, []string{gainsDatabase}},
		"it is created beside a foreign rule":           {foreign, group("") + foreign, []string{gainsEverything}},
		"it is replaced without its rule": {
			group("") + rule, group(`,"GroupName":"next"`), []string{gainsEverything, "${G} loses egress tcp 5432 on 10.0.0.0/24"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			const other = `{"Topic":{"Type":"AWS::SNS::Topic"}`
			in := resources(t, other+test.after+"}")
			in.Record = mustDeploy(t, resources(t, other+test.before+"}"))
			result, _ := Compute(in)

			got := collections.Map(AccessChanges(result.Changes, in.Record, result.Desired, result.Dependencies, sameLabel), sentence)
			if d := cmp.Diff(strings.Join(test.want, "\n"), strings.Join(got, "\n")); d != "" {
				t.Errorf("the access changes differ (-want +got):\n%s", d)
			}

			gains := slices.ContainsFunc(test.want, func(line string) bool { return strings.Contains(line, " gains ") })
			if found := Broadened(result.Changes, in.Record, result.Desired); (len(found) > 0) != gains {
				t.Errorf("the broadening changes are %+v, want some: %v", found, gains)
			}
		})
	}
}
