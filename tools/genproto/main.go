// Command genproto makes the Go code of messages/*.proto. It needs no protoc:
// the files are compiled here and handed to the two generator plugins, which
// are built from the versions that tools/go.mod names. It writes itself the list of
// the log's commands, from the options of commands.proto, the codec of the messages that
// every call passes through, and the reference of the API's methods, from the comments.
// From the settings in model.proto, it writes their tables for Go, Python and the console, and
// their reference.
//
// With -check it writes nothing and fails if the committed code is not current.
package main

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"sort"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/protoutil"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"
)

const modulePath = "github.com/elasticcode/flow"

var plugins = []string{
	"google.golang.org/protobuf/cmd/protoc-gen-go",
	"connectrpc.com/connect/cmd/protoc-gen-connect-go",
}

func main() {
	root := flag.String("root", "..", "root of the repository")
	check := flag.Bool("check", false, "fail if the committed code is out of date")
	flag.Parse()
	log.SetFlags(0)
	if err := run(*root, *check); err != nil {
		log.Fatalf("genproto: %v", err)
	}
}

func run(root string, check bool) error {
	files, err := compile(root)
	if err != nil {
		return err
	}
	commands, err := registry(files)
	if err != nil {
		return err
	}
	if err := put(filepath.Join(root, registryFile), commands, check); err != nil {
		return err
	}
	if err := put(filepath.Join(root, referenceFile), reference(files), check); err != nil {
		return err
	}
	settings, err := settingFiles(files)
	if err != nil {
		return err
	}
	for name, content := range settings {
		if err := put(filepath.Join(root, name), content, check); err != nil {
			return err
		}
	}
	request := request(files)
	code, err := codec(request)
	if err != nil {
		return err
	}
	if err := put(filepath.Join(root, codecFile), code, check); err != nil {
		return err
	}
	for _, plugin := range plugins {
		files, err := generate(plugin, request)
		if err != nil {
			return fmt.Errorf("%s: %w", plugin, err)
		}
		for name, content := range files {
			if err := put(filepath.Join(root, name), content, check); err != nil {
				return err
			}
		}
	}
	return nil
}

// compile reads the proto files.
func compile(root string) ([]protoreflect.FileDescriptor, error) {
	names, err := filepath.Glob(filepath.Join(root, "messages", "*.proto"))
	if err != nil {
		return nil, err
	}
	sort.Strings(names)
	for i, name := range names {
		names[i] = "messages/" + filepath.Base(name)
	}
	compiler := protocompile.Compiler{
		Resolver:       protocompile.WithStandardImports(&protocompile.SourceResolver{ImportPaths: []string{root}}),
		SourceInfoMode: protocompile.SourceInfoStandard,
	}
	compiled, err := compiler.Compile(context.Background(), names...)
	if err != nil {
		return nil, err
	}
	var files []protoreflect.FileDescriptor
	for _, file := range compiled {
		files = append(files, file)
	}
	return files, nil
}

// request is what a plugin takes.
func request(files []protoreflect.FileDescriptor) *pluginpb.CodeGeneratorRequest {
	request := &pluginpb.CodeGeneratorRequest{Parameter: proto.String("module=" + modulePath)}
	seen := map[string]bool{}
	for _, file := range files {
		request.FileToGenerate = append(request.FileToGenerate, file.Path())
		addFile(request, seen, file)
	}
	return request
}

// addFile adds a file after those that it imports, as plugins expect.
func addFile(request *pluginpb.CodeGeneratorRequest, seen map[string]bool, file protoreflect.FileDescriptor) {
	if seen[file.Path()] {
		return
	}
	seen[file.Path()] = true
	for i := range file.Imports().Len() {
		addFile(request, seen, file.Imports().Get(i).FileDescriptor)
	}
	var descriptor *descriptorpb.FileDescriptorProto = protoutil.ProtoFromFileDescriptor(file)
	request.ProtoFile = append(request.ProtoFile, descriptor)
}

// generate runs a plugin. Go keeps what `go run` has built.
func generate(plugin string, request *pluginpb.CodeGeneratorRequest) (map[string][]byte, error) {
	in, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	cmd := exec.Command("go", "run", plugin)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(in), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, err
	}
	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(out, &response); err != nil {
		return nil, err
	}
	if response.Error != nil {
		return nil, fmt.Errorf("%s", *response.Error)
	}
	files := map[string][]byte{}
	for _, f := range response.File {
		files[f.GetName()] = []byte(f.GetContent())
	}
	return files, nil
}

func put(path string, content []byte, check bool) error {
	if check {
		old, err := os.ReadFile(path)
		if err != nil || !bytes.Equal(old, content) {
			return fmt.Errorf("%s is out of date: run `make generate`", path)
		}
		return nil
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, content, 0o644)
}
