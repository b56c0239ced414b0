"""The package's modules import in one direction, and import only the standard library."""

import ast
import subprocess
import sys
import unittest
from pathlib import Path

PACKAGE = Path(__file__).resolve().parents[1] / "elasticcode"

# A module may import only those before it.
ORDER = """
    _scope _tags _formats _files _codec _transaction _turn_loop _replay
    _lifecycle _time errors _process _hints _input _convert _discovery _credentials
    _http _client _meter _transfer _uploads _values _signature _check _group _loop _failures _outbox _waits _mux
    _members _items _notebook _progress result _children _dispatch tree socket call _durable _webhook _batching actors
    network _objects decorators _node _local_calls testing _pytest __init__
""".split()
# These modules need Celery, and nothing else imports them.
CELERY = "_celery_messages _celery_transport _celery_prefetch _celery_backend _celery_executor _celery_beat _celery_app celery".split()
ORDER += ["_store", *CELERY]


def imports(node):
    """Yields the package's modules that are imported at run time, also inside functions."""
    if isinstance(node, ast.If) and getattr(node.test, "id", "") == "TYPE_CHECKING":
        return
    if isinstance(node, ast.ImportFrom) and node.level:
        yield from [node.module] if node.module else (alias.name for alias in node.names)
    for child in ast.iter_child_nodes(node):
        yield from imports(child)


def loaded_by(statement):
    """Returns the modules that a statement loads in a Python without installed packages."""
    program = f"import sys; sys.path.insert(0, {str(PACKAGE.parent)!r}); {statement}; print(*sys.modules)"
    return subprocess.run([sys.executable, "-BIS", "-c", program], capture_output=True, text=True, check=True).stdout.split()


class Imports(unittest.TestCase):
    def test_imports_go_one_way(self):
        self.assertCountEqual(ORDER, [file.stem for file in PACKAGE.glob("*.py")])
        for position, module in enumerate(ORDER):
            with self.subTest(module):
                self.assertEqual(set(imports(ast.parse((PACKAGE / f"{module}.py").read_text("utf-8")))) - set(ORDER[:position]), set())

    def test_the_standard_library_is_enough(self):
        modules = [f"elasticcode.{module}" for module in ORDER if module not in ("_pytest", "__init__", *CELERY)]
        self.assertLessEqual(set(modules), set(loaded_by("import " + ", ".join(modules))))

    def test_defining_a_task_does_not_load_the_transport(self):
        self.assertEqual({"asyncio", "ssl", "elasticcode._client"} & set(loaded_by("from elasticcode import task; task(lambda: None)")), set())


if __name__ == "__main__":
    unittest.main()
