an event times out:
  do:
    - {call: approval}
    - {advance: 73h}
    - {result: timeout}

an event is refused:
  do:
    - {call: approval}
    - {advance: 71h}
    - {refuse: approved}
    - {result: refused}

a busy basket gets its answers in order:
  do:
    - {call: basket}
    - {advance: 0}
    - pause
    - {answer: never awaited}
    - {answer: add, with: 1}
    - {answer: add, with: 2}
    - {answer: add, with: 3}
    - {answer: close}
    - {answer: add, with: 4}
    - resume
    - {result: [1, 2, 3]}

a basket gets the answers of one turn in order:
  pairs: true
  do:
    - {call: basket}
    - {advance: 0}
    - {call: relay, with: {to: $other.fill, value: $main}, as: sender}
    - {result: [1, 2, 3]}

a basket's timeout keeps its place among the answers:
  do:
    - {call: basket}
    - {advance: 0}
    - pause
    - {answer: add, with: 1}
    - {answer: add, with: 2}
    - {advance: 25h}
    - {answer: add, with: 3}
    - resume
    - {result: [1, 2]}

a basket's cancellation overtakes no answer:
  do:
    - {call: basket}
    - {advance: 0}
    - pause
    - {answer: add, with: 1}
    - {answer: add, with: 2}
    - {answer: add, with: 3}
    - cancel
    - {result: [1, 2, 3]}

answers keep their order across rounds:
  do:
    - {call: rounds, with: []}
    - {advance: 0}
    - pause
    - {answer: right, with: 1}
    - {answer: right, with: 2}
    - {answer: left, with: 3}
    - {answer: right, with: 4}
    - {answer: left}
    - resume
    - {result: [1, 2, 3, 4]}

a wait that has lost a race:
  do:
    - {call: lost_race}
    - {advance: 2h}
    - pause
    - {answer: go, with: 1}
    - {answer: go, with: 2}
    - resume
    - {result: 1}

a loser and a newer wait that are awaited together keep their order:
  do:
    - {call: awaited_together}
    - {advance: 2h}
    - {answer: go, with: 1}
    - {answer: go, with: 2}
    - {result: [1, 2]}

an answer that does not fit is skipped:
  do:
    - {call: double_amount}
    - {answer: amount, with: [1]}
    - {ask: amount, with: many, as: wrong}
    - {error: {type: bad_value}, of: wrong}
    - {ask: amount, with: 4, as: right}
    - {result: 8, of: right}
    - {result: 8}

a skipped answer does not extend the timeout:
  do:
    - {call: double_amount}
    - {advance: 0}
    - pause
    - {answer: amount, with: many}
    - {advance: 25h}
    - {answer: amount, with: 4}
    - resume
    - {error: {type: {by_language: {python: TimeLimit, nodejs: TimeLimit, go: timeout}}}}
