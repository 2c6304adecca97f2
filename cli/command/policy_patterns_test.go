package command

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

// policyWithFreeze returns a policy that allows everything, and has one freeze with the given fields.
func policyWithFreeze(fields string) string {
	return `{"version": 1, "rules": [{"principals": ["AROADEV:*"], "stacks": ["*"]}], "freezes": [{"reason": "sale", "until": "2999-01-01 09:00+0100", ` + fields + `}]}`
}

func TestAFreezeOfAPathIsRefusedButAStoredOneStillLoads(t *testing.T) {
	o := operator{t, t.TempDir()}
	body := policyWithFreeze(`"stacks": ["Prod/*"]`)
	file := o.file("policy.json", body)
	const meant = `Did you mean "Prod-*"?`

	o.run(ExitFailed, "policy check "+file, "so it freezes nothing", meant)
	o.run(ExitFailed, "policy put --yes "+file, meant, "nothing was stored")
	o.run(ExitDone, "policy explain AROADEV:ann deploy Prod-Api --file "+file, meant, "allowed by rule 1")

	plane, err := OpenPlane(t.Context(), GlobalFlags{Local: true, LocalDir: o.dir})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := plane.States().Objects.Put(t.Context(), layout.PolicyKey, []byte(body), objectstore.Condition{}); err != nil {
		t.Fatal(err)
	}
	if err := plane.Close(); err != nil {
		t.Fatal(err)
	}

	o.run(ExitFailed, "policy check", meant)
	o.run(ExitDone, "policy explain AROADEV:ann deploy Prod-Api", meant, "allowed by rule 1")
}

func TestPutComparesAFreezeWithTheDeployedStacksAndTheRules(t *testing.T) {
	o := operator{t, t.TempDir()}
	o.run(ExitDone, "bootstrap --yes --assembly "+planeAssembly(t)+powerUser)
	arn, _ := o.resource("SlipwayExecutionRole", "Role").Attributes["Arn"].(string)

	mistaken := o.file("policy.json", policyWithFreeze(`"stacks": ["slipway*"], "except": ["`+arn+`"]`))
	o.run(ExitDone, "policy put --yes "+mistaken, `"slipway*" in "stacks" matches no deployed stack`, `Did you mean "Slipway*"?`,
		"has an exception for "+arn+", but no rule", "Only a control plane enforces it")
	o.run(ExitDone, "policy show", `"until": "2999-01-01 09:00+0100"`)
	o.run(ExitDone, "policy check", `"slipway*" in "stacks" matches no deployed stack`, `Did you mean "Slipway*"?`)

	corrected := o.file("policy.json", policyWithFreeze(`"stacks": ["Slipway*"]`))
	if printed := o.run(ExitDone, "policy put --yes --json "+corrected); strings.Contains(printed, `"warnings"`) {
		t.Errorf("the corrected policy has warnings:\n%s", printed)
	}
}

func TestExplainTakesANameOrAnAddressButNoPath(t *testing.T) {
	o := operator{t, t.TempDir()}

	o.run(ExitFailed, "policy explain AIDAANN deploy Prod/Api", "needs a stack's name", "Its name is Prod-Api")
	o.run(ExitFailed, "policy explain AIDAANN deploy 444455556666/eu-west-2/Prod-Api~Inner", "deploy of stack Prod-Api (444455556666, eu-west-2)")
}

func TestPutListsTheStacksOfOtherAccountsOrWarnsThatItCannot(t *testing.T) {
	const listing = `<ListBucketResult><Contents><Key>cdkd/_accounts/444455556666/Prod-Api/eu-west-1/state.json</Key></Contents></ListBucketResult>`
	for name, test := range map[string]struct {
		status        int
		listing, want string
	}{
		"the listing works":     {http.StatusOK, listing, `Did you mean "Prod-*"?`},
		"the listing is denied": {http.StatusForbidden, `<Error><Code>AccessDenied</Code></Error>`, "s3:ListBucket"},
	} {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				switch {
				case strings.HasSuffix(r.Header.Get("X-Amz-Target"), "GetParameter"):
					w.WriteHeader(http.StatusBadRequest)
					_, _ = io.WriteString(w, `{"__type": "ParameterNotFound"}`)
				case r.URL.Query().Has("list-type"):
					w.WriteHeader(test.status)
					_, _ = io.WriteString(w, test.listing)
				case strings.HasPrefix(r.URL.Path, "/state"):
					w.Header().Set("X-Amz-Bucket-Region", "eu-west-1")
					w.Header().Set("ETag", `"1"`)
					if r.Method == http.MethodGet {
						_, _ = io.WriteString(w, `{"version": 1}`)
					}
				default:
					bareAccount{T: t}.ServeHTTP(w, r)
				}
			}))
			defer server.Close()
			env, _, errs := environmentAt(t, server)
			file := operator{T: t}.file("policy.json", policyWithFreeze(`"stacks": ["Prod"]`))

			if code := Run(t.Context(), env, []string{"policy", "put", file, "--yes", "--state-bucket", "state"}); code != ExitDone {
				t.Fatalf("exit code %d:\n%s", code, errs)
			}
			for _, want := range []string{test.want, "Only a control plane enforces it"} {
				if !strings.Contains(errs.String(), want) {
					t.Errorf("put does not say %q:\n%s", want, errs)
				}
			}
		})
	}
}
