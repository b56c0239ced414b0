// Package awsaccount finds the AWS credentials and region of a connection.
package awsaccount

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/aws/smithy-go/logging"

	"github.com/elasticcode/flow/internal/connectors/broker"
)

const defaultRegion = "us-east-1"

// Account is what an AWS client needs to sign requests.
type Account struct {
	Region      string
	Credentials aws.CredentialsProvider
}

// Load returns the connection's own keys. With CLOUD_ROLE=true, which only an admin can use, it
// returns the machine's credentials instead.
func Load(ctx context.Context, s broker.Settings) (Account, error) {
	v := s.Variables
	role, err := s.Flag("CLOUD_ROLE")
	switch {
	case err != nil:
		return Account{}, err
	case !role:
		keys := credentials.NewStaticCredentialsProvider(v["ACCESS_KEY_ID"], v["SECRET_ACCESS_KEY"], "")
		return Account{cmp.Or(v["REGION"], defaultRegion), keys}, s.Require("ACCESS_KEY_ID", "SECRET_ACCESS_KEY")
	case s.Restricted:
		return Account{}, errors.New("CLOUD_ROLE is allowed only if an admin created the connection, because it uses the node's credentials")
	case v["ACCESS_KEY_ID"]+v["SECRET_ACCESS_KEY"] != "":
		return Account{}, errors.New("set either CLOUD_ROLE, or ACCESS_KEY_ID and SECRET_ACCESS_KEY")
	}
	own, err := config.LoadDefaultConfig(ctx, config.WithRegion(v["REGION"]), config.WithDefaultRegion(defaultRegion), config.WithLogger(logging.Nop{}))
	if err != nil {
		return Account{}, fmt.Errorf("cannot load the node's AWS configuration: %w", err)
	}
	return Account{own.Region, own.Credentials}, nil
}
