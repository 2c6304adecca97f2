// Package acm provisions certificates through the API of AWS Certificate Manager, and puts the records that validate them into Route 53.
package acm

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/route53"
	"github.com/aws/aws-sdk-go-v2/service/route53/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/providers/internal/mapped"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
)

// Service returns the providers for the ACM resource types.
func Service() sdk.Set {
	return mapped.Service("acm", []mapped.Refusal{{Code: "ConflictException", Is: provider.KindConflict}}, certificate())
}

const transparency = "CertificateTransparencyLoggingPreference"

type calls struct{ *mapped.Resource }

// certificate returns the provider for certificates. It waits until a certificate is issued, because distributions and listeners accept
// only issued certificates.
func certificate() mapped.Kind {
	r := calls{&mapped.Resource{
		Type: "AWS::CertificateManager::Certificate", Identity: sdk.ByToken,
		Fixed:  "CertificateAuthorityArn CertificateExport DomainName DomainValidationOptions KeyAlgorithm SubjectAlternativeNames ValidationMethod",
		Create: "RequestCertificate", Get: "DescribeCertificate", At: "Certificate", Delete: "DeleteCertificate",
		ID: "{.CertificateArn}", Key: mapped.Templates{"CertificateArn": "{id}"}, Attributes: mapped.Templates{"CertificateArn": "{id}"},
		Tags: mapped.Tagging{Get: "ListTagsForCertificate", At: "Tags"},
		Unhandled: sdk.Because(map[string]string{
			"no call takes it":        "Id",
			"newer than the provider": "CertificateUsage RootHierarchyType",
		}),
		Sending: request, Reading: reading,
	}}
	k := r.Kind(mapped.Facet{Properties: []string{transparency}, Created: true, Defaults: mapped.Doc{transparency: "ENABLED"}, Put: func(ctx context.Context, c *mapped.Call) error {
		return r.Do(ctx, c, "UpdateCertificateOptions", mapped.Doc{"Options": c.Given(transparency)})
	}})
	k.Facets = append(k.Facets, sdk.Tags("Tags",
		func(ctx context.Context, c *mapped.Call, tags map[string]string) error {
			return r.Do(ctx, c, "AddTagsToCertificate", mapped.Doc{"Tags": sdk.TagModel(tags)})
		},
		func(ctx context.Context, c *mapped.Call, keys []string) error {
			return r.Do(ctx, c, "RemoveTagsFromCertificate", sdk.Rewrite(mapped.Doc{"Tags": sdk.Models(keys)}, "Tags/*", func(key any) any { return mapped.Doc{"Key": key} }))
		}))
	k.Find = r.find
	k.Stable = r.level
	k.Delete = r.remove
	k.Deadline = 12 * time.Hour
	return k
}

func request(_ context.Context, c *mapped.Call, in mapped.Doc) error {
	if options := c.Given(transparency, "CertificateExport"); len(options) > 0 {
		mapped.Move(options, "CertificateExport", "Export")
		in["Options"] = options
	}
	in["IdempotencyToken"] = *c.AttemptToken()
	in[transparency] = nil
	in["CertificateExport"] = nil
	in["DomainValidationOptions"] = nil
	for _, option := range mapped.List(c.Properties, "DomainValidationOptions") {
		if mapped.Text(option, "ValidationDomain") != "" {
			in["DomainValidationOptions"] = append(mapped.List(in, "DomainValidationOptions"), mapped.Object(option, "", "HostedZoneId"))
		}
	}
	return nil
}

func reading(_ context.Context, c *mapped.Call, d mapped.Doc) error {
	d[transparency] = mapped.Text(d, "Options/"+transparency)
	d["CertificateExport"] = mapped.Text(d, "Options/Export")
	d["KeyAlgorithm"] = strings.ReplaceAll(mapped.Text(d, "KeyAlgorithm"), "-", "_")
	d["ValidationMethod"] = mapped.Text(d, "DomainValidationOptions/0/ValidationMethod")
	d["DomainValidationOptions"] = nil
	// ACM automatically adds DomainName to the subject alternative names. Remove it from the names that were read, unless the resource's
	// SubjectAlternativeNames property lists it too.
	added := sdk.Without(sdk.Texts(d["DomainName"]), sdk.Texts(c.Known("SubjectAlternativeNames")))
	d["SubjectAlternativeNames"] = sdk.Without(sdk.Texts(d["SubjectAlternativeNames"]), added)
	return nil
}

