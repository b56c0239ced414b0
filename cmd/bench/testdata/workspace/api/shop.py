"""A member of a uv workspace, with the imports of a typical web application."""

import fastapi  # noqa: F401
import sqlalchemy.orm  # noqa: F401
from common import FEE
from elasticcode import task


@task
def fee() -> int:
    return FEE
