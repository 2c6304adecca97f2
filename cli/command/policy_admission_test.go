package command

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/slipway-cdk/slipway/cli/views"
	"github.com/slipway-cdk/slipway/internal/testsupport/memory"
	"github.com/slipway-cdk/slipway/pkg/accounts/descriptor"
	"github.com/slipway-cdk/slipway/pkg/store/layout"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
)

func TestThePolicyIsShownCheckedReplacedAndExplained(t *testing.T) {
	o := operator{t, t.TempDir()}
	o.run(ExitDone, "policy show", "there is no slipway/policy.json", `"rules": []`)
	o.run(ExitFailed, "policy explain AIDAANN destroy Orders", "admits nobody")
	o.run(ExitDone, "bootstrap --yes --assembly "+planeAssembly(t)+powerUser)
	role := o.resource("SlipwayExecutionRole", "Role").Attributes
	arn, id := fmt.Sprint(role["Arn"]), fmt.Sprint(role["RoleId"])
	file := o.file("policy.json", `{"version": 1, "rules": [
		// Production needs a second person.
		{"name": "prod", "principals": ["`+arn+`"], "stacks": ["*-prod"], "roles": ["`+arn+`"], "approval": {"by": ["AIDALEAD"], "when": ["destructive"]}},
		{"inboxes": ["web"], "stacks": ["web-*"], "options": ["noRollback"]}
	]}`)
	if printed := o.run(ExitDone, "policy check "+file, "has no errors"); strings.Contains(printed, "ARN") {
		t.Errorf("the check warns of an ARN that `policy put` accepts:\n%s", printed)
	}
	o.run(ExitDone, "policy explain "+arn+" deploy web-prod --file "+file, "allowed by rule 1")
	o.run(ExitDone, "policy put --dry-run "+file, `+ // Production needs`)
	o.run(ExitFailed, "policy put "+file, "--yes")
	o.run(ExitFailed, "policy check", "there is no slipway/policy.json")

	o.run(ExitDone, "policy put --yes --json "+file, `"stored": true`)
	stored := o.run(ExitDone, "policy show", "// Production needs a second person.", `[/* `+arn+` */ "`+id+`:*"]`)
	listed := regexp.MustCompile(`\S+ +policy-put`).FindString(o.run(ExitDone, "runs list --since 1h"))
	if shown := o.run(ExitDone, "runs show "+strings.Fields(listed)[0], "policy digest"); strings.Contains(shown, "expired") {
		t.Errorf("the record of policy put is said to have expired:\n%s", shown)
	}
	o.run(ExitDone, "policy put "+file, "nothing to change")

	// The JSON document has no comments, and a policy that is made from it keeps the names of its principals.
	var doc views.PolicyDocument
	if err := json.Unmarshal([]byte(o.run(ExitDone, "policy show --json")), &doc); err != nil {
		t.Fatal(err)
	}
	o.run(ExitDone, "policy put --yes "+o.file("scripted.json", string(doc.Policy)))
	o.run(ExitDone, "policy show", `/* `+arn+` */ "`+id+`:*"`)
	o.run(ExitDone, "policy put --yes "+file)

	for _, broken := range []string{`{"version": 1, "rules": [{"stack": []}]}`, `{"version": 1`, `{"version": 1, "plans": [{"name": "p", "cel": "1 +"}]}`} {
		o.run(ExitFailed, "policy put --yes "+o.file("broken.json", broken), "nothing was stored")
	}
	o.run(ExitFailed, "policy put --yes "+o.file("gone.json", `{"version": 1, "rules": [{"principals": ["`+arn+`-gone"]}]}`), "can't be found")
	if now := o.run(ExitDone, "policy show"); now != stored {
		t.Errorf("a refused file has changed the policy to %s", now)
	}

	o.run(ExitDone, "policy explain "+id+":ann deploy web-prod", "rule 2: it is not for "+id+":ann", "role: "+arn, "approval: by AIDALEAD, if the plan is destructive")
	o.run(ExitDone, "policy explain "+arn+" plan web-prod", "approval: none")
	o.run(ExitFailed, "policy explain "+arn+" deploy web-prod --option noRollback", "rule 1 (prod): it does not allow the option noRollback", "refused")
	o.run(ExitDone, "policy explain inbox/web deploy web-prod --option noRollback", "allowed by rule 2", "role: none")
	o.run(ExitFailed, "policy explain inbox/web deploy web-prod --account 444455556666", "in account 444455556666")
	o.run(ExitFailed, "policy explain inbox/web deplyo web-prod", `there is no command "deplyo"`)
}

