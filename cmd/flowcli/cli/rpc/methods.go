// Package rpc calls the API methods that client.Client does not wrap.
//
// Commands use it instead of client.Ask. A package that names one method of a service compiles
// Connect's generic types for all methods of that service, so only this package names them.
package rpc

import (
	"context"

	"connectrpc.com/connect"

	"github.com/elasticcode/flow/client"
	"github.com/elasticcode/flow/messages/messagesconnect"
)

// Method calls a unary API method, and fails over as client.Ask does.
type Method[Request, Response any] = func(context.Context, *client.Client, *Request) (*Response, error)

// These are variables because a function would be inlined into its callers, along with Connect's types.
var (
	CheckClosing      = unary(messagesconnect.AccessClient.CheckClosing)
	CreateScopedToken = unary(messagesconnect.AccessClient.CreateScopedToken)
	GetOIDC           = unary(messagesconnect.AccessClient.GetOIDC)
	RevokeTokens      = unary(messagesconnect.AccessClient.RevokeTokens)

	ListActors    = unary(messagesconnect.ActorsClient.List)
	PruneIndexes  = unary(messagesconnect.ActorsClient.PruneIndexes)
	RewriteActors = unary(messagesconnect.ActorsClient.Rewrite)
	SetActor      = unary(messagesconnect.ActorsClient.Set)

	PruneLimits = unary(messagesconnect.LimitsClient.Prune)

	BackfillSchedule = unary(messagesconnect.ObjectsClient.BackfillSchedule)
	CommitFiles      = unary(messagesconnect.ObjectsClient.CommitFiles)
	ControlProcessor = unary(messagesconnect.ObjectsClient.Control)
	DeleteObject     = unary(messagesconnect.ObjectsClient.Delete)
	DeleteRepository = unary(messagesconnect.ObjectsClient.DeleteRepository)
	DeleteSchedule   = unary(messagesconnect.ObjectsClient.DeleteSchedule)
	GetObject        = unary(messagesconnect.ObjectsClient.Get)
	GetRates         = unary(messagesconnect.ObjectsClient.GetRates)
	Inspect          = unary(messagesconnect.ObjectsClient.Inspect)
	ListCommits      = unary(messagesconnect.ObjectsClient.ListCommits)
	ListFlows        = unary(messagesconnect.ObjectsClient.ListFlows)
	ListRepositories = unary(messagesconnect.ObjectsClient.ListRepositories)
	ListSchedules    = unary(messagesconnect.ObjectsClient.ListSchedules)
	ListShards       = unary(messagesconnect.ObjectsClient.ListShards)
	ListVersions     = unary(messagesconnect.ObjectsClient.ListVersions)
	PauseSchedule    = unary(messagesconnect.ObjectsClient.PauseSchedule)
	PrepareUpload    = unary(messagesconnect.ObjectsClient.PrepareUpload)
	PreviewSchedule  = unary(messagesconnect.ObjectsClient.PreviewSchedule)
	ReadRepository   = unary(messagesconnect.ObjectsClient.ReadRepository)
	SetSchedule      = unary(messagesconnect.ObjectsClient.SetSchedule)

	GetRecordedProcessor = unary(messagesconnect.RecordingsClient.GetProcessor)
	GetRecording         = unary(messagesconnect.RecordingsClient.Get)

	CancelCalls   = unary(messagesconnect.TasksClient.CancelCalls)
	Erase         = unary(messagesconnect.TasksClient.Erase)
	ListErasures  = unary(messagesconnect.TasksClient.ListErasures)
	Logs          = unary(messagesconnect.TasksClient.Logs)
	SummarizeDead = unary(messagesconnect.TasksClient.SummarizeDead)

	Evaluate    = unary(messagesconnect.WorkflowsClient.Evaluate)
	ListAnswers = unary(messagesconnect.WorkflowsClient.ListAnswers)
)

func unary[Service, Request, Response any](method func(Service, context.Context, *connect.Request[Request]) (*connect.Response[Response], error)) Method[Request, Response] {
	return func(ctx context.Context, c *client.Client, request *Request) (*Response, error) {
		return client.Ask(ctx, c, method, request)
	}
}
