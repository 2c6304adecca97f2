package published

import (
	"encoding/json"
	"strings"
)

// These are the date of the simulated AMIs and the versions of the software on them.
const (
	imageDate      = "20260105"
	agentVersion   = "1.101.1"
	runtimeVersion = "Docker version 25.0.13"
)

// ecsImage returns the JSON document of an ECS-optimized AMI. If the parameter's name selects a field, it returns only that field.
func ecsImage(p parameter) (string, bool) {
	return documentField(func(region, of string) any {
		name := imageName(of)
		return ecsDocument{
			Agent: agentVersion, Runtime: runtimeVersion, ID: imageID(region, of), Name: name + "-" + imageDate, Version: imageDate,
			OS: operatingSystem(of), Schema: 1, Source: name + "-minimal-" + imageDate,
		}
	})(p)
}

// ecsDocument describes an ECS-optimized AMI, with its fields in AWS's order.
type ecsDocument struct {
	Agent   string `json:"ecs_agent_version"`
	Runtime string `json:"ecs_runtime_version"`
	ID      string `json:"image_id"`
	Name    string `json:"image_name"`
	Version string `json:"image_version"`
	OS      string `json:"os"`
	Schema  int    `json:"schema_version"`
	Source  string `json:"source_image_name"`
}

func eksImage(p parameter) (string, bool) {
	return documentField(func(region, of string) any {
		kubernetes := "1.0"
		for _, part := range strings.FieldsFunc(of, func(r rune) bool { return r == '/' || r == '-' }) {
			if major, minor, dotted := strings.Cut(part, "."); dotted && major == "1" && minor != "" {
				kubernetes = part
			}
		}
		return eksDocument{Schema: "2", ID: imageID(region, of), Name: imageName(of) + "-v" + imageDate, Release: kubernetes + ".0-" + imageDate}
	})(p)
}

// eksDocument describes an EKS-optimized AMI.
type eksDocument struct {
	Schema  string `json:"schema_version"`
	ID      string `json:"image_id"`
	Name    string `json:"image_name"`
	Release string `json:"release_version"`
}

func bottlerocketImage(region, of string) any {
	return bottlerocketDocument{ID: imageID(region, of), Version: "1.52.0-" + strings.TrimPrefix(imageID("", of), "ami-0")[:8]}
}

type bottlerocketDocument struct {
	ID      string `json:"image_id"`
	Version string `json:"image_version"`
}

// documentField returns a function that computes the value of a public SSM parameter from a JSON document. The regular expression for the
// parameter's name has two capture groups. The first is passed to `document` to build the document, and the second names one of its fields.
// If the second is empty, the value is the whole document.
func documentField(document func(region, of string) any) func(parameter) (string, bool) {
	return func(p parameter) (string, bool) {
		whole, err := json.Marshal(document(p.region, p.parts[0]))
		if err != nil || len(p.parts) < 2 || p.parts[1] == "" {
			return string(whole), err == nil
		}
		var fields map[string]any
		if json.Unmarshal(whole, &fields) != nil {
			return "", false
		}
		switch v := fields[p.parts[1]].(type) {
		case string:
			return v, true
		case float64:
			text, err := json.Marshal(v)
			return string(text), err == nil
		}
		return "", false
	}
}

// imageName derives an image name from the distinguishing parts of a parameter path.
func imageName(of string) string {
	of = strings.TrimSuffix(of, "/recommended")
	for _, prefix := range []string{"ami-windows-latest/", "ecs/optimized-ami/", "eks/optimized-ami/"} {
		of = strings.TrimPrefix(of, prefix)
	}
	return strings.ReplaceAll(of, "/", "-")
}

func operatingSystem(of string) string {
	switch {
	case strings.Contains(of, "Windows"):
		return "Windows Server"
	case strings.Contains(of, "amazon-linux-2023"):
		return "Amazon Linux 2023"
	case strings.Contains(of, "amazon-linux-2"):
		return "Amazon Linux 2"
	}
	return "Amazon Linux"
}
