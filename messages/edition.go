package messages

// LevelEdition3 is the first level at which a project can select edition 3.
const LevelEdition3 = 11
