package model

import "testing"

func TestSealedCredentialsStayInTheAddress(t *testing.T) {
	sealed := []byte("a sealed text that is longer than a password")
	for _, row := range []struct{ address, rest, credentials string }{
		{"https://joe:token@git.example/r", "https://git.example/r", "joe:token"},
		{"https://token@git.example/r?x=@", "https://git.example/r?x=@", "token"},
		{"https://sealed:word@git.example/r", "https://git.example/r", "sealed:word"},
		{"ssh://git@git.example/r", "ssh://git@git.example/r", ""}, {"git@git.example:r", "git@git.example:r", ""}, {"file:///r", "file:///r", ""}, {"", "", ""},
	} {
		rest, credentials := Credentials(row.address)
		if rest != row.rest || credentials != row.credentials {
			t.Errorf("%s: %q %q", row.address, rest, credentials)
		}
		if credentials == "" {
			continue
		}
		kept := WithSealed(rest, sealed)
		if again, some := Credentials(kept); again != kept || some != "" {
			t.Errorf("%s is sealed twice", kept)
		}
		if plain, got, ok := SealedCredentials(kept); !ok || string(got) != string(sealed) || WithCredentials(plain, credentials) != row.address {
			t.Errorf("%s: %s %q %t", kept, plain, got, ok)
		}
	}
	if a, b := AddressPurpose("https://Git.example/a"), AddressPurpose("https://git.example:443/a"); a != "repositories of https://git.example" || a == b {
		t.Error(a, b)
	}
}
