"""Reads a module's text from standard input and writes its public functions as JSON.

The text is parsed, never run. Kinds of parameters are numbered like
flow.v1.ArgumentKind.
"""

import ast
import io
import json
import os
import sys
import textwrap
import tokenize
import types

POSITIONAL_ONLY, POSITIONAL_OR_KEYWORD, VAR_POSITIONAL, KEYWORD_ONLY, VAR_KEYWORD = range(5)

FUNCTION = (ast.FunctionDef, ast.AsyncFunctionDef)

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
        if isinstance(node, FUNCTION):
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
        elif not isinstance(node, ast.ClassDef):
            for part in ("body", "handlers", "cases", "orelse", "finalbody"):  # of try, with, for, while and match
                for inner in getattr(node, part, None) or []:
                    yield from definitions(inner.body if isinstance(inner, ast.ExceptHandler) or part == "cases" else [inner], False)


def annotation(node):
    """Gives the text of an annotation. ast.get_source_segment would split the whole module anew for each."""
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


def functions(data):
    encoding, _ = tokenize.detect_encoding(io.BytesIO(data).readline)
    text = io.TextIOWrapper(io.BytesIO(data), encoding).read()
    lines = text.splitlines(keepends=True)
    body = ast.parse(data).body
    defined = [(node, sure) for node, sure in definitions(body)]
    decorators = {node.name: node for node, _ in defined if isinstance(node, FUNCTION)}
    found = {}
    for node, sure in defined:
        if isinstance(node, ast.Name):
            found.pop(node.id, None)
            continue
        if node.name.startswith("_"):
            continue
        takes = asked(node, text, decorators)
        if not sure and node.name in found and found[node.name]["parameters"] != takes:
            takes = [dict(p, type="") for p in takes]
            if [dict(p, type="") for p in found[node.name]["parameters"]] != takes:
                takes = [{"name": name, "kind": kind, "has_default": False, "default_text": ""}  # which one it is, only Python will see
                         for name, kind in (("args", VAR_POSITIONAL), ("kwargs", VAR_KEYWORD))]
        first = min([node.lineno] + [d.lineno for d in node.decorator_list])
        found[node.name] = {  # one defined again takes the first one's place, as in Python
            "name": node.name,
            "doc": ast.get_docstring(node) or "",
            "source": textwrap.dedent("".join(lines[first - 1 : node.end_lineno])),
            "parameters": takes,
        }
    return list(found.values())


def main():
    try:
        found = {"functions": functions(sys.stdin.buffer.read())}
    except SyntaxError as e:
        where = "line %s: " % e.lineno if e.lineno else ""
        shown = ": " + e.text.strip()[:200] if e.text else ""
        found = {"error": "%s%s%s" % (where, e.msg, shown)}
    except (ValueError, RecursionError, MemoryError, LookupError) as e:
        found = {"error": "%s: %s" % (type(e).__name__, e)}
    sys.stdout.write(json.dumps(found))


main()
