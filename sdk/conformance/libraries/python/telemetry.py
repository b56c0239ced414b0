"""Sets up logs, traces and error reports. The exporters append to a file, because their records must outlive a worker."""

import json
import logging
import os
import sys

import sentry_sdk
import structlog
from loguru import logger
from opentelemetry import trace
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor, SpanExporter, SpanExportResult
from sentry_sdk.transport import Transport

import reporting  # noqa: F401 (the test copies it from the manual)
from elasticcode import around_call


def record(kind, *values):
    with open(os.environ["RECORDS"], "a") as file:
        file.write(json.dumps([kind, *values]) + "\n")


def tenant_of(trace_id):
    """Each tenant's number is the ID of its trace."""
    return f"tenant{trace_id}"


class Reports(Transport):
    def capture_envelope(self, envelope):
        if event := envelope.get_event():
            crumbs = [crumb["message"] for crumb in event["breadcrumbs"]["values"]]
            record("report", event["tags"].get("call"), event["exception"]["values"][-1]["value"], event.get("user", {}).get("id"), crumbs, event["tags"]["service"])


class Spans(SpanExporter):
    def export(self, spans):
        for span in spans:
            record("span", span.attributes["call"], span.name, tenant_of(span.context.trace_id))
        return SpanExportResult.SUCCESS


sentry_sdk.init(dsn="http://key@127.0.0.1/1", transport=Reports, release="test", default_integrations=False)
sentry_sdk.set_tag("service", "shop")
provider = TracerProvider()
provider.add_span_processor(SimpleSpanProcessor(Spans()))
tracer = trace.get_tracer("shop", tracer_provider=provider)
structlog.configure(processors=[structlog.contextvars.merge_contextvars, lambda _, __, entry: f"structlog {entry['event']} {entry.get('tenant')}"])
log = structlog.get_logger()
logger.configure(handlers=[{"sink": sys.stdout, "format": "loguru {message} {extra[tenant]}"}], extra={"tenant": None})
logging.getLogger("httpx").setLevel(logging.WARNING)


@around_call
async def identify(call):
    tenant = tenant_of(int(call.traceparent.split("-")[1], 16))
    sentry_sdk.set_user({"id": tenant})
    sentry_sdk.add_breadcrumb(message=tenant)
    with structlog.contextvars.bound_contextvars(tenant=tenant), logger.contextualize(tenant=tenant):
        yield
