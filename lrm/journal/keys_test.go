package journal

import (
	"encoding/json"
	"errors"
	"reflect"
	"strings"
	"testing"
)

// During an upgrade the daemon and the guard read the journal of the other release.
func TestKeysOfVersion030Stay(t *testing.T) {
	const text = `{"boot":"b","begin":1,"end":2,"group":3,"started":4,"active":"a","promoted":true,"inactive":"i","op":{
		"Resource":"r","Class":"ocf","Provider":"p","Type":"t","Name":"start","Interval":1,"Timeout":2,"StartDelay":3,
		"Params":{"k":"v"},"TransitionKey":"key","Serial":4,"Spares":true,"Shared":true,"OwnParams":{"stop":{"k":"v"}},
		"NeverRan":true,"StartRC":5,"StopKilled":true,"StopLost":true,"StopFailed":true,"RoleLost":true,"Incoming":true,
		"Migrated":true,"Unreachable":true,"Unit":"u","Wrappers":["w"],"WrapperFailed":true,
		"Device":"d","Devices":{"d":"/srv"},"Mount":"m"}}`
	var line Line
	strict := json.NewDecoder(strings.NewReader(text))
	strict.DisallowUnknownFields()
	if err := strict.Decode(&line); err != nil {
		t.Fatal(err)
	}
	written, err := json.Marshal(line)
	var got, want map[string]any
	if err := errors.Join(err, json.Unmarshal(written, &got), json.Unmarshal([]byte(text), &want)); err != nil {
		t.Fatal(err)
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("written as %s", written)
	}
}
