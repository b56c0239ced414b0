# A gate that joins what comes in the order in which it comes, whatever run it is
# of, and a socket whose calls run one after the other.
functions:
  - {name: left, takes: [message]}
  - {name: right, takes: [message], time: 60ms}
  - {name: join, takes: [one, two]}
  - {name: single, takes: [message], fails: 0.3}
processors:
  - {name: sources, concurrency: 2}
  - {name: joiner, concurrency: 1}
  - {name: single, concurrency: 2, retries: 5, retry_delay: 50ms}
sockets:
  - {name: sources.left, processor: sources, function: left}
  - {name: sources.right, processor: sources, function: right}
  - {name: joiner.join, processor: joiner, function: join}
  - {name: single.only, processor: single, function: single, ordered: true}
plugs:
  - {name: from-left, from: sources.left, to: joiner.join, argument: one, type: RESULT}
  - {name: from-right, from: sources.right, to: joiner.join, argument: two, type: RESULT}
calls:
  - {socket: sources.left, share: 2}
  - {socket: sources.right, share: 1}
  - {socket: single.only, share: 1, batch: 3}
pause: 100ms
