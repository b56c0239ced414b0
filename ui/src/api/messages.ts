// Generated from messages/*.proto by `make generate`. Do not edit.

/** Methods maps each method of the API to its request and response types. */
export interface Methods {
  "Tasks/Run": { request: RunRequest; response: CallInfo };
  "Tasks/Submit": { request: RunRequest; response: SubmitResponse };
  "Tasks/SubmitBatch": { request: SubmitBatchRequest; response: SubmitBatchResponse };
  "Tasks/Send": { request: SendRequest; response: SendResponse };
  "Tasks/Wait": { request: WaitRequest; response: WaitResponse };
  "Tasks/Publish": { request: PublishRequest; response: PublishResponse };
  "Tasks/Stream": { request: StreamRequest; response: StreamResponse };
  "Tasks/Result": { request: ResultRequest; response: CallInfo };
  "Tasks/Results": { request: ResultsRequest; response: ResultsResponse };
  "Tasks/GetCall": { request: GetCallRequest; response: CallInfo };
  "Tasks/ListCalls": { request: ListCallsRequest; response: ListCallsResponse };
  "Tasks/FindCalls": { request: FindCallsRequest; response: FindCallsResponse };
  "Tasks/Resolve": { request: ResolveRequest; response: ResolveResponse };
  "Tasks/CancelCall": { request: CancelCallRequest; response: CallInfo };
  "Tasks/CancelCalls": { request: CancelCallsRequest; response: CancelCallsResponse };
  "Tasks/RetryCalls": { request: RetryCallsRequest; response: RetryCallsResponse };
  "Tasks/ResolveCall": { request: ResolveCallRequest; response: CallInfo };
  "Tasks/ListDead": { request: ListDeadRequest; response: ListDeadResponse };
  "Tasks/SummarizeDead": { request: SummarizeDeadRequest; response: DeadSummary };
  "Tasks/GetDead": { request: GetDeadRequest; response: DeadInfo };
  "Tasks/EditDead": { request: EditDeadRequest; response: DeadInfo };
  "Tasks/PatchDead": { request: PatchDeadRequest; response: PatchDeadResponse };
  "Tasks/RedriveDead": { request: RedriveDeadRequest; response: RedriveDeadResponse };
  "Tasks/DropDead": { request: DropDeadRequest; response: DropDeadResponse };
  "Tasks/Erase": { request: EraseRequest; response: Erasure };
  "Tasks/ListErasures": { request: ListErasuresRequest; response: ListErasuresResponse };
  "Tasks/Explain": { request: ExplainRequest; response: Explanation };
  "Tasks/Listen": { request: ListenRequest; response: Notice };
  "Tasks/Logs": { request: LogsRequest; response: LogsResponse };
  "Tasks/Follow": { request: FollowRequest; response: LogPiece };
  "Tasks/GetEdition": { request: GetEditionRequest; response: GetEditionResponse };
  "Tasks/ExpectSocket": { request: ExpectSocketRequest; response: ExpectSocketResponse };
  "Objects/Create": { request: CreateRequest; response: ObjectResponse };
  "Objects/Update": { request: UpdateRequest; response: ObjectResponse };
  "Objects/Delete": { request: DeleteRequest; response: ObjectResponse };
  "Objects/Get": { request: GetRequest; response: ObjectResponse };
  "Objects/List": { request: ListRequest; response: ListResponse };
  "Objects/Watch": { request: GetRequest; response: ObjectResponse };
  "Objects/Control": { request: ControlRequest; response: ObjectResponse };
  "Objects/Inspect": { request: InspectRequest; response: InspectResponse };
  "Objects/ListSchedules": { request: ListSchedulesRequest; response: ListSchedulesResponse };
  "Objects/SetSchedule": { request: SetScheduleRequest; response: ScheduleInfo };
  "Objects/PauseSchedule": { request: PauseScheduleRequest; response: ScheduleInfo };
  "Objects/DeleteSchedule": { request: DeleteScheduleRequest; response: ScheduleInfo };
  "Objects/BackfillSchedule": { request: BackfillScheduleRequest; response: BackfillScheduleResponse };
  "Objects/Topology": { request: TopologyRequest; response: TopologyResponse };
  "Objects/GetNetwork": { request: GetNetworkRequest; response: NetworkInfo };
  "Objects/ListSlots": { request: ListSlotsRequest; response: ListSlotsResponse };
  "Objects/ListShards": { request: ListShardsRequest; response: ListShardsResponse };
  "Objects/GetHistory": { request: GetHistoryRequest; response: History };
  "Objects/GetRates": { request: GetRatesRequest; response: NetworkRates };
  "Objects/ListFlows": { request: ListFlowsRequest; response: ListFlowsResponse };
  "Objects/Place": { request: PlaceRequest; response: ObjectResponse };
  "Objects/ListCommits": { request: ListCommitsRequest; response: ListCommitsResponse };
  "Objects/ListVersions": { request: ListVersionsRequest; response: ListVersionsResponse };
  "Objects/CommitFiles": { request: CommitFilesRequest; response: CommitFilesResponse };
  "Objects/ReadRepository": { request: ReadRepositoryRequest; response: ReadRepositoryResponse };
  "Objects/ListRepositories": { request: ListRepositoriesRequest; response: ListRepositoriesResponse };
  "Objects/DeleteRepository": { request: DeleteRepositoryRequest; response: DeleteRepositoryResponse };
  "Objects/PrepareUpload": { request: PrepareUploadRequest; response: PrepareUploadResponse };
  "Objects/PreviewSchedule": { request: PreviewScheduleRequest; response: ScheduleInfo };
  "Operations/GetBlobUsage": { request: GetBlobUsageRequest; response: BlobUsage };
  "Operations/Backup": { request: BackupRequest; response: BackupPiece };
  "Operations/BackupKept": { request: BackupKeptRequest; response: ObjectResponse };
  "Operations/Export": { request: ExportDataRequest; response: ExportPiece };
  "Operations/Import": { request: ImportRequest; response: ImportResponse };
  "Operations/Pause": { request: PauseRequest; response: ObjectResponse };
  "Operations/Resume": { request: ResumeRequest; response: ObjectResponse };
  "Operations/FinishUpgrade": { request: FinishUpgradeRequest; response: ObjectResponse };
  "Access/Login": { request: LoginRequest; response: Credential };
  "Access/GetOIDC": { request: GetOIDCRequest; response: GetOIDCResponse };
  "Access/LoginOIDC": { request: LoginOIDCRequest; response: Credential };
  "Access/WhoAmI": { request: WhoAmIRequest; response: Identity };
  "Access/Can": { request: CanRequest; response: CanResponse };
  "Access/AddToken": { request: AddTokenRequest; response: Credential };
  "Access/CreateScopedToken": { request: CreateScopedTokenRequest; response: ScopedToken };
  "Access/RevokeTokens": { request: RevokeTokensRequest; response: RevokeTokensResponse };
  "Access/Invite": { request: InviteRequest; response: Invitation };
  "Access/Join": { request: JoinRequest; response: JoinResponse };
  "Access/ListAudit": { request: ListAuditRequest; response: ListAuditResponse };
  "Access/Rotate": { request: RotateRequest; response: RotateResponse };
  "Access/CheckClosing": { request: CheckClosingRequest; response: CheckClosingResponse };
  "Workflows/Rerun": { request: RerunRequest; response: SubmitResponse };
  "Workflows/Pause": { request: SteerRequest; response: CallInfo };
  "Workflows/Resume": { request: SteerRequest; response: CallInfo };
  "Workflows/Answer": { request: AnswerRequest; response: CallInfo };
  "Workflows/Ask": { request: AnswerRequest; response: SubmitResponse };
  "Workflows/AnswerSocket": { request: AnswerSocketRequest; response: AnswerSocketResponse };
  "Workflows/ListAnswers": { request: ListAnswersRequest; response: ListAnswersResponse };
  "Workflows/GetQuestion": { request: QuestionRequest; response: Question };
  "Workflows/Get": { request: GetWorkflowRequest; response: WorkflowInfo };
  "Workflows/Check": { request: RunRequest; response: WorkflowInfo };
  "Workflows/Members": { request: MembersRequest; response: MembersResponse };
  "Workflows/Evaluate": { request: EvaluateRequest; response: EvaluateResponse };
  "Workflows/Convert": { request: ConvertRequest; response: ConvertResponse };
  "Mailboxes/List": { request: ListMailboxesRequest; response: ListMailboxesResponse };
  "Mailboxes/Update": { request: UpdateMailboxRequest; response: Mailbox };
  "Limits/List": { request: ListLimitsRequest; response: ListLimitsResponse };
  "Limits/Update": { request: UpdateLimitRequest; response: LimitUsage };
  "Limits/Prune": { request: PruneLimitsRequest; response: PruneLimitsResponse };
  "Actors/List": { request: ListActorsRequest; response: ListActorsResponse };
  "Actors/Find": { request: FindActorsRequest; response: ListActorsResponse };
  "Actors/PruneIndexes": { request: PruneIndexesRequest; response: PruneIndexesResponse };
  "Actors/Get": { request: GetActorRequest; response: ActorInfo };
  "Actors/Read": { request: RunRequest; response: CallInfo };
  "Actors/Live": { request: LiveRequest; response: LiveResponse };
  "Actors/ReadMap": { request: ReadMapRequest; response: MapPage };
  "Actors/Watch": { request: WatchActorRequest; response: WatchActorResponse };
  "Actors/Set": { request: SetActorRequest; response: ActorInfo };
  "Actors/Rewrite": { request: RewriteActorsRequest; response: RewriteActorsResponse };
  "Actors/Delete": { request: DeleteActorRequest; response: ActorInfo };
  "Journals/Get": { request: GetJournalRequest; response: Journal };
  "Journals/Upgrade": { request: UpgradeRequest; response: Journal };
  "Journals/Rewind": { request: RewindRequest; response: RewindResponse };
  "Journals/Repair": { request: RepairCallsRequest; response: RepairCallsResponse };
  "Recordings/Get": { request: GetRecordingRequest; response: Recording };
  "Recordings/GetProcessor": { request: GetRecordedProcessorRequest; response: RecordedProcessor };
  "Generators/Items": { request: ItemsRequest; response: ItemsResponse };
  "Metrics/Query": { request: QueryMetricsRequest; response: MetricsReport };
  "Metrics/Watch": { request: QueryMetricsRequest; response: MetricsReport };
  "Metrics/GetHealth": { request: GetHealthRequest; response: HealthReport };
  "Metrics/GetDemand": { request: GetDemandRequest; response: DemandReport };
  "Tables/Select": { request: SelectRequest; response: SelectResponse };
  "Tables/Describe": { request: DescribeRequest; response: DescribeResponse };
  "Compose/Export": { request: ExportRequest; response: ExportResponse };
  "Compose/Plan": { request: ComposeRequest; response: ComposePlan };
  "Compose/Apply": { request: ComposeRequest; response: ComposePlan };
}

