package calls

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/elasticcode/flow/internal/state/partition/apply"
	"github.com/elasticcode/flow/internal/state/partition/canaries"
	"github.com/elasticcode/flow/internal/state/partition/state/call"
	"github.com/elasticcode/flow/internal/state/partition/state/codec"
	"github.com/elasticcode/flow/internal/state/partition/state/keyed"
	"github.com/elasticcode/flow/internal/state/partition/state/socket"
	"github.com/elasticcode/flow/internal/state/partition/tags"
	"github.com/elasticcode/flow/internal/state/partition/values"
	"github.com/elasticcode/flow/messages"
)

// hasKeys reports whether a socket's new calls get a mailbox key.
func hasKeys(k *socket.Socket) bool { return k.Class != 0 || k.Config.Keys != nil }

// assignKey sets a call's key, unless it has one or needs none. It returns why the call cannot
// enter its mailbox, or nil. args is nil if the caller does not have them.
func assignKey(ctx *apply.Context, k *socket.Socket, rec *call.Record, args *messages.Arguments) *messages.Failure {
	if rec.Scope == 0 && hasKeys(k) {
		if args == nil {
			args = call.Arguments(ctx.Tx, rec)
		}
		id, problem := readKey(ctx, k, args, canaries.CachedCommit(ctx, k, rec))
		if problem != "" {
			return &messages.Failure{Type: messages.FailureBadKey, Message: problem}
		}
		if run := tags.PassedOn(rec.Call); run != nil && isKeyedByRunTags(ctx, k) {
			id.Name, rec.KeyedByRunTags = tagDigest(run)+id.Name, true
		}
		rec.Scope, rec.MailboxKey = id.Scope, id.Name
		if id.IsActor() {
			rec.Kind = k.Config.Kind
		}
	}
	if rec.Keyed() && IsHeldByAncestor(ctx, keyed.Of(rec.Call), rec.Step.GetHolds()) {
		return deadlock(k.Config.Name, rec.MailboxKey)
	}
	return limitDeadlock(ctx, k, rec)
}

// IsHeldByAncestor reports whether one of a call's waiting ancestors holds a key. holds is from HeldKeys.
func IsHeldByAncestor(ctx *apply.Context, id keyed.ID, holds []string) bool {
	if len(holds) == 0 {
		return false
	}
	if slices.ContainsFunc(holds, func(held string) bool { return strings.HasPrefix(held, keysOfCall) }) {
		if holder, ok := soleHolder(ctx, id); ok && slices.Contains(holds, keysOfCall+holder.String()) {
			return true
		}
	}
	return slices.Contains(holds, heldKey(ctx, id))
}

// keysOfCall precedes the ID of a blocked call in another shard, and stands for any key that this call holds.
const keysOfCall = "call/"

// HeldKeys returns the keys that a call or workflow cannot get while this call waits for it.
func HeldKeys(ctx *apply.Context, rec *call.Record) []string {
	holds := slices.Clip(rec.Step.GetHolds())
	if inherited := rec.Resumption.GetHolds(); len(inherited) > 0 { // they include those of its step
		holds = slices.Clip(inherited)
	}
	if parent := messages.CallIDFrom(rec.Parent); rec.Blocking && parent.Partition() != ctx.Group && ctx.MustSocket(rec.Socket).Config.Route != nil {
		holds = append(holds, keysOfCall+parent.String())
	}
	if rec.Permit {
		if key := keyed.Load(ctx.Tx, keyed.Of(rec.Call)); key.Limit(rulesOf(ctx, key.ID)) == 1 {
			holds = append(holds, heldKey(ctx, key.ID))
		}
	}
	return holds[max(0, len(holds)-maxHeldKeys):]
}

// maxHeldKeys limits the keys that a child carries. A longer cycle is not detected.
const maxHeldKeys = 32

// heldKey names a key across partitions.
func heldKey(ctx *apply.Context, id keyed.ID) string {
	return fmt.Sprintf("%d/%d/%s", ctx.Group, id.Scope, id.Name)
}

// actorRules locate an actor's ID among a method's arguments.
var actorRules = &messages.KeyRules{Per: messages.ActorIDArgument, Position: 1}

// ActorID returns the actor that a method's arguments name. They must not contain large values.
func ActorID(args *messages.Arguments) (id string, ok bool) {
	id, ok = keyText(argument(args, actorRules.Per, actorRules.Position))
	return id, ok && len(id) <= messages.MaxMailboxKey
}

// ActorInMessage returns the actor that a field of a topic's message names, or describes why it names none.
func ActorInMessage(ctx *apply.Context, message *messages.Arguments, field string) (id, problem string) {
	id, problem = keyAt(ctx, &messages.KeyRules{Per: "message." + field, Position: 1}, message)
	if problem != "" || len(id) > messages.MaxMailboxKey {
		return "", fmt.Sprintf("the message names no actor: its field %s must be an integer, or a string of up to %d bytes", field, messages.MaxMailboxKey)
	}
	return id, ""
}

