// Lists orders from a pool of pgx. The broken form exits if PostgreSQL is not there when it starts.
package main

import (
	"context"
	"log"
	"os"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"outages/shared"
)

func main() {
	options := "?sslmode=disable&connect_timeout=2&pool_max_conns=20"
	pool, err := pgxpool.New(context.Background(), "postgres://postgres@"+os.Getenv("DB_ADDRESS")+"/postgres"+options)
	if err != nil {
		log.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	if err := pool.Ping(ctx); err != nil {
		log.Printf("cannot reach the database: %v", err)
		if shared.IsBroken {
			os.Exit(1)
		}
	}

	shared.Serve(shared.Routes{"GET /orders": func(ctx context.Context) (any, error) {
		ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
		defer cancel()
		// CollectRows also reports the error of the query.
		rows, _ := pool.Query(ctx, "select item from orders")
		items, err := pgx.CollectRows(rows, pgx.RowTo[string])
		if err != nil {
			// The other connections may be dead too.
			for _, idle := range pool.AcquireAllIdle(ctx) {
				idle.Conn().Close(ctx)
				idle.Release()
			}
		}
		return items, err
	}})
}
