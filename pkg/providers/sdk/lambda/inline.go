package lambda

import (
	"archive/zip"
	"bytes"
	_ "embed"
	"strings"

	"github.com/slipway-cdk/slipway/pkg/lib/lazy"
	"github.com/slipway-cdk/slipway/pkg/providers/sdk"
)

// These modules send the response of a custom resource. CloudFormation bundles them with any inline code that imports them.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/UserGuide/cfn-lambda-function-code-cfnresponsemodule.html
var (
	//go:embed cfn-response.js
	responseNode []byte
	//go:embed cfnresponse.py
	responsePython []byte

	loadsNode   = lazy.Regexp(`['"]cfn-response['"]`)
	loadsPython = lazy.Regexp(`(?m)^\s*(import|from)\b.*\bcfnresponse\b`)
)

// inlineFile returns the file name for inline code, or "" if the runtime does not support inline code.
// https://docs.aws.amazon.com/AWSCloudFormation/latest/TemplateReference/aws-properties-lambda-function-code.html
func inlineFile(runtime string) string {
	switch {
	case strings.HasPrefix(runtime, "nodejs"):
		return "index.js"
	case strings.HasPrefix(runtime, "python"):
		return "index.py"
	}
	return ""
}

// pack builds the zip archive for inline code. The archive is deterministic, so Lambda sees no change if the code is the same.
func pack(code, runtime string) ([]byte, error) {
	name := inlineFile(runtime)
	files := map[string][]byte{name: []byte(code)}
	order := []string{name}
	switch {
	case name == "":
		return nil, sdk.Invalid("code can be inline for Node.js and Python only")
	case name == "index.js" && loadsNode().MatchString(code):
		files["cfn-response.js"] = responseNode
		order = append(order, "cfn-response.js")
	case name == "index.py" && loadsPython().MatchString(code):
		files["cfnresponse.py"] = responsePython
		order = append(order, "cfnresponse.py")
	}
	var out bytes.Buffer
	archive := zip.NewWriter(&out)
	for _, name := range order {
		header := zip.FileHeader{Name: name, Method: zip.Deflate}
		header.SetMode(0o644)
		w, err := archive.CreateHeader(&header)
		if err != nil {
			return nil, err
		}
		if _, err := w.Write(files[name]); err != nil {
			return nil, err
		}
	}
	if err := archive.Close(); err != nil {
		return nil, err
	}
	return out.Bytes(), nil
}
