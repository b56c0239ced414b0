module github.com/elasticcode/flow/sdk/go

go 1.24
