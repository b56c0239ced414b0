package protocol

import (
	"math/rand/v2"
	"slices"
	"testing"

	"google.golang.org/protobuf/proto"
)

const stepTurn = `{"requests":[{"kind":"step","number":1,"target":"add","line":"main.go:24","awaited":true,"digest":"00112233445566778899aabbccddeeff"}],` +
	`"runtime":"go 1.27, runner 2","version":3,"waits":[1],"line":"main.go:24"}`

func TestScannedTurnsAgreeWithEncodingJSON(t *testing.T) {
	turns := []string{
		stepTurn,
		`{"runtime":"python 3.15","version":0,"salt":"0f"}`,
		`{"deadline":922337203685477580,"waits":[429496729,2],"requests":[{"kind":"step","ordinal":2,"awaited":false},{"kind":"cancel","kind":"call"}]}`,
	}
	parts := []string{"", "", "0", "7", "9", "-", ".5", " ", ",", ":", `"`, `\`, `\n`, "\n", "é", "\xff", "{", "}", "[", "]", "null",
		`"waits":[3],`, `"requests":[{"kind":"step"}],`, `"line":"a",`, `"more":true,`, `"of":1,`}
	random, scanned := rand.New(rand.NewPCG(1, 0)), 0
	for range 50000 {
		text := []byte(turns[random.IntN(len(turns))])
		for range 1 + random.IntN(2) {
			at := random.IntN(len(text) + 1)
			text = slices.Replace(text, at, min(at+random.IntN(2), len(text)), []byte(parts[random.IntN(len(parts))])...)
		}
		if got, ok := scanUsualTurn(text); ok {
			scanned++
			if want, err := unmarshalChanges(text); err != nil || !proto.Equal(got, want) {
				t.Fatalf("%s: got %v, want %v, %v", text, got, want, err)
			}
		}
	}
	if scanned < 2000 {
		t.Errorf("only %d turns were scanned", scanned)
	}
}

func BenchmarkStepTurn(b *testing.B) {
	text := []byte(stepTurn)
	b.Run("scanned", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, ok := scanUsualTurn(text); !ok {
				b.Fatal("the turn was not scanned")
			}
		}
	})
	b.Run("unmarshaled", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := unmarshalChanges(text); err != nil {
				b.Fatal(err)
			}
		}
	})
}
