package main

import (
	"context"
	"crypto/rand"
	"log"
	"os"
	"time"

	"github.com/nats-io/nats.go"
	"outages/jobs/receipts"
	"outages/shared"
)

const work = 20 * time.Millisecond

func main() {
	connection := receipts.Must(nats.Connect(os.Getenv("QUEUE_ADDRESS"), nats.MaxReconnects(-1)))
	stream := receipts.Must(connection.JetStream())
	receipts.Must(stream.AddStream(&nats.StreamConfig{Name: "orders"}))
	if !receipts.IsWorker {
		shared.Serve(shared.Routes{"POST /orders": func(context.Context) (any, error) {
			return stream.Publish("orders", []byte(rand.Text()))
		}})
	}
	if receipts.HasBug("nats-slow-consumer") {
		subscription := receipts.Must(connection.Subscribe("orders", func(message *nats.Msg) {
			for receipts.Store(message.Data, work) != nil {
				time.Sleep(time.Second)
			}
		}))
		// The limit is scaled down with the rate.
		receipts.Must(0, subscription.SetPendingLimits(50, -1))
	} else {
		receipts.Must(stream.Subscribe("orders", func(message *nats.Msg) {
			if receipts.Store(message.Data, work) == nil || receipts.HasBug("nats-ack-on-error") {
				message.Ack()
			}
		}, nats.Durable("worker"), nats.ManualAck()))
	}
	log.Print("started")
	select {}
}
