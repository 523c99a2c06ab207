// What a context has learnt of its cluster. Each has a file of its own, so ordinary commands never write contexts.json.
import type { ManagerInfo } from '../../proto/http/managers.ts';
import { at, textAt } from '../render/json-fields.ts';
import { sortedPairs } from '../render/text.ts';
import { contextsDirectory, type Endpoint, hostsOf, writePrivateFiles } from './contexts.ts';
import { runtimeDirectory, shortName } from './runtime-directory.ts';

const fs = process.getBuiltinModule('node:fs');
const managersMax = 15;
const publicAddressesMax = 2;

export interface KnownManagers {
  /** Empty until a manager has responded. */
  readonly clusterId: string;
  /** The name that the cluster last gave, or empty. */
  readonly clusterName: string;
  readonly managers: readonly ManagerInfo[];
  /** The address at which each manager last responded, by node id. */
  readonly reached: Readonly<Record<string, string>>;
  /** The address to try first after a failover, and since when. */
  readonly preferred: string;
  readonly preferredAtMs: number;
  /** The context's first address, with the user and the port that the ssh config gives it. */
  readonly model: string;
}

/** Reads a list from a daemon or a file. */
export function readManagers(value: unknown): readonly ManagerInfo[] {
  const list = (items: unknown): readonly unknown[] => (Array.isArray(items) ? items : []);
  return list(value)
    .slice(0, managersMax)
    .map((one) => ({
      ID: textAt(one, 'ID'),
      Hostname: textAt(one, 'Hostname'),
      Addr: textAt(one, 'Addr'),
      PublicAddrs: list(at(one, 'PublicAddrs')).slice(0, publicAddressesMax).map(String),
      Reachable: at(one, 'Reachable') !== false,
    }));
}

export function parseKnown(value?: unknown): KnownManagers {
  return {
    clusterId: textAt(value, 'clusterId'),
    clusterName: textAt(value, 'clusterName'),
    managers: readManagers(at(value, 'managers')),
    reached: Object.fromEntries(sortedPairs(at(value, 'reached'))),
    preferred: textAt(value, 'preferred'),
    preferredAtMs: Number(at(value, 'preferredAtMs')) || 0,
    model: textAt(value, 'model'),
  };
}

/** The files, best first. The runtime directory serves a list of addresses, and a context whose directory is read-only. */
export function knownFiles(endpoint: Endpoint): readonly string[] {
  const { context, host, ca } = endpoint;
  const config = contextsDirectory();
  const runtime = runtimeDirectory();
  const key = context === undefined ? [ca, ...hostsOf(endpoint)] : [context, host];
  return [
    ...(context === undefined ? [] : [`${config}/managers/${shortName(key)}.json`]),
    ...(runtime === undefined ? [] : [`${runtime}/${shortName([config, ...key])}.json`]),
  ];
}

export function readKnown(endpoint: Endpoint): KnownManagers | undefined {
  for (const path of knownFiles(endpoint).toReversed()) {
    try {
      return parseKnown(JSON.parse(fs.readFileSync(path, 'utf8')));
    } catch {
      // The content of a missing or damaged file is learnt again.
    }
  }
  return undefined;
}

/** Never fails: a command works without the file. */
export async function saveKnown(endpoint: Endpoint, known: KnownManagers): Promise<void> {
  const paths = process.getBuiltinModule('node:path');
  const files = knownFiles(endpoint);
  for (const [index, path] of files.entries()) {
    try {
      // Under `sudo -E`, root must not leave files that the user cannot replace.
      const isInConfig = index === 0 && endpoint.context !== undefined;
      if (isInConfig && fs.statSync(contextsDirectory()).uid !== process.getuid?.()) continue;
      await writePrivateFiles(paths.dirname(path), {
        [paths.basename(path)]: `${JSON.stringify(known)}\n`,
      });
      for (const outdated of files.slice(index + 1)) fs.rmSync(outdated, { force: true });
      return;
    } catch {
      // Try the next directory.
    }
  }
}

export async function forgetKnown(endpoint: Endpoint): Promise<void> {
  try {
    for (const path of knownFiles(endpoint)) fs.rmSync(path, { force: true });
  } catch {
    await saveKnown(endpoint, parseKnown());
  }
}
