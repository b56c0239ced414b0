"""Reads a module's text from standard input and writes its public functions as JSON.

The text is parsed, never run. Kinds of parameters are numbered like
flow.v1.ArgumentKind.

The node runs this file as a script, so it imports only the standard library.
An app's worker imports it for check_app_module.
"""

import ast
import io
import json
import os
import re
import sys
import textwrap
import tokenize
import types

POSITIONAL_ONLY, POSITIONAL_OR_KEYWORD, VAR_POSITIONAL, KEYWORD_ONLY, VAR_KEYWORD = range(5)

FUNCTION = (ast.FunctionDef, ast.AsyncFunctionDef)
MUTABLE = (ast.List, ast.Dict, ast.Set, ast.ListComp, ast.DictComp, ast.SetComp)
MUTABLE_TYPES = ("list", "dict", "set", "bytearray", "defaultdict", "deque", "Counter", "OrderedDict")
HOOKS = ("on_start", "around_call")
VISIT_HOOKS = ("on_connect", "on_disconnect")
INDEXES = ("index", "unique")
PLAIN_BASES = ("object", "ABC", "Generic", "Protocol", "BaseModel")  # they have no methods that get sockets
JSON_TYPES = {"bool": "boolean", "int": "integer", "float": "number", "str": "string", "list": "array", "dict": "object"}
FORMATS = {"Decimal": "decimal", "datetime": "date-time", "date": "date", "time": "time", "UUID": "uuid"}
BLOB_TYPES = ("Blob", "File", "Directory")

# The arguments of @webhook that are not settings of the socket, each with its field, its type and an example.
WEBHOOK_SETTINGS = {
    "verify": ("verify", str, '"github"'),
    "secret": ("secrets", list, '"github-signing", which is the name of a secret and not its value'),
    "wait": ("wait", bool, "True"),
    "methods": ("methods", list, '["GET", "POST"]'),
}

# What conditions at the top of a module ask, and what this Python answers when the module is imported.
KNOWN = {
    "__name__": "",
    "TYPE_CHECKING": False,
    "typing": types.SimpleNamespace(TYPE_CHECKING=False),
    "sys": types.SimpleNamespace(version_info=sys.version_info, platform=sys.platform),
    "os": types.SimpleNamespace(name=os.name),
}

# Of these alone a condition may consist: none of them calls anything.
PLAIN = (ast.Expression, ast.Constant, ast.Name, ast.Attribute, ast.Tuple, ast.Subscript, ast.Slice, ast.Compare, ast.BoolOp,
         ast.UnaryOp, ast.expr_context, ast.cmpop, ast.boolop, ast.Not, ast.USub, getattr(ast, "Index", ast.Constant))


def answer(condition):
    """Gives whether a condition holds; None: only the running module knows."""
    if not all(isinstance(node, PLAIN) for node in ast.walk(condition)):
        return None
    try:
        return bool(eval(compile(ast.Expression(condition), "?", "eval"), {"__builtins__": {}}, KNOWN))
    except Exception:
        return None


def definitions(body, sure=True):
    """Gives the functions that a module defines, also under conditions, and whether it surely does; and the names that it deletes."""
    for node in body:
        if isinstance(node, (*FUNCTION, ast.ClassDef)):
            yield node, sure
        elif isinstance(node, ast.Delete):
            for target in node.targets:
                if isinstance(target, ast.Name) and sure:
                    yield target, sure
        elif isinstance(node, ast.If):
            holds = answer(node.test)
            if holds is not False:
                yield from definitions(node.body, sure and holds is not None)
            if not holds:
                yield from definitions(node.orelse, sure and holds is not None)
        else:
            for part in ("body", "handlers", "cases", "orelse", "finalbody"):  # of try, with, for, while and match
                for inner in getattr(node, part, None) or []:
                    yield from definitions(inner.body if isinstance(inner, ast.ExceptHandler) or part == "cases" else [inner], False)


def annotation(node):
    """Returns the text of an annotation. ast.get_source_segment would split the whole module on every call."""
    if isinstance(node, ast.Constant):
        return str(node.value)
    if isinstance(node, ast.Name):
        return node.id
    return ast.unparse(node) if hasattr(ast, "unparse") else ""  # from Python 3.9 on


