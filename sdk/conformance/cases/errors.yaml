a base class prevents retries:
  do:
    - {call: decline, with: $log}
    - {error: {type: Declined, is: PaymentError, code: no_funds, cause: PaymentError}}
    - {effects: [tried]}

other errors are retried after their delay:
  do:
    - {call: flaky, with: $log}
    - {advance: 0}
    - {effects: [try 0]}
    - {advance: 1d}
    - {error: {type: {by_language: {python: Exception, nodejs: Error, go: Error}}}}
    - {effects: [try 0, try 1, try 2]}

a parent reads its child's error:
  pairs: true
  do:
    - {call: inspect_error, with: {to: $other.decline, value: $log}}
    - {result: {type: Declined, code: no_funds, cause: PaymentError}}

an uncaught error passes through a parent:
  pairs: true
  do:
    - {call: relay, with: {to: $other.decline, value: $log}}
    - {error: {code: no_funds, cause: PaymentError}}

an uncaught error keeps a class that the parent knows:
  do:
    - {call: relay, with: {to: $other.decline, value: $log}}
    - {error: {type: Declined, is: PaymentError}}

an uncaught error of the root class passes through a parent:
  do:
    - {call: relay, with: {to: $other.fail, value: null}}
    - {error: {type: {by_language: {python: RemoteError, nodejs: RemoteError, go: Error}}}}
