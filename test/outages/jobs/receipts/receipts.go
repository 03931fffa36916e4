// Package receipts has the job of the Go workers, and the switches that they share.
package receipts

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"outages/shared"
)

var IsWorker = os.Getenv("ROLE") == "worker"

var pool = Must(pgxpool.New(context.Background(), "postgres://postgres@"+os.Getenv("DB_ADDRESS")+"/postgres?sslmode=disable&connect_timeout=2"))

func HasBug(report string) bool {
	return shared.IsBroken && os.Getenv("REPORT") == report
}

func Must[Value any](value Value, err error) Value {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func Store(order []byte, work time.Duration) error {
	time.Sleep(work)
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	_, err := pool.Exec(ctx, "insert into unique_receipts values ($1) on conflict do nothing", string(order))
	if err != nil {
		log.Printf("Error: %v", err)
	}
	return err
}
