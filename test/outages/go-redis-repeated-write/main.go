// Queues a payout for each request. go-redis repeats a command whose reply was lost. The broken form's command is not idempotent.
package main

import (
	"context"
	"crypto/rand"
	"os"
	"time"

	"github.com/redis/go-redis/v9"

	"outages/shared"
)

const pushOnce = `
if redis.call('SET', KEYS[2], 1, 'NX', 'EX', 3600) then redis.call('RPUSH', KEYS[1], ARGV[1]) end
return 1`

var client = redis.NewClient(&redis.Options{
	Addr:          os.Getenv("REDIS_ADDRESS"),
	DialTimeout:   time.Second,
	DialerRetries: 1,
	ReadTimeout:   time.Second,
	PoolSize:      30,
	PoolTimeout:   time.Second,
	MaxRetries:    1,
})

func queuePayout(ctx context.Context) (any, error) {
	id := rand.Text()
	if shared.IsBroken {
		return id, client.RPush(ctx, "payouts", id).Err()
	}
	return id, client.Eval(ctx, pushOnce, []string{"payouts", "queued:" + id}, id).Err()
}

func listPayouts(ctx context.Context) (any, error) {
	return client.LRange(ctx, "payouts", 0, -1).Result()
}

func main() {
	shared.Serve(shared.Routes{"POST /payouts": queuePayout, "GET /payouts": listPayouts})
}
