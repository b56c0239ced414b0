"""The reference's names for what elasticcode does: its programs run as they stand."""

from elasticcode import funnel, parallel, pipeline, segment
from elasticcode._objects import Plug, Processor, ProcessorBase, Socket

__all__ = ["Plug", "Processor", "ProcessorBase", "Socket", "funnel", "parallel", "pipeline", "segment"]
