package main

import (
	"context"
	"database/sql"
	"errors"
	"log/slog"

	_ "github.com/ncruces/go-sqlite3/driver"

	"github.com/elasticcode/flow/sdk/go/flow"
)

// The shop's sockets.
const (
	Fulfil = flow.Socket[Order, Receipt]("shop.fulfil")
	Charge = flow.Socket[Payment, flow.None]("shop.charge")
	Sell   = flow.Method[int, Sale]("shop.Product.sell")
)

// An Order asks for several items of one product.
type Order struct {
	ID    string `json:"id"`
	SKU   string `json:"sku"`
	Count int    `json:"count"`
}

// A Sale is the result of Sell.
type Sale struct {
	Cents int `json:"cents"`
	Sold  int `json:"sold"` // in total
}

// A Payment is the input of Charge.
type Payment struct {
	Order string `json:"order"`
	Cents int    `json:"cents"`
}

// A Receipt is the result of an order.
type Receipt = Sale

// Product is an actor. It reads its price when it is activated, and then keeps it in memory.
type Product struct {
	Sold  int `json:"sold"`
	cents int `json:"-"`
}

func (p *Product) sell(_ *flow.Tx, count int) (Sale, error) {
	if count < 1 {
		return Sale{}, errors.New("the count must be at least 1")
	}
	p.Sold += count
	return Sale{Cents: count * p.cents, Sold: p.Sold}, nil
}

func fulfil(d *flow.Durable, o Order) (Receipt, error) {
	sale, err := Sell.Call(d, o.SKU, o.Count)
	if err != nil {
		return Receipt{}, err
	}
	_, err = Charge.Call(d, Payment{o.ID, sale.Cents})
	return sale, err
}

func handlers(db *sql.DB) []flow.Handler {
	return []flow.Handler{
		flow.HandleDurable(Fulfil, fulfil),
		flow.HandleMethod(Sell, (*Product).sell),
		flow.HandleActor(func(p *Product, ctx context.Context, sku string) error {
			return db.QueryRowContext(ctx, "select cents from prices where sku = ?", sku).Scan(&p.cents)
		}, nil),
		flow.HandleTask(Charge, func(ctx context.Context, p Payment) (flow.None, error) {
			slog.InfoContext(ctx, "charging", "cents", p.Cents)
			// A task can run more than once, so its effect must be idempotent.
			_, err := db.ExecContext(ctx, "insert or ignore into payments values (?, ?)", p.Order, p.Cents)
			return flow.None{}, err
		}, flow.Retries(3)),
	}
}

func openDatabase(file string) (*sql.DB, error) {
	db, err := sql.Open("sqlite3", "file:"+file)
	if err != nil {
		return nil, err
	}
	_, err = db.Exec(`
		create table if not exists prices (sku text primary key, cents integer);
		create table if not exists payments (id text primary key, cents integer);
		insert or ignore into prices values ('tea', 450), ('coffee', 700)`)
	return db, err
}