export interface RunRequest {
  socket?: string;
  data?: string;
  positional?: string[];
  named?: Record<string, string>;
  id?: string;
  timeout?: string;
  priority?: number;
  owner?: string;
  tracking?: string;
  waitFull?: boolean;
  toGate?: boolean;
  workflow?: string;
  order?: string[];
  unset?: string[];
  traceparent?: string;
  delay?: string;
  notBefore?: string;
  tags?: string[];
  policy?: StepPolicy;
  runTags?: string[];
  protectedTags?: string[];
}

export interface StepPolicy {
  retries?: number;
  retrydelay?: string;
  timelimit?: string;
  afterRetries?: string;
  deadline?: string;
  noRetry?: string[];
  cost?: string;
}

export interface CallInfo {
  id?: string;
  name?: string;
  socket?: string;
  state?: string;
  owner?: string;
  received?: string;
  started?: string;
  finished?: string;
  lastupdated?: string;
  tracking?: string;
  parent?: string;
  taskparent?: string;
  flowparent?: string;
  attempts?: number;
  result?: string;
  error?: Failure;
  events?: Event[];
  waiting?: string;
  arguments?: Arguments;
  input?: string;
  log?: string;
  commit?: string;
  node?: string;
  priority?: number;
  position?: Position;
  duplicate?: boolean;
  tries?: number;
  crashes?: number;
  lost?: number;
  output?: string;
  plug?: string;
  parents?: string[];
  joined?: string;
  routingKey?: string;
  resultSize?: string;
  tick?: string;
  catchUp?: boolean;
  path?: string;
  workflow?: string;
  awaits?: Awaited[];
  again?: string;
  progress?: Progress;
  isWorkflow?: boolean;
  round?: number;
  traceId?: string;
  held?: string;
  notBefore?: string;
  kind?: FunctionKind;
  mailboxKey?: string;
  sharedLimit?: string;
  limitKey?: string;
  cost?: string;
  leader?: string;
  asked?: string;
  items?: string;
  stepName?: string;
  stalled?: string;
  lastError?: Failure;
  snoozes?: number;
  deadlineAt?: string;
  paused?: boolean;
  cause?: string;
  tags?: string[];
  maxRetries?: number;
  hidden?: boolean;
  artifacts?: string;
  policy?: StepPolicy;
  repairedAs?: string;
  runTags?: string[];
  setTags?: string[];
  outputSize?: string;
  batch?: string;
}

export interface Failure {
  type?: string;
  message?: string;
  traceback?: string;
  bases?: string[];
  path?: string;
  call?: string;
  retryAfter?: string;
  args?: string;
  node?: string;
  commit?: string;
  attempt?: number;
  attributes?: string;
  cause?: Failure;
  members?: Failure[];
  misfit?: string;
}

export interface Event {
  name?: string;
  time?: string;
  note?: string;
  attempt?: number;
  node?: string;
}

export interface Arguments {
  positional?: string[];
  named?: NamedValue[];
}

export interface NamedValue {
  name?: string;
  value?: string;
}

export interface Position {
  group?: number;
  index?: string;
}

export interface Awaited {
  event?: string;
  path?: string;
  since?: string;
  until?: string;
  replies?: boolean;
  hasQuestion?: boolean;
  question?: string;
  hasSchema?: boolean;
  schema?: string;
  questionHash?: string;
  match?: string;
  lookback?: string;
  answersDropped?: boolean;
}

export interface Progress {
  done?: string;
  total?: string;
  message?: string;
  data?: string;
}

export type FunctionKind = "FUNCTION_PLAIN" | "FUNCTION_GENERATOR" | "FUNCTION_DURABLE" | "FUNCTION_METHOD" | "FUNCTION_READONLY_METHOD" | "FUNCTION_DURABLE_METHOD" | "FUNCTION_STEP" | "FUNCTION_BATCH_MEMBER" | "FUNCTION_BATCH";

export interface SubmitResponse {
  id?: string;
  state?: string;
  duplicate?: boolean;
  position?: Position;
  dropped?: boolean;
  warning?: string;
  reusedAnswers?: string[];
}

export interface SubmitBatchRequest {
  socket?: string;
  data?: string[];
  id?: string;
  priority?: number;
  owner?: string;
  waitFull?: boolean;
  timeout?: string;
  tracking?: string;
  traceparent?: string;
  delay?: string;
  notBefore?: string;
  tags?: string[];
  policy?: StepPolicy;
  named?: string[];
  unset?: string[];
  runTags?: string[];
  protectedTags?: string[];
}

export interface SubmitBatchResponse {
  first?: string;
  count?: number;
  duplicate?: boolean;
  position?: Position;
  dropped?: boolean;
}

export interface SendRequest {
  items?: SendItem[];
  timeout?: string;
  details?: boolean;
  byShard?: boolean;
  parkedShards?: string[];
}

export interface SendItem {
  run?: RunRequest;
  batch?: SubmitBatchRequest;
  parent?: string;
  blocking?: boolean;
}

export interface SendResponse {
  results?: SendResult[];
}

export interface SendResult {
  id?: string;
  duplicate?: boolean;
  error?: ErrorInfo;
  skipped?: boolean;
  state?: string;
  position?: Position;
  shard?: string;
}

export interface ErrorInfo {
  kind?: ErrorKind;
  op?: string;
  subject?: string;
  reason?: string;
  hint?: string;
  leader?: string;
  retryAfter?: string;
  wrongArguments?: boolean;
  actorFull?: boolean;
  persistent?: boolean;
  location?: Location;
  code?: ErrorCode;
  movedTo?: number;
}

export type ErrorKind = "ERROR_UNSPECIFIED" | "INVALID" | "NOT_FOUND" | "CONFLICT" | "NOT_LEADER" | "DENIED" | "UNAVAILABLE" | "EXHAUSTED" | "INTERNAL" | "DEADLINE" | "GONE";

export interface Location {
  path?: string;
  field?: string;
  line?: number;
  column?: number;
}

export type ErrorCode = "ERROR_CODE_UNSPECIFIED" | "UPGRADE_REQUIRED" | "SPREAD_CLASS" | "NO_EVENT_AWAITED" | "OTHER_EVENT_AWAITED" | "ACTOR_MOVING" | "ACTOR_MOVED" | "STALE_ROUTE" | "STALE_SHARDS" | "UNHANDLED_MESSAGE" | "EDITION_NOT_NAMED" | "UNREADABLE_PATH" | "SHARD_LOST" | "KEY_IN_LOST_SHARD" | "NO_SUBSCRIBER";

export interface WaitRequest {
  items?: WaitItem[];
  timeout?: string;
}

export interface WaitItem {
  id?: string;
  count?: number;
  known?: string;
}

export interface WaitResponse {
  results?: WaitResult[];
}

export interface WaitResult {
  item?: number;
  calls?: CallInfo[];
  error?: ErrorInfo;
}

export interface PublishRequest {
  queue?: string;
  routingKey?: string;
  data?: string;
  id?: string;
  priority?: number;
  owner?: string;
  waitFull?: boolean;
  timeout?: string;
  runTags?: string[];
  protectedTags?: string[];
  tracking?: string;
  topic?: boolean;
  optional?: boolean;
  traceparent?: string;
}

export interface PublishResponse {
  id?: string;
  calls?: PublishedCall[];
  duplicate?: boolean;
  position?: Position;
  deadLetter?: boolean;
}

export interface PublishedCall {
  socket?: string;
  id?: string;
}

export interface StreamRequest {
  tag?: string;
  run?: RunRequest;
  noWait?: boolean;
  more?: StreamRequest[];
}

export interface StreamResponse {
  tag?: string;
  call?: CallInfo;
  error?: ErrorInfo;
  more?: StreamResponse[];
}

export interface ResultRequest {
  id?: string;
  timeout?: string;
}

export interface ResultsRequest {
  first?: string;
  count?: number;
  known?: string;
  timeout?: string;
  brief?: boolean;
}

export interface ResultsResponse {
  calls?: CallInfo[];
}

export interface GetCallRequest {
  id?: string;
  arguments?: boolean;
  after?: Position;
  progress?: boolean;
  inner?: boolean;
}

export interface ListCallsRequest {
  socket?: string;
  states?: string[];
  unfinished?: boolean;
  ascend?: boolean;
  tracking?: string;
  rows?: number;
  page?: number;
  pageToken?: string;
  results?: boolean;
  inputs?: boolean;
  arguments?: boolean;
  after?: Position[];
  workflows?: boolean;
  sight?: Sight;
  awaiting?: boolean;
  since?: string;
  until?: string;
  noTotal?: boolean;
  name?: string;
  durable?: boolean;
  stalled?: boolean;
  tags?: string[];
  approvals?: boolean;
  noSteps?: boolean;
  roots?: boolean;
  skipProtected?: boolean;
  durableSteps?: boolean;
}

