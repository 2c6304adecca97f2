package nested

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/aws/acting"
	"github.com/slipway-cdk/slipway/pkg/engine/assettrust"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/runstore"
	"github.com/slipway-cdk/slipway/pkg/engine/internal/secrets"
	"github.com/slipway-cdk/slipway/pkg/engine/request"
	"github.com/slipway-cdk/slipway/pkg/lib/diag"
	"github.com/slipway-cdk/slipway/pkg/lib/input"
	"github.com/slipway-cdk/slipway/pkg/lib/limits"
	"github.com/slipway-cdk/slipway/pkg/store/objectstore"
	"github.com/slipway-cdk/slipway/pkg/store/secret"
	"github.com/slipway-cdk/slipway/pkg/template"
	"github.com/slipway-cdk/slipway/pkg/template/transforms"
)

// Source reads templates from S3.
type Source interface {
	// Template returns the object at a URL. It reads with the credentials of the context's stack. An error of type diag.Diagnostics is
	// permanent.
	Template(ctx context.Context, url string) ([]byte, error)
}

// Fetcher gets the templates of nested stacks that are not in the cloud assembly.
//
// A deployment reads each URL once, so that its policies evaluate the same template that it deploys. The deployment is refused if the
// template differs from the one in the plan that was shown.
type Fetcher struct {
	Objects objectstore.Store
	Vault   *secret.Vault
	// Source is nil in the simulated AWS.
	Source Source
	// Publishers is nil outside a control plane.
	Publishers assettrust.Judge
}

// pinnedTemplate is the document that pins the template of a URL for a deployment.
type pinnedTemplate struct {
	Version  int            `json:"version"`
	Template request.Nested `json:"template"`
}

// Fetch returns the template at the TemplateURL of a nested stack. An error is either a diag.Diagnostics or transient.
func (f Fetcher) Fetch(ctx context.Context, req request.Request, stack, url string) (request.Nested, error) {
	if strings.Count(stack, "~") > limits.Nested {
		return request.Nested{}, templateURLError("stacks are nested too deeply", fmt.Sprintf("%s is more than %d levels deep", stack, limits.Nested), "Check whether a template names itself.")
	}
	// The stack is part of the key, because another stack's role may not be allowed to read the object.
	outermost, _, _ := strings.Cut(stack, "~")
	ref := acting.Of(ctx).Stack
	digest := runstore.Digest(ref.Account, ref.Region, outermost, url)
	var pin pinnedTemplate
	err := runstore.Get(ctx, f.Objects, runstore.FetchedKey(req.VaultRun(), digest), &pin)
	if !runstore.IsAbsent(err) {
		return pin.Template, err
	}
	pin.Version = runstore.Version
	if pin.Template, err = f.read(ctx, req, stack, url); err != nil {
		return request.Nested{}, err
	}
	if planRun := cmp.Or(req.PlanRun, req.ShownIn); planRun != "" {
		var shown pinnedTemplate
		switch err := runstore.Get(ctx, f.Objects, runstore.FetchedKey(planRun, digest), &shown); {
		case runstore.IsAbsent(err): // the plan did not know the URL
		case err != nil:
			return request.Nested{}, err
		case shown.Template.TemplateKey != pin.Template.TemplateKey:
			return request.Nested{}, templateURLError("the template of the nested stack has changed since its plan was shown", "", "Run the command again and look at the new plan.")
		}
	}
	err = runstore.PutOnce(ctx, f.Objects, runstore.FetchedKey(req.VaultRun(), digest), &pin)
	return pin.Template, err
}

// read reads a template, and stores it as JSON without the defaults of its NoEcho parameters.
func (f Fetcher) read(ctx context.Context, req request.Request, stack, url string) (n request.Nested, err error) {
	body, err := f.download(ctx, url)
	if err == nil {
		err = f.checkPublishers(ctx, req, stack, url, body)
	}
	if err != nil {
		return n, err
	}
	if body, err = input.Text(body); err == nil && !bytes.HasPrefix(bytes.TrimSpace(body), []byte("{")) {
		body, err = template.FromYAML(body)
	}
	if err == nil {
		_, err = template.FindMacros(body)
	}
	if err != nil {
		// The reason is left out: it may quote an object that the caller is not allowed to read.
		return n, templateURLError("the object at the TemplateURL is not a template in JSON or YAML", "", "Correct the URL or the template.")
	}
	if body, n.Defaults, err = secrets.SealDefaults(ctx, f.Vault, req.VaultRun(), body); err == nil {
		n.TemplateKey, err = runstore.KeepTemplate(ctx, f.Objects, body, "template of nested stack "+stack)
	}
	return n, err
}

// download returns the object at a URL. The simulated AWS has only the placeholders of package transforms.
func (f Fetcher) download(ctx context.Context, url string) ([]byte, error) {
	if f.Source != nil {
		return f.Source.Template(ctx, url)
	}
	if body, err := transforms.Placeholder(url); body != nil || err != nil {
		return body, err
	}
	return nil, templateURLError("the template of the nested stack is not in the cloud assembly", "the simulated AWS can't read its TemplateURL",
		"Add the template to the app as a file asset, or deploy to AWS.")
}

func templateURLError(summary, detail, next string) error {
	return diag.Diagnostics{{Severity: diag.Error, Code: "invalid_nested_stack", Path: "Properties.TemplateURL", Summary: summary, Detail: detail, Next: next}}
}
