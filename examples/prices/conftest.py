from pathlib import Path

import pytest
from elasticcode import File


@pytest.fixture
def sales(tmp_path: Path) -> File:
    """A CSV file with 100 sales whose prices follow a formula exactly, and two invalid sales."""
    lines = ["id,area,rooms,price", "100,50,2,", "101,50,2,-1"]
    for n in range(100):
        area, rooms = 30 + n, 1 + n % 6
        lines.append(f"{n},{area},{rooms},{50_000 + 3_000 * area + 10_000 * rooms}")
    path = tmp_path / "sales.csv"
    path.write_text("\n".join(lines))
    return File(path)