export interface Sight {
  owner?: string;
  since?: string;
  sockets?: string[];
  limitedOwner?: string;
  limitedSockets?: string[];
}

export interface ListCallsResponse {
  calls?: CallInfo[];
  total?: string;
  nextPageToken?: string;
  asOf?: Position[];
  atGates?: string;
  underWay?: string;
}

export interface FindCallsRequest {
  text?: string;
  type?: string;
  since?: string;
  until?: string;
  socket?: string;
  states?: string[];
  unfinished?: boolean;
  tracking?: string;
  rows?: number;
  inputs?: boolean;
  arguments?: boolean;
  pageToken?: string;
  key?: string;
  row?: OutboxRow;
  tags?: string[];
  noSteps?: boolean;
  mailboxKey?: string;
  skipProtected?: boolean;
}

export interface OutboxRow {
  socket?: string;
  digest?: string;
  age?: string;
  call?: RunRequest;
}

export interface FindCallsResponse {
  calls?: CallInfo[];
  nextPageToken?: string;
  looked?: string;
  total?: string;
  reached?: string;
}

export interface ResolveRequest {
  id?: string;
}

export interface ResolveResponse {
  calls?: CallInfo[];
  more?: boolean;
}

export interface CancelCallRequest {
  id?: string;
  reason?: string;
  force?: boolean;
}

export interface CancelCallsRequest {
  ids?: string[];
  reason?: string;
  force?: boolean;
  tags?: string[];
  waitingOnly?: boolean;
}

export interface CancelCallsResponse {
  calls?: CancelledCall[];
}

export interface CancelledCall {
  id?: string;
  state?: string;
  error?: ErrorInfo;
}

export interface RetryCallsRequest {
  ids?: string[];
  owner?: string;
  stalled?: boolean;
}

export interface RetryCallsResponse {
  calls?: RetriedCall[];
}

export interface RetriedCall {
  id?: string;
  retried?: boolean;
  error?: ErrorInfo;
}

export interface ResolveCallRequest {
  id?: string;
  result?: string;
  fail?: boolean;
  key?: string;
  owner?: string;
}

export interface ListDeadRequest {
  socket?: string;
  type?: string;
  since?: string;
  rows?: number;
  pageToken?: string;
}

export interface ListDeadResponse {
  letters?: DeadInfo[];
  nextPageToken?: string;
}

export interface DeadInfo {
  call?: CallInfo;
  died?: string;
  edited?: boolean;
  message?: boolean;
  place?: string;
}

export interface SummarizeDeadRequest {
  socket?: string;
  type?: string;
  since?: string;
}

export interface DeadSummary {
  groups?: DeadGroup[];
  total?: string;
  more?: boolean;
}

export interface DeadGroup {
  socket?: string;
  type?: string;
  count?: string;
  first?: string;
  last?: string;
  message?: string;
  call?: string;
  isWorkflow?: boolean;
}

export interface GetDeadRequest {
  id?: string;
}

export interface EditDeadRequest {
  id?: string;
  data?: string;
}

export interface PatchDeadRequest {
  ids?: string[];
  set?: Record<string, string>;
  unset?: string[];
  dryRun?: boolean;
}

export interface PatchDeadResponse {
  patched?: PatchedDead[];
}

export interface PatchedDead {
  id?: string;
  error?: ErrorInfo;
}

export interface RedriveDeadRequest {
  ids?: string[];
  owner?: string;
  dryRun?: boolean;
}

export interface RedriveDeadResponse {
  redriven?: Redriven[];
}

export interface Redriven {
  id?: string;
  call?: string;
  error?: ErrorInfo;
  duplicate?: boolean;
}

export interface DropDeadRequest {
  ids?: string[];
}

export interface DropDeadResponse {
  dropped?: string[];
}

export interface EraseRequest {
  ids?: string[];
  tag?: string;
  actors?: string[];
  reason?: string;
  dryRun?: boolean;
  class?: string;
  where?: ActorFilter;
}

export interface ActorFilter {
  attribute?: string;
  equals?: string;
  start?: string;
  stop?: string;
  excludeStart?: boolean;
  includeStop?: boolean;
  byValue?: boolean;
  asStored?: boolean;
}

export interface Erasure {
  id?: string;
  reason?: string;
  user?: string;
  created?: string;
  state?: ErasureState;
  calls?: number;
  actors?: number;
  sinks?: string[];
  waitingFor?: string[];
  purged?: string;
  backupTo?: string;
  baseAt?: string;
  backupAbandoned?: boolean;
  removed?: string[];
  keptCopies?: string[];
  backupsUntil?: string;
  purgeIndex?: string;
}

export type ErasureState = "ERASURE_UNSPECIFIED" | "ERASURE_INCOMPLETE" | "ERASURE_RELEASING" | "ERASURE_PURGING" | "ERASURE_PURGED";

export interface ListErasuresRequest {
  rows?: number;
  pageToken?: string;
}

export interface ListErasuresResponse {
  erasures?: Erasure[];
  nextPageToken?: string;
}

export interface ExplainRequest {
  id?: string;
}

export interface Explanation {
  id?: string;
  socket?: string;
  state?: string;
  cause?: string;
  text?: string;
  since?: string;
  until?: string;
  behind?: string;
  ahead?: string;
  plug?: string;
  target?: string;
  node?: string;
  attempt?: number;
  missing?: string[];
  sinks?: SinkProgress[];
  quota?: string;
  summary?: string;
  sharedLimit?: string;
  limitKey?: string;
  holders?: string[];
  limitUsage?: LimitUsage;
}

export interface SinkProgress {
  sink?: string;
  socket?: string;
  next?: string;
  arrived?: string;
  missed?: string;
  error?: string;
  failing?: string;
  last?: string;
  reason?: string;
  name?: string;
  behind?: string;
  since?: string;
}

export interface LimitUsage {
  running?: string;
  waiting?: string;
  concurrency?: number;
  rate?: string;
  overridden?: boolean;
  paused?: boolean;
  pausedUntil?: string;
  cause?: string;
  until?: string;
  holders?: string[];
  functions?: LimitFunction[];
  costRate?: string;
  costLastMinute?: string;
  nextStartIn?: string;
  waiters?: string[];
}

export interface LimitFunction {
  socket?: string;
  running?: string;
  waiting?: string;
}

export interface ListenRequest {
  name?: string;
  channels?: string[];
  tracking?: string;
  since?: string;
}

export interface Notice {
  channel?: string;
  state?: string;
  date?: string;
  room?: string;
  module?: string;
  task?: string;
  socket?: string;
  call?: string;
  tracking?: string;
  attempt?: number;
  outcome?: string;
  message?: string;
  dropped?: string;
  node?: string;
}

export interface LogsRequest {
  id?: string;
  attempt?: number;
  parse?: boolean;
}

export interface LogsResponse {
  call?: CallInfo;
  logs?: AttemptLog[];
}

export interface AttemptLog {
  attempt?: number;
  text?: string;
  marks?: LogMark[];
}

export interface LogMark {
  offset?: number;
  length?: number;
  time?: string;
  level?: string;
  logger?: string;
  fields?: string;
  message?: string;
}

export interface FollowRequest {
  id?: string;
  attempt?: number;
  parse?: boolean;
  after?: LogPlace;
}

export interface LogPlace {
  attempt?: number;
  own?: string;
  others?: string;
}

export interface LogPiece {
  attempt?: number;
  text?: string;
  dropped?: string;
  place?: LogPlace;
  call?: CallInfo;
  marks?: LogMark[];
}

export interface GetEditionRequest {
  socket?: string;
}

export interface GetEditionResponse {
  edition?: number;
  tables?: Record<string, number>;
  projectEdition?: number;
}

export interface ExpectSocketRequest {
  socket?: string;
  app?: string;
  queue?: string;
  durable?: boolean;
  edition?: number;
}

export interface ExpectSocketResponse {
  id?: string;
  processor?: string;
  until?: string;
}

export interface CreateRequest {
  object?: Object;
}

export interface Object {
  id?: string;
  name?: string;
  kind?: Kind;
  owner?: string;
  created?: string;
  lastupdated?: string;
  status?: string;
  requestedStatus?: string;
  enabled?: boolean;
  version?: string;
  message?: string;
  document?: string;
  transferred?: string;
  queue?: Queue;
  processor?: Processor;
  socket?: Socket;
  plug?: Plug;
  task?: Task;
  argument?: Argument;
  node?: Node;
  agent?: Agent;
  worker?: Worker;
  deployment?: Deployment;
  user?: User;
  role?: Role;
  privilege?: Privilege;
  network?: Network;
  scheduler?: Scheduler;
  token?: Token;
  secret?: Secret;
  sink?: Sink;
  source?: Source;
  joinToken?: JoinToken;
  quota?: Quota;
}

export type Kind = "KIND_UNSPECIFIED" | "KIND_QUEUE" | "KIND_PROCESSOR" | "KIND_SOCKET" | "KIND_PLUG" | "KIND_TASK" | "KIND_ARGUMENT" | "KIND_NODE" | "KIND_AGENT" | "KIND_WORKER" | "KIND_DEPLOYMENT" | "KIND_USER" | "KIND_ROLE" | "KIND_PRIVILEGE" | "KIND_NETWORK" | "KIND_SCHEDULER" | "KIND_TOKEN" | "KIND_SECRET" | "KIND_SINK" | "KIND_SOURCE" | "KIND_JOIN_TOKEN" | "KIND_QUOTA";

export interface Queue {
  qtype?: string;
  durable?: boolean;
  reliable?: boolean;
  autoDelete?: boolean;
  maxLength?: string;
  maxLengthBytes?: string;
  messageTtl?: string;
  expires?: string;
  partition?: number;
  unusedSince?: string;
  keepAge?: string;
  keepCalls?: string;
  deadAge?: string;
  deadCalls?: string;
}

