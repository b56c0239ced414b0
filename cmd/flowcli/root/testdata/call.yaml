id: 0193a1b2-c3d4-7001-8f00-000000000001
name: pyfi.processors.sample.do_this
socket: pyfi.processors.sample.do_this
state: finished
owner: postgres
received: 2021-09-13 19:30:19.844512Z
started: 2021-09-13 19:30:19.847282Z
finished: 2021-09-13 19:30:19.885440Z
lastupdated: 2021-09-13 19:30:19.885993Z
tracking: 0193a1b2-c3d4-7001-8f00-000000000001
parent: null
taskparent: null
flowparent: null
attempts: 1
result: 9223372036854775809
error: null
waiting: null
node: null
commit: null
priority: 0
tries: 0
crashes: 0
lost: 0
events:
  - name: received
    time: 2021-09-13 19:30:19.844512Z
    note: null
    attempt: 0
    node: null
  - name: prerun
    time: 2021-09-13 19:30:19.847282Z
    note: null
    attempt: 1
    node: node1
  - name: postrun
    time: 2021-09-13 19:30:19.885440Z
    note: ran 98µs
    attempt: 1
    node: node1
duplicate: false
