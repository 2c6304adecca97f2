package state

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"
)

// ruleEntry is the stored entry of an ingress rule.
func ruleEntry(id, source string) string {
	return fmt.Sprintf(`{"physicalId":%q,"resourceType":"AWS::EC2::SecurityGroupIngress","properties":{"CidrIp":%q},"attributes":{}}`, id, source)
}

func TestAnIngressRuleIsStoredWithFourPartsAndKnownByFive(t *testing.T) {
	const four = "sg-1|tcp|80|80"
	const five = four + "|10.0.0.0/8"
	for name, c := range map[string]struct{ entry, wantID string }{
		"an entry of 0.12.0":           {ruleEntry(five, "10.0.0.0/8"), five},
		"an entry of cdkd":             {ruleEntry(four, "10.0.0.0/8"), five},
		"a redacted source":            {ruleEntry(five, "***"), five},
		"a redacted source from cdkd":  {ruleEntry(four, "***"), four},
		"a source that AWS has masked": {ruleEntry(five, "10.0.0.1/8"), five},
	} {
		t.Run(name, func(t *testing.T) {
			read, err := DecodeResource([]byte(c.entry))
			if err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the ID", c.wantID, read.PhysicalID)

			body, err := json.Marshal(CompletedOperation{ResourceType: read.ResourceType, PhysicalID: read.PhysicalID, PreviousState: read})
			if err != nil {
				t.Fatal(err)
			}
			var stored struct {
				PhysicalID    string
				PreviousState struct{ PhysicalID string }
			}
			var again CompletedOperation
			if err := errors.Join(json.Unmarshal(body, &stored), json.Unmarshal(body, &again)); err != nil {
				t.Fatal(err)
			}
			wantEqual(t, "the stored IDs", []string{four, four}, []string{stored.PhysicalID, stored.PreviousState.PhysicalID})
			wantEqual(t, "the IDs after a save", []string{c.wantID, c.wantID}, []string{again.PhysicalID, again.PreviousState.PhysicalID})
		})
	}
}

func TestTheKeysOfCdkdCountBeforeTheEarlierOnes(t *testing.T) {
	rec := decoded(t, `{"version":16,"stackName":"App","migratedStackId":"theirs","slipwayFormerly":{"stackId":"ours","stackName":"Old"},"resources":{
		"A":{"physicalId":"a","resourceType":"Custom::A","properties":{},"slipwayStackId":"ours"},
		"B":{"physicalId":"b","resourceType":"Custom::B","properties":{},"slipwayStackId":"ours","customResourceStackId":"theirs"}}}`)

	wantEqual(t, "the stack", Former{StackID: "theirs", StackName: "Old"}, rec.Former())
	wantEqual(t, "an earlier key alone", "ours", rec.Resources["A"].Extensions.StackID.Get())
	wantEqual(t, "both keys", "theirs", rec.Resources["B"].Extensions.StackID.Get())
}

func TestADamagedNameIsNotDerivedAgain(t *testing.T) {
	_, err := Decode([]byte(stateWith("migratedStackName", "7")))

	wantEqual(t, "the state is damaged", true, IsDamaged(err))
}
