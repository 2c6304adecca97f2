package views

// SchemaEntry is one JSON Schema.
type SchemaEntry struct {
	Name string `json:"name"`
	// Title says which commands print the document, or which file it is.
	Title string `json:"title"`
}

// SchemaTable lists the available schemas.
func (s *Streams) SchemaTable(list []SchemaEntry) {
	var rows [][]string
	for _, e := range list {
		rows = append(rows, []string{e.Name, e.Title})
	}
	s.table([]string{"name", "of"}, rows)
}
