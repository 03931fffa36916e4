package main

import (
	"context"
	"crypto/rand"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/hibiken/asynq"
	"outages/jobs/receipts"
	"outages/shared"
)

func main() {
	redis := asynq.RedisClientOpt{Addr: os.Getenv("QUEUE_ADDRESS")}
	if !receipts.IsWorker {
		client := asynq.NewClient(redis)
		shared.Serve(shared.Routes{"POST /orders": func(ctx context.Context) (any, error) {
			order := rand.Text()
			_, err := client.EnqueueContext(ctx, asynq.NewTask("receipt", []byte(order)))
			return order, err
		}})
	}
	config := asynq.Config{Concurrency: 10, TaskCheckInterval: 200 * time.Millisecond}
	if receipts.HasBug("asynq-starved-queue") {
		config.Concurrency = 1
	}
	server := asynq.NewServer(redis, config)
	receipts.Must(0, server.Start(asynq.HandlerFunc(func(_ context.Context, task *asynq.Task) error {
		return receipts.Store(task.Payload(), 150*time.Millisecond)
	})))
	stopped, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	log.Print("started")
	<-stopped.Done()
	if !receipts.HasBug("asynq-direct-shutdown") {
		server.Shutdown()
	}
}
