a parent waits for its stalled child:
  do:
    - {call: saga, with: {log: $log, via: child}}
    - {stall: child}
    - {retry: child}
    - {stall: child}
    - {write: repaired}
    - {retry: child}
    - {result: paid}
    - {effects: [reserved, charging, charging, charging, charging, repaired, charging]}

steps stall by the setting of their function:
  do:
    - {call: saga, with: {log: $log, via: step}}
    - {stall: step}
    - {resolve: step, with: paid by hand}
    - {result: paid by hand}
    - {effects: [reserved, charging]}

a parent compensates when its child is resolved as failed:
  do:
    - {call: saga, with: {log: $log, via: option}}
    - {stall: child}
    - {resolve: child}
    - {result: compensated}
    - {effects: [reserved, released]}

an error that is never retried does not stall:
  do:
    - {write: declined}
    - {call: charge, with: $log}
    - {error: {type: Declined}}

a stalled method keeps its actor, and takes no result:
  do:
    - {call: Counter.charge, actor: $id, with: $log}
    - {call: Counter.add, actor: $id, with: 1, as: next}
    - {stall: main}
    - {resolve: main, with: 0, refused: INVALID}
    - {resolve: next, refused: CONFLICT}
    - {write: repaired}
    - {retry: main}
    - {result: 10}
    - {result: 11, of: next}

a durable call that has started cannot be resolved:
  do:
    - {call: nap_in_turn}
    - {stall: main}
    - {resolve: main, refused: INVALID}
    - stalled

new code gets another attempt:
  once: true
  do:
    - {call: charge, with: $log, as: task}
    - {stall: task, of: task}
    - {call: saga, with: {log: $log, via: child}}
    - {stall: child}
    - {redeploy: fixed}
    - {result: paid, of: task}
    - {upgrade: main}
    - {result: paid}
    - {effects: [charging, charging, reserved, charging, charging, charging, charging]}
    - {redeploy: first}
