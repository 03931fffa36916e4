// Fetches exchange rates with up to three attempts and an exponential back-off. The broken form never reads Retry-After.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"time"

	"outages/shared"
)

const (
	maxAttempts = 3
	maxPause    = 2 * time.Second
)

var client = &http.Client{Timeout: 2 * time.Second}

func get(url string) (*http.Response, []byte, error) {
	response, err := client.Get(url)
	if err != nil {
		// The other connections may be dead too.
		client.CloseIdleConnections()
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}

func fetchRates(context.Context) (any, error) {
	url := "http://" + os.Getenv("PROVIDER_ADDRESS") + "/rates?quote=" + rand.Text()
	for attempt := 1; ; attempt++ {
		response, body, err := get(url)
		if err != nil {
			return nil, err
		}
		if response.StatusCode == http.StatusOK {
			return json.RawMessage(body), nil
		}
		pause := 100 * time.Millisecond << attempt
		if seconds, err := strconv.Atoi(response.Header.Get("Retry-After")); err == nil && !shared.IsBroken {
			pause = max(pause, time.Duration(seconds)*time.Second)
		}
		isTransient := response.StatusCode == http.StatusTooManyRequests || response.StatusCode >= 500
		if !isTransient || attempt == maxAttempts || pause > maxPause {
			return nil, fmt.Errorf("the provider responded with %s", response.Status)
		}
		time.Sleep(pause)
	}
}

func main() {
	shared.Serve(shared.Routes{"GET /rates": fetchRates})
}
