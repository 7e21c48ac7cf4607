import type { OptionSpec } from '../args.ts';
import { config, dataDir, help, type CommandSpec } from './options.ts';

const port: OptionSpec = { value: 'PORT', help: 'Port to listen on', env: 'PORT' };
const host: OptionSpec = { value: 'HOST', help: 'Address to listen on', env: 'HOST' };
const workers: OptionSpec = {
  value: 'N',
  help: 'Number of gateway processes that share the port, from 1 to 64',
  default: '1',
};
const shutdown =
  'SIGINT, SIGTERM or SIGHUP starts a graceful shutdown. A second signal exits immediately, with code 128 plus the signal number.';
const exitCodes = { 0: 'Stopped by a signal' };

export const serverCommands = {
  init: {
    summary: 'Create a React project with a typed schema',
    description: [
      'Creates a Vite, React and Apollo Client project with a schema file, code generation, sign-in, and a gateway configuration for production. Run it with "npm install" and "npm start".',
      'DIRECTORY defaults to the current one, and must be empty or not exist. The project gets copies of this version of the Quorate packages, in its "vendor" folder.',
    ],
    operands: '[DIRECTORY]',
    options: { help },
    examples: ['quorate init my-app'],
  },
  dev: {
    summary: 'Start a local development cluster',
    description: [
      'Starts embedded Postgres replicas and a gateway that needs no API key, with the tenant "demo" and the keyspaces "demo" and "profiles". Data is preserved between runs.',
      '--config adds keyspaces, access rules, API keys and other settings from a file in the format of "serve". Omit replicas, signingKeys, partitions and the settings that have an option below. "tenant" defaults to auth.anonymousTenant, or "demo". Configured rules replace the stored ones at every start.',
      '--schema pushes to the same default tenant. Breaking changes need no flag, but stored data must still fit. If a save is refused, its errors are printed and the previous schema stays in use.',
      'A server.ts beside the schema file adds its fields, mutations and triggers. Its types are written to server.generated.ts. Saving it, or a file that it imports, restarts the gateway. So does saving the module of the "extensions" setting, which takes its place.',
      '--seed imports sample records after the first successful push, once per data directory. Its file is one JSON object, such as {"Profile": [{"id": "ada", "name": "Ada"}]}. The entire file is checked first, and a problem ends the command. An interrupted import finishes at the next start, and never changes a record that exists or was deleted. To start over, delete the data directory.',
      shutdown,
    ],
    options: {
      config: { value: 'FILE', help: 'Configuration file, in YAML or JSON' },
      schema: { value: 'FILE', help: 'Schema file to push at the start and on every save' },
      seed: { value: 'FILE', help: 'JSON file with sample records to import once. Needs --schema' },
      replicas: {
        value: 'N',
        help: 'Number of replicas, from 1 to 16. Changing it moves existing data while the cluster serves requests',
        default: 'as in the previous run, or 3',
      },
      'replication-factor': {
        value: 'N',
        help: 'Copies of each key in new keyspaces, at most --replicas',
        default: '3, or the number of replicas if that is lower',
      },
      zones: {
        value: 'A,B,C',
        help: 'Zones to distribute the replicas across. Cannot be changed after the first run',
      },
      regions: {
        value: 'A,B',
        help: 'Run three replicas in each of these regions, with the gateway in the first and the built-in keyspaces in all. Only their order can change after the first run',
        default: 'as in the previous run, or none',
      },
      'round-trip-ms': {
        value: 'MS',
        help: 'Simulated round trip from the gateway to the other regions, from 0 to 300',
        default: '80',
      },
      port: { ...port, default: '4000' },
      host: { ...host, default: '127.0.0.1' },
      'data-dir': dataDir,
      workers,
      'log-level': {
        value: 'LEVEL',
        help: 'Log level: trace, debug, info, warn, error or silent. The default prints plain text, and the others JSON',
        default: 'warn',
      },
      help,
    },
    examples: [
      'quorate dev',
      'quorate dev --schema schema.graphql',
      'quorate dev --schema schema.graphql --seed seed.json',
      'quorate dev --config quorate.yaml',
      'quorate dev --replicas 5 --zones a,b,c --port 4100',
      'quorate dev --regions eu,us --round-trip-ms 80',
    ],
    exitCodes,
  },
  serve: {
    summary: 'Run a gateway against existing Postgres databases',
    description: [
      'Gateways are stateless, so you can run several with the same configuration. --config or QUORATE_CONFIG is required.',
      shutdown,
    ],
    options: {
      config,
      port: { ...port, default: 'listen.port in the configuration' },
      host: { ...host, default: 'listen.host in the configuration' },
      workers,
      help,
    },
    examples: ['quorate serve --config quorate.yaml --workers 4'],
    exitCodes,
  },
} satisfies Record<string, CommandSpec>;
