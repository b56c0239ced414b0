# The cases that testing.local refuses, each with the first missing feature that it needs. It passes all others.

always:
  "batches: invalid batch settings fail the deployment": a node for deployments
  "cancellation: compensation follows a step that ignores its cancellation": a node for functions that block
  "cancellation: a retry follows a step that ignores its time limit": a node for functions that block
  "concurrency: tasks, steps and methods wait concurrently": a node for functions that block
  "costs: a replay does not compare costs": a node for deployments
  "costs: a negative or too large cost is refused": the API method Tasks/Submit
  "costs: invalid costs fail the deployment": a node for deployments
  "limits: tasks, methods and steps share a limit, and tenants take turns": a node for functions that block
  "limits: invalid limits fail the deployment": a node for deployments
  "matches: a rerun receives an answer that arrived after the failure": reruns
  "matches: check and upgrade report a changed match": a node for flowcli
  "patches: one build serves calls from before and after a patch, and removing it stalls none": a node for deployments
  "recovery: a suspended call keeps its code": a node for deployments
  "recovery: a rerun adopts the ID that its journal needs": reruns
  "recovery: a rerun keeps its own ID if its journal allows that": reruns
  "run_ahead: methods that run ahead have the results of a serial run": a node for flowcli
  "stalls: steps stall by the setting of their function": repairing stalled calls
  "stalls: a parent compensates when its child is resolved as failed": repairing stalled calls
  "stalls: a stalled method keeps its actor, and takes no result": repairing stalled calls
  "stalls: a durable call that has started cannot be resolved": repairing stalled calls
  "tags: a cached function sees only its run tags": the setting cache
  "tags: the API refuses invalid tags": the API method Tasks/Submit
  "topics: a deployment changes a subscription, which gets no history": a node for deployments
  "topics: invalid subscriptions fail the deployment": a node for deployments

in ordinary tests:
  "batches: one poisoned member fails alone, given retries": the setting retries
  "deadlines: a deadline ends a stalled call": the setting retries
  "deadlines: children and steps have their own deadlines": the setting retries
  "deadlines: the cause of a durable call's deadline is its step's error": the setting retries
  "errors: other errors are retried after their delay": the setting retries
  "stalls: a parent waits for its stalled child": the setting retries
  "stalls: new code gets another attempt": the setting retries
  "topics: per names a field of the message": the setting key_concurrency

in crash tests:
  "stalls: a parent waits for its stalled child": repairing stalled calls
  "stalls: new code gets another attempt": a node for deployments
