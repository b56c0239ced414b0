a full batch starts, and each caller gets its own result:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: tally, with: {tenant: $id, n: 1}, as: a}
    - {call: tally, with: {tenant: $id-other, n: 2}, as: other}
    - {call: tally, with: {tenant: $id, n: 3}, as: b}
    - {call: tally, with: {tenant: $id, n: 4}, as: c}
    - {call: tally, with: {tenant: $id, n: 5}, as: d}
    - {result: "1 in 1,3,4,5", of: a}
    - {result: "5 in 1,3,4,5", of: d}
    - {advance: 59m}
    - {call: tally, with: {tenant: $id-other, n: 6}}
    - {advance: 1m}
    - {result: "2 in 2,6", of: other}
    - {result: "6 in 2,6"}

a returned error fails only its member:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: tally, with: {tenant: $id, n: 1, does: decline}, as: declined}
    - {call: tally, with: {tenant: $id, n: 2}}
    - {advance: 1h}
    - {error: {type: Declined, is: PaymentError}, of: declined}
    - {result: "2 in 1,2"}

if the function raises, members get only the error's type:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: tally, with: {tenant: $id, n: 1}}
    - {call: tally, with: {tenant: $id, n: 2, does: raise}, as: poison}
    - {advance: 1h}
    - {error: {type: Declined, code: null, omits: declined}}
    - {error: {type: Declined, code: null, omits: declined}, of: poison}

one poisoned member fails alone, given retries:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: retried_tally, with: {tenant: $id, n: 1}, as: a}
    - {call: retried_tally, with: {tenant: $id, n: 2}, as: b}
    - {call: retried_tally, with: {tenant: $id, n: 3}, as: c}
    - {call: retried_tally, with: {tenant: $id, n: 4, does: raise}, as: poison}
    - {advance: 10m}
    - {result: "1 in 1,2", of: a}
    - {result: "2 in 1,2", of: b}
    - {result: "3 in 3", of: c}
    - {error: {type: Declined}, of: poison}
    - {dead: [Declined]}

a cancelled call leaves its batch:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: tally, with: {tenant: $id, n: 1}}
    - {call: tally, with: {tenant: $id, n: 2}, as: kept}
    - cancel
    - {advance: 1h}
    - {result: "2 in 2", of: kept}

a value that does not fit fails alone:
  unsharded: COUNTS_PER_SHARD # without per, each shard fills its own batches
  do:
    - stop_clock
    - {call: count_batch, with: 1, as: first}
    - {call: count_batch, with: many, as: misfit}
    - {call: count_batch, with: 3}
    - {error: {type: bad_value}, of: misfit}
    - {result: 12, of: first}
    - {result: 32}

a returned snooze delays only its member:
  unsharded: COUNTS_PER_SHARD # without per, each shard fills its own batches
  do:
    - stop_clock
    - {call: count_batch, with: 0, as: snoozed}
    - {call: count_batch, with: 1}
    - {call: count_batch, with: 2}
    - {result: 23}
    - {advance: 1m}
    - {advance: 1h}
    - {result: 1, of: snoozed}

a list of the wrong length is a bad result for every member:
  unraised: COUNTS_PER_SHARD # a moving key's partly filled batch starts early
  do:
    - stop_clock
    - {call: tally, with: {tenant: $id, n: 1}}
    - {call: tally, with: {tenant: $id, n: 2, does: omit}, as: omitted}
    - {advance: 1h}
    - {error: {type: bad_result}}
    - {error: {type: bad_result}, of: omitted}

a function that returns nothing completes every member:
  do:
    - {call: gather, with: $log}
    - {call: gather, with: $log, as: second}
    - {result: null}
    - {result: null, of: second}
    - {effects: [collected, collected]}

invalid batch settings fail the deployment:
  once: true
  do:
    - {redeploy: batch too large, refused: from 1 to 1000}
    - {redeploy: batch with debounce, refused: batch cannot be combined with debounce}
    - {redeploy: batch with cache, refused: batch cannot be combined with cache}
    - {redeploy: first}
