"""Runs guardrails as steps."""

from __future__ import annotations

import dataclasses
import inspect
from typing import Any

from agents import Agent, GuardrailFunctionOutput, RunContextWrapper, ToolGuardrailFunctionOutput, ToolOutputGuardrailData
from pydantic_core import to_jsonable_python

from .._testing._failures import failure_of
from ..errors import remote_error
from ._run import Run


def step_guardrail(run: Run, guardrail: Any) -> Any:
    """Returns a copy of a guardrail that runs as a step."""
    name = guardrail.get_name()

    async def check(first: Any, *others: Any) -> Any:
        of_agent = isinstance(first, RunContextWrapper)  # a tool's guardrail has one argument, which contains the context

        async def attempt(context: Any) -> Any:
            originals = [vars(each).get("_flow_original", each) if isinstance(each, Agent) else each for each in others]
            return await _verdict(guardrail, context if of_agent else dataclasses.replace(first, context=context), *originals)

        if isinstance(first, ToolOutputGuardrailData) and (decided := run.verdicts.get(first.context.tool_call_id)):
            fields = decided.pop(0)
            if "failure" in fields:
                raise remote_error(fields["failure"])
        else:
            fields, _ = await run.step_with_context(f"guardrail {name}", first if of_agent else first.context, attempt, run.tool_policy)
        return (GuardrailFunctionOutput if of_agent else ToolGuardrailFunctionOutput)(**fields)

    return dataclasses.replace(guardrail, guardrail_function=check, name=name)


async def rejection(tool: Any, context: Any, output: Any) -> list[Any] | None:
    """Runs a tool's output guardrails in the tool's step. Returns their verdicts, or None if all allow the output."""
    verdicts: list[Any] = []
    for guardrail in getattr(tool, "tool_output_guardrails", None) or ():
        try:
            verdicts.append(await _verdict(guardrail, ToolOutputGuardrailData(context=context, agent=context.agent, output=output)))
        except Exception as error:  # if the step failed, a retry would run the tool again
            return [*verdicts, {"failure": failure_of(error)}]
        if verdicts[-1]["behavior"]["type"] != "allow":
            return verdicts
    return None


async def _verdict(guardrail: Any, *arguments: Any) -> Any:
    verdict = guardrail.guardrail_function(*arguments)
    return to_jsonable_python(vars(await verdict if inspect.isawaitable(verdict) else verdict), fallback=str)
