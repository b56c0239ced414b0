# Methods and clients publish to a function, an actor class and a batch. Meanwhile deployments add
# subscribers, members of batches are cancelled, and the subscribing actors move.
topics: true
