package raftstore

import "testing"

func TestDroppedPageIsReadFromTheStore(t *testing.T) {
	s := newState(7, NewMemory(), func(err error) { t.Error(err) }, func() int64 { return 1 << 20 })
	if err := s.enter(record{}); err != nil {
		t.Fatal(err)
	}
	defer s.leave()
	s.begin(1).Set([]byte("key"), []byte("value"))
	s.commit(record{applied: 1}, nil, 0)
	if err := s.turn().wait(); err != nil {
		t.Fatal(err)
	}
	earlier, dropped := s.view(), false
	s.dropCaches(func() { dropped = true })
	if s.before != nil || !dropped {
		t.Errorf("page dropped: %t, machine's cache dropped: %t", s.before == nil, dropped)
	}
	for name, v := range map[string]*view{"earlier": earlier, "later": s.view()} {
		if got, _ := v.Get([]byte("key")); string(got) != "value" {
			t.Errorf("the %s view read %q", name, got)
		}
		v.close()
	}
}
