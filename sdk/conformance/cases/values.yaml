JSON crosses languages:
  pairs: true
  do:
    - call: relay
      with:
        to: $other.echo
        value: &json [null, true, 0, -7, 0.1, 9007199254740993, "", "é😀\u2028\0", [], {}, {"b": [{"a": null}], "10": 1, "__proto__": 2}]
    - {result: *json}

bytes and infinity cross languages:
  pairs: true
  do:
    - {call: relay, with: {to: $other.echo, value: &tagged [!!binary AP8=, .inf]}}
    - {result: *tagged}

a whole float:
  do:
    - {call: echo, with: 2.0}
    - {result: {by_language: {python: 2.0, nodejs: 2, go: 2.0}}}

a step's result has its declared type:
  do:
    - {call: due_year, with: true}
    - {result: 2001}

a step's result never changes its type silently:
  do:
    - {call: due_year, with: false}
    - {result: {by_language: {python: bad_result, nodejs: bad_result, go: 2001}}}

a generator has items and a result:
  do:
    - {call: count_up, with: 3}
    - {items: [0, 1, 2]}
    - {result: 3}
