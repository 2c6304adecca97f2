package cloudcontrol

import (
	"context"
	"strings"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol"
	"github.com/aws/aws-sdk-go-v2/service/cloudcontrol/types"

	"github.com/slipway-cdk/slipway/pkg/provider"
)

// availability says whether a resource had the identifier before the create. The zero value means that this is not known.
type availability string

const (
	nameFree  availability = "free"
	nameTaken availability = "taken"
)

// maxChecks limits how often a failed read before a create is repeated, to about half a minute.
const maxChecks = 5

// Create implements provider.Provider. If the properties determine the identifier, it first reads that identifier, so that a failed create
// can tell its own remnant from somebody else's resource. Poll then sends the request.
func (p *Provider) Create(ctx context.Context, req provider.Request) (provider.Progress, error) {
	return p.create(ctx, req, handle{Operation: string(types.OperationCreate), Unsent: true})
}

func (p *Provider) create(ctx context.Context, req provider.Request, h handle) (provider.Progress, error) {
	desired, err := encode(desiredModel(req.Schema(), req.Properties))
	if err != nil {
		return provider.Progress{}, invalid("the desired state of %s can't be written as JSON", req.LogicalID, err)
	}
	// provider.Named gives Poll the generated name only if the request has no physical ID.
	if id := expectedIdentifier(req); id != "" && h.Name == "" && req.PhysicalID == "" {
		switch _, err := p.readBack(ctx, req, id); {
		case err == nil:
			h.Name = nameTaken // The handler still decides, because some settings can be read before they are created.
		case provider.IsNotFound(err):
			// The engine stores the handle before the request is sent. After a crash, another read could find our own resource.
			h.Name = nameFree
			return unfinished(req, h, 0)
		case provider.IsThrottled(err), provider.IsUndecided(err) && codeOf(err) == "":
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

// failedCreate names the remnant of a failed create in its error, if the resource is known to come from this operation. id is the
// identifier of the failed request, which by itself only repeats the name that was requested.
func failedCreate(req provider.Request, h handle, id string, failure *provider.Error) error {
	switch {
	case id == "", h.Name == nameTaken:
	case failure.Kind == provider.KindAlreadyExists, failure.Kind == provider.KindConflict, failure.Kind == provider.KindRecentlyDeleted:
	case created(req, h, id) && !strings.Contains(strings.ToLower(failure.Message), "already exists"):
		failure.PhysicalID = id
	default:
		failure.Message = strings.TrimRight(failure.Message, ". ") + ". Slipway can't tell whether this request has created " + id +
			", and does not delete it. If it exists and is yours, delete or import it."
	}
	return failure
}
