"""Webhooks and the failure hook, on a real node that requires authentication."""

import base64
import hmac
import http.client
import json
import shutil
import time
import unittest

from deployment import Deployment

from elasticcode import Request, Response, Result, task, webhook

HOOKS = """
from elasticcode import Response, task, webhook

@webhook(verify="stripe", secret=["stripe", "stripe-next"], retries=2)
def paid(request):
    return request.json()["id"]

@webhook(verify="stripe", secret="stripe")
def untouched(request):
    pass

@webhook(verify="slack", secret="stripe", wait=True)
async def command(request):
    return request.form()["text"]

@webhook(verify="slack", secret="stripe")
def clicked(request):
    return request.form().get("payload")

@webhook(verify="none", wait=True, methods=["get", "POST"])
def echo(request):
    if request.query.get("fail"):
        raise ValueError("private text")
    seen = f"{request.method} {request.path} {request.headers['X-Mine']} {'authorization' in request.headers} {'cookie' in request.headers}"
    return Response(request.body, 201, {"X-Seen": seen, "Set-Cookie": "a=b", "Content-Security-Policy": "default-src *"})

@task(retries=1)
@webhook(wait=True)
def internal(request):
    return {"size": len(request.body)}

@task
def plain(x):
    return x
"""

NODE_HOOKS = """
/** @webhook verify=stripe secret=stripe wait=true retries=1 */
export async function paid({ json, query, headers, body }) {
  return new Response(`${json().id} ${query.get("a")} ${headers.get("X-Mine")} ${body.length}`, { status: 201, headers: { "X-From": "node" } });
}
"""

OPS = """
from elasticcode import task

@task
def work(fails):
    if fails:
        raise ValueError("broken")

@task
def alert(record):
    page.enqueue(record["id"])
    raise RuntimeError("the hook fails too")

@task
def page(id):
    raise RuntimeError("so does its child")
"""

STRANGER = {"X-Forwarded-For": "192.0.2.1"}  # without it, the node trusts this process as its own user


def sign(text, key="first"):
    return hmac.digest(key.encode(), text, "sha256").hex()


def stripe(body, key="first", age=0):
    at = int(time.time()) - age
    return {"Stripe-Signature": f"t={at},v1={sign(b'%d.%s' % (at, body), key)}"}


def slack(body, content_type="application/x-www-form-urlencoded"):
    at = int(time.time())
    return {"Content-Type": content_type, "X-Slack-Request-Timestamp": at, "X-Slack-Signature": "v0=" + sign(b"v0:%d:%s" % (at, body))}


class Local(unittest.TestCase):
    def test_a_repeated_field_keeps_all_its_values(self):
        request = Request("size=s&name=&size=m", query="size=s&name=&size=m")
        for fields in (request.form(), request.query):
            self.assertEqual((fields.getlist("size"), fields.getlist("name"), fields.getlist("other")), (["s", "m"], [""], []))
            self.assertEqual(json.dumps(fields), '{"size": "m", "name": ""}')

    def test_a_test_passes_a_request_and_gets_the_response(self):
        @task(retries=1)
        @webhook(verify="github", secret="a", timelimit=5)
        def hook(request):
            return Response({"n": request.json()["n"], "q": request.query["q"]}, 201)

        response = hook(Request('{"n": 1}', query="q=a+b"))
        self.assertEqual((response.status, json.loads(response.body), response.headers["Content-Type"]), (201, {"n": 1, "q": "a b"}, "application/json"))
        self.assertEqual(hook.__task__, {"retries": 1, "timelimit": 5})

    def test_mistakes_are_named(self):
        self.assertRaisesRegex(TypeError, "@webhook has no setting verfy.*verify", webhook, verfy="github")
        self.assertRaisesRegex(TypeError, "by name", webhook, "github")
        self.assertRaisesRegex(ValueError, "200 to 599", Response, "", 99)