export interface Processor {
  gitrepo?: string;
  branch?: string;
  commit?: string;
  gittag?: string;
  module?: string;
  modulepath?: string;
  hostname?: string;
  concurrency?: number;
  auto?: boolean;
  target?: number;
  concurrencyPending?: boolean;
  retries?: number;
  retrydelay?: string;
  timelimit?: string;
  ratelimit?: string;
  requirements?: string;
  beat?: boolean;
  endpoint?: string;
  hasapi?: boolean;
  description?: string;
  icon?: string;
  cron?: string;
  uistate?: string;
  perworker?: boolean;
  ignoreresult?: boolean;
  containerImage?: string;
  containerCommand?: string;
  containerVersion?: string;
  useContainer?: boolean;
  detached?: boolean;
  resolvedCommit?: string;
  partition?: number;
  shortfall?: number;
  python?: string;
  password?: string;
  builtinEcho?: boolean;
  restarted?: string;
  serving?: Code;
  proven?: boolean;
  givenUp?: boolean;
  noRetry?: string[];
  afterRetries?: string;
  deadline?: string;
  onStall?: string;
  overrides?: Override[];
  minSlots?: number;
  weight?: number;
  idle?: string;
  callCpus?: number;
  memory?: string;
  cputime?: string;
  maxCalls?: string;
  lostAfter?: string;
  secrets?: string[];
  needs?: string[];
  resources?: Record<string, number>;
  secretsChanged?: string;
  apart?: boolean;
  scheduler?: string;
  strategy?: string;
  prefer?: string;
  privileges?: string[];
  secretFiles?: string[];
  forceMin?: boolean;
  build?: string;
  commitLevel?: number;
  edition?: number;
  commitEdition?: number;
  upload?: string;
  app?: string;
  appOptions?: string[];
  appPrefix?: string;
  appQueue?: string;
  prune?: boolean;
  manifestRevision?: string;
  manifestDigest?: string;
  warnings?: string[];
  env?: string[];
  publicHooks?: boolean;
  buildSecrets?: string[];
  requestedPartition?: number;
  manageSockets?: boolean;
  canary?: string;
  canaryRun?: CanaryRun;
  lock?: string;
  lockedBy?: string;
  previousCommit?: string;
  rolledBack?: boolean;
  external?: boolean;
  nodeConcurrency?: number;
  nodeCpus?: number;
  callTarget?: number;
  waitForCode?: string;
  mixedMethods?: boolean;
  shards?: number;
  shardPartitions?: number[];
  openShards?: number;
}

export interface Code {
  gitrepo?: string;
  commit?: string;
  module?: string;
  modulepath?: string;
  requirements?: string;
  python?: string;
  restarted?: string;
  overrides?: Override[];
  build?: string;
  commitLevel?: number;
  edition?: number;
  upload?: string;
  app?: string;
  appOptions?: string[];
}

export interface Override {
  function?: string;
  code?: string;
  mixin?: boolean;
  version?: string;
  exactDivisionSince?: string;
}

export interface CanaryRun {
  state?: string;
  id?: string;
  started?: string;
  reason?: string;
  added?: string[];
}

export interface Socket {
  processor?: string;
  queue?: string;
  task?: string;
  function?: string;
  partition?: number;
  wait?: boolean;
  scheduleType?: string;
  scheduled?: boolean;
  cron?: string;
  interval?: string;
  description?: string;
  ordered?: boolean;
  retries?: number;
  retrydelay?: string;
  timelimit?: string;
  ratelimit?: string;
  correlate?: string;
  overflow?: string;
  deleting?: boolean;
  gateTimeout?: string;
  binding?: string;
  noRetry?: string[];
  afterRetries?: string;
  deadline?: string;
  keepAge?: string;
  keepCalls?: string;
  deadAge?: string;
  deadCalls?: string;
  timezone?: string;
  missed?: string;
  overlap?: string;
  scheduleData?: string;
  schedulePaused?: boolean;
  per?: string;
  keyConcurrency?: number;
  keyRate?: string;
  maxWaiting?: string;
  busy?: string;
  debounce?: string;
  maxWait?: string;
  cache?: string;
  expire?: string;
  kind?: FunctionKind;
  batch?: number;
  keepBytes?: string;
  runAhead?: boolean;
  sharedLimit?: string;
  cost?: string;
  callsPaused?: boolean;
  alone?: boolean;
  expected?: boolean;
  home?: boolean;
  shardPartitions?: number[];
  subscriptions?: Subscription[];
}

export interface Subscription {
  topic?: string;
  binding?: string;
  actor?: string;
}

export interface Plug {
  type?: string;
  source?: string;
  target?: string;
  argument?: string;
  queue?: string;
  processor?: string;
  description?: string;
  added?: string;
  place?: number;
}

export interface Task {
  processor?: string;
  module?: string;
  gitrepo?: string;
  function?: string;
  mixin?: boolean;
  source?: string;
  code?: string;
  doc?: string;
  kind?: FunctionKind;
  settings?: Setting[];
  retired?: boolean;
  webhook?: Webhook;
  inputSchema?: string;
  stateSchema?: string;
  edition?: number;
  pruned?: boolean;
  argumentSchema?: string;
}

export interface Setting {
  name?: string;
  value?: string;
  unread?: boolean;
}

export interface Webhook {
  verify?: string;
  secrets?: string[];
  wait?: boolean;
  methods?: string[];
}

export interface Argument {
  task?: string;
  position?: number;
  kind?: ArgumentKind;
  hasDefault?: boolean;
  defaultText?: string;
  type?: string;
}

export type ArgumentKind = "POSITIONAL_ONLY" | "POSITIONAL_OR_KEYWORD" | "VAR_POSITIONAL" | "KEYWORD_ONLY" | "VAR_KEYWORD";

export interface Node {
  hostname?: string;
  cpus?: number;
  memsize?: string;
  freemem?: string;
  memused?: number;
  disksize?: string;
  diskusage?: string;
  cpuload?: number;
  boot?: string;
  apiAddress?: string;
  peerAddress?: string;
  gossipAddress?: string;
  version?: string;
  scheduler?: string;
  downSince?: string;
  featureLevel?: number;
  levelSince?: string;
  labels?: string[];
  isolation?: string;
  role?: string;
  joinToken?: string;
  zone?: string;
  resources?: Record<string, number>;
  external?: ExternalCode;
  unreachableServers?: string[];
}

export interface ExternalCode {
  processor?: string;
  version?: string;
  app?: string;
  module?: string;
  appOptions?: string[];
  pinnedOnly?: boolean;
  revision?: string;
  refusal?: string;
  inProcess?: boolean;
  source?: VersionSource;
  project?: string;
  defaultName?: boolean;
  declaration?: NodeDeclaration;
  unnamedEdition?: boolean;
  edition?: number;
}

export interface VersionSource {
  hash?: string;
  edition?: number;
  concurrency?: number;
}

export interface NodeDeclaration {
  settings?: string;
  schedules?: string;
  queues?: string[];
  secondary?: boolean;
  since?: string;
  assumed?: boolean;
}

export interface Agent {
  node?: string;
  hostname?: string;
  cpus?: number;
  port?: number;
  pid?: number;
}

export interface Worker {
  agent?: string;
  node?: string;
  processor?: string;
  deployment?: string;
  hostname?: string;
  process?: number;
  workerdir?: string;
  commit?: string;
  slot?: number;
  memory?: string;
  cputime?: string;
  calls?: string;
  state?: string;
}

export interface Deployment {
  processor?: string;
  node?: string;
  hostname?: string;
  cpus?: number;
  epoch?: string;
  running?: number;
  nextStatus?: string;
  nextMessage?: string;
  unbuilt?: boolean;
  kept?: number;
  concurrency?: number;
}

export interface User {
  email?: string;
  passwordHash?: string;
  privileges?: string[];
  revoked?: string[];
  roles?: string[];
  notBefore?: string;
  service?: boolean;
  password?: string;
  inherits?: boolean;
  oidc?: OIDCAccount;
}

export interface OIDCAccount {
  issuer?: string;
  subject?: string;
  lastLogin?: string;
  mappings?: string[];
}

export interface Role {
  privileges?: string[];
}

export interface Privilege {
  right?: string;
}

export interface Network {
  networkId?: string;
  partitions?: number;
  keepAge?: string;
  keepCalls?: string;
  deadAge?: string;
  deadCalls?: string;
  featureLevel?: number;
  paused?: boolean;
  backupAt?: string;
  formerIds?: string[];
  access?: string;
  apart?: boolean;
  repositories?: Repository[];
  requestedPartitions?: number;
  oidc?: OIDCSettings;
  blobStore?: string;
  blobSecret?: string;
  keepBytes?: string;
  backupTo?: string;
  backupSecret?: string;
  backupRecipients?: string[];
  backupKeep?: string;
  recoveredFrom?: string[];
  replicas?: number;
}

export interface Repository {
  pattern?: string;
  deny?: boolean;
  secret?: string;
  hostKey?: string;
}

export interface OIDCSettings {
  issuer?: string;
  clientId?: string;
  secret?: string;
  redirectUrl?: string;
  roles?: string[];
  groupsClaim?: string;
  scopes?: string[];
  userinfo?: boolean;
}

export interface Scheduler {
  strategy?: string;
  restricted?: boolean;
}

export interface Token {
  user?: string;
  hash?: string;
  ends?: string;
  privileges?: string[];
  description?: string;
  sliding?: boolean;
  parent?: string;
  oidc?: boolean;
}

export interface Secret {
  sealed?: string;
  value?: string;
  description?: string;
  usedBy?: string[];
}

export interface Sink {
  to?: string;
  sockets?: string[];
  secret?: string;
  description?: string;
  states?: string[];
  behind?: string;
  since?: string;
  arrived?: string;
  missed?: string;
  reason?: string;
  error?: string;
  failing?: string;
  progress?: SinkProgress[];
  silent?: number[];
  withBlobs?: boolean;
}

