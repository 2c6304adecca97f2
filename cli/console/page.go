package console

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"net/http"
	"path"
	"strings"
)

//go:embed web/page
var files embed.FS

//go:embed web/page/index.html
var index string

// contentTypes is hard-coded, because the operating system's MIME table, such as the Windows registry, may map scripts to plain text.
var contentTypes = map[string]string{".html": "text/html", ".js": "text/javascript", ".css": "text/css", ".svg": "image/svg+xml", ".txt": "text/plain"}

// page serves the static files, which contain no deployment data. Their Content Security Policy keeps text from being interpreted as
// markup or script, and blocks requests to other origins.
func page() http.HandlerFunc {
	_, imports, _ := strings.Cut(strings.ReplaceAll(index, "\r\n", "\n"), `<script type="importmap">`)
	imports, _, _ = strings.Cut(imports, "</script>")
	digest := sha256.Sum256([]byte(imports))
	policy := "default-src 'none'; script-src 'self' 'sha256-" + base64.StdEncoding.EncodeToString(digest[:]) + "'; style-src 'self'; " +
		"img-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
	return func(w http.ResponseWriter, r *http.Request) {
		name := r.URL.Path
		if name == "/" {
			name = "/index.html"
		}
		body, err := files.ReadFile("web/page" + name)
		if err != nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Security-Policy", policy)
		w.Header().Set("Content-Type", contentTypes[path.Ext(name)]+"; charset=utf-8")
		_, _ = w.Write(body) // the write fails only if the client has disconnected
	}
}
