package cloudcontrol

import (
	"context"
	"maps"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/aws/awscall"
	"github.com/slipway-cdk/slipway/pkg/resource/provider"
	"github.com/slipway-cdk/slipway/pkg/resource/schema"
)

// availability says whether the identifier was already in use before the create. The zero value means unknown.
type availability string

const (
	nameFree  availability = "free"
	nameTaken availability = "taken"
)

// maxChecks is the maximum number of retries of the read that precedes a create. The retries take about half a minute in total.
const maxChecks = 5

// Create implements provider.Provider. If the identifier follows from the properties, such as a name, Create first checks whether a
// resource with that identifier exists. If none does, Create returns, and the next Poll sends the create request.
//
// The check matters if the create fails and a resource with that identifier exists afterwards. Slipway may assume that the failed create
// left that resource behind only if the resource did not exist before.
func (p *Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.create(ctx, req, handle{Operation: string(types.OperationCreate), Unsent: true})
}

func (p *Provider) create(ctx context.Context, req provider.Request, h handle) (provider.Progress, error) {
	desired, err := encode(writable(req.Schema(), desiredModel(req.Schema(), req.Properties)))
	if err != nil {
		return provider.Progress{}, invalid("the desired state of %s can't be written as JSON", req.LogicalID, err)
	}
	// Check whether the identifier is in use. If it is unused, return, and let the next Poll send the create. Skip the check if the request
	// already has a physical ID. For such a request, the wrapper that generates resource names (provider.Named) adds no name when Poll is
	// called, so Poll would send the create without a name.
	if id := expectedIdentifier(req); id != "" && h.Name == "" && req.PhysicalID == "" {
		switch _, err := p.readBack(ctx, req, id); {
		case err == nil:
			// A resource with this identifier can already be read. Send the create anyway, because some resources are really settings,
			// which can be read before they are created.
			h.Name = nameTaken
		case provider.IsNotFound(err):
			// Return now, so that the caller saves the result of this check before the create is sent. If the check were repeated after a
			// crash, it could find the resource that this operation created, and mistake it for somebody else's.
			h.Name = nameFree
			return unfinished(req, h, 0)
		case provider.IsThrottled(err), provider.IsUndecided(err) && codeOf(err) == awscall.NoResponse:
			return provider.Progress{}, err
		case transient(err) && h.Reads < maxChecks:
			h.Reads++
			return unfinished(req, h, readDelay(h.Reads-1))
		}
	}
	out, err := p.Client(req.Account, req.Region).CreateResource(ctx, &cloudcontrol.CreateResourceInput{
		TypeName:     aws.String(req.Type),
		DesiredState: aws.String(desired),
		ClientToken:  aws.String(req.Token),
	})
	if err != nil {
		return provider.Progress{}, wrap(err)
	}
	return p.progress(ctx, req, out.ProgressEvent, handle{Name: h.Name, Repeat: req.Repeat})
}

// failedCreate adds the ID of the partly created resource to the error, but only if this operation is known to have created that resource.
// id is the identifier that the failed request reports. It does not prove ownership, because it may just echo the requested name.
func failedCreate(req provider.Request, h handle, id string, failure *provider.Error) error {
	switch {
	case id == "", h.Name == nameTaken:
	case failure.Kind == provider.KindAlreadyExists, failure.Kind == provider.KindConflict, failure.Kind == provider.KindRecentlyDeleted:
	case created(req, h, id) && !mayBelongToOthers(req, id, failure) && !strings.Contains(strings.ToLower(failure.Message), "already exists"):
		failure.PhysicalID = id
	default:
		failure.Message = strings.TrimRight(failure.Message, ". ") + ". Slipway can't tell whether this request has created " + id +
			", and does not delete it. If it exists and is yours, delete or import it."
	}
	return failure
}

// writable returns a model without its read-only properties. CloudFormation ignores those, and in some regions Cloud Control rejects them.
func writable(t *schema.Type, model map[string]any) map[string]any {
	model = maps.Clone(model)
	maps.DeleteFunc(model, func(name string, _ any) bool { return t.IsReadOnly([]string{name}) })
	return model
}
