// Usage: client DRIVER PORT [shell]. drivers.long.test.ts says what every client does.
package main

import (
	"bufio"
	"context"
	"database/sql"
	"fmt"
	"os"
	"strings"

	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

// Returns whether the program was started as a shell.
func runShell(run func(line string) error) bool {
	if len(os.Args) < 4 {
		return false
	}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := run(lines.Text()); err != nil {
			fmt.Printf("%q\n", err)
		} else {
			fmt.Println("ok")
		}
	}
	return true
}

func useSQL(db *sql.DB, placeholder string) {
	defer db.Close()
	connection := must(db.Conn(context.Background()))
	if runShell(func(line string) error {
		values := []any{1}[:strings.Count(line, "?")]
		_, err := connection.ExecContext(context.Background(), strings.ReplaceAll(line, "?", placeholder), values...)
		return err
	}) {
		return
	}
	connection.Close()
	for id := 1; id <= 20; id++ {
		must(db.Query("SELECT id AS case_one FROM items WHERE id = "+placeholder, id)).Close()
	}
	db.Exec("SELECT case_error FROM items")
	must(0, db.Ping())
	transaction := must(db.Begin())
	must(transaction.Exec("UPDATE items case_write SET note = "+placeholder+" WHERE id = 1", "secret"))
	must(0, transaction.Commit())
	must(db.Query("SELECT note AS case_all FROM items")).Close()
}

func useRedis(client *redis.Client) {
	defer client.Close()
	ctx := context.Background()
	if runShell(func(line string) error {
		command, key, _ := strings.Cut(line, " ")
		return client.Do(ctx, command, key).Err()
	}) {
		return
	}
	for id := range 20 {
		client.Get(ctx, fmt.Sprint("one:", id))
	}
	transaction := client.TxPipeline()
	transaction.Set(ctx, "write:secret", "secret", 0)
	must(transaction.Exec(ctx))
	client.Incr(ctx, "write:secret")
	client.LRange(ctx, "all:items", 0, -1)
}

func main() {
	address := "127.0.0.1:" + os.Args[2]
	switch os.Args[1] {
	case "pgx":
		useSQL(must(sql.Open("pgx", "postgres://postgres@"+address)), "$1")
	case "go-mysql":
		useSQL(must(sql.Open("mysql", "root@tcp("+address+")/shop")), "?")
	case "go-redis":
		useRedis(redis.NewClient(&redis.Options{Addr: address}))
	}
}
