# A durable method holds the actor until the other calls are queued, so that they can start together.
methods that run ahead have the results of a serial run:
  do:
    - {update: Counter.add, with: --run-ahead}
    - {call: Counter.add_approved, actor: $id, with: 1}
    - {call: Counter.add, actor: $id, with: 2, as: first}
    - {call: Counter.add, actor: $id, with: -9, as: failing}
    - {call: Counter.add, actor: $id, with: 0, as: unchanged}
    - {call: Counter.add, actor: $id, with: 4, as: second}
    - {call: Counter.add_approved, actor: $id, with: 8, as: alone}
    - {call: Counter.add, actor: $id, with: 16, as: third}
    - {call: Counter.add, actor: $id, with: 32, as: last}
    - {answer: approved}
    - {result: 3, of: first}
    - {error: {type: Declined}, of: failing}
    - {result: 3, of: unchanged}
    - {result: 7, of: second}
    - {call: Counter.read, actor: $id, as: reader}
    - {result: 7, of: reader}
    - kill
    - {answer: approved, of: alone}
    - {result: 31, of: third}
    - {result: 63, of: last}
    - {state: {total: 63}, of: Counter, actor: $id}
    - {update: Counter.add, with: --run-ahead=false}
