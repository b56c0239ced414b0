compensation follows a child with a timeout:
  do:
    - {call: order, with: {log: $log, hours: [1]}}
    - {advance: 0}
    - cancel
    - {advance: 2h}
    - {error: {type: cancelled}}
    - {effects: [reserved 1, released]}
    - {warned: false}

compensation follows the last of several children:
  do:
    - {call: order, with: {log: $log, hours: [3, 1]}}
    - {advance: 0}
    - cancel
    - {advance: 2h}
    - kill
    - {advance: 2h}
    - {error: {type: cancelled}}
    - {effects: [reserved 1, reserved 3, released]}

compensation follows a step that ignores its cancellation:
  never_returns: true
  do:
    - {call: stubborn, with: $log}
    - {effects: [holding]}
    - cancel
    - {result: alone}
    - {warned: true}

a retry follows a step that ignores its time limit:
  never_returns: true
  do:
    - {call: overdue, with: $log}
    - {result: alone}
    - {effects: [holding]}

a shielded event survives a timeout:
  do:
    - {call: remind_twice}
    - {advance: 90m}
    - {answer: approved, with: ada}
    - {result: ada}
    - {warned: false}

a shielded event does not keep a call open:
  do:
    - {call: remind_twice}
    - {advance: 3h}
    - {result: expired}

shielded code finishes after the function has returned:
  do:
    - {call: return_early, with: $log}
    - {advance: 1d}
    - {answer: approved, with: ada}
    - {result: returned}
    - {effects: [ada]}
