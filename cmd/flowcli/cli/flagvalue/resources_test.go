package flagvalue

import "testing"

func TestResourceFlagIsRepeatable(t *testing.T) {
	var v Resources
	for _, step := range [][2]string{{"seat=2", "seat=2"}, {"gpu=0.5,tpu=1", "gpu=0.5,seat=2,tpu=1"}, {"", ""}} {
		if err := v.Set(step[0]); err != nil || v.String() != step[1] {
			t.Errorf("after --resource %q, the value is %q (error %v)", step[0], v.String(), err)
		}
	}
}
