// Checks a history of registers in Windtunnel's format with Porcupine. Prints the verdict and the
// time taken, in milliseconds.
package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"time"

	"github.com/anishathalye/porcupine"
)

type event struct {
	Process int             `json:"process"`
	Type    string          `json:"type"`
	F       string          `json:"f"`
	Key     string          `json:"key"`
	Value   json.RawMessage `json:"value"`
	Error   string          `json:"error"`
}

type operation struct {
	f, key         string
	value, expects string
}

type answer struct {
	value              string
	isUnknown, differs bool
}

var registers = porcupine.Model{
	PartitionEvent: func(history []porcupine.Event) [][]porcupine.Event {
		keys := map[int]string{}
		parts := map[string][]porcupine.Event{}
		for _, each := range history {
			if each.Kind == porcupine.CallEvent {
				keys[each.Id] = each.Value.(operation).key
			}
			parts[keys[each.Id]] = append(parts[keys[each.Id]], each)
		}
		all := [][]porcupine.Event{}
		for _, part := range parts {
			all = append(all, part)
		}
		return all
	},
	Init: func() any { return "null" },
	Step: func(state, input, output any) (bool, any) {
		held, asked, got := state.(string), input.(operation), output.(answer)
		switch asked.f {
		case "read":
			return got.isUnknown || got.value == held, held
		case "write":
			return true, asked.value
		}
		if got.differs {
			return held != asked.expects, held
		}
		if held == asked.expects {
			return true, asked.value
		}
		return got.isUnknown, held
	},
}

func main() {
	file, err := os.Open(os.Args[1])
	if err != nil {
		panic(err)
	}
	lines := bufio.NewScanner(file)
	lines.Buffer(nil, 1<<24)
	lines.Scan()
	events := []event{}
	for lines.Scan() {
		var next event
		if err := json.Unmarshal(lines.Bytes(), &next); err != nil {
			panic(err)
		}
		events = append(events, next)
	}
	failed, ids := map[int]bool{}, make([]int, len(events))
	open := map[int]int{}
	for at, each := range events {
		if each.Type == "invoke" {
			open[each.Process] = at
		}
		ids[at] = open[each.Process]
		// What failed did nothing, except a compare-and-set that saw another value.
		if each.Type == "fail" && each.Error != "mismatch" {
			failed[ids[at]] = true
		}
		if each.Type == "info" || each.Type == "invoke" {
			continue
		}
		delete(open, each.Process)
	}
	history := []porcupine.Event{}
	ended := map[int]bool{}
	for at, each := range events {
		id := ids[at]
		if failed[id] {
			continue
		}
		if each.Type == "invoke" {
			asked := operation{f: each.F, key: each.Key, value: string(each.Value)}
			if each.F == "cas" {
				var pair [2]json.RawMessage
				json.Unmarshal(each.Value, &pair)
				asked.expects, asked.value = string(pair[0]), string(pair[1])
			}
			history = append(history, porcupine.Event{ClientId: each.Process, Kind: porcupine.CallEvent, Value: asked, Id: id})
		} else if each.Type != "info" {
			ended[id] = true
			got := answer{value: string(each.Value), differs: each.Type == "fail"}
			history = append(history, porcupine.Event{ClientId: each.Process, Kind: porcupine.ReturnEvent, Value: got, Id: id})
		}
	}
	// Whatever never ended may take effect until the end.
	for at, each := range events {
		if each.Type == "invoke" && !ended[ids[at]] && !failed[ids[at]] {
			history = append(history, porcupine.Event{ClientId: each.Process, Kind: porcupine.ReturnEvent, Value: answer{isUnknown: true}, Id: ids[at]})
		}
	}
	begin := time.Now()
	result := porcupine.CheckEventsTimeout(registers, history, 10*time.Second)
	fmt.Printf("{\"verdict\":%q,\"ms\":%.1f}\n", result, float64(time.Since(begin).Microseconds())/1000)
}
