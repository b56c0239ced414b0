# Calls, workflows, durable functions and reads continue while their code is replaced. A workflow
# usually outlasts a deployment.
functions:
  - {name: quick, takes: [message]}
  - {name: slow, takes: [message], time: 800ms, fails: 0.2}
processors:
  - {name: worker, concurrency: 3, retries: 3, retry_delay: 100ms}
sockets:
  - {name: worker.quick, processor: worker, function: quick}
  - {name: worker.slow, processor: worker, function: slow}
calls:
  - {socket: worker.quick, share: 1}
  - {workflow: {pipeline: [worker.slow, worker.slow, worker.slow, worker.quick]}, share: 3}
pause: 200ms
stateful: 1
readers: 1
deployments: true