export interface Source {
  from?: string;
  to?: string;
  format?: string;
  start?: string;
  paused?: boolean;
  description?: string;
  partition?: number;
  starts?: string;
  resumes?: string;
  report?: SourceReport;
  startTime?: string;
  declaredStart?: string;
}

export interface SourceReport {
  source?: string;
  state?: string;
  reason?: string;
  since?: string;
  counts?: SourceCounts;
  lag?: string;
  lags?: SourceLag[];
  node?: string;
  type?: string;
}

export interface SourceCounts {
  calls?: string;
  deadLetters?: string;
  duplicates?: string;
  possibleDuplicates?: string;
  missed?: string;
  last?: string;
}

export interface SourceLag {
  name?: string;
  lag?: string;
  offset?: string;
  reason?: string;
}

export interface JoinToken {
  scheduler?: string;
  value?: string;
  ends?: string;
  sealed?: string;
  fingerprint?: string;
  maxNodes?: number;
  processor?: string;
  parent?: string;
}

export interface Quota {
  processors?: string[];
  cpus?: number;
  resources?: Record<string, number>;
}

export interface ObjectResponse {
  object?: Object;
  position?: Position;
  pending?: boolean;
  objects?: Object[];
  held?: string;
  related?: Object[];
  gate?: Gate;
  cause?: string;
  heldBytes?: string;
  pinned?: boolean;
  cancelled?: string[];
  canary?: CanaryCounts;
  transferredSchedules?: string;
  stoppedSchedules?: string;
  versions?: VersionStatus[];
  unconfirmed?: string[];
  codeChanges?: CodeChange[];
}

export interface Gate {
  socket?: string;
  gated?: boolean;
  inputs?: GateInput[];
  correlate?: string;
  overflow?: string;
  limit?: string;
  full?: boolean;
  stuck?: string;
  stalled?: string;
}

export interface GateInput {
  argument?: string;
  plug?: string;
  waiting?: string;
  oldest?: Arrival[];
  run?: number;
}

export interface Arrival {
  id?: string;
  socket?: string;
  name?: string;
  input?: string;
  argument?: string;
  value?: string;
  plug?: string;
  plugName?: string;
  owner?: string;
  priority?: number;
  tracking?: string;
  parent?: string;
  taskparent?: string;
  flowparent?: string;
  hops?: number;
  received?: string;
  ended?: string;
  seq?: string;
  state?: ArrivalState;
  joined?: string;
  reason?: string;
  expires?: string;
  content?: string;
  arguments?: Arguments;
  routingKey?: string;
  trace?: string;
  runTags?: RunTags;
  placeholder?: Placeholder;
  replaces?: string;
  written?: string;
}

export type ArrivalState = "ARRIVAL_WAITING" | "ARRIVAL_CONSUMED" | "ARRIVAL_DEAD" | "ARRIVAL_CANCELLED";

export interface RunTags {
  pairs?: string[];
  protected?: number;
}

export interface Placeholder {
  call?: string;
  socket?: string;
  state?: CallState;
  origin?: string;
  dropped?: boolean;
  run?: string;
  items?: boolean;
}

export type CallState = "CALL_UNSPECIFIED" | "RECEIVED" | "WAITING" | "QUEUED" | "RUNNING" | "FINISHED" | "FAILED" | "CANCELLED" | "EXPIRED";

export interface CanaryCounts {
  id?: string;
  functions?: CanaryFunction[];
  pinned?: string;
  busySlots?: number;
  unproven?: string[];
}

export interface CanaryFunction {
  function?: string;
  oldCalls?: string;
  oldFailures?: string;
  newCalls?: string;
  newFailures?: string;
  oldStarted?: string;
  newStarted?: string;
  since?: string;
  oldLongest?: string;
  hanging?: string;
}

export interface VersionStatus {
  version?: string;
  state?: string;
  reason?: string;
  nodes?: string[];
  ready?: number;
  pinned?: string;
  stalled?: string;
  arrived?: string;
  warning?: string;
}

export interface CodeChange {
  processor?: string;
  subject?: string;
  message?: string;
  remedy?: string;
}

export interface UpdateRequest {
  kind?: Kind;
  name?: string;
  object?: Object;
  fields?: string[];
  expect?: string;
  grace?: string;
  expectCode?: string;
  oldPassword?: string;
  force?: boolean;
  skipCanary?: boolean;
  prune?: boolean;
  acceptChanges?: boolean;
  stallChanges?: boolean;
}

export interface DeleteRequest {
  kind?: Kind;
  name?: string;
  force?: boolean;
  newOwner?: string;
}

export interface GetRequest {
  kind?: Kind;
  name?: string;
  after?: Position;
  pins?: boolean;
  codeChanges?: boolean;
}

export interface ListRequest {
  kind?: Kind;
  rows?: number;
  pageToken?: string;
  filter?: string;
  after?: Position;
  codeChanges?: boolean;
}

export interface ListResponse {
  objects?: Object[];
  total?: string;
  nextPageToken?: string;
  asOf?: Position;
  codeChanges?: CodeChange[];
}

export interface ControlRequest {
  processor?: string;
  action?: string;
  force?: boolean;
  skipCanary?: boolean;
  followSettings?: boolean;
  prune?: boolean;
  restarted?: string;
  acceptChanges?: boolean;
  stallChanges?: boolean;
}

export interface InspectRequest {
  processor?: Processor;
  of?: string;
  sockets?: Object[];
}

export interface InspectResponse {
  commit?: string;
  functions?: Function[];
  project?: Project;
  needsImport?: boolean;
  edition?: number;
}

export interface Function {
  name?: string;
  doc?: string;
  source?: string;
  parameters?: Parameter[];
  code?: string;
  mixin?: boolean;
  kind?: FunctionKind;
  settings?: Setting[];
  retired?: boolean;
  webhook?: Webhook;
  inputSchema?: string;
  stateSchema?: string;
  edition?: number;
  nodeConcurrency?: number;
  pruned?: boolean;
  cancelsCalls?: boolean;
  argumentSchema?: string;
}

export interface Parameter {
  name?: string;
  kind?: ArgumentKind;
  hasDefault?: boolean;
  defaultText?: string;
  type?: string;
}

export interface Project {
  file?: string;
  module?: string;
  app?: string;
  edition?: number;
  name?: string;
  concurrency?: number;
}

export interface ListSchedulesRequest {
  socket?: string;
  next?: number;
  named?: boolean;
  name?: string;
  rows?: number;
  pageToken?: string;
}

export interface ListSchedulesResponse {
  schedules?: ScheduleInfo[];
  nextPageToken?: string;
}

export interface ScheduleInfo {
  socket?: string;
  type?: string;
  cron?: string;
  timezone?: string;
  interval?: string;
  missed?: string;
  overlap?: string;
  data?: string;
  state?: string;
  since?: string;
  last?: string;
  next?: string[];
  calls?: string;
  skipped?: string;
  reason?: string;
  misfit?: string;
  name?: string;
  owner?: string;
  args?: string;
  kwargs?: string;
  passesTime?: boolean;
  ticksToSkip?: string;
}

export interface SetScheduleRequest {
  socket?: string;
  name?: string;
  cron?: string;
  timezone?: string;
  interval?: string;
  overlap?: string;
  data?: string;
  positional?: string[];
  named?: Record<string, string>;
  order?: string[];
  unset?: string[];
}

export interface PauseScheduleRequest {
  socket?: string;
  name?: string;
  paused?: boolean;
}

export interface DeleteScheduleRequest {
  socket?: string;
  name?: string;
}

export interface BackfillScheduleRequest {
  socket?: string;
  name?: string;
  since?: string;
  until?: string;
  failed?: boolean;
  force?: boolean;
}

export interface BackfillScheduleResponse {
  ticks?: number;
  calls?: number;
}

export interface TopologyRequest {
  around?: string;
  depth?: number;
  processor?: string;
  queue?: string;
  text?: string;
  waiting?: boolean;
  rows?: number;
  weighed?: boolean;
  keep?: string[];
  connected?: boolean;
  rates?: boolean;
  view?: string;
  routingKey?: string;
}

export interface TopologyResponse {
  sockets?: FlowSocket[];
  plugs?: FlowPlug[];
  total?: string;
}

export interface FlowSocket {
  id?: string;
  name?: string;
  processor?: string;
  queue?: string;
  function?: string;
  arguments?: string[];
  status?: string;
  maxLength?: string;
  schedule?: string;
  figures?: SocketFigures;
  oldest?: Explanation;
  inputs?: GateInput[];
  place?: Point;
  rate?: number;
  queueType?: string;
  binding?: string;
  takesAny?: boolean;
  maxLengthBytes?: string;
  subscriptions?: Subscription[];
}

export interface SocketFigures {
  queued?: string;
  running?: string;
  ended?: string;
  atGate?: string;
  queuedBytes?: string;
  delayed?: string;
  suspended?: string;
}

export interface Point {
  x?: number;
  y?: number;
}

export interface FlowPlug {
  name?: string;
  type?: string;
  source?: string;
  target?: string;
  argument?: string;
}

export interface GetNetworkRequest {
}

export interface NetworkInfo {
  networkId?: string;
  name?: string;
  nodes?: Object[];
  groups?: GroupInfo[];
  lossesTolerated?: number;
  version?: string;
  cpus?: number;
  cpusUsed?: number;
  seenBy?: string;
  unreachable?: string[];
  stalledDisks?: string[];
  lostSecret?: string;
  age?: string;
  featureLevel?: number;
  paused?: boolean;
  backupAt?: string;
  levelDue?: string;
  pendingPartitions?: number;
  replicas?: number;
  backup?: BackupStatus;
  outdatedVersions?: string[];
  buildProblems?: BuildProblem[];
  foreignServers?: ForeignServer[];
  damagedServers?: DamagedServer[];
  forming?: string;
  serverProblems?: ServerProblem[];
  outdatedPrograms?: LocalProgram[];
}

