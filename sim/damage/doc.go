// Package damage tests how real servers react to damaged files.
//
// TestEveryDamage runs networks with calls, a blob and a secret, and saves their data directories. Each
// case copies one network, damages one of the paths that it finds there, and checks these promises:
//
//  1. Acknowledged data is correct or unavailable.
//  2. Undamaged servers never park, an intact quorum serves, and repairs stop no serving group.
//  3. Each victim recovers or names its damage, without hanging or panicking.
//  4. A refused start changes no store, and undoing the damage suffices.
//  5. After a clean scrub, a restart succeeds.
//  6. After a purge, no file holds erased data.
//
// With -short, it runs a sample. Otherwise, it covers all pairs of values. The variable DAMAGE selects
// cases by their names, separated by spaces, and DAMAGE_SEED selects other cases and offsets.
package damage