// readKey returns the key of a call with these arguments, or describes why it has none. commit is
// the code that the call is pinned to, if any.
func readKey(ctx *apply.Context, k *socket.Socket, args *messages.Arguments, commit string) (id keyed.ID, problem string) {
	rules := k.Config.Keys
	if id.Scope = k.Number; k.Class != 0 {
		id.Scope, rules = k.Class, actorRules
	}
	switch {
	case rules.Cache > 0:
		id.Name = argumentDigest(args) + cacheSuffix(cmp.Or(commit, ctx.Processor(k.Config.Processor).Config.GetCommit()))
	case rules.Per != "":
		if id.Name, problem = keyAt(ctx, rules, args); problem == "" && len(id.Name) > messages.MaxMailboxKey {
			problem = fmt.Sprintf("%s is too long for a key: %d bytes (limit %d)", rules.Per, len(id.Name), messages.MaxMailboxKey)
		}
	}
	return id, problem
}

func keyAt(ctx *apply.Context, rules *messages.KeyRules, args *messages.Arguments) (key, problem string) {
	return keyIn(rules, args, values.OfWorkflows{Ctx: ctx}.Text)
}

// keyIn is like keyAt. text returns the contents of a value that may be large.
func keyIn(rules *messages.KeyRules, args *messages.Arguments, text func([]byte) []byte) (key, problem string) {
	name, path, nested := strings.Cut(rules.Per, ".")
	value := argument(args, name, rules.Position)
	if whole := rules.MemberValue(args); whole != nil { // per names one of its fields
		value, path, nested = whole, rules.Per, true
	}
	if value == nil && rules.DefaultKey != nil {
		return *rules.DefaultKey, ""
	}
	if value != nil && !nested && messages.ValueSize(value) > messages.MaxInline {
		return "", fmt.Sprintf("%s is too long for a key: %d bytes (limit %d)", name, messages.ValueSize(value), messages.MaxMailboxKey)
	}
	value = text(value)
	for nested && value != nil {
		var members map[string]json.RawMessage
		if json.Unmarshal(value, &members) != nil {
			members = nil
		}
		name, path, nested = strings.Cut(path, ".")
		value = members[name]
	}
	if value == nil {
		return "", rules.Per + " is missing, and it is the call's key"
	}
	if messages.HasBlobs(value) {
		return "", rules.Per + " must be a string or an integer to be a key, but contains a blob"
	}
	key, ok := keyText(value)
	if !ok {
		return "", fmt.Sprintf("%s must be a string or an integer to be a key, but is %s", rules.Per, call.Cut(string(value), 40))
	}
	return key, ""
}

func argument(args *messages.Arguments, name string, position uint32) []byte {
	if positional := args.GetPositional(); position > 0 && int(position) <= len(positional) {
		return positional[position-1]
	}
	for _, named := range args.GetNamed() {
		if named.Name == name {
			return named.Value
		}
	}
	return nil
}

// keyText returns the contents of a JSON string, or the digits of an integer.
func keyText(value []byte) (key string, ok bool) {
	if messages.IsPlainString(value) {
		return string(value[1 : len(value)-1]), true
	}
	text := strings.TrimSpace(string(value))
	if strings.HasPrefix(text, `"`) {
		err := json.Unmarshal(value, &key)
		return key, err == nil
	}
	digits := strings.TrimPrefix(text, "-")
	return text, digits != "" && strings.Trim(digits, "0123456789") == ""
}

// argumentDigest does not depend on the order of named arguments.
func argumentDigest(args *messages.Arguments) string {
	b := binary.AppendUvarint(nil, uint64(len(args.GetPositional())))
	for _, value := range args.GetPositional() {
		b = codec.Text(b, string(value))
	}
	for _, named := range slices.SortedStableFunc(slices.Values(args.GetNamed()), func(a, b *messages.NamedValue) int { return cmp.Compare(a.Name, b.Name) }) {
		b = codec.Text(codec.Text(b, named.Name), string(named.Value))
	}
	sum := sha256.Sum256(b)
	return hex.EncodeToString(sum[:16])
}

// isKeyedByRunTags reports whether the keys of a socket's calls depend on their run tags. Only assignKey
// then has all that it needs.
func isKeyedByRunTags(ctx *apply.Context, k *socket.Socket) bool {
	return k.Class == 0 && (k.Config.Keys.GetCache() > 0 || batchesByRunTags(k)) && ctx.Partition.Level >= messages.Level080
}

// tagDigest is the part of a cache key that names the run tags.
func tagDigest(run *messages.RunTags) string {
	sum := sha256.Sum256([]byte(strings.Join(run.Pairs, "\x00"))) // a tag contains no NUL
	return hex.EncodeToString(sum[:16]) + "/"
}

// cacheSuffix is the part of a cache key that names the code.
func cacheSuffix(commit string) string { return "@" + call.Cut(commit, messages.MaxMailboxKey/2) }
