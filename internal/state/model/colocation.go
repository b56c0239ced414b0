package model

import (
	"github.com/elasticcode/flow/messages"
)

// The modules of a repository tend to call each other, and a call within a partition needs less than
// half as many log entries as one between two. So they share a partition, unless the network has more
// than the default number. Its operator has then asked for the load to be spread.
const colocatingPartitions = 2

// partitionFor returns the partition of a new processor.
func (c *change) partitionFor(o *messages.Object) uint32 {
	p := o.GetProcessor()
	partition := uint32(c.emptiest(o.Kind))
	requested := p.RequestedPartition != 0 && FeatureLevel(c) >= messages.LevelZones
	if requested {
		partition = p.RequestedPartition
	}
	repository := repositoryOf(p)
	if _, partitions, _ := Network(c); repository == "" || partitions != colocatingPartitions || FeatureLevel(c) < messages.LevelColocation {
		return partition
	}
	homes := c.repositoryHomes()
	home, known := homes[repository]
	switch {
	case !known:
		homes[repository] = partition // for the entry's later processors
	case !requested:
		return home
	}
	return partition
}

// repositoryOf returns the address of a processor's repository without credentials, or "" if the
// processor is built in.
func repositoryOf(p *messages.Processor) string {
	if _, builtin := messages.BuiltinOf(p.Gitrepo); builtin {
		return ""
	}
	address, _ := withoutCredentials(p.Gitrepo)
	return address
}

// repositoryHomes maps each repository to the partition of its oldest processor. An entry with many
// changes reads the processors only once.
func (c *change) repositoryHomes() map[string]uint32 {
	if c.together != nil && c.together.homes != nil {
		return c.together.homes
	}
	homes := map[string]uint32{}
	for _, o := range processorsByAge(c) {
		if repository := repositoryOf(o.GetProcessor()); o.Status != Deleting && homes[repository] == 0 {
			homes[repository] = o.GetProcessor().Partition
		}
	}
	if c.together != nil {
		c.together.homes = homes
	}
	return homes
}