def parameters(node, text):
    a = node.args
    out = []

    def add(arg, kind, default=None):
        shown = ""
        if default is not None:
            shown = ast.get_source_segment(text, default) or "..."
        declared = annotation(arg.annotation) if arg.annotation else ""
        out.append({"name": arg.arg, "kind": kind, "has_default": default is not None, "default_text": shown[:1000], "type": declared})

    plain = a.posonlyargs + a.args
    defaults = [None] * (len(plain) - len(a.defaults)) + a.defaults
    for i, (arg, default) in enumerate(zip(plain, defaults)):
        add(arg, POSITIONAL_ONLY if i < len(a.posonlyargs) else POSITIONAL_OR_KEYWORD, default)
    if a.vararg:
        add(a.vararg, VAR_POSITIONAL)
    for arg, default in zip(a.kwonlyargs, a.kw_defaults):
        add(arg, KEYWORD_ONLY, default)
    if a.kwarg:
        add(a.kwarg, VAR_KEYWORD)
    return out


def closure_nodes(nodes):
    """Returns the nodes inside nested functions, if the code calls step(). Those functions may be steps, which a replay skips."""
    if not any(isinstance(each, ast.Call) and "step" in (getattr(each.func, "id", ""), getattr(each.func, "attr", "")) and len(each.args) == 2 for each in nodes):
        return set()
    return {inside for each in nodes if isinstance(each, (*FUNCTION, ast.Lambda)) for inside in ast.walk(each)}


def names_of(function):
    a = function.args
    return {arg.arg for arg in a.posonlyargs + a.args + a.kwonlyargs + [a.vararg, a.kwarg] if arg}


def supplied(decorator):
    """Gives what a decorator's inner function adds when it calls the function that it wraps: places and names."""
    for outer in ast.walk(decorator):
        if not isinstance(outer, FUNCTION):
            continue
        wrapped = names_of(outer)
        for inner in outer.body:
            if not isinstance(inner, FUNCTION):
                continue
            own = names_of(inner)
            for call in ast.walk(inner):
                if isinstance(call, ast.Call) and isinstance(call.func, ast.Name) and call.func.id in wrapped - own:
                    places = []
                    for i, value in enumerate(call.args):
                        if isinstance(value, ast.Starred):
                            break
                        if not (isinstance(value, ast.Name) and value.id in own):
                            places.append(i)
                    names = {k.arg for k in call.keywords if k.arg and not (isinstance(k.value, ast.Name) and k.value.id in own)}
                    return places, names
    return [], set()


def asked(node, text, decorators):
    """Gives the parameters that a caller fills: without those that a decorator of this module supplies."""
    left = parameters(node, text)
    for used in reversed(node.decorator_list):
        if isinstance(used, ast.Call):
            used = used.func
        if isinstance(used, ast.Name) and used.id in decorators:
            places, names = supplied(decorators[used.id])
            left = [p for i, p in enumerate(left)
                    if p["kind"] in (VAR_POSITIONAL, VAR_KEYWORD) or p["name"] not in names and (i not in places or p["kind"] == KEYWORD_ONLY)]
    return left


def mistake(node, message):
    return SyntaxError(message, (None, node.lineno, 0, None))


def dotted(node):
    """Returns a name such as a.b, or "" for another expression."""
    if isinstance(node, ast.Attribute):
        return dotted(node.value) and dotted(node.value) + "." + node.attr
    return node.id if isinstance(node, ast.Name) else ""


def own_nodes(function):
    """Yields the nodes of a function's body, without those of the functions and classes in it."""
    nodes = list(function.body)
    for node in nodes:  # the list grows during the loop
        yield node
        if not isinstance(node, (*FUNCTION, ast.Lambda, ast.ClassDef)):
            nodes.extend(ast.iter_child_nodes(node))


def flag_value(node, in_list=False):
    """Returns a literal as a flag would take it. Raises ValueError for any other expression."""
    if isinstance(node, (ast.List, ast.Tuple)):
        return ",".join(flag_value(member, True) for member in node.elts)
    if in_list and dotted(node):
        return dotted(node)  # an exception class
    value = ast.literal_eval(node)
    if not isinstance(value, (str, int, float, type(None))):
        raise ValueError(value)
    return "" if value is None else value if isinstance(value, str) else json.dumps(value)


