package physical

import (
	"slices"
	"testing"
)

func TestCloudFormationsIDOfADataLocationLeadsToItsARN(t *testing.T) {
	got := described("LakeFormation::Resource", nil).Guesses("LakeFormation-arn:aws:s3:::lake", "sdk")

	if want := []string{"arn:aws:s3:::lake"}; !slices.Equal(got, want) {
		t.Errorf("the guesses are %q, want %q", got, want)
	}
}
