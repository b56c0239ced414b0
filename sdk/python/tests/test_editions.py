"""A client asks for a socket's edition only if a value needs it."""

import sys
import unittest
from datetime import date
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from elasticcode import NotFound, Refused, Socket, Unreachable, pipeline, switch  # noqa: E402
from elasticcode._transport import _client, _editions  # noqa: E402


def names(day: date) -> list[str]: ...
def due() -> date: ...


class Editions(unittest.TestCase):
    def setUp(self):
        self.network = _client.Network("127.0.0.1:1", anonymous=True)
        self.addCleanup(_client.use, _client.use(self.network))
        self.ask = self.network.ask = mock.Mock(return_value={"edition": 2})

    def data(self, socket, *args):
        return Socket(socket)._request(args, {})[1]

    def expire(self):
        known = _editions._cache[self.network]
        known.update({name: answer._replace(expiry=0.0) for name, answer in known.items()})

    def test_values_on_which_the_editions_agree_need_no_request(self):
        self.assertEqual(self.data(names, date(2026, 3, 1)), '["2026-03-01"]')
        self.assertEqual(Socket(names)._declared.decode('["a"]', None), ["a"])
        self.ask.assert_not_called()

    def test_an_answer_is_cached_until_it_expires(self):
        self.assertEqual([self.data("a", {2, 1}), self.data("a", {3})], ["[[1,2]]", "[[3]]"])
        self.ask.assert_called_once()
        self.expire()
        self.ask.return_value = {"edition": 1}
        with self.assertRaisesRegex(Refused, "set is not JSON serializable"):
            self.data("a", {1})

    def test_an_expired_answer_is_used_while_the_network_is_unreachable(self):
        self.data("a", {1})
        self.expire()
        self.ask.side_effect = Unreachable("down")
        self.assertEqual(self.data("a", {1}), "[[1]]")
        with self.assertRaises(Unreachable):
            self.data("b", {1})

    def test_the_rules_of_edition_3_wait_for_an_unreachable_network_only_once(self):
        self.ask.side_effect = [Unreachable("down"), Unreachable("down"), {"edition": 2, "projectEdition": 3}]
        with self.assertLogs("elasticcode"):
            self.assertEqual([_editions.is_third("a", 5) for _ in range(4)], [False, False, True, True])
        self.assertEqual([call.kwargs["patience"] for call in self.ask.call_args_list], [5, 0, 0])

    def test_an_older_node_has_edition_1(self):
        self.ask.side_effect = _client.Unsupported()
        self.assertEqual(Socket(due)._declared.decode('"2026-03-01"', None), "2026-03-01")

    def test_an_unknown_socket_is_not_cached(self):
        self.ask.side_effect = [NotFound("not yet"), {"edition": 2}]
        self.assertEqual([_editions.of("a"), _editions.of("a")], [1, 2])

    def test_a_workflow_has_edition_2_if_one_socket_does(self):
        self.ask.side_effect = lambda _, request, **__: {"edition": 2 if request["socket"] == "new" else 1}
        tree = pipeline([Socket("old").map(), switch([("true", Socket("new"))])])
        self.assertEqual(tree._request([{1}], None)[1], "[1]")
