package releases

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"
)

// walkJSON visits every string, number and boolean of a document, with the keys that lead to it. The key of an
// array's item is its index. If the text is not JSON, nothing is visited.
func walkJSON(text []byte, visit func(path []string, value any)) {
	var document any
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.UseNumber()
	if decoder.Decode(&document) == nil {
		walkValue(nil, document, visit)
	}
}

func walkValue(path []string, value any, visit func([]string, any)) {
	switch value := value.(type) {
	case map[string]any:
		for key, v := range value {
			walkValue(append(slices.Clip(path), key), v, visit)
		}
	case []any:
		for i, v := range value {
			walkValue(append(slices.Clip(path), strconv.Itoa(i)), v, visit)
		}
	default:
		if value != nil && path != nil {
			visit(path, value)
		}
	}
}
