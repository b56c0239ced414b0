package main

import "github.com/elasticcode/flow/sdk/go/flow"

func approves(d *flow.Durable, release string) (answer any, err error) {
	question := flow.Question(map[string]bool{"repriced": release == "repriced"})
	if release == "strict" {
		answer, err = flow.Event[int]("approved").Next(d, question).Wait(d)
	} else {
		answer, err = flow.Event[any]("approved").Next(d, question).Wait(d)
	}
	if err == nil {
		_, err = flow.Event[any]("paid").Next(d).Wait(d)
	}
	return answer, err
}
