# One caller, whose calls fail at first and are tried again much later: while it
# waits, nothing else happens in the network.
functions:
  - {name: flaky, takes: [message], fails: 0.6}
processors:
  - {name: worker, concurrency: 1, retries: 9, retry_delay: 1s}
sockets:
  - {name: sample.flaky, processor: worker, function: flaky}
calls:
  - {socket: sample.flaky, share: 1}
pause: 100ms
