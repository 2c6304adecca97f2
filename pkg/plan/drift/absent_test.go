package drift

import (
	"slices"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

func TestARollbackKeepsAnAbsenceOnlyForAReason(t *testing.T) {
	variables := func(mode string) string { return `"Environment":{"Variables":{"MODE":"` + mode + `"}}` }
	policies := func(arn string) string {
		return `"ManagedPolicyArns":["arn:aws:iam::aws:policy/AdministratorAccess"` + arn + `]`
	}
	for name, c := range map[string]struct {
		typeName, property, earlier, failed string
		accepted, staysAbsent               bool
	}{
		"both templates declare it":     {"Lambda::Function", "Environment", variables("1"), variables("2"), false, false},
		"the failed template lacks it":  {"Lambda::Function", "Environment", variables("1"), ``, false, true},
		"somebody has accepted it":      {"Lambda::Function", "Environment", variables("1"), variables("2"), true, true},
		"restoring it lets data expire": {"Logs::LogGroup", "RetentionInDays", `"RetentionInDays":7`, `"RetentionInDays":14`, false, true},
		"restoring it broadens access":  {"IAM::User", "ManagedPolicyArns", policies(``), policies(`,"arn:other"`), false, true},
	} {
		s := created(t, c.typeName, c.earlier, "=")
		live := parsed(t, ``)
		if c.accepted {
			s.Resource = s.Accepted(live, []string{c.property})
		}
		values, absent := s.ToRestore(Write{Changed: []string{c.property}, Desired: parsed(t, c.failed), Route: provider.RouteSDK}, live)
		sent := Overlay(s.Properties, values)[c.property]
		if lacks := s.shape().normalize([]string{c.property}, sent) == nil; lacks != c.staysAbsent || slices.Contains(absent, c.property) == c.staysAbsent {
			t.Errorf("%s: the rollback sends %v, and names %v", name, sent, absent)
		}
	}
}

func TestARollbackRestoresAPropertyThatLacksOnlyAField(t *testing.T) {
	s := created(t, "Lambda::Function", `"Environment":{"Variables":{"A":"1","B":"1"}}`, "=")
	live := parsed(t, `"Environment":{"Variables":{"A":"1"}}`)
	w := Write{Changed: []string{"Environment"}, Desired: parsed(t, `"Environment":{"Variables":{"A":"2","B":"1"}}`), Route: provider.RouteSDK}
	if values, absent := s.ToRestore(w, live); text(values) != text(live) || len(absent) > 0 {
		t.Errorf("the rollback restores %v and names %v, want %v", values, absent, live)
	}
}
