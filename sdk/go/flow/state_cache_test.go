package flow

import (
	"errors"
	"reflect"
	"testing"
	"time"
)

func TestACheckedStateIsLoadedOnceAndEveryWriteIsChecked(t *testing.T) {
	defer func(c *stateCache) { checkedStates = c }(checkedStates)
	checkedStates = &stateCache{lifetime: time.Hour}
	a := quietAttempt()
	write := func(text raw, from, to int) (raw, error) {
		t.Helper()
		s, err := loadState(a, reflect.TypeFor[priceList](), text, false)
		p := s.value.(*priceList)
		if err != nil || p.Version != from || len(checkedStates.states) != 0 {
			t.Fatalf("got version %d, %v and %d cached states, want version %d", p.Version, err, len(checkedStates.states), from)
		}
		p.Version = to
		defer func() { p.Version = 77 }() // as a goroutine could after the method
		return s.changed(a)
	}
	text, err := write(priceListJSON(200), 0, 1)
	if err != nil || len(checkedStates.states) != 1 {
		t.Fatalf("got %v and %d cached states", err, len(checkedStates.states))
	}
	if _, err := write(text, 1, -1); !errors.Is(err, ErrBadResult) {
		t.Errorf("an unreadable state: got %v", err)
	}
	if _, err := write(text, 1, 2e9); err != nil || len(warningsOf(a)) != 1 || len(checkedStates.states) != 0 {
		t.Errorf("a changed state: got %v, %q", err, warningsOf(a))
	}
}

func TestACachedStateMustMatchAndBeRecent(t *testing.T) {
	c, text, list := &stateCache{lifetime: time.Hour}, priceListJSON(200), reflect.TypeFor[priceList]()
	for range maxCachedStates + 1 {
		c.put(text, &priceList{})
	}
	if len(c.states) != maxCachedStates {
		t.Errorf("got %d states", len(c.states))
	}
	if c.take(list, priceListJSON(201)) != nil || c.take(reflect.TypeFor[priceRow](), text) != nil {
		t.Error("got the value of another state")
	}
	for _, s := range c.states {
		s.expires = time.Time{}
	}
	if c.take(list, text) != nil {
		t.Error("got an expired value")
	}
}
