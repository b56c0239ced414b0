# Batches for idle slots on all nodes. The entry of a batch has leases that outlive their leader.
functions:
  - {name: work, takes: [message]}
processors:
  - {name: worker, concurrency: 6, retries: 3, retry_delay: 100ms}
sockets:
  - {name: worker.work, processor: worker, function: work}
calls:
  - {socket: worker.work, share: 1, batch: 6}
pause: 1500ms
