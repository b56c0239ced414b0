"""A stand-in for docker and podman. Tests link it into PATH under one of those names.

Its state is the file NAME.json next to that link, and it logs each command to NAME.log. An image is
{"ID", "Digests", "Tags", "User"}. The state has:

  Images, Registry  the local images, and those that can be pulled
  Down              what every command prints before it fails
  DownAt            a command, or an argument of it, with which the engine goes down
  OldClient         info exits with 0 while the engine is down, as docker did before 28.1
  Containerd        an image is dropped with its last tag, and a digest needs a tag of its name
  Rootless          info says so
  Python            the host's program that stands for the image's python3

A container is a process of the host, in its own session.
"""
import json, os, subprocess, sys

link, args = sys.argv[1], sys.argv[2:]
with open(link + ".json") as file:
    state = json.load(file)
with open(link + ".log", "a") as file:
    print(" ".join(arg.split("\n")[0] for arg in args), file=file)


def save():
    with open(link + ".json", "w") as file:
        json.dump(state, file)


def fail(text):
    print(f"{text}\n\nRun 'docker {args[0]} --help' for more information", file=sys.stderr)
    sys.exit(125)


def repo_digests(image):
    return sorted({tag.rpartition(":")[0] + "@" + digest for tag in image["Tags"] for digest in image["Digests"] or []})


def find(images, name):
    for image in images or []:
        if state["Containerd"] and not image["Tags"]:
            continue
        by_digest = not state["Containerd"] and name.partition("@")[2] in (image["Digests"] or [])
        if by_digest or name in [image["ID"], *image["Tags"], *repo_digests(image)]:
            return image


def tag(image, name):
    for other in state["Images"]:
        other["Tags"] = [t for t in other["Tags"] if t != name]
    image["Tags"].append(name)
    save()


if state["DownAt"] in args:
    state.update(Down="Cannot connect to the Docker daemon", DownAt="")
    save()
if state["Down"]:
    if args[0] == "info" and state["OldClient"]:
        print(json.dumps({"ID": "", "ServerErrors": [state["Down"]]}))
        sys.exit(0)
    fail(state["Down"])
if args[0] == "info":
    print(json.dumps({"SecurityOptions": ["name=rootless"] if state["Rootless"] else []}))
elif args[:2] == ["image", "inspect"]:
    image = find(state["Images"], args[2]) or fail("Error: No such image: " + args[2])
    print(json.dumps([{"Id": image["ID"], "RepoTags": image["Tags"], "RepoDigests": repo_digests(image), "Config": {"User": image["User"]}}]))
elif args[0] == "pull":
    name = args[-1]
    remote = find(state["Registry"], name) or fail("Error: reading manifest: manifest unknown")
    image = find(state["Images"], remote["ID"])
    if not image:
        image = dict(remote, Tags=[])
        state["Images"] = (state["Images"] or []) + [image]
    image["Digests"] = sorted({*image["Digests"], *remote["Digests"]})
    tag(image, name) if "@" not in name else save()
elif args[0] == "tag":
    tag(find(state["Images"], args[1]), args[2])
elif args[0] == "run":
    flags, args, env = {}, args[2:], {"PATH": os.environ["PATH"]}
    while args[0].startswith("--"):
        flags.setdefault(args[0], []).append(args[1])
        args = args[2:]
    for line in [line for name in flags.get("--env-file", []) for line in open(name).read().splitlines()] + flags.get("--env", []):
        name, equals, value = line.partition("=")
        env[name] = value if equals else os.environ[name]
    program = state["Python"] or sys.executable
    sys.exit(subprocess.call([program, *args[1:]], cwd=flags["--workdir"][0], env=env, stdin=subprocess.DEVNULL, start_new_session=True))
elif args[0] != "rm":
    fail("unknown command")
