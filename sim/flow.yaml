# What bin/sim does when nobody says --flow: single calls, batches, calls that
# are cancelled, a workflow, and a diamond over two processors, one of whose sides fails
# sometimes, and now and then for good.
functions:
  - {name: do_something, takes: [message]}
  - {name: split, takes: [message]}
  - {name: left, takes: [value], fails: 0.3}
  - {name: right, takes: [value]}
  - {name: join, takes: [one, two]}
  - {name: complain, takes: [error]}
  - {name: slow, takes: [message], time: 300ms}
processors:
  - {name: worker, concurrency: 3, retries: 3, retry_delay: 100ms, time_limit: 2s}
  - {name: flow, concurrency: 2, retries: 2, retry_delay: 50ms, time_limit: 2s}
  - {name: far, concurrency: 1, retries: 1, retry_delay: 50ms, time_limit: 2s}
sockets:
  - {name: sample.do_something, processor: worker, function: do_something}
  - {name: sample.slow, processor: worker, function: slow}
  - {name: flow.split, processor: flow, function: split}
  - {name: flow.left, processor: flow, function: left}
  - {name: far.right, processor: far, function: right}
  - {name: far.join, processor: far, function: join, correlate: tracking}
  - {name: flow.complain, processor: flow, function: complain}
plugs:
  - {name: to-left, from: flow.split, to: flow.left, type: RESULT}
  - {name: to-right, from: flow.split, to: far.right, type: RESULT}
  - {name: from-left, from: flow.left, to: far.join, argument: one, type: RESULT}
  - {name: from-right, from: far.right, to: far.join, argument: two, type: RESULT}
  - {name: left-failed, from: flow.left, to: flow.complain, type: ERROR}
calls:
  - {socket: sample.do_something, share: 5}
  - {socket: sample.do_something, share: 1, batch: 5}
  - {socket: sample.slow, share: 2, cancel: true}
  - {socket: flow.split, share: 3}
  - {workflow: {pipeline: [{parallel: [sample.do_something, sample.slow]}, {map: sample.do_something, concurrency: 1}]}, share: 1}
pause: 400ms
changers: 2
