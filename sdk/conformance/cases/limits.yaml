tasks, methods and steps share a limit, and tenants take turns:
  do:
    - {call: hold, with: {log: $log, name: first}, run_tags: {tenant: a}, as: first}
    - {effects: [first]}
    - {call: hold, with: {log: $log, name: task}, run_tags: {tenant: b}, as: task}
    - {cause: shared_limit, of: task}
    - {call: Holder.hold, actor: $id, with: {log: $log, name: method}, run_tags: {tenant: b}, as: method}
    - {cause: shared_limit, of: method}
    - {call: hold_in_step, with: {log: $log, name: step}, run_tags: {tenant: c}}
    - {waiting: 3, for: single}
    - {write: open}
    - {result: method, of: method}
    - {result: step}
    - {effects: [first, open, task, step, method]}

a snooze pauses its limit:
  do:
    - stop_clock
    - {write: open}
    - {call: limited_nap, with: {log: $log, ms: 3600000, times: 1, pause: limit}, run_tags: {tenant: a}}
    - {advance: 0}
    - {call: hold, with: {log: $log, name: other}, run_tags: {tenant: b}, as: second}
    - {advance: 59m}
    - {cause: shared_limit, of: second}
    - {advance: 2m}
    - {result: other, of: second}
    - {result: 1}

a snooze pauses only its key:
  do:
    - stop_clock
    - {write: open}
    - {call: limited_nap, with: {log: $log, ms: 3600000, times: 1, pause: key}, run_tags: {tenant: a}}
    - {advance: 0}
    - {call: hold, with: {log: $log, name: same}, run_tags: {tenant: a}, as: same}
    - {call: hold, with: {log: $log, name: other}, run_tags: {tenant: b}, as: second}
    - {result: other, of: second}
    - {cause: shared_limit, of: same}
    - {advance: 61m}
    - {result: same, of: same}
    - {result: 1}

a rate spaces the steps of a function:
  do:
    - stop_clock
    - {call: paced, with: $log, run_tags: {tenant: $id}}
    - {advance: 50m}
    - {effects: [one]}
    - {advance: 20m}
    - {effects: [one, two]}

waiting for a call with the same limit is a deadlock:
  do:
    - {call: nested, with: 1}
    - {result: deadlock}

a pause without a limit is ignored:
  do:
    - {call: nap, with: {log: $log, ms: 0, times: 1, pause: limit}}
    - {result: 1}
    - {noted: pause was ignored}

a step with an undeclared limit stalls its function:
  do:
    - {call: undeclared_step, with: $log}
    - {stalled: is not declared}
    - {effects: []}

invalid limits fail the deployment:
  once: true
  do:
    - {redeploy: undeclared limit, refused: is not declared}
    - {redeploy: conflicting limits, refused: conflicting declarations}
    - {redeploy: too many limits, refused: too many shared limits}
    - {redeploy: limit with run_ahead, refused: run_ahead}
    - {call: nested, with: 1}
    - {result: deadlock}
    - {redeploy: first}