// find filters by the certificate's key algorithm, because by default ListCertificates returns only certificates with the most common
// algorithms.
func (r calls) find(ctx context.Context, c *mapped.Call) (sdk.Found, error) {
	in := mapped.Doc{"Includes": mapped.Doc{"keyTypes": []any{cmp.Or(c.Text("KeyAlgorithm"), "RSA_2048")}}}
	for {
		page, err := r.Ask(ctx, c, "ListCertificates", in)
		for _, item := range mapped.List(page, "CertificateSummaryList") {
			if !strings.EqualFold(mapped.Text(item, "DomainName"), c.Text("DomainName")) {
				continue
			}
			if found, err := sdk.FoundAt(ctx, c, mapped.Text(item, "CertificateArn"), r.Read); mapped.Absent(err) != nil || found.Tags[sdk.MarkKey] == c.Mark() {
				return found, err
			}
		}
		if in["NextToken"] = mapped.Text(page, "NextToken"); in["NextToken"] == "" {
			return sdk.Found{}, err
		}
	}
}

func (r calls) level(ctx context.Context, c *mapped.Call) (sdk.Level, error) {
	if !c.NeverStable() {
		return sdk.Settled, nil
	}
	d, err := r.Describe(ctx, c)
	if err != nil {
		return sdk.NotYet, err
	}
	status := mapped.Text(d, "Status")
	if status != "ISSUED" && status != "PENDING_VALIDATION" {
		return sdk.NotYet, sdk.Broken("the certificate is "+status, new(mapped.Text(d, "FailureReason")))
	}
	if err := validate(ctx, c, d); err != nil || status != "ISSUED" {
		c.Waiting(pending(c, d))
		return sdk.Usable, err
	}
	return sdk.Settled, nil
}

// remove deletes a certificate. If only other accounts still use the certificate, remove waits for them to release it. This happens with
// custom domain names, whose endpoints run in an account that AWS owns. Such an endpoint keeps the certificate for up to 15 minutes after
// the domain name is deleted. To cover that time, the first attempt waits 12 minutes, and the ordinary retries of a failed delete add three
// more minutes.
//
// If a resource in this account uses the certificate, remove returns the error at once, and only the ordinary retries apply.
func (r calls) remove(ctx context.Context, c *mapped.Call) error {
	deleteErr := r.Do(ctx, c, r.Delete, nil)
	if awscall.Code(deleteErr) != "ResourceInUseException" || c.Attempt > 1 || c.Since("in use") > 12*time.Minute {
		return deleteErr
	}
	d, err := r.Describe(ctx, c)
	if slices.ContainsFunc(sdk.Texts(d["InUseBy"]), func(user string) bool { return strings.Contains(user, ":"+c.Account+":") }) {
		return deleteErr
	}
	c.Waiting("an endpoint that AWS manages still uses the certificate")
	return cmp.Or(err, sdk.ErrWait)
}

// validate upserts the validation record of each domain for which the template names a hosted zone. As in CloudFormation, the records are not
// deleted with the certificate, because all certificates for a domain share one record.
func validate(ctx context.Context, c *mapped.Call, described mapped.Doc) error {
	records := map[string]mapped.Doc{}
	for _, v := range mapped.List(described, "DomainValidationOptions") {
		records[strings.ToLower(mapped.Text(v, "DomainName"))] = mapped.Object(v, "ResourceRecord")
	}
	for i, option := range mapped.List(c.Properties, "DomainValidationOptions") {
		zone := mapped.Text(option, "HostedZoneId")
		put := "record " + strconv.Itoa(i)
		record, asked := records[strings.ToLower(mapped.Text(option, "DomainName"))]
		if zone == "" || c.Text("ValidationMethod") != "DNS" || c.Noted(put) != "" || !asked && len(records) > 0 {
			continue
		}
		if len(record) == 0 && mapped.Text(described, "Status") == "ISSUED" {
			continue // A private certificate has no validation record.
		}
		if len(record) == 0 {
			return sdk.ErrWait // ACM returns the record after a few seconds.
		}
		if c.Peek {
			return sdk.ErrWait
		}
		_, err := (*route53.Client).ChangeResourceRecordSets(route53.NewFromConfig(c.Client.Config), ctx, &route53.ChangeResourceRecordSetsInput{
			HostedZoneId: &zone,
			ChangeBatch: &types.ChangeBatch{Changes: []types.Change{{Action: types.ChangeActionUpsert, ResourceRecordSet: &types.ResourceRecordSet{
				Name: new(mapped.Text(record, "Name")), Type: types.RRTypeCname, TTL: aws.Int64(300),
				ResourceRecords: []types.ResourceRecord{{Value: new(mapped.Text(record, "Value"))}},
			}}}},
		})
		if err != nil {
			return err
		}
		c.Note(put, "put")
	}
	return nil
}
