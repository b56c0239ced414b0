maps keep their order after a crash, and a method reads its own writes:
  do:
    - {call: Board.record, actor: $id, with: {player: ada, score: 9}}
    - {call: Board.record, actor: $id, with: {player: bob, score: 10}}
    - {call: Board.record, actor: $id, with: {player: eve, score: 9}}
    - {result: [bob, eve]}
    - kill
    - {call: Board.record, actor: $id, with: {player: bob, score: 1}}
    - {result: [eve, ada]}
    - {call: Board.top, actor: $id}
    - {result: [eve, ada]}
    - {entries: [[[1, bob], true], [[9, ada], true], [[9, eve], true]], map: ranking, of: Board, actor: $id}

a failed method neither writes nor notifies:
  do:
    - {call: Board.record, actor: $id, with: {player: ada, score: 1}}
    - {call: Board.record, actor: $id, with: {player: bob, score: -1}}
    - {error: {type: Declined}}
    - {call: Board.record, actor: $id, with: {player: eve, score: 2}}
    - {result: [eve, ada]}
    - {entries: [[ada, 1], [eve, 2]], map: scores, of: Board, actor: $id}
    - {notifications: [ada, eve], of: Board, actor: $id}

deleting the state removes maps and notifications:
  do:
    - {call: Board.record, actor: $id, with: {player: ada, score: 1}}
    - {call: Board.clear, actor: $id}
    - {call: Board.record, actor: $id, with: {player: bob, score: 2}}
    - {result: [bob]}
    - {notifications: [bob], of: Board, actor: $id}
