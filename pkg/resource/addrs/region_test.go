package addrs

import "testing"

func TestTheRegionOfAnAddressIsReadInAnyLetterCase(t *testing.T) {
	for text, want := range map[string]Stack{
		"111122223333/EU-West-1/Web":      {Account: "111122223333", Region: "eu-west-1", Name: "Web"},
		"111122223333/EUSC-DE-EAST-1/Web": {Account: "111122223333", Region: "eusc-de-east-1", Name: "Web"},
		"111122223333/Prod-East-1/Web":    {Account: "111122223333", Name: "Prod-East-1/Web"},
	} {
		if got := ParseStack(text); got != want {
			t.Errorf("%s is %+v, want %+v", text, got, want)
		}
	}
}
