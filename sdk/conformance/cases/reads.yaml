a read sees the committed state and stores no call:
  do:
    - {call: Counter.add, actor: $id, with: 2}
    - {result: 2}
    - {read: Counter.read, actor: $id, returns: 2, unstored: true}
    - {read: Counter.read, actor: new-$id, returns: 0}
    - {call: Counter.add_approved, actor: $id, with: 5}
    - {call: Counter.add, actor: $id, with: 1, as: writer}
    - {read: Counter.read, actor: $id, returns: 2}
    - {answer: approved}
    - {result: 8, of: writer}
    - {read: Counter.read, actor: $id, returns: 8}

a read sees stored maps:
  do:
    - {call: Board.record, actor: $id, with: {player: ada, score: 3}}
    - {call: Board.record, actor: $id, with: {player: joe, score: 5}}
    - {result: [joe, ada]}
    - {read: Board.top, actor: $id, returns: [joe, ada], unstored: true}

a bad read fails and changes nothing:
  do:
    - {call: Counter.add, actor: $id, with: 2}
    - {result: 2}
    - {read: Counter.add, actor: $id, with: 1, refused: INVALID}
    - {read: Counter.read, actor: $id, fields: {id: key}, refused: INVALID}
    - {read: Counter.read, actor: $id, fields: {delay: 1}, refused: INVALID}
    - {read: Counter.read, actor: $id, fields: {tags: [a=b]}, refused: INVALID}
    - {read: Counter.read, actor: $id, fields: {policy: {retries: 1}}, refused: INVALID}
    - {read: Counter.misread, actor: $id, with: 1, raises: read_only, unstored: true}
    - {read: Counter.misread, actor: $id, with: 0, raises: Declined, unstored: true}
    - {read: Counter.read, actor: $id, returns: 2}

tasks, methods and steps can read:
  do:
    - {call: Counter.add, actor: $id, with: 2}
    - {result: 2}
    - {call: read_counter, with: $id}
    - {result: 2}
    - {call: read_in_step, with: $id}
    - {result: 2}
    - {call: Counter.add_and_read, actor: other-$id, with: $id}
    - {result: 2}
    - {call: Counter.add_and_read, actor: $id, with: $id}
    - {result: 2}
    - {read: Counter.read, actor: $id, returns: 3}
