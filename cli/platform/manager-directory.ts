import type { ManagerInfo, ManagerList } from '../../proto/http/managers.ts';
import { CliError } from '../commands/context.ts';
import { readRecords } from './cluster-records.ts';
import type { Endpoint } from './contexts.ts';
import { type KnownManagers, parseKnown, readKnown, saveKnown } from './known-managers.ts';
import { type AddressSources, addressWaves, splitAddress } from './manager-addresses.ts';
import { type Found, ManagerSearch, type SearchRequest } from './manager-search.ts';
import { SshLogins } from './ssh-logins.ts';

/** After this long, a context goes back to its own address if the cluster reports that manager as reachable. */
const returnMs = 600_000;

/** The managers that one command knows. It saves what it learns for the next. */
export class ManagerDirectory implements AddressSources {
  readonly endpoint: Endpoint;
  known: KnownManagers;
  recorded: ReadonlyMap<string, string>;

  constructor(endpoint: Endpoint, known?: KnownManagers) {
    this.endpoint = endpoint;
    this.known = known ?? readKnown(endpoint) ?? recordedCluster(endpoint);
    this.recorded = records().get(this.known.clusterId)?.destinations ?? new Map();
  }

  /** Takes the response of a manager. @param isInUse false if the command only tests the address */
  async learn({ connection: { host }, list }: Found, isInUse = true): Promise<void> {
    if (list.State !== 'ready' && list.State !== 'no-quorum') return;
    const model = this.known.model || (await modelOf(this.endpoint.host));
    const before = this.known;
    const managers = list.State === 'ready' ? list.Managers : before.managers;
    const others = Object.entries(before.reached).filter(
      ([id, at]) => (id === list.NodeID || at !== host) && managers.some(({ ID }) => ID === id),
    );
    this.known = {
      ...before,
      clusterId: list.ClusterID || before.clusterId,
      clusterName: list.State === 'ready' ? list.ClusterName : before.clusterName,
      managers,
      reached: { ...Object.fromEntries(others), [list.NodeID]: host },
      model,
      ...(isInUse ? this.#preference(host, list.Managers) : {}),
    };
    if (JSON.stringify(this.known) === JSON.stringify(before)) return;
    this.recorded = records().get(this.known.clusterId)?.destinations ?? new Map();
    await saveKnown(this.endpoint, this.known);
  }

  #preference(host: string, managers: readonly ManagerInfo[]): Partial<KnownManagers> {
    const { preferred, preferredAtMs, reached } = this.known;
    const own = this.endpoint.host;
    if (host === own) return { preferred: '' };
    if (host !== preferred) return { preferred: host, preferredAtMs: Date.now() };
    const isBack = managers.some(({ ID, Reachable }) => Reachable && reached[ID] === own);
    return isBack && Date.now() - preferredAtMs > returnMs ? { preferred: '' } : {};
  }
}

/** Asks any manager for the list of managers, and saves it. @throws CliError if no daemon responds */
export async function learnManagers(
  sources: ManagerDirectory,
  signal: AbortSignal,
  prompts: SearchRequest['prompts'] = 'at-once',
): Promise<ManagerList> {
  const waves = addressWaves(sources, sources.known.preferred || sources.endpoint.host);
  const found = await new ManagerSearch({ sources, waves, prompts, failedLogins: new Map() }).run(
    signal,
  );
  found.connection[Symbol.dispose]();
  await sources.learn(found);
  return found.list;
}

/** A damaged file stops only the verbs of `shoal cluster`. */
function records(): ReturnType<typeof readRecords> {
  try {
    return readRecords();
  } catch (error) {
    if (error instanceof CliError) return new Map();
    throw error;
  }
}

/** For a stored context without known managers, as `cluster up` of an older release has saved it: any recorded node may be a manager. */
function recordedCluster({ context, host }: Endpoint): KnownManagers {
  const [clusterId, record] = [...records()].findLast(([, one]) => one.context === context) ?? [];
  const nodes = [...(record?.destinations ?? [])];
  if (clusterId === undefined || !nodes.some(([, one]) => `ssh://${one}` === host))
    return parseKnown();
  return parseKnown({ clusterId, managers: nodes.map(([ID]) => ({ ID })) });
}

/** The ssh config may give an alias a user and a port, which the other managers' addresses lack. */
async function modelOf(address: string): Promise<string> {
  const [, destination, path = ''] = /^ssh:\/\/([^/]*)(.*)$/s.exec(address) ?? [];
  if (destination === undefined) return address;
  using logins = new SshLogins();
  const config = await logins.config(destination);
  const [user, port] = [/^user (\w[\w.@-]*)$/m, /^port (\d+)$/m].map(
    (line) => line.exec(config)?.[1],
  );
  if (user === undefined || port === undefined) return address;
  const host = splitAddress(address)[1].replace(/^[^[].*:.*/, '[$&]');
  return `ssh://${user}@${host}${port === '22' ? '' : `:${port}`}${path}`;
}
