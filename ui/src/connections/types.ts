import type { Object as ObjectJSON } from "../api/messages";
import { IconDatabase, IconFolder, IconGlobe, IconMail, IconQueue, type Icon } from "../common/icons";

/** Variable is a setting of a connection. */
export interface Variable {
  name: string;
  label: string;
  example?: string;
  required?: boolean;
  /** The value is stored as a secret. */
  secret?: boolean;
  /** The allowed values. The first is the default. */
  options?: string[];
}

/** ConnectionType is a built-in source of functions. */
export interface ConnectionType {
  /** The name after "builtin:". */
  source: string;
  label: string;
  icon: Icon;
  about: string;
  /** A variable that distinguishes this type from the first one with the same source. */
  marker?: string;
  /** The first variable says where the connection leads. */
  variables: Variable[];
  /** The labels of the functions that workflows can use as steps, by function name. */
  steps: Record<string, string>;
}

const baseURL: Variable = { name: "URL", label: "Base URL", required: true, example: "https://api.example.com/v1" };
const headers: Variable = { name: "HEADERS", label: "Headers, as a JSON object", secret: true };
const login: Variable[] = [{ name: "USERNAME", label: "User name" }, { name: "PASSWORD", label: "Password", secret: true }];
const awsLogin: Variable[] = [
  { name: "ACCESS_KEY_ID", label: "Access key ID", secret: true }, { name: "SECRET_ACCESS_KEY", label: "Secret access key", secret: true },
  { name: "CLOUD_ROLE", label: "Use the node's cloud role instead of keys (admins only)", options: ["false", "true"] },
];
const fileSteps = { list: "List files", read: "Read a file", write: "Write a file" };
const publishing = { icon: IconQueue, steps: { publish: "Publish a message" }, about: "Sources can read through this connection. A retry can publish the same message twice." };
const topic: Variable = { name: "TOPIC", label: "Default topic or queue for publishing" };

export const types: ConnectionType[] = [
  {
    source: "http", label: "HTTP API", icon: IconGlobe, steps: { request: "HTTP request" }, about: "Steps can send requests only to this URL and the paths below it.",
    variables: [baseURL, { name: "TOKEN", label: "Bearer token", secret: true }, ...login, headers],
  },
  {
    source: "http", label: "HTTP API with OAuth 2", marker: "TOKEN_URL", icon: IconGlobe, steps: { request: "HTTP request" },
    about: "Flow gets and renews tokens with the client credentials. Steps can send requests only to the base URL and the paths below it.",
    variables: [
      baseURL, { name: "TOKEN_URL", label: "Token URL", required: true, example: "https://login.example.com/oauth/token" },
      { name: "CLIENT_ID", label: "Client ID", required: true }, { name: "CLIENT_SECRET", label: "Client secret", required: true, secret: true },
      { name: "SCOPE", label: "Scopes", example: "orders.read orders.write" }, { name: "AUDIENCE", label: "Audience" }, headers,
    ],
  },
  {
    source: "http", label: "Chat webhook", icon: IconGlobe, steps: { request: "HTTP request" }, about: 'The URL is stored as a secret. To post a message, use the method POST and a body such as {"text": "Hello"}.',
    variables: [{ name: "URL", label: "Webhook URL", required: true, secret: true }],
  },
  {
    source: "sql", label: "PostgreSQL", icon: IconDatabase, steps: { query: "SQL query", execute: "SQL statement" }, about: "Steps can do whatever the database role can, so use a role with few privileges.",
    variables: [{ name: "DSN", label: "Connection string", required: true, secret: true, example: "postgres://user:password@host/database" }],
  },
  {
    source: "mail", label: "Email", icon: IconMail, steps: { send: "Send email" }, about: "A retry can send the same message twice.",
    variables: [
      { name: "HOST", label: "SMTP server", required: true, example: "smtp.example.com" }, { name: "FROM", label: "Sender", required: true, example: "flow@example.com" },
      { name: "PORT", label: "Port", example: "587" }, { name: "TLS", label: "TLS", options: ["starttls", "implicit", "none"] }, ...login,
    ],
  },
  {
    source: "files", label: "Directory", icon: IconFolder, steps: fileSteps, about: "Steps can use only the files below this directory, on the node that runs them. Only an admin can add this type.",
    variables: [{ name: "DIRECTORY", label: "Directory", required: true, example: "/srv/reports" }],
  },
  {
    source: "s3", label: "S3 bucket", icon: IconFolder, steps: fileSteps, about: "Steps can use only the objects below the prefix.",
    variables: [
      { name: "BUCKET", label: "Bucket", required: true }, ...awsLogin,
      { name: "PREFIX", label: "Prefix" }, { name: "REGION", label: "Region", example: "us-east-1" }, { name: "ENDPOINT", label: "Endpoint, if it is not AWS" },
    ],
  },
  {
    source: "kafka", label: "Kafka", ...publishing,
    variables: [
      { name: "URL", label: "Brokers", required: true, example: "kafka://k1:9093,k2:9093" }, { name: "TLS", label: "TLS", options: ["false", "true"] },
      ...login, { name: "SASL", label: "SASL mechanism", example: "plain, scram-sha-256 or scram-sha-512" }, topic,
    ],
  },
  { source: "rabbitmq", label: "RabbitMQ", ...publishing, variables: [{ name: "URL", label: "URL", required: true, example: "amqps://rabbit/vhost" }, ...login, topic] },
  {
    source: "sqs", label: "Amazon SQS", ...publishing,
    variables: [{ name: "REGION", label: "Region", example: "us-east-1" }, ...awsLogin, { name: "ENDPOINT", label: "Endpoint, if it is not AWS" }, topic],
  },
];

/** typeOf returns the type of a connection, or undefined for any other processor. */
export function typeOf({ processor }: ObjectJSON): ConnectionType | undefined {
  const candidates = types.filter(({ source }) => processor?.gitrepo === `builtin:${source}`);
  const variables = [...(processor?.env ?? []), ...(processor?.secrets ?? [])].map((entry) => entry.split("=")[0]);
  return candidates.find(({ marker }) => marker && variables.includes(marker)) ?? candidates[0];
}

export const isConnection = (object: ObjectJSON): boolean => !!typeOf(object);
