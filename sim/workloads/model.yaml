# Many who change and read the same few names of the model, and hardly a call.
functions:
  - {name: one, takes: [message]}
processors:
  - {name: worker, concurrency: 1}
sockets:
  - {name: worker.one, processor: worker, function: one}
calls:
  - {socket: worker.one, share: 1}
pause: 2s
changers: 8
