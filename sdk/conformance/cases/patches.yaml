a new call takes the new branch through crashes:
  do:
    - {redeploy: patched}
    - {call: screen, with: $log}
    - {advance: 0}
    - kill
    - {answer: paid}
    - {advance: 0}
    - kill
    - {answer: ship}
    - {result: [true, true]}
    - {effects: [screened, shipped]}
    - {redeploy: first}

one build serves calls from before and after a patch:
  do:
    - {call: screen, with: $log, as: past}
    - {answer: paid, of: past}
    - {call: screen, with: $log, as: before}
    - {advance: 0}
    - {redeploy: patched}
    - {upgrade: past}
    - {upgrade: before}
    - {answer: paid, of: before}
    - {effects: [screened]}
    - {advance: 0}
    - kill
    - {answer: ship, of: past}
    - {result: [false, false], of: past}
    - {answer: ship, of: before}
    - {result: [true, true], of: before}
    - {effects: [screened, shipped, shipped]}
    - {redeploy: first}

removing a patch stalls no call on its new branch:
  do:
    - {redeploy: patched}
    - {call: screen, with: $log}
    - {answer: paid}
    - {effects: [screened]}
    - {advance: 0}
    - {redeploy: removed}
    - {upgrade: main}
    - kill
    - {answer: ship}
    - {result: [true, true]}
    - {effects: [screened, shipped]}
    - {redeploy: first}

a step cannot use a patch:
  do:
    - {call: patch_in_step}
    - {by_language: {python: {error: {type: Refused}}, nodejs: {error: {type: Error}}, go: {stalled: null}}}
