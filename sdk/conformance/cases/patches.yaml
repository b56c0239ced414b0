# One case covers the whole life of a patch, because each deployment builds the project.
one build serves calls from before and after a patch, and removing it stalls none:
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
    - {call: screen, with: $log}
    - {advance: 0}
    - kill
    - {answer: paid}
    - {effects: [screened, screened]}
    - {advance: 0}
    - kill
    - {answer: ship, of: past}
    - {result: [false, false], of: past}
    - {answer: ship, of: before}
    - {result: [true, true], of: before}
    - {redeploy: removed}
    - {upgrade: main}
    - kill
    - {answer: ship}
    - {result: [true, true]}
    - {effects: [screened, screened, shipped, shipped, shipped]}
    - {redeploy: first}

a step cannot use a patch:
  do:
    - {call: patch_in_step}
    - {by_language: {python: {error: {type: Refused}}, nodejs: {error: {type: RemoteError}}, go: {stalled: null}}}
