# The topic LANGUAGE.news has four subscribers. hear takes eu.#, and writes to the log. Reader.read takes *.placed, and
# keeps the numbers in its state. hear_in_order takes keyed, and handles the messages of each `who` one at a time.
# hear_together takes together, in batches.

each matching subscriber gets one call:
  pairs: true
  do:
    - {call: announce, with: {topic: $other.news, route: eu.placed, news: {log: $log, who: $id, n: 1}}}
    - {result: published}
    - {call: announce, with: {topic: $other.news, route: us.placed, news: {log: $log, who: $id, n: 2}}}
    - {result: published}
    - {call: announce, with: {topic: $other.news, route: eu, news: {log: $log, who: $id, n: 3}}}
    - {result: published}
    - {advance: 0}
    - {lines: [heard 1, heard 3]}
    - {state: {numbers: [1, 2]}, of: Reader, actor: $id, in: $other}

a method publishes in order when it commits:
  do:
    - {call: Herald.announce, actor: $id, with: {route: us.placed, count: 20, news: {log: $log, who: $id, n: 1}}}
    - {result: null}
    - {advance: 0}
    - {state: {numbers: [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20]}, of: Reader, actor: $id}

a method that fails publishes nothing:
  do:
    - {call: Herald.announce, actor: $id, with: {route: eu.paid, fails: true, news: {log: $log, who: $id, n: 1}}}
    - {error: {type: Declined}}
    - {call: Herald.announce, actor: $id, with: {route: eu.paid, news: {log: $log, who: $id, n: 2}}}
    - {result: null}
    - {advance: 0}
    - {effects: [heard 2]}

a durable function publishes once, although it is replayed:
  do:
    - {call: announce_twice, with: {route: eu.paid, news: {log: $log, who: $id, n: 1}}}
    - {effects: [heard 1]}
    - {advance: 0}
    - kill
    - {answer: go}
    - {result: null}
    - {advance: 0}
    - {effects: [heard 1, heard 1]}

a task needs a key to publish once:
  do:
    - {call: announce, with: {route: eu.paid, key: $id, news: {log: $log, who: $id, n: 1}}}
    - {result: published}
    - {call: announce, with: {route: eu.paid, key: $id, news: {log: $log, who: $id, n: 1}}}
    - {result: published}
    - {advance: 0}
    - {effects: [heard 1]}

per names a field of the message:
  do:
    - {call: Herald.announce, actor: $id, with: {route: keyed, count: 3, news: {log: $log, who: $id, n: 1}}}
    - {result: null}
    - {advance: 0}
    - {effects: [in order 1, in order 2, in order 3]}
    - {call: hear_in_order, with: {log: $log, who: $id, n: 4}}
    - {result: null}

a subscriber can take batches:
  do:
    - {call: Herald.announce, actor: $id, with: {route: together, count: 3, news: {log: $log, who: $id, n: 1}}}
    - {result: null}
    - {advance: 1h}
    - {effects: ["together 1,2,3"]}

a message passes on run tags:
  do:
    - {call: announce, with: {route: eu.paid, news: {log: $log, who: $id, n: 1}}, run_tags: {tenant: acme}}
    - {result: published}
    - {advance: 0}
    - {call: Herald.announce, actor: $id, with: {route: eu.paid, news: {log: $log, who: $id, n: 2}}, run_tags: {tenant: bolt}}
    - {result: null}
    - {advance: 0}
    - {effects: [heard 1 for acme, heard 2 for bolt]}

a message that matches nobody is a dead letter, unless it is optional:
  do:
    - {call: announce, with: {route: us.paid, news: {log: $log, who: $id, n: 1}}, as: client}
    - {result: published, of: client}
    - {call: Herald.announce, actor: $id, with: {news: {log: $log, who: $id, n: 2}}, as: method}
    - {call: announce, with: {optional: true, news: {log: $log, who: $id, n: 3}}, as: optional_client}
    - {result: published, of: optional_client}
    - {call: Herald.announce, actor: $id, with: {optional: true, news: {log: $log, who: $id, n: 4}}, as: optional_method}
    - {result: null, of: optional_method}
    - {advance: 0}
    - {dead: [unpublished, unpublished]}

a message that does not fit its topic is refused:
  do:
    - {call: announce_nonsense}
    - {result: refused}

a message that does not fit a subscriber is only that one's dead letter:
  do:
    - {call: announce, with: {route: eu.placed, news: {log: $log, who: $id, n: 1, mood: [7]}}}
    - {result: published}
    - {advance: 0}
    - {dead: [bad_value]}
    - {effects: [heard 1]}

so is a message without the actor's ID:
  do:
    - {call: announce, with: {route: eu.placed, news: {log: $log, n: 1}}}
    - {result: published}
    - {advance: 0}
    - {dead: [dead_letter]}
    - {effects: [heard 1]}

a committed message whose topic is gone is a dead letter:
  do:
    - {call: Herald.announce, actor: $id, with: {topic: gone, news: {log: $log, who: $id, n: 1}}}
    - {result: null}
    - {advance: 0}
    - {dead: [unpublished]}

a deployment changes a subscription, which gets no history:
  do:
    - {call: announce, with: {route: late, optional: true, news: {log: $log, who: $id, n: 1}}}
    - {result: published}
    - {redeploy: other binding}
    - {call: announce, with: {route: late, news: {log: $log, who: $id, n: 2}}}
    - {result: published}
    - {redeploy: first}
    - {call: announce, with: {route: late, optional: true, news: {log: $log, who: $id, n: 3}}}
    - {result: published}
    - {advance: 0}
    - {effects: [heard 2]}

invalid subscriptions fail the deployment:
  once: true
  do:
    - {redeploy: topic with the name of a queue, refused: queue has that name}
    - {redeploy: subscriber without actor, refused: a method needs the option actor}
    - {redeploy: first}
