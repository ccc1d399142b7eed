//go:build go1.25

// Package history records the operations that a course's tester has found not to be linearizable,
// so that the grader can explain them.
package history

import (
	"encoding/json"
	"fmt"
	"reflect"
	"time"
)

// Watch wraps the function that check points to, such as porcupine.CheckOperations. If that rejects
// the operations in its second argument, they are given to note.
func Watch(check any, note func(text string)) {
	variable := reflect.ValueOf(check).Elem()
	original := reflect.ValueOf(variable.Interface())
	shape := original.Type()
	if shape.NumIn() < 2 || shape.In(1).Kind() != reflect.Slice || shape.NumOut() == 0 ||
		shape.IsVariadic() {
		return
	}
	variable.Set(reflect.MakeFunc(shape, func(arguments []reflect.Value) []reflect.Value {
		results := original.Call(arguments)
		if verdict := fmt.Sprint(results[0]); verdict == "false" || verdict == "Illegal" {
			note(fmt.Sprint("rejected:", time.Now().UnixNano()))
			for _, operation := range arguments[1].Seq2() {
				// The grader gives up on a history with an operation that it cannot read.
				text, _ := json.Marshal(operation.Interface())
				note("operation:" + string(text))
			}
		}
		return results
	}))
}
