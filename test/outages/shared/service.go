// Package shared has the HTTP server and the switch that the Go services share.
package shared

import (
	"context"
	"encoding/json"
	"log"
	"net"
	"net/http"
	"os"
)

var IsBroken = os.Getenv("FORM") == "broken"

// Routes maps patterns such as "GET /orders" to handlers, which return the JSON of the response.
type Routes map[string]func(context.Context) (any, error)

func init() {
	log.SetFlags(0)
	log.SetOutput(os.Stdout)
}

// Listen opens the port in PORT, or ends the program.
func Listen() net.Listener {
	listener, err := net.Listen("tcp", "127.0.0.1:"+os.Getenv("PORT"))
	if err != nil {
		log.Fatal(err)
	}
	log.Print("started")
	return listener
}

// Serve never returns. If a handler fails, the status is 503.
func Serve(routes Routes) {
	for route, handler := range routes {
		http.HandleFunc(route, func(response http.ResponseWriter, request *http.Request) {
			log.Printf("received %s", route)
			body, err := handler(request.Context())
			if err != nil {
				log.Printf("finished %s 503 %v", route, err)
				http.Error(response, "unavailable", http.StatusServiceUnavailable)
				return
			}
			log.Printf("finished %s 200", route)
			response.Header().Set("Content-Type", "application/json")
			json.NewEncoder(response).Encode(body)
		})
	}
	log.Fatal(http.Serve(Listen(), nil))
}
