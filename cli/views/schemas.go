package views

// SchemaEntry is one JSON Schema.
type SchemaEntry struct {
	Name string `json:"name"`
	// Title says what the schema describes: either the output of certain commands, or a file.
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
