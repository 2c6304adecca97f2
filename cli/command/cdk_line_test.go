package command

import (
	"strings"
	"testing"

	"github.com/slipway-cdk/slipway/cli/internal/cdkcli"
)

func TestACommandLineIsReadAsTheCDKReadsIt(t *testing.T) {
	// In these lines, an underscore is a space within a word.
	for line, want := range map[string]string{
		"--no-notices --yes -a x deploy A":                 "deploy --yes -a x A",
		"--ci false --toolkit-stack-name deploy diff":      "diff --ci=false",
		"deploy --requireApproval never -R":                "deploy --require-approval=never --no-rollback=true",
		"deploy --rollback --no-all --exclusively true":    "deploy --no-rollback=false --all=false --exclusively=true",
		"deploy --dry-run --execute -m direct":             "deploy --dry-run",
		"deploy --execute false A":                         "deploy --dry-run=true A",
		"deploy --revert-drift --express":                  "deploy --on-drift=revert --no-wait=true",
		"deploy --build A --build=false":                   "deploy --build A --build=false",
		"deploy --build npm_run_build --build=make":        "deploy --build-command=npm_run_build --build-command=make",
		"synth --build make A":                             "synth --build-command=make A",
		"deploy --group --no-notices -- --no-notices":      "deploy --group --no-notices -- --no-notices",
		"ls -ljd -ck=v":                                    "ls -l --json=true --long=true -c=k=v",
		"import -m file -f":                                "import -m file",
		"diff --yes --what -x":                             "diff --what -x",
		"runs show --no-color --app x":                     "runs show --color=false --app",
		"__complete deploy --method":                       "__complete deploy --method",
		"validate":                                         "deploy --dry-run -- **",
		"validate A --dry-run=false":                       "deploy --dry-run=false --dry-run -- A",
		"destroy --stack=-y":                               "destroy -- -y",
		"destroy A --stack B":                              "--stack can't be combined",
		"state --yes destroy A B":                          "destroy --yes --from-state -- A B",
		"state orphan -f A --resource R":                   "state rm --yes=true -- A R",
		"state orphan --force A B":                         "state rm --yes=true -- A",
		"state orphan A B --resource R":                    "--resource needs exactly one stack",
		"rollback --stack-region a --region b":             "rollback --region b --region=a",
		"gc --dry-run --delete":                            "gc --delete --delete=false",
		"deploy --update-policy --strict-getatt":           "deploy",
		"deploy --no-update-policy":                        "can't do what --no-update-policy asks for",
		"bootstrap --no-assets":                            "bootstrap --assets=false",
		"deploy --execute=1":                               "--execute must be true or false",
		"deploy --method prepare":                          "can't do what --method asks for",
		"deploy --change-set-name --no-execute":            "--change-set-name needs a value",
		"deploy --outputs-file --no-execute":               "--outputs-file needs a value",
		"import --record-resource-mapping file --no-trace": "can't do what --record-resource-mapping asks for",
	} {
		args := strings.Fields(line)
		for i, word := range args[1:] {
			args[i+1] = strings.ReplaceAll(word, "_", " ")
		}
		got := cdkcli.Rewrite(Tree(), args)
		if got.Refusal != nil {
			if !strings.Contains(got.Refusal.Error(), want) {
				t.Errorf("%s: got the error %q, want %q", line, got.Refusal, want)
			}
			continue
		}
		for i, word := range got.Args {
			got.Args[i] = strings.ReplaceAll(word, " ", "_")
		}
		if text := strings.Join(got.Args, " "); text != want {
			t.Errorf("%s: got %s, want %s", line, text, want)
		}
	}
}