export interface GroupInfo {
  group?: number;
  leader?: string;
  voters?: string[];
  nonvoters?: string[];
  applied?: string;
  lossesTolerated?: number;
  calls?: string;
  queued?: string;
  running?: string;
  problem?: string;
  featureLevel?: number;
  lagging?: string[];
  diskHold?: boolean;
  logAhead?: string;
  jumpedAt?: string;
  mismatched?: string[];
  load?: GroupLoad;
}

export interface GroupLoad {
  applyBusy?: number;
  stateBytes?: string;
  logRate?: string;
  logCapacity?: string;
}

export interface BackupStatus {
  to?: string;
  state?: string;
  position?: string;
  lag?: string;
  problem?: string;
  baseAt?: string;
  gapFrom?: string;
  gapUntil?: string;
  supersededBy?: string;
  since?: string;
  checkedAt?: string;
  lostBlobs?: string;
}

export interface BuildProblem {
  processor?: string;
  node?: string;
  failed?: boolean;
  message?: string;
  unforked?: boolean;
}

export interface ForeignServer {
  foundBy?: string;
  address?: string;
  node?: string;
  parked?: boolean;
}

export interface DamagedServer {
  name?: string;
  reason?: string;
  parked?: boolean;
  obstacle?: string;
  advice?: string;
}

export interface ServerProblem {
  node?: string;
  reason?: string;
  advice?: string;
}

export interface LocalProgram {
  node?: string;
  name?: string;
  pid?: number;
  last?: string;
}

export interface ListSlotsRequest {
  node?: string;
  processor?: string;
}

export interface ListSlotsResponse {
  nodes?: NodeSlots[];
}

export interface NodeSlots {
  node?: string;
  cpus?: number;
  slots?: SlotInfo[];
  error?: string;
  until?: string;
  fsync?: string;
  restarting?: number;
  mostRestarted?: string;
}

export interface SlotInfo {
  processor?: string;
  number?: number;
  state?: string;
  place?: number;
  since?: string;
  process?: number;
  memory?: string;
  cputime?: string;
  calls?: string;
  callCpus?: number;
  processorId?: string;
  call?: string;
  cpus?: number;
  lacksMemory?: boolean;
  lacksResource?: string;
  resources?: Record<string, number>;
  running?: number;
  stuckCalls?: StuckCall[];
}

export interface StuckCall {
  id?: string;
  socket?: string;
  since?: string;
}

export interface ListShardsRequest {
  processor?: string;
  object?: Object;
  fields?: string[];
}

export interface ListShardsResponse {
  shards?: ShardInfo[];
  sockets?: SocketShards[];
  classes?: ClassShards[];
  keyedSockets?: ClassShards[];
}

export interface ShardInfo {
  partition?: number;
  state?: string;
  leader?: string;
  servers?: string[];
  problem?: string;
  load?: GroupLoad;
  openCalls?: string;
  completed?: string;
  bytes?: string;
}

export interface SocketShards {
  socket?: string;
  whyHome?: string;
  openElsewhere?: string;
  awaitsRepeat?: boolean;
}

export interface ClassShards {
  class?: string;
  actors?: string[];
  movingFrom?: number[];
  heldBack?: string[];
  idle?: string;
  lowSpace?: number[];
  socket?: string;
  heldBackFor?: string;
}

export interface GetHistoryRequest {
  socket?: string;
  since?: string;
}

export interface History {
  minutes?: Minute[];
  since?: string;
  silent?: string[];
  rates?: Rates;
}

export interface Minute {
  at?: string;
  finished?: string;
  failed?: string;
  cancelled?: string;
  waited?: string;
  ran?: string;
  attempts?: string;
}

export interface Rates {
  sockets?: Record<string, number>;
}

export interface GetRatesRequest {
}

export interface NetworkRates {
  accepted?: number;
  ended?: number;
  queued?: string;
  running?: string;
  queuedBytes?: string;
}

export interface ListFlowsRequest {
}

export interface ListFlowsResponse {
  flows?: ConnectedFlow[];
  total?: string;
}

export interface ConnectedFlow {
  name?: string;
  sockets?: string;
  waiting?: string;
  failed?: string;
  stuck?: boolean;
}

export interface PlaceRequest {
  view?: string;
  places?: SocketPlace[];
}

export interface SocketPlace {
  socket?: string;
  at?: Point;
}

export interface ListCommitsRequest {
  processor?: string;
}

export interface ListCommitsResponse {
  commits?: Commit[];
}

export interface Commit {
  hash?: string;
  subject?: string;
  author?: string;
  time?: string;
}

export interface ListVersionsRequest {
  processor?: string;
  function?: string;
}

export interface ListVersionsResponse {
  texts?: FunctionText[];
}

export interface FunctionText {
  code?: string;
  user?: string;
  time?: string;
}

export interface CommitFilesRequest {
  repository?: string;
  parent?: string;
  files?: SourceFile[];
  message?: string;
}

export interface SourceFile {
  name?: string;
  text?: string;
}

export interface CommitFilesResponse {
  commit?: string;
}

export interface ReadRepositoryRequest {
  repository?: string;
  from?: string;
  until?: string;
  rows?: number;
}

export interface ReadRepositoryResponse {
  commits?: StoredCommit[];
}

export interface StoredCommit {
  hash?: string;
  parent?: string;
  author?: string;
  email?: string;
  time?: string;
  message?: string;
  files?: SourceFile[];
}

export interface ListRepositoriesRequest {
}

export interface ListRepositoriesResponse {
  repositories?: StoredRepository[];
}

export interface StoredRepository {
  name?: string;
  owner?: string;
  created?: string;
  head?: string;
  commits?: string;
  size?: string;
  nonAdmin?: boolean;
}

export interface DeleteRepositoryRequest {
  repository?: string;
}

export interface DeleteRepositoryResponse {
}

export interface PrepareUploadRequest {
  processor?: string;
  gitrepo?: string;
  branch?: string;
  gittag?: string;
  pinned?: boolean;
  commit?: string;
  bases?: string[];
}

export interface PrepareUploadResponse {
  readable?: boolean;
  stored?: boolean;
  base?: string;
}

export interface PreviewScheduleRequest {
  cron?: string;
  timezone?: string;
}

export interface GetBlobUsageRequest {
  check?: boolean;
}

export interface BlobUsage {
  blobs?: string;
  bytes?: string;
  holders?: BlobShare[];
  sockets?: BlobShare[];
  backlogs?: BlobShare[];
  degraded?: string;
  unavailable?: string;
  store?: string;
  lost?: string;
  missingObjects?: string;
  unchecked?: string;
}

export interface BlobShare {
  name?: string;
  blobs?: string;
  bytes?: string;
  needed?: string;
}

export interface BackupRequest {
  after?: Position[];
  knownBlobs?: string;
}

export interface BackupPiece {
  data?: string;
  last?: boolean;
}

export interface BackupKeptRequest {
  began?: string;
}

export interface ExportDataRequest {
  ids?: string[];
  tag?: string;
  actors?: string[];
  class?: string;
  where?: ActorFilter;
  all?: boolean;
}

export interface ExportPiece {
  actors?: string;
  calls?: ExportedCall[];
  blobHash?: string;
  blobData?: string;
  summary?: ExportSummary;
}

export interface ExportedCall {
  call?: CallInfo;
  logs?: AttemptLog[];
  items?: string[];
  journal?: Journal;
}

export interface Journal {
  call?: CallInfo;
  turns?: Turn[];
  nextTurn?: number;
  totalTurns?: number;
  round?: number;
  commit?: string;
  runtime?: string;
  entries?: number;
  size?: string;
  deadline?: string;
  pending?: TurnInput[];
  unreadEvents?: number;
  openChildren?: number;
  cancelling?: boolean;
  upgrading?: boolean;
  upgradeError?: string;
  rerunOf?: string;
  again?: string;
  unread?: TurnInput[];
  rewinds?: number;
  lastRewind?: RewindPlan;
}

export interface Turn {
  number?: number;
  time?: string;
  inputs?: TurnInput[];
  requests?: Request[];
  deadline?: string;
  more?: boolean;
  shouldContinue?: boolean;
  line?: string;
  unreadAnswers?: boolean;
  nextAnswer?: string;
  discarded?: DiscardedAnswer[];
  attempt?: number;
  patches?: string[];
  accepted?: JournalRef[];
  oldBranches?: string[];
  newBranches?: string[];
  commit?: string;
  callId?: string;
  unanswered?: Awaited[];
}

export interface TurnInput {
  kind?: InputKind;
  number?: number;
  time?: string;
  request?: number;
  state?: CallState;
  value?: string;
  error?: Failure;
  event?: string;
  by?: string;
  reason?: string;
  ask?: string;
  order?: string;
  commit?: string;
  questionHash?: string;
  askAgain?: boolean;
  match?: string;
  webhookTime?: string;
}

export type InputKind = "INPUT_OUTCOME" | "INPUT_EVENT" | "INPUT_CANCEL";

export interface Request {
  kind?: RequestKind;
  number?: number;
  target?: string;
  digest?: string;
  ordinal?: number;
  line?: string;
  awaited?: boolean;
  of?: number;
  arguments?: Arguments;
  priority?: number;
  delay?: string;
  notBefore?: string;
  workflow?: string;
  tags?: string[];
  policy?: StepPolicy;
  event?: string;
  path?: string;
  refusal?: string;
  anyOwner?: boolean;
  sharedLimit?: string;
  noLimit?: boolean;
  estimate?: string;
  socket?: string;
  name?: string;
  partition?: number;
  rejected?: Failure;
  call?: string;
  runTags?: string[];
  shards?: string;
  match?: string;
  routingKey?: string;
  optional?: boolean;
}

