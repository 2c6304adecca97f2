package cloud

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/kms"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

type keyQuery struct {
	AliasName string `json:"aliasName"`
}

// key implements the key-provider lookup (Key.fromLookup). It returns {keyId} of the key that an alias points to.
func key(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query keyQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	what := "KMS key with the alias " + query.AliasName
	if !strings.HasPrefix(query.AliasName, "alias/") {
		what += " (names of aliases begin with alias/)"
	}
	pages := kms.NewListAliasesPaginator(kms.NewFromConfig(in.cfg), &kms.ListAliasesInput{})
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, wrapCallError("kms:ListAliases", err)
		}
		for _, a := range page.Aliases {
			// The alias of an AWS managed key exists before the key is created, and has no target until then.
			if aws.ToString(a.AliasName) == query.AliasName && aws.ToString(a.TargetKeyId) != "" {
				return map[string]any{"keyId": *a.TargetKeyId}, nil
			}
		}
	}
	return nil, &NotFoundError{What: what}
}
