# One caller, which nearly always waits for a retry. Nothing else is written meanwhile, because any
# log entry would make a new leader check its timers.
functions:
  - {name: failing, takes: [message], fails: 1}
processors:
  - {name: worker, concurrency: 1, retries: 1, retry_delay: 3s}
sockets:
  - {name: worker.failing, processor: worker, function: failing}
calls:
  - {socket: worker.failing, share: 1}
pause: 10ms