func TestThePolicyCommandsKnowFreezes(t *testing.T) {
	o := operator{t, t.TempDir()}
	o.run(ExitDone, "bootstrap --yes --assembly "+planeAssembly(t)+powerUser)
	role := o.resource("SlipwayExecutionRole", "Role").Attributes
	arn := fmt.Sprint(role["Arn"])
	file := o.file("policy.json", `{"version": 1, "rules": [{"principals": ["*"], "stacks": ["*"], "commands": ["*"]}], "freezes": [
		{"reason": "last year", "until": "2020-01-01T00:00:00Z"},
		{"reason": "the sale", "until": "2999-01-01T00:00:00+01:00", "stacks": ["*-prod"], "except": ["`+arn+`"]}
	]}`)

	o.run(ExitDone, "policy check "+file, "freeze 1 has ended", "has no errors")
	o.run(ExitDone, "policy put --yes "+file, `/* `+arn+` */ "`+fmt.Sprint(role["RoleId"])+`:*"`)

	o.run(ExitFailed, "policy explain AIDAANN deploy web-prod", "frozen until 2999-01-01T00:00:00+01:00: the sale")
	o.run(ExitFailed, "policy explain AIDAANN state-rm web-prod --json", `"allowed": false`, `"reason": "the sale"`)
	for _, request := range []string{"AIDAANN deploy web-dev", "AIDAANN rollback web-prod", "AIDAANN plan web-prod", arn + " deploy web-prod"} {
		o.run(ExitDone, "policy explain "+request, "allowed by rule 1")
	}
}

func TestPutKeepsWhatSomebodyElseHasStoredMeanwhile(t *testing.T) {
	for _, before := range []string{"", "before"} {
		p := &storedPolicy{objects: &memory.Objects{}}
		put := func(body string) {
			if _, err := p.objects.Put(t.Context(), layout.PolicyKey, []byte(body), objectstore.Condition{}); err != nil {
				t.Fatal(err)
			}
		}
		if before != "" {
			put(before)
		}
		if err := p.read(t.Context()); err != nil {
			t.Fatal(err)
		}
		put("theirs")
		if err := p.replace(t.Context(), []byte("ours")); err == nil {
			t.Errorf("after %q, their policy was replaced", before)
		}
		if err := p.replace(t.Context(), []byte("theirs")); err != nil {
			t.Errorf("after %q, a repeated write fails: %v", before, err)
		}
	}
}

func TestPutFindsTheBucketAndTheProtocolInTheDescriptor(t *testing.T) {
	written := make(chan string, 2)
	audited := make(chan string, 2)
	var policy atomic.Value
	policy.Store(`{"version": 1}`)
	var protocol atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		switch {
		case strings.HasSuffix(r.Header.Get("X-Amz-Target"), "GetParameter"):
			_, _ = fmt.Fprintf(w, `{"Parameter": {"Value": %q}}`, `{"version": 1, "release": "test", "table": "t", "uploadsBucket": "u", "stateBucket": "planes-state",
				"protocol": `+fmt.Sprint(protocol.Load())+`,
				"region": "eu-west-1", "account": "111122223333", "stateMachineArn": "arn:aws:states:eu-west-1:111122223333:stateMachine:slipway-run"}`)
		case strings.Contains(string(body), "Action=GetUser"):
			_, _ = io.WriteString(w, `<GetUserResponse><GetUserResult><User><UserId>AIDAANN</UserId></User></GetUserResult></GetUserResponse>`)
		case strings.HasPrefix(r.URL.Path, "/planes-state/slipway/audit/"):
			audited <- string(body)
		case r.URL.Path == "/planes-state/slipway/policy.json":
			w.Header().Set("ETag", `"1"`)
			if r.Method == http.MethodPut {
				policy.Store(string(body))
				written <- r.Header.Get("If-Match") + string(body)
				return
			}
			_, _ = fmt.Fprint(w, policy.Load())
		case r.URL.Query().Has("versions"):
			_, _ = io.WriteString(w, `<ListVersionsResult><Version><Key>slipway/policy.json</Key><VersionId>second</VersionId>
				<IsLatest>true</IsLatest></Version></ListVersionsResult>`)
		default:
			r.Body = io.NopCloser(strings.NewReader(string(body)))
			bareAccount{T: t}.ServeHTTP(w, r)
		}
	}))
	defer server.Close()
	file := operator{T: t}.file("policy.json", `{"version": 1, "rules": [{"principals": ["arn:aws:iam::111122223333:user/ann"], "stacks": ["*"]}]}`)
	for _, c := range []struct {
		protocol int64
		exit     int
		says     string
	}{
		{descriptor.Protocol - 1, ExitFailed, "upgrade it with `slipway bootstrap`"},
		{descriptor.Protocol, ExitDone, "It applies to new requests."},
	} {
		protocol.Store(c.protocol)
		env, out, errs := environmentAt(t, server)

		if code := Run(t.Context(), env, []string{"policy", "put", file, "--yes"}); code != c.exit {
			t.Fatalf("with protocol %d the exit code is %d:\n%s%s", c.protocol, code, out, errs)
		}
		if !strings.Contains(errs.String(), c.says) {
			t.Errorf("with protocol %d the output lacks %q:\n%s", c.protocol, c.says, errs)
		}
	}
	if len(written) != 1 || len(audited) != 1 {
		t.Fatalf("the policy was written %d times with %d audit records, want one of each", len(written), len(audited))
	}
	record := <-audited
	if !strings.Contains(record, `"principal":"AIDA"`) || strings.Contains(record, "AIDAANN") {
		t.Errorf("the audit record is %s, want the caller and nothing of the policy", record)
	}
	if !strings.Contains(record, `"policyVersion":"second"`) {
		t.Errorf("the audit record is %s, want the policy's version ID", record)
	}
	if got := <-written; !strings.HasPrefix(got, `"1"`) || !strings.Contains(got, `"AIDAANN"`) {
		t.Errorf("the condition and the policy are %s", got)
	}
}
