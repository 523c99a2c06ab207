import { isIP } from 'node:net';
import { hostname as machineHostname } from 'node:os';
import { isAbsolute, resolve } from 'node:path';

import type { LogLevel } from '../../common/ports/log.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import { isNodePlace, nodeAddress } from '../../common/pure/net/node-address.ts';
import { decodeSetting } from '../../common/pure/text/text.ts';
import { utf8Length } from '../../common/pure/text/utf8.ts';
import type { NatsSettings } from '../../manager/reports/events/nats/settings.ts';
import { chooseDataRoot } from '../dataroot/choose.ts';
import { natsOptions, parseNatsSettings } from './nats-config.ts';

/** Manager addresses that a node may be given to join or reconnect. */
export const maxJoinRemotes = 64;

/** Exit code of a daemon that was started with flags or variables it cannot use. */
export const configErrorExitCode = 2;

/** Where the daemon listens or connects on a TCP address. Port 0 lets the kernel choose one. */
export interface TcpAddress {
  /** An IP address (without brackets) or a host name. */
  readonly host: string;
  readonly port: number;
}

/**
 * The options of `shoal daemon`, read once at startup. Cluster-wide settings live in the cluster
 * object instead.
 */
export interface DaemonConfig {
  /** Absolute path of the directory that holds the node's persistent state. */
  readonly dataRoot: string;
  /** Problems of the options that do not prevent the start, for the log. */
  readonly warnings: readonly string[];
  /** Absolute path of the unix socket on which the API is served. */
  readonly hostSocket: string;
  /** Name or id of the group that may open the API socket; undefined: `docker`, where it exists. */
  readonly group: string | undefined;
  /** Absolute path of the unix socket of the node's Docker Engine. */
  readonly engineSocket: string;
  /** The node's host name in the cluster. */
  readonly hostname: string;
  /**
   * `--advertise-addr`: an address or interface, with an optional port. Empty: keep the address
   * that the cluster knows.
   */
  readonly advertise: string;
  /**
   * `--default-advertise-addr`: used by an init, join or restore that names no address. Empty if
   * not given.
   */
  readonly defaultAdvertise: string;
  /** `--default-encryption`: used by an init that does not say whether to encrypt. */
  readonly defaultEncryption: 'auto' | 'off';
  /** `--managers`: manager addresses (host:port) to try besides the ones that the node knows. */
  readonly managersAt: readonly string[];
  /** Absolute path of the program that claims a provider's floating IP for this node. */
  readonly addressProgram: string | undefined;
  /** Listen address of the Prometheus endpoint. */
  readonly metricsAddr: TcpAddress;
  /**
   * True if the operator set `--metrics-addr`. The daemon then fails if it cannot bind that
   * address.
   */
  readonly isMetricsAddrGiven: boolean;
  readonly remoteApi: RemoteApiConfig;
  /** Undefined without `--nats-url`. */
  readonly nats: NatsSettings | undefined;
  readonly logLevel: LogLevel;
}

/** The TLS listener of the API. */
interface RemoteApiConfig {
  /** Undefined without `--api-addr`. */
  readonly address: TcpAddress | undefined;
  /** Further host names and IP addresses for its certificate. */
  readonly names: readonly string[];
  /** Absolute paths of the operator's own certificate chain and key. */
  readonly files: { readonly cert: string; readonly key: string } | undefined;
}

/** An option's raw value and its source, so that an error can name the flag or variable. */
interface Given {
  readonly text: string;
  /** The flag or environment variable that supplied the value, such as `--host` or `SHOAL_HOST`. */
  readonly name: string;
  /** True when neither the flag nor the variable was set. */
  readonly isDefault: boolean;
}

interface OptionFacts {
  readonly variable: string;
  /** The value's placeholder in the help text. */
  readonly value: string;
  readonly fallback: string;
  readonly help: string;
}