def webhook_settings(keywords):
    """Returns the fields of flow.v1.Webhook for the arguments of @webhook."""
    found = {}
    for keyword in keywords:
        field, kind, example = WEBHOOK_SETTINGS[keyword.arg]
        try:
            value = ast.literal_eval(keyword.value)
        except (ValueError, TypeError):
            value = keyword  # of no valid type
        if kind is list and isinstance(value, (str, tuple)):
            value = [value] if isinstance(value, str) else list(value)
        if value is None:
            continue
        if not isinstance(value, kind) or kind is list and not all(isinstance(item, str) for item in value):
            raise mistake(keyword.value, "the setting %s of @webhook must be a literal such as %s" % (keyword.arg, example))
        found[field] = [method.upper() for method in value] if field == "methods" else value
    return found


class Declarations:
    """Reads what the decorators of the package elasticcode declare. Other packages use the same names."""

    def __init__(self, tree, text, defined):
        self.text, self.lines, self.defined = text, text.splitlines(keepends=True), defined
        self.has_limits = "shared_limit" in text and any("shared_limit" in (getattr(node, "arg", ""), getattr(node, "value", "")) for node in ast.walk(tree))
        self.has_limits |= "Limit" in text and any(is_package_name(node, "Limit") for node in ast.walk(tree))
        self.has_topics = "Topic" in text and any(is_package_name(node, "Topic") for node in ast.walk(tree))
        self.names = {}  # the package's names, by their spelling in this module
        for node in ast.walk(tree) if "elasticcode" in text else ():
            for name in ("task", "durable", "actor", "readonly", "webhook", "subscribe", *HOOKS, *VISIT_HOOKS, *BLOB_TYPES) if isinstance(node, (ast.Import, ast.ImportFrom)) else ():
                for alias in node.names:
                    if isinstance(node, ast.Import):
                        if alias.name == "elasticcode" or alias.name.startswith("elasticcode.") and not alias.asname:
                            self.names["%s.%s" % (alias.asname or "elasticcode", name)] = name
                    elif (node.module or "").partition(".")[0] == "elasticcode" and alias.name in (name, "*"):
                        self.names[alias.asname or name] = name

    def decorators(self, node):
        """Returns the keyword arguments of each of the package's decorators on a definition."""
        calls = [(used.func, used.keywords) if isinstance(used, ast.Call) else (used, []) for used in node.decorator_list]
        return {self.names[dotted(used)]: keywords for used, keywords in calls if dotted(used) in self.names}

    def qualified(self, declared: str) -> str:
        """Returns an annotation with the full names of the package's blob types."""
        full = {spelled: "elasticcode." + name for spelled, name in self.names.items() if name in BLOB_TYPES and spelled not in self.defined}
        return re.sub(r"""'[^']*'|"[^"]*"|[\w.]+""", lambda word: full.get(word.group(), word.group()), declared)

    def settings(self, keywords):
        found = []
        for keyword in keywords:
            try:
                setting = {"name": keyword.arg, "value": flag_value(keyword.value)}
                if keyword.arg in INDEXES:
                    ast.literal_eval(keyword.value)  # a name in the list is a variable, and not an exception class
            except (ValueError, TypeError):
                setting = {"name": keyword.arg, "value": ast.get_source_segment(self.text, keyword.value) or "...", "unread": True}
            if keyword.arg not in (None, "pure") and setting["value"]:  # only flowcli uses pure
                found.append(setting)
        return found

    def kind_of(self, node, name, method):
        """Returns a function's kind, or "" if it is plain. Raises SyntaxError if it cannot be of that kind."""
        used = self.decorators(node)
        generator = any(isinstance(inner, (ast.Yield, ast.YieldFrom)) for inner in own_nodes(node))
        if generator and (method or "durable" in used):
            raise mistake(node, "%s cannot be a generator, because it is %s; return a value instead of using yield" % (name, "an actor's method" if method else "@durable"))
        if "readonly" in used and (not method or "durable" in used):
            raise mistake(node, "%s cannot be both @readonly and @durable" % name if method else "%s is @readonly, but is not an actor's method" % name)
        kind = "readonly_method" if "readonly" in used else "method" if method else "generator" if generator else ""
        if "durable" in used:
            self.check_durable(node, name)
            kind = "durable_method" if method else "durable"
        return kind

    def describe(self, node, name, takes, inherited=None):
        """Returns a function's entry. For a method, inherited has the keyword arguments of @actor."""
        used, kind = self.decorators(node), self.kind_of(node, name, inherited is not None)
        hook = [keyword for keyword in used.get("webhook", []) if keyword.arg in WEBHOOK_SETTINGS]
        others = [keyword for keyword in used.get("webhook", []) if keyword not in hook]
        first = min([node.lineno] + [d.lineno for d in node.decorator_list])
        entry = {
            "name": name,
            "doc": ast.get_docstring(node) or "",
            "source": textwrap.dedent("".join(self.lines[first - 1 : node.end_lineno])),
            "parameters": takes,
            "settings": self.settings((inherited or []) + used.get("task", []) + used.get("durable", []) + others),
        }
        entry["settings"] += [{"name": "on", "value": each[len("on_") :]} for each in VISIT_HOOKS if each in used]
        if self.has_limits and ("durable" in used or any(setting["name"] == "shared_limit" for setting in entry["settings"])):
            entry["settings"].append({"name": "limits", "value": "Limit(…)", "unread": True})  # a worker reports the declarations
        if "subscribe" in used:
            entry["settings"].append({"name": "subscribe", "value": "@subscribe(…)", "unread": True})
        if self.has_topics:
            entry["settings"].append({"name": "topics", "value": "[]"})  # a worker reports the names
        if used.keys() & HOOKS:
            entry["hook"] = True
        if "webhook" in used:
            entry["webhook"] = webhook_settings(hook)
        return dict(entry, kind=kind) if kind else entry

    def check_durable(self, node, name):
        """Rejects a direct call of a task, also through private helpers. Every replay would repeat it."""
        if not isinstance(node, ast.AsyncFunctionDef):
            raise mistake(node, "%s is @durable, so it must be defined with async def" % name)
        bodies = [node]
        for body in bodies:  # the list grows during the loop
            inner = [each for statement in body.body for each in ast.walk(statement)]
            local = names_of(body) | {each.id for each in inner if isinstance(each, ast.Name) and isinstance(each.ctx, ast.Store)}
            local |= {each.name for each in inner if isinstance(each, FUNCTION)} | {each.asname or each.name for each in inner if isinstance(each, ast.alias)}
            closures = closure_nodes(inner)
            for call in inner:
                called = self.defined.get(dotted(call.func)) if isinstance(call, ast.Call) else None
                if not isinstance(called, FUNCTION) or called.name in local or call in closures:
                    continue
                if advice := self.how_to_call(called):
                    raise mistake(call, "%s is @durable and calls %s directly, so the call would run again whenever the durable function is replayed to resume it; %s" % (name, called.name, advice))
                if called not in bodies:
                    bodies.append(called)

    def how_to_call(self, function):
        """Returns how a durable function must call a task, or "" if the function is a helper."""
        if function.name.startswith("_"):
            return ""
        return "write `await Socket({0}).submit(…)`, or rename it to _{0} if it has no side effects".format(function.name)

    def members(self, node, seen=()):
        """Returns the statements of a class, after those of its base classes in this module."""
        bases = [self.defined.get(dotted(base)) for base in reversed(node.bases)]
        inherited = [self.members(base, (*seen, node)) for base in bases if isinstance(base, ast.ClassDef) and base not in (*seen, node)]
        return [statement for statements in inherited for statement in statements] + node.body

    def methods(self, node):
        """Returns the entries of a class's public methods, if it is an actor."""
        keywords = self.decorators(node).get("actor")
        if keywords is None:
            for member in node.body:
                if isinstance(member, FUNCTION) and "durable" in self.decorators(member) and not self.is_base(node):
                    raise mistake(member, "%s.%s is @durable, but its class is not an @actor" % (node.name, member.name))
            return []
        name, members = self.actor_name(node, keywords), self.members(node)
        functions = {member.name: member for member in members if isinstance(member, FUNCTION)}
        self.check_state(node, members, functions.get("__init__"))
        inherited = [keyword for keyword in keywords if keyword.arg not in ("name", "names", "convert")]
        placeholder = [{"name": name + ".*", "kind": "method", "parameters": []}] if self.has_foreign_base(node) else []
        entries = [self.method(name, member, inherited) for member in functions.values() if is_public_method(member)]
        defaults = self.index_defaults(members, self.settings(inherited), bool(placeholder))
        names, sources = self.renames(node, "names"), self.renames(node, "convert")
        for entry in entries:
            method = entry["name"].rpartition(".")[2]
            entry.update(name="%s.%s" % (name, names.get(method, method)), settings=[with_stored_names(each, names) for each in entry["settings"] + defaults])
        if entries:
            entries[0]["state_schema"] = state_schema(members, names, sources, bool(placeholder), None)
            entries[0]["typed_state_schema"] = state_schema(members, names, sources, bool(placeholder), self.defined)  # from edition 2 on
        return entries + placeholder

    def renames(self, node: ast.ClassDef, setting: str, seen: tuple = ()) -> dict:
        """Returns the old name in each entry of an actor's keyword names or convert, including those of its bases."""
        found: dict = {}
        for base in [self.defined.get(dotted(base)) for base in node.bases]:
            if isinstance(base, ast.ClassDef) and base not in (*seen, node):
                found = found or self.renames(base, setting, (*seen, node))
        for given in [keyword.value for keyword in self.decorators(node).get("actor", []) if keyword.arg == setting]:
            try:
                entries = {ast.literal_eval(new): ast.literal_eval(old if setting == "names" else old.elts[0]) for new, old in zip(given.keys, given.values)}
                if all(name.isidentifier() for entry in entries.items() for name in entry):
                    found.update(entries)
                    continue
            except (AttributeError, IndexError, TypeError, ValueError):
                pass
            example = '{"owner": "user"}' if setting == "names" else '{"cents": ("dollars", to_cents)}'
            raise mistake(given, "the setting %s of @actor must be a dict with literal names, such as %s" % (setting, example))
        return found

    def index_defaults(self, members: list, settings: list, has_foreign_base: bool) -> list:
        """Returns the setting with the defaults of a class's indexed attributes, if it has any."""
        assigned = {}
        for member in members:
            if isinstance(member, (ast.Assign, ast.AnnAssign)) and member.value is not None:
                for target in member.targets if isinstance(member, ast.Assign) else [member.target]:
                    parts = getattr(target, "elts", None)
                    assigned.update({dotted(part): target for part in parts} if parts else {dotted(target): member.value})
        defaults = {}
        for name in [name for setting in settings if setting["name"] in INDEXES and not setting.get("unread") for name in setting["value"].split(",")]:
            try:
                value = ast.literal_eval(assigned[name]) if name in assigned or has_foreign_base else None
            except (KeyError, ValueError, TypeError):  # a worker reports it
                return [{"name": "index_defaults", "value": name, "unread": True}]
            if isinstance(value, (str, int, float)) and value not in (float("inf"), -float("inf")):
                defaults[name] = value
        return [{"name": "index_defaults", "value": json.dumps(defaults)}] if defaults else []

    def has_foreign_base(self, node, seen=()):
        """Reports whether a class may inherit methods from another module."""
        for base in node.bases:
            local = self.defined.get(dotted(base))
            if isinstance(local, ast.ClassDef) and local not in (*seen, node):
                if self.has_foreign_base(local, (*seen, node)):
                    return True
            elif dotted(base.value if isinstance(base, ast.Subscript) else base).rpartition(".")[2] not in PLAIN_BASES:
                return True
        return False

    def actor_name(self, node, keywords):
        name = node.name
        for keyword in keywords:
            if keyword.arg == "name":
                name = keyword.value.value if isinstance(keyword.value, ast.Constant) else None
                if not (isinstance(name, str) and name.isidentifier()):
                    raise mistake(keyword.value, "the name of an @actor must be a valid Python identifier in quotes, such as name='Cart'")
        return name

    def is_base(self, node):
        return any(isinstance(other, ast.ClassDef) and node.name in map(dotted, other.bases) for other in self.defined.values())

    def check_state(self, node, members, constructor):
        dataclass = any(dotted(getattr(used, "func", used)).endswith("dataclass") for used in node.decorator_list)
        for member in members:
            if not isinstance(member, (ast.Assign, ast.AnnAssign)):
                continue
            name, value = dotted(member.targets[0] if isinstance(member, ast.Assign) else member.target), member.value
            if value is None and dataclass and constructor is None:
                raise mistake(member, "%s.%s needs a default, because an actor is created without arguments" % (node.name, name))
            if is_mutable(value) and not name.startswith("__"):
                raise mistake(member, "%s.%s is a mutable class attribute, which all actors in a worker would share; set it in __init__, or move it to module level if it is a constant" % (node.name, name))
        for parameter in asked(constructor, self.text, self.decorating())[1:] if constructor else ():
            if not parameter["has_default"] and parameter["kind"] not in (VAR_POSITIONAL, VAR_KEYWORD):
                advice = "an actor is created without arguments; remove the argument or give it a default (to get the actor's ID, use this_call().actor_id)"
                raise mistake(constructor, "%s.__init__ requires the argument %s, but %s" % (node.name, parameter["name"], advice))

    def decorating(self):
        return {name: node for name, node in self.defined.items() if isinstance(node, FUNCTION)}

    def method(self, actor, node, inherited):
        name, takes = "%s.%s" % (actor, node.name), asked(node, self.text, self.decorating())
        if not takes or takes[0]["kind"] > POSITIONAL_OR_KEYWORD:
            raise mistake(node, "%s needs self as its first parameter" % name)
        if any(parameter["name"] == "actor_id" for parameter in takes):
            raise mistake(node, "%s cannot have a parameter named actor_id, which is reserved; to get the actor's ID, use this_call().actor_id" % name)
        kind = POSITIONAL_ONLY if takes[1:] and takes[1]["kind"] == POSITIONAL_ONLY else POSITIONAL_OR_KEYWORD
        actor_id = {"name": "actor_id", "kind": kind, "has_default": False, "default_text": "", "type": "str | int"}
        return self.describe(node, name, [actor_id] + takes[1:], inherited)


