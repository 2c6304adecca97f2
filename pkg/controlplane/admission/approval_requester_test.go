package admission

import "testing"

func TestADefaultSessionNameLetsNobodyApproveTheirOwnRun(t *testing.T) {
	const ann = "AROADEV:ann.4f2a9c1e07b3"
	for approver, want := range map[string]bool{
		ann:                                      true,
		"AROADEV:ann.0123456789ab":               true,
		"AROADEV:ann":                            true,
		"AROADEV:aws-go-sdk-1798641919000000000": true,
		"AROADEV:bob.0123456789ab":               false,
		"AROAOPS:aws-go-sdk-1798641919000000000": false,
	} {
		if got := (Approval{TrustSessionNames: true}).isRequester(approver, ann); got != want {
			t.Errorf("that %s is the requester %s is %t, want %t", approver, ann, got, want)
		}
	}
}
