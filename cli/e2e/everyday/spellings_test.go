//go:build emulators

package everyday

import (
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aws/aws-sdk-go-v2/service/kms"
	"github.com/aws/aws-sdk-go-v2/service/route53"
)

func TestOneResourceUnderTwoNames(t *testing.T) {
	a := newAccount(t, newEmulators(t).url(t, "ministack"))
	term := terminal{a}
	// app writes the template of a stack, and returns the flags that select it.
	app := func(t *testing.T, stack, resource string) string {
		if err := os.WriteFile(filepath.Join(a.dir, stack+".json"), []byte(`{"Resources": {"R": `+resource+`}}`), 0o600); err != nil {
			t.Fatal(err)
		}
		return " --direct --app " + stack + ".json"
	}
	t.Run("a key that is imported by its alias has one owner", func(t *testing.T) {
		const key = `{"Type": "AWS::KMS::Key"}`
		term.slipway(t, "deploy --yes"+app(t, "owner", key)).mustSucceed(t)
		client := kms.NewFromConfig(a.plain)
		id := must(client.ListKeys(t.Context(), &kms.ListKeysInput{})).Keys[0].KeyId
		must(client.CreateAlias(t.Context(), &kms.CreateAliasInput{AliasName: new("alias/shop"), TargetKeyId: id}))
		if o := term.slipway(t, "import other --resource R=alias/shop --yes"+app(t, "other", key)); !strings.Contains(o.stderr, "would have two owners") {
			t.Errorf("the import is not refused:\n%s", o.summary())
		}
	})
	zone := func(name string) string {
		out := must(route53.NewFromConfig(a.plain).CreateHostedZone(t.Context(), &route53.CreateHostedZoneInput{Name: &name, CallerReference: &name}))
		return `"HostedZoneId": "` + path.Base(*out.HostedZone.Id) + `"`
	}
	byID := zone("shop.example.com.")
	otherByID := zone("example.com.")
	const values = `"Type": "CNAME", "TTL": "60", "ResourceRecords": ["origin.example.org"]`
	for stack, resource := range map[string]string{
		"record": `{"Type": "AWS::Route53::RecordSet", "Properties": {ZONE, "Name": "a.shop.example.com.", ` + values + `}}`,
		"group":  `{"Type": "AWS::Route53::RecordSetGroup", "Properties": {ZONE, "RecordSets": [{"Name": "b.shop.example.com.", ` + values + `}]}}`,
	} {
		t.Run("a "+stack+" is replaced only in another zone", func(t *testing.T) {
			for i, in := range []string{byID, `"HostedZoneName": "example.com."`, otherByID, byID, `"HostedZoneName": "shop.example.com."`} {
				flags := app(t, stack, strings.Replace(resource, "ZONE", in, 1))
				o := term.slipway(t, "deploy --yes"+flags).mustSucceed(t)
				if replaced := strings.Contains(o.stdout+o.stderr, "1 replaced"); replaced != (i%2 == 1) {
					t.Errorf("with %s, the deploy says:\n%s", in, o.summary())
				}
				term.slipway(t, "diff --fail"+flags).mustSucceed(t)
			}
		})
	}
}