class AppDeclarations(Declarations):
    """The rules for a module of an app. Only marked functions are tasks, and names can be computed."""

    def how_to_call(self, function):
        return "write `await %s.submit(…)`" % function.name if self.decorators(function).keys() & {"task", "durable", "webhook"} else ""

    def actor_name(self, node, keywords):
        return node.name

    def is_base(self, node):
        return True  # its subclass can be in another module

    def renames(self, node: ast.ClassDef, setting: str, seen: tuple = ()) -> dict:
        return {}


def with_stored_names(setting: dict, names: dict) -> dict:
    """Translates the attributes in a setting of indexes."""
    if not names or setting.get("unread"):
        return setting
    if setting["name"] == "index_defaults":
        return dict(setting, value=json.dumps({names.get(name, name): value for name, value in json.loads(setting["value"]).items()}))
    return dict(setting, value=",".join(names.get(name, name) for name in setting["value"].split(","))) if setting["name"] in INDEXES else setting


def state_schema(members: list, names: dict, sources: dict, is_open: bool, defined) -> str:
    """Returns the part of a state's schema that needs no import. state_schemas.py has the whole.

    defined has the module's classes, or is None to ignore annotations.
    """
    types: dict = {}
    fields: dict = {}
    maps: dict = {}
    for member in members:
        hint = ast.dump(member.annotation) if isinstance(member, ast.AnnAssign) else ""
        for name, value in assignments([member]).items():
            if "StoredMap" in hint:
                maps[name] = {"key": {}, "value": {}}
            elif hint or not name.isupper() and name != "model_config" and literal_schema(value):
                fields[name] = {"x-constructor": True} if dotted(getattr(value, "func", None)).lower().endswith("field") else literal_schema(value)
                if hint and defined is not None:
                    is_optional = fields[name] == {"default": None}
                    types[name] = union_schema([member.annotation] + [value] * is_optional, defined)
    methods = [member for member in members if isinstance(member, FUNCTION) and member.args.args]
    constructors = [method for method in methods if method.name in ("__init__", "__post_init__", "model_post_init")]
    for caller in constructors:  # the list grows during the loop
        called = {each.attr for each in ast.walk(caller) if isinstance(each, ast.Attribute)}
        constructors += [method for method in methods if method.name in called and method not in constructors]
    others = {*maps, *(method.name for method in methods)}
    for method in methods:
        values = assignments(method.body)
        for target in ast.walk(method):
            if isinstance(target, ast.Attribute) and isinstance(target.ctx, ast.Store) and dotted(target.value) == method.args.args[0].arg and target.attr not in others:
                fields.setdefault(target.attr, {"x-assigned": True})
                if method in constructors:
                    fields[target.attr] = {**literal_schema(values.get(dotted(target))), "x-constructor": True}
    for name in filter(types.get, types):
        fields[name] = {**types[name], **{keyword: value for keyword, value in fields[name].items() if keyword not in ("type", "x-inferred")}}
    schema = {"type": "object", "x-names": names, "x-convert": [{"to": names.get(new, new), "from": old} for new, old in sources.items()], "x-open": is_open}
    for keyword, found in (("properties", fields), ("x-maps", maps)):
        schema[keyword] = {names.get(name, name): {**each, "x-name": name} if name in names else each for name, each in found.items() if name[:1] not in "_"}
    return json.dumps({keyword: value for keyword, value in schema.items() if value}, separators=(",", ":"))