const options = {
  '--data-root': {
    variable: 'SHOAL_DATA_ROOT',
    value: 'DIR',
    fallback: '/var/lib/shoal',
    help: 'Directory of all state. With a wrong one the node starts outside its swarm',
  },
  '--host': {
    variable: 'SHOAL_HOST',
    value: 'unix://PATH',
    fallback: 'unix:///var/run/shoal.sock',
    help: 'Socket of the API. Clients must name the same one',
  },
  '--group': {
    variable: 'SHOAL_GROUP',
    value: 'GROUP',
    fallback: '',
    help: 'Name or id of the group that may use the API, which equals root; "docker" where it exists',
  },
  '--engine': {
    variable: 'SHOAL_ENGINE',
    value: 'unix://PATH',
    fallback: 'unix:///var/run/docker.sock',
    help: 'Socket of the Docker Engine. A wrong one shows the node as down',
  },
  '--hostname': {
    variable: 'SHOAL_HOSTNAME',
    value: 'NAME',
    fallback: '',
    help: 'Name of this node in the cluster; the name of the machine unless given',
  },
  '--advertise-addr': {
    variable: 'SHOAL_ADVERTISE_ADDR',
    value: 'ADDR[:PORT]',
    fallback: '',
    help: 'Address or interface to advertise, instead of the one that the node joined with',
  },
  '--default-advertise-addr': {
    variable: 'SHOAL_DEFAULT_ADVERTISE_ADDR',
    value: 'ADDR[:PORT]',
    fallback: '',
    help: 'Address or interface to advertise when an init, join or restore names none',
  },
  '--default-encryption': {
    variable: 'SHOAL_DEFAULT_ENCRYPTION',
    value: 'auto|off',
    fallback: 'auto',
    help: 'With "auto", an init on a public address encrypts the traffic between nodes, or fails',
  },
  '--managers': {
    variable: 'SHOAL_MANAGERS',
    value: 'ADDR:PORT,…',
    fallback: '',
    help: 'Manager addresses to try, if all the addresses that this node knows have changed',
  },
  '--address-program': {
    variable: 'SHOAL_ADDRESS_PROGRAM',
    value: 'FILE',
    fallback: '',
    help: "Program that points a provider's floating IP, its argument, at this machine",
  },
  '--metrics-addr': {
    variable: 'SHOAL_METRICS_ADDR',
    value: 'ADDR:PORT',
    fallback: '127.0.0.1:9323',
    help: 'Address of the Prometheus endpoint, which has no authentication. Port 0 picks a free port',
  },
  '--api-addr': {
    variable: 'SHOAL_API_ADDR',
    value: 'ADDR:PORT',
    fallback: '',
    help: 'Where a manager serves the API over TLS, to callers with a token; off unless given',
  },
  '--api-names': {
    variable: 'SHOAL_API_NAMES',
    value: 'NAME,…',
    fallback: '',
    help: 'Further host names and IP addresses for the certificate of --api-addr',
  },
  '--api-cert': {
    variable: 'SHOAL_API_CERT',
    value: 'FILE',
    fallback: '',
    help: "Your own certificate chain for --api-addr, instead of one from the cluster's CA",
  },
  '--api-key': {
    variable: 'SHOAL_API_KEY',
    value: 'FILE',
    fallback: '',
    help: 'The private key of --api-cert',
  },
  ...natsOptions,
  '--log-level': {
    variable: 'SHOAL_LOG_LEVEL',
    value: 'LEVEL',
    fallback: 'info',
    help: 'error, warn, info or debug. "debug" writes several lines for each task',
  },
} as const satisfies Record<string, OptionFacts>;

type FlagName = keyof typeof options;

const flagNames = Object.keys(options) as readonly FlagName[];

/** Longest unix socket path in bytes: `sun_path` holds 108, including the terminating zero. */
const socketPathBytesMax = 107;

/** True when `argv` asks for help instead of a daemon. */
export function isHelpRequested(argv: readonly string[]): boolean {
  return argv.includes('--help') || argv.includes('-h');
}

/** What `shoal daemon --help` prints. */
export const daemonHelp: string = [
  'Usage: shoal daemon [options]',
  '',
  'Runs this machine as a node: serves the API, drives the local Docker Engine, and is a manager',
  'while the node holds that role. SIGTERM stops it; containers keep running.',
  '',
  'Options (each also as a variable; a flag wins):',
  ...flagNames.flatMap((flag) => helpLines(flag, options[flag])),
  '  -h, --help',
  '',
  'Variables read by the launcher:',
  '  SHOAL_HEAP_MB            Limit of the heap in MiB, from 64 (default 4096)',
  '  UV_THREADPOOL_SIZE       Threads for disk I/O and DNS, 1 to 1024 (default 16)',
  '',
  `Exit codes: 0 stopped when asked, 1 failed, ${String(configErrorExitCode)} wrong options.`,
  '',
].join('\n');

/**
 * Reads the daemon's options: flag first, then variable, then default. An empty variable counts as not set.
 * Values go through `decodeSetting`; for the data root, see `chooseDataRoot`.
 *
 * @param argv what follows `shoal daemon`.
 * @param defaultHostname the node's name unless one is given.
 * @returns a frozen object; paths in it are absolute.
 * @throws ShoalError `invalidArgument` whose message names the flag and what to give instead; exit with `configErrorExitCode`.
 */
