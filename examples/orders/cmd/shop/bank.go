package main

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"

	"example.com/orders"
	"github.com/elasticcode/flow/sdk/go/flow"
)

// A bank stands in for a payment provider. Its ledger is a directory with a file for each charge.
type bank struct{ ledger string }

func (b bank) charge(ctx context.Context, o orders.Order) (string, error) {
	if o.Card == "expired" {
		return "", fmt.Errorf("%w: the card has expired", orders.ErrDeclined)
	}
	slog.InfoContext(ctx, "charging", "sku", o.SKU)
	// Every attempt has the same key, so a retry does not charge twice.
	receipt := "receipt-" + flow.ThisCall(ctx).Key
	return receipt, os.WriteFile(filepath.Join(b.ledger, receipt), fmt.Appendln(nil, o.SKU, o.Count), 0o600)
}
