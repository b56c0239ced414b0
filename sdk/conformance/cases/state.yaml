a failed method changes nothing:
  do:
    - {call: Counter.add, actor: $id, with: 2}
    - {call: Counter.add, actor: $id, with: -5}
    - {error: {type: Declined}}
    - {call: Counter.add, actor: $id, with: 1}
    - {result: 3}
    - {state: {total: 3}, of: Counter, actor: $id}

state and reminders survive a crash:
  do:
    - {call: Counter.add, actor: $id, with: 2}
    - {call: Counter.reset_later, actor: $id}
    - {advance: 23h}
    - kill
    - {call: Counter.read, actor: $id}
    - {result: 2}
    - {advance: 2h}
    - {state: {total: 0}, of: Counter, actor: $id}

a durable method delays writers but not readers:
  do:
    - {call: Counter.add_approved, actor: $id, with: 5}
    - {call: Counter.add, actor: $id, with: 1, as: writer}
    - {advance: 0}
    - {call: Counter.read, actor: $id, as: reader}
    - {result: 0, of: reader}
    - {answer: approved}
    - {result: 6, of: writer}

a cancelled durable method changes nothing:
  do:
    - {call: Counter.add_approved, actor: $id, with: 5}
    - {advance: 0}
    - cancel
    - {error: {type: cancelled}}
    - {call: Counter.add, actor: $id, with: 1}
    - {result: 1}
