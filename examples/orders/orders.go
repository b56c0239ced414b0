// Package orders declares the shop's functions. Callers import only this package.
package orders

import "github.com/elasticcode/flow/sdk/go/flow"

// An Order is for some units of one product.
type Order struct {
	SKU   string `json:"sku"`
	Count int    `json:"count"`
	Card  string `json:"card"`
}

const (
	// Fulfil holds the stock, waits for an approval, and returns the receipt.
	Fulfil = flow.Socket[Order, string]("shop.fulfil")
	// Charge takes the payment, and returns the receipt.
	Charge = flow.Socket[Order, string]("shop.charge")
	// Hold changes the number of held units of a product, and returns the new number.
	Hold = flow.Method[int, int]("shop.Stock.hold")
	// Held returns that number.
	Held = flow.Method[flow.None, int]("shop.Stock.held")
	// Approved has the name of the person who approves an order.
	Approved = flow.Event[string]("approved")

	// ErrDeclined means that the bank has refused the card.
	ErrDeclined = flow.ErrorType("Declined")
)