export function parseDaemonConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string | undefined>>,
  defaultHostname: string = machineHostname(),
): DaemonConfig {
  const flags = readFlags(argv);
  const give = (flag: FlagName): Given => decode(flag, giveValue(flag, flags, env));
  const root = giveValue('--data-root', flags, env);
  return Object.freeze({
    ...chooseDataRoot(root.name, root.text, () => parseDirectory(decode('--data-root', root))),
    hostSocket: parseSocket(give('--host')),
    group: parseGroup(give('--group')),
    engineSocket: parseSocket(give('--engine')),
    hostname: parseHostname(give('--hostname'), defaultHostname),
    advertise: parseAdvertise(give('--advertise-addr')),
    defaultAdvertise: parseAdvertise(give('--default-advertise-addr')),
    defaultEncryption: parseEncryption(give('--default-encryption')),
    managersAt: parseManagers(give('--managers')),
    addressProgram: parseProgram(give('--address-program')),
    metricsAddr: parseAddress(give('--metrics-addr')),
    isMetricsAddrGiven: !give('--metrics-addr').isDefault,
    remoteApi: parseRemoteApi(give),
    nats: parseNatsSettings(give, env),
    logLevel: parseLogLevel(give('--log-level')),
  });
}

function helpLines(flag: FlagName, facts: OptionFacts): string[] {
  const fallback = facts.fallback === '' ? '' : ` (default ${facts.fallback})`;
  return [`  ${flag} ${facts.value}`, `      ${facts.variable}${fallback}`, `      ${facts.help}`];
}

function readFlags(argv: readonly string[]): ReadonlyMap<FlagName, string> {
  const found = new Map<FlagName, string>();
  for (let index = 0; index < argv.length; index += 1) {
    const word = argv[index] ?? '';
    const equals = word.indexOf('=');
    const name = equals === -1 ? word : word.slice(0, equals);
    if (!isFlagName(name)) throw refusal(name, unknownWordText(word));
    if (found.has(name)) throw refusal(name, `${name} is given twice; give it once`);
    if (equals === -1) index += 1;
    found.set(name, equals === -1 ? takeValue(name, argv[index]) : word.slice(equals + 1));
  }
  return found;
}

function isFlagName(name: string): name is FlagName {
  return Object.hasOwn(options, name);
}

function takeValue(flag: FlagName, word: string | undefined): string {
  const missing = word === undefined || isFlagName(word);
  if (missing) {
    throw refusal(flag, `${flag} has no value; write ${flag} ${options[flag].value}`);
  }
  return word;
}

function unknownWordText(word: string): string {
  const known = `known are ${flagNames.join(', ')}`;
  // The value after `=` may be a password.
  if (word.startsWith('-')) return `unknown option ${word.replace(/=.*/s, '')}; ${known}`;
  return `unexpected argument "${word}"; the daemon takes options only: ${known}`;
}

function giveValue(
  flag: FlagName,
  flags: ReadonlyMap<FlagName, string>,
  env: Readonly<Record<string, string | undefined>>,
): Given {
  const text = flags.get(flag);
  if (text !== undefined) return { text, name: flag, isDefault: false };
  const { variable, fallback } = options[flag];
  const fromVariable = env[variable] ?? '';
  return fromVariable === ''
    ? { text: fallback, name: flag, isDefault: true }
    : { text: fromVariable, name: variable, isDefault: false };
}

/** A variable that holds only white space, such as the CR of an empty line, counts as not set. */
function decode(flag: FlagName, given: Given): Given {
  const text = decodeSetting(given.name, given.text);
  if (text !== '' || given.name === flag) return { ...given, text };
  return { text: options[flag].fallback, name: flag, isDefault: true };
}

function parseDirectory({ text, name }: Given): string {
  if (text === '') {
    throw refusal(name, `${name} is not a folder; give a path such as /var/lib/shoal`);
  }
  if (/^[~$]/.test(text))
    throw refusal(name, `${name} "${text}" was not expanded by a shell; give an absolute path`);
  return resolve(text);
}

function parseSocket({ text, name }: Given): string {
  const scheme = 'unix://';
  if (!text.startsWith(scheme)) {
    throw refusal(name, `${name} "${text}" is not a unix socket; give unix:///path/to/socket`);
  }
  const path = text.slice(scheme.length);
  if (!isAbsolute(path) || path.endsWith('/')) {
    throw refusal(
      name,
      `${name} "${text}" has no absolute path; give three slashes: unix:///path/to/socket`,
    );
  }
  if (utf8Length(path) > socketPathBytesMax) {
    const limit = String(socketPathBytesMax);
    throw refusal(name, `${name} has a path longer than ${limit} bytes; give a shorter one`);
  }
  return resolve(path);
}

