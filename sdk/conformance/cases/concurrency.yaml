# The node has six CPUs, so these calls can only meet if they share processes.
tasks, steps and methods wait concurrently:
  concurrent: true
  do:
    - {call: meet, with: $log, as: task1}
    - {call: meet_in_step, with: $log, as: step1}
    - {call: Counter.meet, actor: "${id}-1", with: $log, as: method1}
    - {call: meet, with: $log, as: task2}
    - {call: meet_in_step, with: $log, as: step2}
    - {call: Counter.meet, actor: "${id}-2", with: $log, as: method2}
    - {call: meet, with: $log, as: task3}
    - {call: meet_in_step, with: $log, as: step3}
    - {call: Counter.meet, actor: "${id}-3", with: $log, as: method3}
    - {result: 9, of: task1}
    - {result: 9, of: task2}
    - {result: 9, of: task3}
    - {result: 9, of: step1}
    - {result: 9, of: step2}
    - {result: 9, of: step3}
    - {result: 9, of: method1}
    - {result: 9, of: method2}
    - {result: 9, of: method3}