def type_schema(node, defined: dict) -> dict:
    """Returns the schema of an annotation, or the empty one if that needs an import."""
    if isinstance(node, ast.Constant):
        return {"type": "null"} if node.value is None else {}
    if isinstance(node, ast.BinOp):
        return union_schema([node.left, node.right], defined)
    parts = []
    if isinstance(node, ast.Subscript):
        inner = node.slice if sys.version_info >= (3, 9) else getattr(node.slice, "value", None)
        node, parts = node.value, getattr(inner, "elts", [inner])
    if dotted(node) in defined:
        return record_schema(defined[dotted(node)], defined)
    name = dotted(node).rpartition(".")[2]
    if name in ("Optional", "Union"):
        return union_schema(parts + [ast.Constant(None)] * (name == "Optional"), defined)
    if name == "Literal" and all(map(literal_schema, parts)):
        return {"enum": [ast.literal_eval(part) for part in parts]}
    if name in ("list", "List", "set", "Set", "dict", "Dict"):
        item = type_schema(parts[-1], defined) if parts else {}
        return {"type": "object", "additionalProperties": item} if name.lower() == "dict" else {"type": "array", "items": item}
    return {"type": "string", "format": FORMATS[name]} if name in FORMATS else {"type": JSON_TYPES[name]} if name in JSON_TYPES else {}


