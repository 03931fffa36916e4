// Stores orders with go-sql-driver/mysql. The broken form has its defaults, and the fixed form the printed settings.
package main

import (
	"context"
	"database/sql"
	"log"
	"os"

	_ "github.com/go-sql-driver/mysql"

	"outages/shared"
)

func main() {
	settings := "?timeout=2s&readTimeout=2s&writeTimeout=2s&rejectReadOnly=true&lock_wait_timeout=1"
	if shared.IsBroken {
		settings = ""
	}
	db, err := sql.Open("mysql", "root@tcp("+os.Getenv("DB_ADDRESS")+")/"+settings)
	if err != nil {
		log.Fatal(err)
	}
	for _, object := range []string{"database shop", "table shop.orders (item text)", "table shop.tools (name text)"} {
		if _, err := db.Exec("create " + object); err != nil {
			log.Print(err)
		}
	}
	shared.Serve(shared.Routes{
		"POST /orders": func(context.Context) (any, error) { return db.Exec("insert into shop.orders values (?)", "tea") },
		"GET /tools":   func(context.Context) (any, error) { return db.Exec("select name from shop.tools") },
	})
}
