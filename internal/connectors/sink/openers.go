//go:build !wasip1

package sink

import "github.com/elasticcode/flow/messages/sinkurl"

// openers has an entry for each kind of sink that writes to an external system.
var openers = map[string]opener{
	sinkurl.Directory:  openDirectory,
	sinkurl.HTTP:       openHTTP,
	sinkurl.PostgreSQL: openPostgres,
	sinkurl.Redis:      openRedis,
	sinkurl.S3:         openS3,
}
