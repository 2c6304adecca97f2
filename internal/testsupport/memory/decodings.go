package memory

import (
	"reflect"
	"sync"

	"github.com/slipway-cdk/slipway/pkg/store/runlog"
)

// The cases of a sweep store the same entries, and read each of them many times. Decoding them took a tenth of the engine's tests.
var (
	decodedOps    decodings[runlog.Op]
	decodedEvents decodings[runlog.Event]
)

const maxDecodings = 4096

// decodings remembers the results of runlog.Decode by their input.
type decodings[T any] struct {
	mu     sync.Mutex
	values map[string]*T
}

// decode returns a value that shares no memory with any other result.
func (d *decodings[T]) decode(id string, body []byte) (value T, err error) {
	d.mu.Lock()
	known := d.values[string(body)]
	d.mu.Unlock()
	if known == nil {
		known = new(T)
		if err := runlog.Decode(id, body, known); err != nil {
			return value, err
		}
		d.mu.Lock()
		if d.values == nil || len(d.values) >= maxDecodings {
			d.values = map[string]*T{}
		}
		d.values[string(body)] = known
		d.mu.Unlock()
	}
	value = *known
	detach(reflect.ValueOf(&value).Elem())
	return value, nil
}

// detach replaces everything that v refers to with a copy. Unexported fields, such as those of a time, stay as they are.
func detach(v reflect.Value) {
	switch kind := v.Kind(); {
	case !v.CanSet():
	case kind == reflect.Struct:
		for i := range v.NumField() {
			detach(v.Field(i))
		}
	case kind == reflect.Pointer && !v.IsNil():
		v.Set(copyOf(v.Elem()).Addr())
	case kind == reflect.Interface && !v.IsNil():
		v.Set(copyOf(v.Elem()))
	case kind == reflect.Slice && !v.IsNil():
		v.Set(reflect.AppendSlice(reflect.MakeSlice(v.Type(), 0, v.Len()), v))
		if v.Type().Elem().Kind() != reflect.Uint8 {
			for i := range v.Len() {
				detach(v.Index(i))
			}
		}
	case kind == reflect.Map && !v.IsNil():
		entries := reflect.MakeMap(v.Type())
		for entry := v.MapRange(); entry.Next(); {
			entries.SetMapIndex(entry.Key(), copyOf(entry.Value()))
		}
		v.Set(entries)
	}
}

func copyOf(v reflect.Value) reflect.Value {
	c := reflect.New(v.Type()).Elem()
	c.Set(v)
	detach(c)
	return c
}
