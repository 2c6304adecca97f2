package cloud

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/ec2"

	"github.com/slipway-cdk/slipway/pkg/app/lookup"
)

type imageQuery struct {
	Owners  []string            `json:"owners"`
	Filters map[string][]string `json:"filters"`
}

// image implements the ami lookup (MachineImage.lookup). It returns the ID of the newest image that matches. EC2 leaves out deprecated
// images of other owners.
func image(ctx context.Context, in *environment, q lookup.Query) (any, error) {
	var query imageQuery
	if err := decode(q, &query); err != nil {
		return nil, err
	}
	// Without a page size, EC2 returns all images in one response, and times out if there are many:
	// https://docs.aws.amazon.com/AWSEC2/latest/APIReference/API_DescribeImages.html
	pages := ec2.NewDescribeImagesPaginator(ec2.NewFromConfig(in.cfg), &ec2.DescribeImagesInput{
		Owners: query.Owners, Filters: filters(query.Filters), MaxResults: aws.Int32(1000),
	})
	var newest string
	var created time.Time
	for pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, wrapCallError("ec2:DescribeImages", err)
		}
		for _, i := range page.Images {
			id := aws.ToString(i.ImageId)
			// An unparsable date counts as the oldest. Ties are broken by ID, so that the result is deterministic.
			when, _ := time.Parse(time.RFC3339, aws.ToString(i.CreationDate))
			if id != "" && (newest == "" || cmp.Or(when.Compare(created), strings.Compare(newest, id)) > 0) {
				newest = id
				created = when
			}
		}
	}
	if newest == "" {
		what := "machine image (AMI) with " + formatFilters(query.Filters)
		if len(query.Owners) > 0 {
			what += " of " + strings.Join(query.Owners, ", ")
		}
		return nil, &NotFoundError{What: what}
	}
	return newest, nil
}