function parseProgram({ text, name }: Given): string | undefined {
  if (text === '' || isAbsolute(text)) return text || undefined;
  throw refusal(name, `${name} "${text}" is not an absolute path; give one, without arguments`);
}

function parseGroup({ text, name, isDefault }: Given): string | undefined {
  if (isDefault) return undefined;
  if (text !== '') return text;
  throw refusal(name, `${name} is empty; give a group, or "root" to allow root only`);
}

function parseHostname({ text, name }: Given, defaultHostname: string): string {
  const hostname = text === '' ? defaultHostname : text;
  const isName = /^[A-Za-z0-9]([A-Za-z0-9_.-]*[A-Za-z0-9])?$/.test(hostname);
  if (!isName || hostname.length > 253) {
    throw refusal(
      name,
      `${name} "${hostname}" is not a host name; give letters, digits, "-", "_" and ".", at most 253 characters`,
    );
  }
  return hostname;
}

/** Checks only the syntax of an advertise address: a named interface may not be up yet. */
function parseAdvertise({ text, name }: Given): string {
  const match = /^(?:\[([^\]]+)\]|([^:]+))(?::([1-9]\d{0,4}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2] ?? text;
  const isInterface = /^(?=.*[A-Za-z])[A-Za-z0-9_.-]{1,15}$/.test(host);
  // Raft listens on the next port, so 65535 is not allowed.
  const isPort = Number(match?.[3] ?? 1) < 65_535;
  if (text === '' || (isPort && (isInterface || nodeAddress(host) !== undefined))) return text;
  throw refusal(
    name,
    `${name} "${text}" is not a valid advertise address; give an IP address or an interface, and a port below 65535 if it is not 2377, such as 10.0.0.1 or eth0`,
  );
}

function parseEncryption({ text, name }: Given): DaemonConfig['defaultEncryption'] {
  if (text === 'auto' || text === 'off') return text;
  throw refusal(name, `${name} "${text}" is not valid; give auto or off`);
}

function parseManagers({ text, name }: Given): readonly string[] {
  const places = text === '' ? [] : text.split(',').map((place) => place.trim());
  const wrong = places.find((place) => !isNodePlace(place));
  if (wrong === undefined && places.length <= maxJoinRemotes) return Object.freeze(places);
  throw refusal(
    name,
    wrong === undefined
      ? `${name} names too many managers; give up to ${String(maxJoinRemotes)}`
      : `${name} "${wrong}" is not an address with a port; give those of managers, such as 10.0.0.1:2377,10.0.0.2:2377`,
  );
}

function parseAddress({ text, name }: Given): TcpAddress {
  const match = /^(?:\[([0-9A-Fa-f:.]+)\]|([A-Za-z0-9_.-]+)):([0-9]{1,5})$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = Number(match?.[3]);
  if (host === undefined || port > 65_535) {
    throw refusal(
      name,
      `${name} "${text}" is not an address with a port up to 65535; give ADDR:PORT such as 127.0.0.1:9323 or [::1]:9323`,
    );
  }
  return Object.freeze({ host, port });
}

function parseRemoteApi(give: (flag: FlagName) => Given): RemoteApiConfig {
  const address = give('--api-addr');
  const names = give('--api-names');
  const cert = give('--api-cert');
  const key = give('--api-key');
  if ((cert.text === '') !== (key.text === ''))
    throw refusal(cert.name, 'give both --api-cert and --api-key, or neither');
  const list = names.text === '' ? [] : names.text.split(',').map((name) => name.trim());
  const wrong = list.find((name) => isIP(name) === 0 && !/^(\*\.)?[\w.-]{1,253}$/.test(name));
  if (wrong !== undefined)
    throw refusal(names.name, `${names.name} "${wrong}" is not a host name or an IP address`);
  const files = cert.text === '' ? undefined : { cert: resolve(cert.text), key: resolve(key.text) };
  const given = address.text === '' ? undefined : parseAddress(address);
  return Object.freeze({ address: given, names: list, files });
}

const logLevels: readonly string[] = ['error', 'warn', 'info', 'debug'] satisfies LogLevel[];

function isLogLevel(text: string): text is LogLevel {
  return logLevels.includes(text);
}

function parseLogLevel({ text, name }: Given): LogLevel {
  if (isLogLevel(text)) return text;
  throw refusal(name, `${name} "${text}" is not a log level; give one of ${logLevels.join(', ')}`);
}

function refusal(option: string, message: string): ShoalError {
  return new ShoalError('invalidArgument', message, { fields: { option } });
}
