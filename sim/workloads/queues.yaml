# What is published goes to three sockets in two partitions, one of which has a
# rate limit; a schedule ticks; calls of one queue may expire before they start.
functions:
  - {name: one, takes: [message]}
  - {name: two, takes: [message]}
  - {name: three, takes: [message]}
  - {name: tick, takes: [message]}
  - {name: late, takes: [message], time: 400ms}
processors:
  - {name: near, concurrency: 2}
  - {name: far, concurrency: 1}
  - {name: busy, concurrency: 1}
queues:
  - {name: news}
  - {name: short, ttl: 150ms}
sockets:
  - {name: near.one, processor: near, function: one, queue: news}
  - {name: near.two, processor: near, function: two, queue: news}
  - {name: far.three, processor: far, function: three, queue: news, ratelimit: 5/s}
  - {name: far.tick, processor: far, function: tick, every: 1s}
  - {name: busy.late, processor: busy, function: late, queue: short}
calls:
  - {publish: news, share: 3}
  - {socket: busy.late, share: 2}
pause: 300ms
