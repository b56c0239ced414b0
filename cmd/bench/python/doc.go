// Package python has the benchmarks of the Python SDK, of Celery apps, and of building environments.
package python
