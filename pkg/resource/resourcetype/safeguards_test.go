package resourcetype_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/pkg/resource/resourcetype"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

var (
	keepsCopies = regexp.MustCompile(`Backup|Archive|Snapshot|::DLM::|::Rbin::`)
	guardsData  = regexp.MustCompile(`Retention|Retain|DeleteAfter|Delet(e|ion)Protect|Expir`)
)

// notSafeguards has the reason why a setting needs no row, by a pattern for its type and path.
var notSafeguards = map[string]string{
	`Bucket LifecycleConfiguration\.Rules\.`:                                         "package diff compares these as whole rules",
	`CrlConfiguration\.|IgnoreCertificateExpiry$`:                                    "it concerns the validity of certificates",
	`BackupVault .*MaxRetentionDays$`:                                                "it only rejects new backups",
	`LogRetentionOnHostInHours$|DaysAfterLastAccess$`:                                "it removes only a local copy",
	`DeletionProtectionThreshold$`:                                                   "it is a share of documents, and the protection has a row",
	`Glue::Table TableInput\.Retention$`:                                             "it is metadata, and Glue deletes nothing",
	`BackupRetentionPolicy\.Type$|RetentionPeriodUnit$|AppInstanceUser .*Criterion$`: "it has only one value",
	`RetentionPeriod\.Unlimited$|RecordExpiration\.Expiration$`:                      "it goes with a number of days, which has a row",
	`Timestream::Table RetentionProperties$`:                                         "its fields have rows",
}

// settingsOf returns the paths of the scalars below a property. within has the enclosing definitions, because some are recursive.
func settingsOf(t *schema.Type, p *schema.Property, path, within []string) (paths [][]string) {
	switch {
	case p.Elem != nil:
		return settingsOf(t, p.Elem, append(slices.Clip(path), "*"), within)
	case len(p.Alternatives) > 0:
		for _, alternative := range p.Alternatives {
			paths = append(paths, settingsOf(t, alternative, path, within)...)
		}
	case t.Definitions[p.Ref] == nil:
		return [][]string{path}
	case !slices.Contains(within, p.Ref):
		for name, field := range t.Definitions[p.Ref].Properties {
			paths = append(paths, settingsOf(t, field, append(slices.Clip(path), name), append(slices.Clip(within), p.Ref))...)
		}
	}
	return paths
}

// unjudged returns the settings of a type that seem to guard its data, change in place, and have no row.
func unjudged(t *schema.Type) (settings []string) {
	for name, p := range t.Properties {
		for _, path := range settingsOf(t, p, []string{name}, nil) {
			dotted := strings.Join(path, ".")
			listed := slices.ContainsFunc(resourcetype.SafeguardsOf(t.Name), func(s resourcetype.Safeguard) bool { return s.Path == dotted })
			if guardsData.MatchString(dotted) && !listed && t.Replacement(path) != schema.ReplaceAlways {
				settings = append(settings, t.Name+" "+dotted)
			}
		}
	}
	return settings
}

func TestEveryRetentionOfAStatefulTypeOrABackupIsJudged(t *testing.T) {
	var settings []string
	for _, name := range schema.Names() {
		if typ, _ := schema.Lookup(name); typ.Stateful || keepsCopies.MatchString(name) {
			settings = append(settings, unjudged(typ)...)
		}
	}

	for pattern := range notSafeguards {
		before := len(settings)
		settings = slices.DeleteFunc(settings, regexp.MustCompile(pattern).MatchString)
		if len(settings) == before {
			t.Errorf("the exemption %s matches no setting", pattern)
		}
	}
	for _, setting := range settings {
		t.Errorf("%s needs a Safeguard, or a reason in notSafeguards", setting)
	}
}