export type RequestKind = "REQUEST_CALL" | "REQUEST_WORKFLOW" | "REQUEST_CANCEL" | "REQUEST_STEP" | "REQUEST_ANSWER" | "REQUEST_ASK" | "REQUEST_ANSWER_SOCKET" | "REQUEST_PUBLISH";

export interface DiscardedAnswer {
  input?: number;
  reason?: string;
}

export interface JournalRef {
  number?: number;
}

export interface RewindPlan {
  skipped?: boolean;
  turn?: number;
  children?: number;
  openChildren?: number;
  answers?: string[];
}

export interface ExportSummary {
  time?: string;
  network?: string;
  actors?: string;
  mapEntries?: string;
  calls?: string;
  blobs?: string;
  lostBlobs?: string[];
  unmatched?: string[];
  spansTime?: boolean;
}

export interface ImportRequest {
  class?: string;
  actors?: ImportedActor[];
  replaceUntil?: string;
  dryRun?: boolean;
  reminderMethods?: string[];
  uploads?: string[];
  importId?: string;
  together?: boolean;
}

export interface ImportedActor {
  actorId?: string;
  state?: string;
  reminders?: ReminderInfo[];
  maps?: MapWrites[];
  more?: boolean;
  generation?: string;
  mapsDigest?: string;
}

export interface ReminderInfo {
  method?: string;
  call?: string;
  due?: string;
  every?: string;
  runTags?: string[];
  stalled?: string;
}

export interface MapWrites {
  map?: string;
  entries?: MapEntry[];
}

export interface MapEntry {
  key?: string;
  value?: string;
}

export interface ImportResponse {
  results?: ImportResult[];
  lastErasure?: string;
  stateSchema?: string;
  app?: string;
}

export interface ImportResult {
  outcome?: ImportOutcome;
  attribute?: string;
  generation?: string;
  holders?: string[];
}

export type ImportOutcome = "IMPORT_UNSPECIFIED" | "IMPORT_CREATED" | "IMPORT_REPLACED" | "IMPORT_IDENTICAL" | "IMPORT_DIFFERENT" | "IMPORT_BUSY" | "IMPORT_NOT_UNIQUE" | "IMPORT_STAGED";

export interface PauseRequest {
}

export interface ResumeRequest {
}

export interface FinishUpgradeRequest {
}

export interface LoginRequest {
  user?: string;
  password?: string;
  description?: string;
  lifetime?: string;
  code?: string;
  proof?: string;
}

export interface Credential {
  token?: string;
  id?: string;
  user?: string;
  ends?: string;
}

export interface GetOIDCRequest {
}

export interface GetOIDCResponse {
  authorizationUrl?: string;
  redirectUrl?: string;
}

export interface LoginOIDCRequest {
  code?: string;
  verifier?: string;
}

export interface WhoAmIRequest {
}

export interface Identity {
  user?: string;
  roles?: string[];
  privileges?: string[];
  token?: string;
  ends?: string;
  local?: boolean;
  access?: string;
  loginAt?: string;
}

export interface CanRequest {
  right?: string;
  on?: string;
  user?: string;
}

export interface CanResponse {
  allowed?: boolean;
  why?: string;
  hint?: string;
}

export interface AddTokenRequest {
  user?: string;
  lifetime?: string;
  privileges?: string[];
  description?: string;
  code?: boolean;
  token?: string;
  key?: string;
}

export interface CreateScopedTokenRequest {
  class?: string;
  actorId?: string;
  methods?: string[];
  watch?: boolean;
  call?: string;
  subject?: string;
  lifetime?: string;
  history?: boolean;
  visit?: boolean;
  presence?: boolean;
  metrics?: QueryMetricsRequest;
}

export interface QueryMetricsRequest {
  sockets?: string[];
  since?: string;
  until?: string;
  step?: number;
  busiest?: number;
  steps?: boolean;
}

export interface ScopedToken {
  token?: string;
  ends?: string;
}

export interface RevokeTokensRequest {
  ids?: string[];
  user?: string;
}

export interface RevokeTokensResponse {
  revoked?: string[];
  unconfirmed?: string[];
}

export interface InviteRequest {
  lifetime?: string;
}

export interface Invitation {
  invite?: string;
  ends?: string;
}

export interface JoinRequest {
  ends?: string;
  proof?: string;
}

export interface JoinResponse {
  secret?: string;
}

export interface ListAuditRequest {
  since?: string;
  user?: string;
  kind?: Kind;
  name?: string;
  rows?: number;
  pageToken?: string;
}

export interface ListAuditResponse {
  changes?: Audited[];
  nextPageToken?: string;
}

export interface Audited {
  index?: string;
  place?: number;
  time?: string;
  user?: string;
  token?: string;
  address?: string;
  node?: string;
  verb?: string;
  kind?: Kind;
  name?: string;
  id?: string;
  fields?: string[];
  detail?: string;
  commit?: string;
}

export interface RotateRequest {
}

export interface RotateResponse {
  nodes?: string[];
  away?: string[];
}

export interface CheckClosingRequest {
}

export interface CheckClosingResponse {
  visitors?: Visitor[];
  since?: string;
  silent?: string[];
  variables?: ClosingNote[];
  clear?: ClosingNote[];
  owners?: string[];
}

export interface Visitor {
  address?: string;
  user?: string;
  method?: string;
  last?: string;
}

export interface ClosingNote {
  processor?: string;
  what?: string;
}

export interface RerunRequest {
  id?: string;
  from?: string;
  data?: string;
  key?: string;
  owner?: string;
  sameCode?: boolean;
  fromTurn?: number;
  askAgain?: boolean;
}

export interface SteerRequest {
  id?: string;
  owner?: string;
}

export interface AnswerRequest {
  id?: string;
  event?: string;
  path?: string;
  data?: string;
  refuse?: boolean;
  reason?: string;
  owner?: string;
  answerId?: string;
  match?: string;
  openOnly?: boolean;
  since?: string;
}

export interface AnswerSocketRequest {
  socket?: string;
  tags?: string[];
  all?: boolean;
  event?: string;
  data?: string;
  refuse?: boolean;
  reason?: string;
  owner?: string;
  answerId?: string;
  match?: string;
  answerTags?: string[];
  runTags?: string[];
  tracking?: string;
}

export interface AnswerSocketResponse {
  position?: Position;
  id?: string;
  duplicate?: boolean;
}

export interface ListAnswersRequest {
  socket?: string;
  match?: string;
  event?: string;
  rows?: number;
  after?: Position[];
}

export interface ListAnswersResponse {
  answers?: StoredAnswer[];
  waiting?: CallInfo[];
  more?: boolean;
}

export interface StoredAnswer {
  id?: string;
  event?: string;
  match?: string;
  time?: string;
  by?: string;
  data?: string;
  refusal?: string;
  receivers?: string;
  position?: string;
}

export interface QuestionRequest {
  id?: string;
  event?: string;
  path?: string;
  smallOnly?: boolean;
  match?: string;
}

export interface Question {
  value?: string;
  size?: string;
  schema?: string;
}

export interface GetWorkflowRequest {
  id?: string;
  path?: string;
  steps?: boolean;
}

export interface WorkflowInfo {
  call?: CallInfo;
  lines?: string[];
  parts?: PartInfo[];
  steps?: PartInfo[];
}

export interface PartInfo {
  path?: string;
  kind?: string;
  socket?: string;
  state?: string;
  call?: string;
  counts?: Record<string, number>;
  branch?: string;
}

export interface MembersRequest {
  id?: string;
  known?: string;
  timeout?: string;
}

export interface MembersResponse {
  members?: ListMember[];
  ended?: boolean;
}

export interface ListMember {
  index?: number;
  result?: string;
}

export interface EvaluateRequest {
  expression?: string;
  key?: string;
  id?: string;
  path?: string;
  variables?: Record<string, string>;
  listVariables?: boolean;
}

export interface EvaluateResponse {
  value?: string;
  error?: string;
  line?: number;
  column?: number;
  variables?: Record<string, string>;
  warnings?: string[];
}

export interface ConvertRequest {
  text?: string;
}

export interface ConvertResponse {
  json?: string;
  yaml?: string;
}

export interface ListMailboxesRequest {
  socket?: string;
  key?: string;
  rows?: number;
  pageToken?: string;
}

export interface ListMailboxesResponse {
  mailboxes?: Mailbox[];
  nextPageToken?: string;
}

export interface Mailbox {
  key?: string;
  waiting?: string;
  running?: string;
  next?: string;
  since?: string;
  cause?: string;
  until?: string;
  holders?: string[];
  concurrency?: number;
  rate?: string;
  paused?: boolean;
  overridden?: boolean;
  cachedUntil?: string;
  stalled?: string;
}

export interface UpdateMailboxRequest {
  socket?: string;
  key?: string;
  clear?: boolean;
  concurrency?: number;
  rate?: string;
  paused?: boolean;
}

export interface ListLimitsRequest {
  processor?: string;
  name?: string;
  key?: string;
  rows?: number;
  pageToken?: string;
}

export interface ListLimitsResponse {
  limits?: SharedLimit[];
  keys?: LimitKey[];
  nextPageToken?: string;
}

export interface SharedLimit {
  processor?: string;
  name?: string;
  declared?: DeclaredLimit;
  usage?: LimitUsage;
}

export interface DeclaredLimit {
  name?: string;
  concurrency?: number;
  rateLimit?: string;
  perTag?: string;
  keyConcurrency?: number;
  keyRate?: string;
  undeclared?: boolean;
  costRate?: string;
  keyCostRate?: string;
}

export interface LimitKey {
  key?: string;
  usage?: LimitUsage;
}

export interface UpdateLimitRequest {
  processor?: string;
  name?: string;
  key?: string;
  clear?: boolean;
  concurrency?: number;
  rate?: string;
  paused?: boolean;
  costRate?: string;
}

export interface PruneLimitsRequest {
  processor?: string;
}

