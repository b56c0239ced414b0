a snooze uses no retry:
  do:
    - stop_clock
    - {call: nap, with: {log: $log, ms: 3600000, times: 2}}
    - {advance: 59m}
    - {effects: [snoozes 0 retries 0]}
    - {advance: 62m}
    - {result: 2}
    - {effects: [snoozes 0 retries 0, snoozes 1 retries 0, snoozes 2 retries 0]}

a step snoozes, even for no time:
  do:
    - {call: nap_in_step, with: {log: $log, ms: 0, times: 1}}
    - {result: 1}
    - {lasted: 100ms}

a snoozing method commits nothing, and keeps its actor:
  do:
    - stop_clock
    - {call: Counter.add_later, actor: $id, with: 5}
    - {call: Counter.add, actor: $id, with: 1, as: next}
    - {advance: 61m}
    - {result: 5}
    - {result: 6, of: next}

a class with the same name is an error:
  do:
    - {call: own_snooze}
    - {error: {type: Snooze}}

a snooze in durable code stalls:
  do:
    - {call: nap_in_turn}
    - {stalled: sleep}

an invalid delay fails the attempt:
  do:
    - {call: nap, with: {log: $log, ms: -1000, times: 1}}
    - {error: {}}
    - {call: nap, with: {log: $log, ms: 400000000000, times: 1}}
    - {error: {}}
    - {effects: [snoozes 0 retries 0, snoozes 0 retries 0]}