def union_schema(nodes: list, defined: dict) -> dict:
    schemas = [each for schema in (type_schema(node, defined) for node in nodes) for each in schema.get("anyOf", [schema])]
    members = [each for at, each in enumerate(schemas) if each not in schemas[:at]]
    return {} if not members or not all(members) else {"anyOf": members} if members[1:] else members[0]


def record_schema(node, defined: dict) -> dict:
    """Returns the schema of a data class without bases, and the empty one for any other definition."""
    if not isinstance(node, ast.ClassDef) or node.bases or not any(dotted(getattr(used, "func", used)).endswith("dataclass") for used in node.decorator_list):
        return {}
    outer = dict.fromkeys(defined)  # one level of classes limits the schema's size
    fields = [each for each in node.body if isinstance(each, ast.AnnAssign) and not re.search("ClassVar|InitVar|KW_ONLY", ast.dump(each.annotation))]
    properties = {dotted(each.target): union_schema([each.annotation] + [each.value] * (literal_schema(each.value) == {"default": None}), outer) for each in fields}
    return {"type": "object", "properties": properties, "required": [dotted(each.target) for each in fields if each.value is None]}


def literal_schema(node) -> dict:
    """Returns the default and the type of a field whose value is a literal."""
    try:
        value = json.loads(json.dumps(ast.literal_eval(node), allow_nan=False))
    except (TypeError, ValueError):
        return {}
    return {"default": None} if value is None else {"type": JSON_TYPES[type(value).__name__], "x-inferred": True, "default": value}


