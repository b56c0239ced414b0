"""The package's modules import in one direction, and import only the standard library."""

import ast
import graphlib
import re
import subprocess
import sys
import unittest
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1] / "elasticcode"
RUNNER = PACKAGE.parents[2] / "internal/worker/python/flow_runner"

# The top-level modules and packages. Each may import only those before it.
ORDER = """
    _worker _sending _version_check _values _durable errors _limits _costs _retry_after _settings_table _settings _tagging _decoding _hints _lifecycle _transport _background _old_editions _results result _calls
    _topics tree socket call _functions _binding _indexes _renames actors _lookups _stored_map _watch _scoped network _objects decorators _testing testing _pytest __init__ _celery _celery_app celery
    _agents _pydantic_ai pydantic_ai _openai_agents openai_agents
""".split()
NEED_OTHER_PACKAGES = ("_pytest", "_celery", "_celery_app", "celery", "_agents", "_pydantic_ai", "pydantic_ai", "_openai_agents", "openai_agents")


def relative_imports(node, package):
    """Yields the dotted names that relative imports refer to, also inside functions."""
    if isinstance(node, ast.ImportFrom) and node.level:
        base = [*package[: len(package) - node.level + 1], *([node.module] if node.module else [])]
        yield from (".".join([*base, alias.name]) for alias in node.names)
    for child in ast.iter_child_nodes(node):
        yield from relative_imports(child, package)


def import_graph(root):
    """Returns the modules below root, each with those that it imports."""
    files = {".".join(file.relative_to(root).with_suffix("").parts): file for file in root.rglob("*.py")}

    def module_of(name):
        parent = name.split(".")[:-1]
        return next(filter(files.get, (name, f"{name}.__init__", ".".join(parent), ".".join([*parent, "__init__"]))), None)

    return {name: set(map(module_of, relative_imports(ast.parse(file.read_text("utf-8")), name.split(".")[:-1]))) - {None} for name, file in files.items()}


def cycle(graph):
    try:
        graphlib.TopologicalSorter(graph).prepare()
    except graphlib.CycleError as error:
        return error.args[1]
    return None


def top(module):
    return module.partition(".")[0]


def loaded_by(statement):
    """Returns the modules that a statement loads in a Python without installed packages."""
    program = f"import sys; sys.path.insert(0, {str(PACKAGE.parent)!r}); {statement}; print(*sys.modules)"
    return subprocess.run([sys.executable, "-BIS", "-c", program], capture_output=True, text=True, check=True).stdout.split()


class Imports(unittest.TestCase):
    def test_the_graph_has_imports_of_every_form(self):
        graph = import_graph(PACKAGE)
        self.assertLessEqual({"_transport._client", "_results._pending"}, graph["_results._items"])
        self.assertIn("_values._codec", graph["_durable._draft"])  # inside a function
        self.assertIn("tree", graph["call"])  # for annotations

    def test_imports_go_one_way(self):
        graph = import_graph(PACKAGE)
        self.assertCountEqual(ORDER, set(map(top, graph)))
        for module, imported in graph.items():
            with self.subTest(module):
                self.assertEqual({name for name in imported if ORDER.index(top(name)) > ORDER.index(top(module))}, set())

    def test_the_package_has_no_cycle(self):
        self.assertIsNone(cycle(import_graph(PACKAGE)))

    def test_the_runner_has_no_cycle(self):
        self.assertIsNone(cycle(import_graph(RUNNER)))

    def test_one_module_reaches_the_worker(self):
        self.assertEqual([file.name for file in PACKAGE.rglob("*.py") if re.search(r'"flow_runner(\.\w+)?"', file.read_text("utf-8"))], ["_worker.py"])

    def test_the_standard_library_is_enough(self):
        modules = [f"elasticcode.{module}" for module in import_graph(PACKAGE) if top(module) not in NEED_OTHER_PACKAGES and not module.endswith("__init__")]
        self.assertLessEqual(set(modules), set(loaded_by("import " + ", ".join(modules))))

    def test_defining_a_task_does_not_load_the_transport(self):
        self.assertEqual({"asyncio", "ssl", "elasticcode._transport"} & set(loaded_by("from elasticcode import task; task(lambda: None)")), set())


if __name__ == "__main__":
    unittest.main()
