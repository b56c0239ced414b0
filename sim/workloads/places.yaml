# Processors get shards, while their tasks, steps and methods share a limit that home counts.
functions:
  - {name: do_something, takes: [message]}
processors:
  - {name: worker, concurrency: 1, retries: 3, retry_delay: 100ms, time_limit: 2s}
sockets:
  - {name: sample.do_something, processor: worker, function: do_something}
calls:
  - {socket: sample.do_something, share: 1}
pause: 4s
stateful: 2
limits: true
