package messages

// LevelDiskHold is the first level at which a partition starts no attempts while disks are full.
const LevelDiskHold = 12
