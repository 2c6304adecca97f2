package template

// This file takes apart the intrinsic functions that build a text from other values.

// TextParts returns the expressions whose values an Fn::Join or an Fn::Sub concatenates, and the text between them.
func TextParts(call map[string]any) (separator string, operands []any) {
	if arguments, _ := call["Fn::Join"].([]any); len(arguments) == 2 {
		if separator, literal := arguments[0].(string); literal {
			operands, _ = arguments[1].([]any)
			return separator, operands
		}
	}
	body, variables, ok := SubArguments(call["Fn::Sub"])
	if !ok {
		return "", nil
	}
	parts, _ := ParseSub(body) // the resolver has reported a malformed one
	for _, part := range parts {
		switch variable, own := variables[part.Name]; {
		case part.Name == "":
			operands = append(operands, part.Text)
		case own:
			operands = append(operands, variable)
		case part.Attribute == "":
			operands = append(operands, map[string]any{"Ref": part.Name})
		default:
			operands = append(operands, map[string]any{"Fn::GetAtt": []any{part.Target, part.Attribute}})
		}
	}
	return "", operands
}
