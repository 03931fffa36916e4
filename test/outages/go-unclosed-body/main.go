// Fetches exchange rates on kept-alive connections. The broken form does not close the body of a response with an error status.
package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"time"

	"outages/shared"
)

const timeout = 2 * time.Second

var client = &http.Client{Transport: &http.Transport{
	DialContext:           (&net.Dialer{Timeout: timeout}).DialContext,
	ResponseHeaderTimeout: timeout,
}}

func fetchRates(context.Context) (any, error) {
	response, err := client.Get("http://" + os.Getenv("PROVIDER_ADDRESS") + "/rates")
	if err != nil {
		// The other connections may be dead too.
		client.CloseIdleConnections()
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		if !shared.IsBroken {
			response.Body.Close()
		}
		return nil, fmt.Errorf("the provider responded with %s", response.Status)
	}
	defer response.Body.Close()
	// The transport's timeouts do not cover the body.
	timer := time.AfterFunc(timeout, func() { response.Body.Close() })
	defer timer.Stop()
	var rates map[string]float64
	err = json.NewDecoder(response.Body).Decode(&rates)
	return rates, err
}

func main() {
	shared.Serve(shared.Routes{"GET /rates": fetchRates})
}
