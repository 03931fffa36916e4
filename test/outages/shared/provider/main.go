// A mock of a third party's HTTP API, with exchange rates, lookups and payments. The argument is its data folder.
package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"outages/shared"
)

// ledger keeps the charges in a file, so that they survive a crash. Each line has an order and its idempotency key.
type ledger struct {
	mutex  sync.Mutex
	file   *os.File
	orders []string
	keys   map[string]bool
}

func openLedger(path string) *ledger {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		log.Fatal(err)
	}
	text, err := io.ReadAll(file)
	if err != nil {
		log.Fatal(err)
	}
	l := &ledger{file: file, orders: []string{}, keys: map[string]bool{}}
	for line := range strings.Lines(string(text)) {
		order, key, _ := strings.Cut(strings.TrimSuffix(line, "\n"), " ")
		l.orders, l.keys[key] = append(l.orders, order), true
	}
	return l
}

func (l *ledger) charge(response http.ResponseWriter, request *http.Request) {
	var charge struct{ Order string }
	if err := json.NewDecoder(request.Body).Decode(&charge); err != nil {
		http.Error(response, err.Error(), http.StatusBadRequest)
		return
	}
	l.mutex.Lock()
	defer l.mutex.Unlock()
	if key := request.Header.Get("Idempotency-Key"); key == "" || !l.keys[key] {
		fmt.Fprintln(l.file, charge.Order, key)
		l.orders, l.keys[key] = append(l.orders, charge.Order), true
		log.Printf("charged %s", charge.Order)
	}
	io.WriteString(response, `{"status":"paid"}`)
}

func (l *ledger) list(response http.ResponseWriter, _ *http.Request) {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	json.NewEncoder(response).Encode(l.orders)
}

func constant(body string) http.HandlerFunc {
	return func(response http.ResponseWriter, _ *http.Request) { io.WriteString(response, body) }
}

func main() {
	charges := openLedger(filepath.Join(os.Args[1], "ledger"))
	api := http.NewServeMux()
	api.HandleFunc("GET /rates", constant(`{"eur":0.92}`))
	api.HandleFunc("POST /lookups", constant(`{"title":"Blue in Green"}`))
	api.HandleFunc("POST /charges", charges.charge)
	api.HandleFunc("GET /charges", charges.list)

	// The confirmations set a status, such as 503, with which the mock then responds. 0 ends that.
	var errorStatus atomic.Int32
	http.HandleFunc("PUT /error-status/{status}", func(_ http.ResponseWriter, request *http.Request) {
		var status int32
		fmt.Sscan(request.PathValue("status"), &status)
		errorStatus.Store(status)
	})
	http.HandleFunc("/", func(response http.ResponseWriter, request *http.Request) {
		log.Printf("call %s %s at %d from %s", request.Method, request.URL, time.Now().UnixMilli(), request.RemoteAddr)
		if status := int(errorStatus.Load()); status != 0 {
			response.Header().Set("Retry-After", "1")
			response.WriteHeader(status)
			fmt.Fprintf(response, "<html><body>%s</body></html>", http.StatusText(status))
			return
		}
		response.Header().Set("Content-Type", "application/json")
		api.ServeHTTP(response, request)
	})
	log.Fatal(http.Serve(shared.Listen(), nil))
}
