package messages

// LevelEarlyVariables is the first level whose commits start their interpreter with the processor's
// variables. Older commits receive them afterwards, because a variable such as TZ can change a replay.
const LevelEarlyVariables = 12

// LevelBeatSlots is the first level at which a Celery processor with --beat has slots for its ticks.
const LevelBeatSlots = 12

// CeleryBeatFunction is the function that publishes the periodic tasks of a Celery application.
const CeleryBeatFunction = "celery.beat"
