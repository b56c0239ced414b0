package messages

// CeleryBeatFunction is the function that publishes the periodic tasks of a Celery application.
const CeleryBeatFunction = "celery.beat"
