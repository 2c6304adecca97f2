// Command guestbook is a small example CDK app with two stacks. GuestbookData has the stateful resources. GuestbookWeb serves the data, and
// refers to it through an export.
package main

import (
	"embed"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"github.com/aws/aws-cdk-go/awscdk/v2"
	"github.com/aws/constructs-go/constructs/v10"
	"github.com/aws/jsii-runtime-go"
)

func main() {
	defer jsii.Close()
	app := awscdk.NewApp(&awscdk.AppProps{Context: &map[string]any{
		// Use CloudFormation exports for references between the stacks. The data stack then can't remove a value while the web stack
		// imports it. The CDK prints a warning unless this option is set explicitly.
		"@aws-cdk/core:defaultCrossStackReferences": "strong",
	}})
	cfg, err := configure(app)
	if err != nil {
		fmt.Fprintln(os.Stderr, "guestbook:", err)
		os.Exit(1)
	}
	dir, err := unpackHandler()
	if err != nil {
		fmt.Fprintln(os.Stderr, "guestbook: unpacking the function's code:", err)
		os.Exit(1)
	}
	defer os.RemoveAll(dir)
	cfg.handler = dir
	data := newDataStack(app, "GuestbookData")
	newWebStack(app, "GuestbookWeb", data, cfg)
	awscdk.Tags_Of(app).Add(jsii.String("app"), jsii.String("guestbook"), nil)
	app.Synth(nil)
}

// config holds the settings that can differ between deploys. Each comes from the context (-c message=…), or else from the environment
// (GUESTBOOK_MESSAGE), or else from its default.
type config struct {
	// message greets the visitor; changing it updates the function in place.
	message string
	// visibility is the queue's visibility timeout in seconds; changing it updates the queue in place.
	visibility int
	// route is the URL path of the guestbook; changing it replaces the routes.
	route string
	// archive adds a dead-letter queue; changing it creates or deletes a resource.
	archive bool
	// queue is the queue's custom name, if any; changing it replaces the queue and its event source mapping.
	queue string
	// handler is the directory with the function's code.
	handler string
}

func configure(app constructs.Construct) (config, error) {
	cfg := config{
		message: setting(app, "message", "Welcome!"),
		route:   setting(app, "route", "/entries"),
		archive: setting(app, "archive", "false") == "true",
		queue:   setting(app, "queue", ""),
	}
	var err error
	cfg.visibility, err = strconv.Atoi(setting(app, "visibility", "60"))
	if err != nil || cfg.visibility < 30 || cfg.visibility > 43200 {
		return cfg, fmt.Errorf("visibility must be a number of seconds from 30 to 43200")
	}
	return cfg, nil
}

func setting(app constructs.Construct, name, fallback string) string {
	if v, ok := app.Node().TryGetContext(jsii.String(name)).(string); ok && v != "" {
		return v
	}
	if v := os.Getenv("GUESTBOOK_" + strings.ToUpper(name)); v != "" {
		return v
	}
	return fallback
}

//go:embed handler
var handler embed.FS

// unpackHandler writes the function's code into a directory, from which the CDK copies it into the assembly. The code is embedded in the
// binary, so that the app can run from any directory.
func unpackHandler() (dir string, err error) {
	code, err := fs.Sub(handler, "handler")
	if err != nil {
		return "", err
	}
	if dir, err = os.MkdirTemp("", "guestbook"); err != nil {
		return "", err
	}
	return dir, os.CopyFS(dir, code)
}