def is_package_name(node: ast.AST, name: str) -> bool:
    """Reports whether a node imports or names a member of the package elasticcode."""
    if isinstance(node, ast.ImportFrom):
        return node.module == "elasticcode" and any(alias.name == name for alias in node.names)
    return dotted(node) == "elasticcode." + name


def is_public_method(node):
    others = ("property", "cached_property", "getter", "setter", "deleter", "staticmethod", "classmethod")
    return not node.name.startswith("_") and not any(dotted(used).rpartition(".")[2] in others for used in node.decorator_list)


def parse(data, rules):
    """Returns a module's definitions, and its Declarations of the class rules."""
    encoding, _ = tokenize.detect_encoding(io.BytesIO(data).readline)
    text = io.TextIOWrapper(io.BytesIO(data), encoding).read()
    tree = ast.parse(data)
    defined = [(node, sure) for node, sure in definitions(tree.body)]
    return defined, rules(tree, text, {node.name: node for node, _ in defined if not isinstance(node, ast.Name)})


def check_app_module(data):
    """Raises SyntaxError for a mistake in the actors or durable functions of an app's module."""
    defined, declarations = parse(data, AppDeclarations)
    for node, _ in defined:
        if isinstance(node, ast.ClassDef):
            declarations.methods(node)
        elif isinstance(node, FUNCTION):
            declarations.kind_of(node, node.name, False)