class Webhooks(Deployment):
    deployed = False

    def setUp(self):
        super().setUp()
        self.commit({"hooks.py": HOOKS})
        if not Webhooks.deployed:
            self.node_request("/flow.v1.Objects/Create", {"object": {"kind": "KIND_SECRET", "name": "stripe", "secret": {"value": "first"}}})
            self.flowcli("spawn", "-g", ".", "-m", "hooks", "-w", "1")
            Webhooks.deployed = True

    def send(self, path, body=b"", headers=None, method="POST", sender=STRANGER):
        connection = http.client.HTTPConnection(self.node.address.removeprefix("http://"), timeout=120)
        self.addCleanup(connection.close)
        connection.request(method, path, body, {**sender, **(headers or {})})
        response = connection.getresponse()
        return response.status, response.read(), response.headers

    def node_request(self, path, request):
        status, body, _ = self.send(path, json.dumps(request), {"Content-Type": "application/json"}, sender={})
        self.assertEqual(status, 200, body)
        return json.loads(body)

    def calls(self, socket):
        return self.node_request("/flow.v1.Tasks/ListCalls", {"socket": socket}).get("calls", [])

    def test_a_webhook_that_is_delivered_twice_runs_once(self):
        before, body = len(self.calls("hooks.paid")), b'{"id": "evt_1"}'
        first = self.send("/_hooks/hooks.paid", body, stripe(body, age=60))
        self.assertEqual(Result(first[2]["Flow-Call"]).get(), "evt_1")
        second = self.send("/_hooks/hooks.paid", body, {**stripe(body), "X-Attempt": "2"})
        for (status, text, _), duplicate in (first, False), (second, True):
            self.assertEqual((status, json.loads(text)), (202, {"call": first[2]["Flow-Call"], "duplicate": duplicate}))
        calls = self.calls("hooks.paid")
        begun = calls[0]["attempts"] - len(self.history(Result(calls[0]["id"]), "release"))  # a busy node can return a lease unused
        self.assertEqual((len(calls), begun, calls[0]["owner"]), (before + 1, 1, "stripe webhook"))

    def test_rejected_requests_store_nothing(self):
        body, large, path = b'{"id": "evt_2"}', b" " * (25 * 2**20 + 1), "/_hooks/hooks.untouched"
        for status, code, response in [
            (401, "signature", self.send(path, body, stripe(body, "wrong"))),
            (401, "signature", self.send(path, body + b" ", stripe(body))),
            (401, "signature", self.send(path, body, sender={})),  # even from an admin
            (401, "timestamp", self.send(path, body, stripe(body, age=3600))),
            (413, "size", self.send(path, large, stripe(large))),
            (413, "size", self.send(path, iter([large]), stripe(large))),  # chunked
            (405, "method", self.send(path, body, stripe(body), "GET")),
            (404, "not_found", self.send("/_hooks/hooks.plain", body)),
            (404, "not_found", self.send("/_hooks/nothing", body)),
        ]:
            self.assertEqual((response[0], json.loads(response[1])["code"]), (status, code))
        self.assertEqual(self.calls("hooks.untouched"), [])
        metrics = self.send("/metrics", method="GET", sender={})[1].decode()
        for reason, count in ("signature", 3), ("timestamp", 1), ("size", 2):
            self.assertIn(f'flow_webhook_rejected_total{{reason="{reason}",socket="hooks.untouched"}} {count}\n', metrics)

    def test_either_secret_is_valid_during_a_rotation(self):
        body = b'{"id": "evt_3"}'
        self.assertEqual(self.send("/_hooks/hooks.paid", body, stripe(body, "second"))[0], 401)
        self.node_request("/flow.v1.Objects/Create", {"object": {"kind": "KIND_SECRET", "name": "stripe-next", "secret": {"value": "second"}}})
        self.assertEqual([self.send("/_hooks/hooks.paid", body, stripe(body, key))[0] for key in ("first", "second")], [202, 202])

    def test_slack_gets_its_challenge_and_the_result(self):
        challenge, command = b'{"type": "url_verification", "challenge": "abc"}', b"text=caf%C3%A9+au+lait"
        self.assertEqual(self.send("/_hooks/hooks.command", challenge, slack(challenge, "application/json"))[:2], (200, b'{"challenge":"abc"}\n'))
        self.assertEqual(self.send("/_hooks/hooks.command", command, slack(command))[:2], (200, "café au lait".encode()))

    def test_a_slack_button_gets_an_empty_response_and_an_event_gets_its_call(self):
        click, event = b"payload=%7B%22type%22%3A%22block_actions%22%7D", b'{"event_id": "Ev1", "text": "a&ssl_check=1&b"}'
        status, body, headers = self.send("/_hooks/hooks.clicked", click, slack(click))
        self.assertEqual((status, body), (200, b""))
        self.assertEqual(Result(headers["Flow-Call"]).get(120), '{"type":"block_actions"}')
        self.assertEqual(self.send("/_hooks/hooks.clicked", event, slack(event, "application/json"))[0], 202)

    def test_slacks_certificate_check_needs_no_signature_and_creates_no_call(self):
        check, before = b"ssl_check=1&token=abc&text=hello", len(self.calls("hooks.command"))
        for headers in ({}, slack(check)):
            self.assertEqual(self.send("/_hooks/hooks.command", check, headers)[:2], (200, b""))
        self.assertEqual(self.send("/_hooks/hooks.command", b"ssl_check=0&text=hello")[0], 401)
        self.assertEqual(self.send("/_hooks/hooks.paid", check)[0], 401)
        self.assertEqual(len(self.calls("hooks.command")), before)

    def test_a_public_webhook_needs_approval_and_returns_its_response(self):
        self.assertEqual(self.send("/_hooks/hooks.echo")[0], 403)
        self.flowcli("update", "processor", "hooks", "--public-hooks")
        headers = {"X-Mine": "yes", "Authorization": "Basic YTpi", "Cookie": "a=b", "Host": "hooks.example", "Origin": "https://other.example"}
        for method, body in ("GET", b""), ("POST", "\ufeff{ä\u2028}\r\n".encode()), ("POST", bytes(range(256)) * 8192):
            status, text, got = self.send("/_hooks/hooks.echo/more", body, headers, method)
            self.assertEqual((status, text == body, got["X-Seen"]), (201, True, f"{method} /_hooks/hooks.echo/more yes False False"))
            self.assertEqual((got["Set-Cookie"], got.get_all("Content-Security-Policy"), got["X-Content-Type-Options"]), (None, ["sandbox"], "nosniff"))
        status, text, _ = self.send("/_hooks/hooks.echo?fail=1")
        self.assertEqual((status, b"private" in text, b"ValueError" in text), (500, False, False))

    def test_without_verify_a_request_needs_a_token(self):
        self.assertEqual(self.send("/_hooks/hooks.internal")[0], 401)
        self.assertEqual(self.send("/_hooks/hooks.internal", headers={"Origin": "https://other.example"}, sender={})[0], 403)
        self.assertEqual(self.calls("hooks.internal"), [])
        headers = {"Authorization": "Bearer " + self.flowcli("token").strip(), "Idempotency-Key": "k"}
        for body in b"abc", b"abc", b"abcd":
            status, text, _ = self.send("/_hooks/hooks.internal", body, headers)
            self.assertEqual((status, json.loads(text)), (200, {"size": len(body)}))
        self.assertEqual(len(self.calls("hooks.internal")), 2)

    def test_an_override_stays_a_webhook(self):
        self.commit({"patched.py": "from elasticcode import webhook\n@webhook(wait=True)\ndef f(request): return 'old'\n", "new.txt": "def f(request): return request.method\n"})
        self.flowcli("spawn", "-g", ".", "-m", "patched", "-w", "1")
        self.flowcli("task", "code", "patched.f", "-f", "new.txt")
        self.until(lambda: self.send("/_hooks/patched.f", sender={})[1] == b"POST")

    def test_a_secret_is_usable_only_if_the_owner_may_read_it(self):
        self.flowcli("add", "user", "ann")
        self.node_request(
            "/flow.v1.Objects/Create", {"object": {"kind": "KIND_PROCESSOR", "name": "anns", "owner": "ann", "processor": {"gitrepo": str(self.repository), "module": "hooks"}}}
        )
        self.flowcli("add", "socket", "anns.paid", "-q", "hooks", "-pn", "anns", "-t", "untouched")
        self.assertEqual(self.send("/_hooks/anns.paid", b"", stripe(b""))[0], 503)
        self.flowcli("add", "privilege", "-u", "ann", "-n", "READ_SECRET")
        self.assertEqual(self.send("/_hooks/anns.paid", b"", stripe(b""))[0], 202)

    def test_an_older_endpoint_keeps_its_path(self):
        self.commit({"older.py": "def f(): return 7\n"})
        self.flowcli("spawn", "-g", ".", "-m", "older", "-w", "1", "--endpoint", "/_hooks/older")
        self.assertEqual(self.send("/_hooks/older/f", sender={})[:2], (200, b"7\n"))

    def test_an_app_serves_webhooks(self):
        self.flowcli("spawn", "-g", ".", "--app", "hooks", "-n", "app", "--prefix", "app", "-w", "1")
        body = b'{"id": "evt_1"}'
        status, _, headers = self.send("/_hooks/app.hooks.paid", body, stripe(body))
        self.assertEqual((status, Result(headers["Flow-Call"]).get()), (202, "evt_1"))
        for socket in "hooks.paid", "app.hooks.paid":
            self.assertEqual(self.node_request("/flow.v1.Objects/Get", {"kind": "KIND_SOCKET", "name": socket})["object"]["socket"]["retries"], 2)

    @unittest.skipUnless(shutil.which("node"), "SKIPPED: there is no Node.js")
    def test_node_js_modules_and_apps_serve_webhooks(self):
        self.commit({"js/shop.mjs": NODE_HOOKS})
        self.flowcli("spawn", "-g", ".", "-m", "js.shop", "-w", "1")
        self.flowcli("spawn", "-g", ".", "--app", "js/*.mjs", "-w", "1")
        body = '{"id": "é"}'.encode()
        for socket in "js.shop.paid", "shop.paid":
            status, text, headers = self.send(f"/_hooks/{socket}?a=1", body, {**stripe(body), "X-Mine": "yes"})
            self.assertEqual((status, text.decode(), headers["X-From"]), (201, "é 1 yes 12", "node"))

    def test_spawn_names_mistakes(self):
        for settings, message in ('verify="github"', "needs a secret"), ('verify="github", secret=NAME', "must be a literal"), ("verfy=1", "unknown setting"):
            self.commit({"wrong.py": f"from elasticcode import webhook\n@webhook({settings})\ndef f(request): pass\n"})
            self.assertIn(message, self.flowcli("spawn", "-g", ".", "-m", "wrong", fails=True))

    def test_the_failure_hook_gets_each_failure_once_and_does_not_loop(self):
        self.commit({"ops.py": OPS})
        self.flowcli("spawn", "-g", ".", "-m", "ops", "-w", "1")
        self.assertIn("ops.alert", self.flowcli("add", "sink", "alerts", "--to", "socket:ops.alrt", fails=True))
        self.flowcli("add", "sink", "alerts", "--state", "failed,expired", "-s", "ops.*", "--to", "socket:ops.alert")

        def sink():
            return self.node_request("/flow.v1.Objects/Get", {"kind": "KIND_SINK", "name": "alerts"})["object"]["sink"]

        self.until(lambda: len(sink().get("progress", [])) == 3)
        self.flowcli("run", "ops.work", "false")
        self.flowcli("run", "ops.work", "true", fails=True)
        self.until(lambda: [[call["state"] for call in self.calls(socket)] for socket in ("ops.alert", "ops.page")] == [["failed"]] * 2 and int(sink().get("behind", 0)) == 0)
        self.assertEqual((int(sink()["arrived"]), [call["owner"] for call in self.calls("ops.alert")]), (1, ["sink alerts"]))

    def test_an_http_sink_signs_what_a_webhook_verifies(self):
        self.commit(
            {"relay.py": "from elasticcode import webhook\ndef work(): return 7\n@webhook(verify='standard', secret='relay')\ndef got(request): return request.json()['result']\n"}
        )
        self.flowcli("spawn", "-g", ".", "-m", "relay", "-w", "1")
        self.node_request("/flow.v1.Objects/Create", {"object": {"kind": "KIND_SECRET", "name": "relay", "secret": {"value": "whsec_" + base64.b64encode(b"key").decode()}}})
        self.flowcli("add", "sink", "relay", "-s", "relay.work", "--secret", "relay", "--to", f"http://{self.node.address.removeprefix('http://')}/_hooks/relay.got")
        self.until(lambda: self.flowcli("run", "relay.work") and self.calls("relay.got"))
        self.assertEqual(Result(self.calls("relay.got")[0]["id"]).get(), 7)


if __name__ == "__main__":
    unittest.main()
