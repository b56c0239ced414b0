// Command order places an order, approves it, and prints the receipt.
package main

import (
	"context"
	"flag"
	"fmt"
	"log"

	"example.com/orders"
	"github.com/elasticcode/flow/sdk/go/flow"
)

func main() {
	card := flag.String("card", "visa", `the card to charge; "expired" is declined`)
	flag.Parse()
	receipt, err := place(context.Background(), orders.Order{SKU: "tea", Count: 2, Card: *card})
	if err != nil {
		log.Fatal(err)
	}
	fmt.Println(receipt)
}

func place(ctx context.Context, o orders.Order) (string, error) {
	client, err := flow.NewClient(flow.Config{})
	if err != nil {
		return "", err
	}
	call, err := orders.Fulfil.Enqueue(ctx, client, o)
	if err != nil {
		return "", err
	}
	if err := orders.Approved.Answer(ctx, client, call.ID(), "ada"); err != nil {
		return "", err
	}
	return call.Result(ctx)
}