def functions(data):
    defined, declarations = parse(data, Declarations)
    decorators = {node.name: node for node, _ in defined if isinstance(node, FUNCTION)}
    found = {}
    for node, sure in defined:
        if isinstance(node, ast.Name):
            found.pop(node.id, None)
            continue
        if isinstance(node, ast.ClassDef):
            found.update((method["name"], method) for method in declarations.methods(node))
            continue
        if node.name.startswith("_"):
            continue
        takes = asked(node, declarations.text, decorators)
        if not sure and node.name in found and found[node.name]["parameters"] != takes:
            takes = [dict(p, type="") for p in takes]
            if [dict(p, type="") for p in found[node.name]["parameters"]] != takes:
                takes = [{"name": name, "kind": kind, "has_default": False, "default_text": ""}  # which one it is, only Python will see
                         for name, kind in (("args", VAR_POSITIONAL), ("kwargs", VAR_KEYWORD))]
        found[node.name] = declarations.describe(node, node.name, takes)  # a later definition replaces an earlier one, as in Python
    for entry in found.values():
        entry["parameters"] = [dict(p, type=declarations.qualified(p.get("type", ""))) for p in entry["parameters"]]
    return list(found.values())


def ignored_tasks(data):
    """Returns a warning for each @task that gets no socket. A worker finds more of these mistakes, but only by importing the module."""
    defined, declarations = parse(data, Declarations)
    found = []
    for node, _ in defined:
        if isinstance(node, FUNCTION) and node.name.startswith("_"):
            found.append((node, node.name, "a module's private functions get no sockets"))
        elif isinstance(node, ast.ClassDef):
            found.append((node, node.name, "it is a class"))
            is_actor = "actor" in declarations.decorators(node) or declarations.is_base(node)
            why = "only an actor's public instance methods get sockets" if is_actor else "its class is not an @actor"
            found += [(each, "%s.%s" % (node.name, each.name), why) for each in node.body if isinstance(each, FUNCTION) and not (is_actor and is_public_method(each))]
    return ["@task has no effect on %s, because %s (edition 3 refuses this)" % (name, why) for node, name, why in found if "task" in declarations.decorators(node)]


def is_mutable(value) -> bool:
    return isinstance(value, MUTABLE) or isinstance(value, ast.Call) and dotted(value.func).rpartition(".")[2] in MUTABLE_TYPES


def assignments(body: list) -> dict:
    """Returns the values that some statements assign by name, except to a ClassVar."""
    plain = [each for each in body if isinstance(each, ast.Assign) or isinstance(each, ast.AnnAssign) and "ClassVar" not in ast.dump(each.annotation)]
    return {dotted(each.targets[0] if isinstance(each, ast.Assign) else each.target): each.value for each in plain}


def copied_tables(data: bytes) -> list:
    """Returns a warning for each default of an actor that is a mutable value of its module. A worker finds more of them."""
    if b"actor" not in data:
        return []
    defined, declarations = parse(data, Declarations)
    tables = {name for name, value in assignments(ast.parse(data).body).items() if is_mutable(value)}
    actors = [node for node, _ in defined if isinstance(node, ast.ClassDef) and "actor" in declarations.decorators(node)]
    message = "warning: each actor gets a copy of %s.%s if it fits in the state; to share the module's value, declare the attribute as a ClassVar"
    return [message % (node.name, name) for node in actors for name, value in assignments(node.body).items()
            if name[:1] != "_" and isinstance(value, ast.Name) and value.id in tables]


def main():
    try:
        data = sys.stdin.buffer.read()
        found = {"functions": functions(data)}
        if b"elasticcode" in data:
            found.update(mistakes=ignored_tasks(data), warnings=copied_tables(data))
    except SyntaxError as e:
        where = "line %s: " % e.lineno if e.lineno else ""
        shown = ": " + e.text.strip()[:200] if e.text else ""
        found = {"error": "%s%s%s" % (where, e.msg, shown)}
    except (ValueError, RecursionError, MemoryError, LookupError) as e:
        found = {"error": "%s: %s" % (type(e).__name__, e)}
    sys.stdout.write(json.dumps(found))


if __name__ == "__main__":
    main()