export interface PruneLimitsResponse {
  limits?: string[];
}

export interface ListActorsRequest {
  class?: string;
  rows?: number;
  pageToken?: string;
  state?: boolean;
  actorIds?: string[];
}

export interface ListActorsResponse {
  actors?: ActorInfo[];
  nextPageToken?: string;
  total?: string;
  indexes?: IndexInfo[];
}

export interface ActorInfo {
  actorId?: string;
  state?: string;
  size?: string;
  tag?: string;
  updated?: string;
  expires?: string;
  node?: string;
  slot?: string;
  mailbox?: Mailbox;
  reminders?: ReminderInfo[];
  maps?: MapInfo[];
  indexValue?: string;
  partition?: number;
  visits?: Visit[];
}

export interface MapInfo {
  name?: string;
  entries?: string;
  size?: string;
}

export interface Visit {
  id?: string;
  subject?: string;
  server?: string;
  started?: string;
  hooked?: boolean;
}

export interface IndexInfo {
  attribute?: string;
  unique?: boolean;
  defaultValue?: string;
  building?: boolean;
  progress?: string;
  undeclared?: boolean;
  valueType?: string;
  problem?: string;
}

export interface FindActorsRequest {
  class?: string;
  where?: ActorFilter;
  rows?: number;
  pageToken?: string;
  state?: boolean;
  reverse?: boolean;
  duplicates?: boolean;
}

export interface PruneIndexesRequest {
  processor?: string;
}

export interface PruneIndexesResponse {
  dropped?: string[];
}

export interface GetActorRequest {
  class?: string;
  actorId?: string;
}

export interface LiveRequest {
  socket?: string;
  data?: string;
  positional?: string[];
  named?: Record<string, string>;
  order?: string[];
  unset?: string[];
  runTags?: string[];
  protectedTags?: string[];
  cursor?: string;
  timeout?: string;
}

export interface LiveResponse {
  call?: CallInfo;
  cursor?: string;
}

export interface ReadMapRequest {
  class?: string;
  actorId?: string;
  range?: MapRange;
}

export interface MapRange {
  map?: string;
  key?: string;
  start?: string;
  stop?: string;
  after?: string;
  reverse?: boolean;
  limit?: number;
}

export interface MapPage {
  entries?: MapEntry[];
  more?: boolean;
}

export interface WatchActorRequest {
  class?: string;
  actorId?: string;
  offset?: string;
  timeout?: string;
}

export interface WatchActorResponse {
  notifications?: Notification[];
  nextOffset?: string;
}

export interface Notification {
  value?: string;
  offset?: string;
}

export interface SetActorRequest {
  class?: string;
  actorId?: string;
  state?: string;
  expectTag?: string;
  addUpTo?: number;
  createId?: string;
  createState?: string;
}

export interface RewriteActorsRequest {
  class?: string;
  actorIds?: string[];
}

export interface RewriteActorsResponse {
  calls?: string[];
}

export interface DeleteActorRequest {
  class?: string;
  actorId?: string;
  expectTag?: string;
}

export interface GetJournalRequest {
  id?: string;
  fromTurn?: number;
  rows?: number;
}

export interface UpgradeRequest {
  id?: string;
  owner?: string;
  timeout?: string;
}

export interface RewindRequest {
  id?: string;
  owner?: string;
  timeout?: string;
  from?: string;
  skipCurrent?: boolean;
  dryRun?: boolean;
  key?: string;
  askAgain?: boolean;
}

export interface RewindResponse {
  plan?: RewindPlan;
  journal?: Journal;
}

export interface RepairCallsRequest {
  ids?: string[];
  owner?: string;
  timeout?: string;
  step?: string;
  code?: string;
  from?: string;
  allowCompensated?: boolean;
  dryRun?: boolean;
  key?: string;
  askAgain?: boolean;
  moreCodes?: string[];
  failed?: boolean;
}

export interface RepairCallsResponse {
  calls?: RepairedCall[];
}

export interface RepairedCall {
  id?: string;
  outcome?: CallRepair;
  plan?: RewindPlan;
  rerun?: string;
  reason?: string;
  from?: string;
  socket?: string;
  codes?: string[];
}

export type CallRepair = "CALL_REPAIR_UNAFFECTED" | "CALL_REPAIR_REWOUND" | "CALL_REPAIR_RERUN" | "CALL_REPAIR_HAS_RERUN" | "CALL_REPAIR_CURRENT" | "CALL_REPAIR_ENDED" | "CALL_REPAIR_CHILD" | "CALL_REPAIR_UNKNOWN" | "CALL_REPAIR_COMPENSATED" | "CALL_REPAIR_DENIED" | "CALL_REPAIR_FAILED" | "CALL_REPAIR_PINNED";

export interface GetRecordingRequest {
  id?: string;
  fromTurn?: number;
  exactVersion?: boolean;
}

export interface Recording {
  call?: CallInfo;
  processor?: string;
  function?: string;
  code?: Code;
  pinned?: boolean;
  checkpoint?: string;
  state?: string;
  laterState?: boolean;
  mapReads?: string;
  turns?: Turn[];
  nextTurn?: number;
  openTurn?: Turn;
  seed?: string;
  round?: number;
  version?: number;
  runtime?: string;
  recordsPatches?: boolean;
  tags?: string[];
  runTags?: string[];
  salt?: string;
}

export interface GetRecordedProcessorRequest {
  processor?: string;
}

export interface RecordedProcessor {
  name?: string;
  code?: Code;
  since?: string;
  appPrefix?: string;
  env?: string[];
  secrets?: string[];
  sockets?: RecordedSocket[];
}

export interface RecordedSocket {
  name?: string;
  function?: string;
  kind?: FunctionKind;
  retired?: boolean;
}

export interface ItemsRequest {
  id?: string;
  offset?: string;
  timeout?: string;
}

export interface ItemsResponse {
  items?: string[];
  nextOffset?: string;
  ended?: boolean;
}

export interface MetricsReport {
  series?: MetricSeries[];
  since?: string;
  until?: string;
  step?: number;
  recordedSince?: string;
}

export interface MetricSeries {
  socket?: string;
  points?: MetricPoint[];
  summary?: MetricPoint;
  queued?: string;
  running?: string;
  steps?: StepMetrics[];
  children?: StepMetrics[];
}

export interface MetricPoint {
  at?: string;
  succeeded?: string;
  failed?: string;
  cancelled?: string;
  expired?: string;
  retried?: string;
  duration?: Latency;
  queueTime?: Latency;
}

export interface Latency {
  count?: string;
  mean?: string;
  p50?: string;
  p95?: string;
  p99?: string;
  max?: string;
}

export interface StepMetrics {
  name?: string;
  summary?: MetricPoint;
}

export interface GetHealthRequest {
  sockets?: string[];
  rows?: number;
}

export interface HealthReport {
  sockets?: SocketHealth[];
  failing?: number;
  backlog?: number;
  warnings?: SocketWarning[];
  totalWarnings?: number;
  unserved?: UnservedQueue[];
}

export interface SocketHealth {
  socket?: string;
  state?: string;
  reason?: string;
  completed?: string;
  failed?: string;
  queued?: string;
  running?: string;
  oldestWait?: string;
}

export interface SocketWarning {
  socket?: string;
  kind?: string;
  reason?: string;
  call?: string;
}

export interface UnservedQueue {
  processor?: string;
  queue?: string;
  queued?: string;
  wait?: string;
  lostNode?: string;
}

export interface GetDemandRequest {
}

export interface DemandReport {
  processors?: ProcessorDemand[];
  schedulers?: SchedulerDemand[];
}

export interface ProcessorDemand {
  processor?: string;
  scheduler?: string;
  runnable?: string;
  running?: string;
  wanted?: number;
  placed?: number;
  limit?: string;
  quota?: string;
  silent?: boolean;
  target?: number;
  demand?: Record<string, number>;
  shared?: string;
  advice?: string;
  slotsExhausted?: boolean;
  queues?: QueueDemand[];
}

export interface QueueDemand {
  queue?: string;
  runnable?: string;
  running?: string;
  wanted?: number;
  demand?: Record<string, number>;
  noNode?: boolean;
}

export interface SchedulerDemand {
  scheduler?: string;
  demand?: Record<string, number>;
  capacity?: Record<string, number>;
  silent?: boolean;
}

export interface SelectRequest {
  statement?: string;
  rows?: number;
}

export interface SelectResponse {
  columns?: string[];
  rows?: string[];
  more?: boolean;
}

export interface DescribeRequest {
}

export interface DescribeResponse {
  tables?: TableInfo[];
}

export interface TableInfo {
  name?: string;
  about?: string;
  columns?: ColumnInfo[];
}

export interface ColumnInfo {
  name?: string;
  type?: string;
  about?: string;
  narrows?: boolean;
}

export interface ExportRequest {
  document?: string;
  json?: boolean;
  names?: string[];
}

export interface ExportResponse {
  text?: string;
  seen?: Seen[];
  asOf?: Position;
}

export interface Seen {
  kind?: Kind;
  name?: string;
  mark?: string;
}

export interface ComposeRequest {
  text?: string;
  prune?: boolean;
  force?: boolean;
  update?: boolean;
  seen?: Seen[];
  owner?: string;
  quick?: boolean;
  read?: string;
  acceptChanges?: boolean;
  uploads?: Record<string, string>;
}

export interface ComposePlan {
  document?: string;
  changes?: ComposeChange[];
  warnings?: string[];
  inverse?: string;
  position?: Position;
  pending?: boolean;
  unconfirmed?: string[];
}

export interface ComposeChange {
  action?: string;
  kind?: Kind;
  name?: string;
  values?: ComposeValue[];
  mark?: string;
  conflict?: boolean;
  reads?: boolean;
  sameCommitAs?: string;
}

export interface ComposeValue {
  word?: string;
  before?: string;
  after?: string;
}
