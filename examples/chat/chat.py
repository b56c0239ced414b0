"""Chat rooms, and a leaderboard of the people who write the most."""

from dataclasses import dataclass

from elasticcode import Actor, StoredMap, Visit, actor, on_disconnect, readonly, this_call


@dataclass
class Message:
    number: int
    author: str
    text: str
    to: str = ""  # the receiver of a whisper


@dataclass
class View:
    messages: list[Message]
    seen: int  # the last message before the user's previous visit ended
    here: list[Visit]


@actor(expire="90d")
class Room:
    count: int = 0
    messages: StoredMap[int, Message]
    seen: StoredMap[str, int]

    def say(self, text: str) -> int:
        """Stores a message, and scores a point for its author. "@bob psst" is only for bob."""
        if not text.strip() or len(text) > 2000:
            raise ValueError("a message has 1 to 2000 characters")
        author = this_call().subject or "(system)"  # only calls with a scoped token have a subject
        to = text.split()[0][1:] if text.startswith("@") else ""
        self.count += 1
        self.messages[self.count] = Message(self.count, author, text, to)
        Actor(Board, "everyone").add.submit(author)
        return self.count

    @readonly
    def view(self) -> View:
        """Returns what one user sees of the last 50 messages."""
        call = this_call()
        latest = [each for _, each in self.messages.range(reverse=True, limit=50)][::-1]
        shown = [each for each in latest if not each.to or call.subject in (each.author, each.to)]
        return View(shown, self.seen.get(call.subject, 0), call.visits())

    @on_disconnect
    def left(self, subject: str) -> None:
        self.seen[subject] = self.count


@actor
class Board:
    scores: StoredMap[str, int]
    ranking: StoredMap[tuple[int, str], None]  # an index of the authors by their scores

    def add(self, author: str) -> None:
        score = self.scores.get(author, 0)
        if score:
            del self.ranking[score, author]
        self.scores[author] = score + 1
        self.ranking[score + 1, author] = None
        if (score + 1, author) in (top := self.top()):
            this_call().notify(top)

    @readonly
    def top(self) -> list[tuple[int, str]]:
        return [key for key, _ in self.ranking.range(reverse=True, limit=10)]
