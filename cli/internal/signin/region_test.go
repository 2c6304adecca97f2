package signin

import (
	"path/filepath"
	"testing"

	"github.com/slipway-cdk/slipway/internal/testsupport/testfiles"
)

// useConfig makes a text the only source of profiles and regions.
func useConfig(t *testing.T, config string) {
	t.Helper()

	dir := testfiles.Dir(t, map[string]string{"config": config})
	t.Setenv("AWS_CONFIG_FILE", filepath.Join(dir, "config"))
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", filepath.Join(dir, "credentials"))
	t.Setenv("AWS_REGION", "")
	t.Setenv("AWS_DEFAULT_REGION", "")
}

func TestTheRegionOfAProfileIsReadInAnyLetterCase(t *testing.T) {
	useConfig(t, "[profile loud]\nregion = EU-WEST-1\naws_access_key_id = a\naws_secret_access_key = b\n")
	cfg, _, err := Load(t.Context(), Options{Profile: "loud"})
	if err != nil || cfg.Region != "eu-west-1" {
		t.Errorf("the region is %q (%v), want eu-west-1", cfg.Region, err)
	}
}

func TestAProfileWithoutARegionTakesThatOfTheDefaultProfileIfItNeedsOne(t *testing.T) {
	useConfig(t, "[default]\nregion = eu-west-1\n[profile dev]\naws_access_key_id = a\naws_secret_access_key = b\n")

	for needsRegion, want := range map[bool]string{true: "eu-west-1", false: ""} {
		cfg, _, err := Load(t.Context(), Options{Profile: "dev", NeedsRegion: needsRegion})
		if err != nil {
			t.Fatal(err)
		}

		if cfg.Region != want {
			t.Errorf("with NeedsRegion %t, the region is %q, want %q", needsRegion, cfg.Region, want)
		}
	}
}
