// The record of an import is a config of the swarm, so any manager can continue or undo the import.
import { decodeBase64 } from '../../../common/pure/text/base64.ts';
import { decodeUtf8 } from '../../../common/pure/text/utf8.ts';
import type { DataObject } from '../../../proto/http/docker-objects.ts';
import type { ServiceSpec } from '../../../proto/http/docker-specs.ts';
import { parseExactJson } from '../../../common/pure/text/json.ts';
import type { DaemonApi } from '../context.ts';
import { apiPath } from '../resources.ts';
import { list } from './cluster.ts';

/** On a record, its state. On a service of the swarm, that an import has stopped it. */
export const stateLabel = 'shoal.import';

/** One engine as both clusters know it. */
export interface Place {
  readonly hostname: string;
  readonly swarm: string;
  readonly shoal: string;
}

export interface MovedService {
  /** The service's id and spec in the swarm. The spec names the ports that the swarm has assigned. */
  readonly id: string;
  readonly spec: ServiceSpec;
  readonly shoalSpec: ServiceSpec;
  /** Where its tasks ran, by slot, as far as those nodes have joined Shoal. */
  readonly places: readonly Place[];
  /** How many tasks must run for the service to count as up. */
  readonly running: number;
  /** True if it mounts a volume or writes to a host path, so that the nodes matter. */
  readonly hasData: boolean;
  readonly hasSlotVolumes: boolean;
}

export interface MovedVolume {
  readonly name: string;
  /** Undefined if each node keeps its own copy. */
  readonly home?: Place | undefined;
}

export interface Move {
  /** The stacks, and services outside stacks, that move together. */
  readonly names: readonly string[];
  readonly services: readonly MovedService[];
  readonly volumes: readonly MovedVolume[];
}

export interface MoveRecord extends Move {
  readonly configId: string;
  readonly state: 'moving' | 'moved' | 'returning';
}

function isRecord({ Spec }: DataObject): boolean {
  return Spec.Labels?.[stateLabel] !== undefined;
}

export function recordsOf(configs: readonly DataObject[]): readonly MoveRecord[] {
  return configs.filter(isRecord).map(({ ID, Spec: { Data = '', Labels } }) => {
    const move: unknown = parseExactJson(decodeUtf8(decodeBase64(Data) ?? new Uint8Array()));
    return { ...(move as Move), configId: ID, state: Labels?.[stateLabel] as MoveRecord['state'] };
  });
}

/** The config's name is the same for two runs that start together, so the swarm refuses the second. */
export async function saveRecord(
  swarm: DaemonApi,
  move: Move,
  signal: AbortSignal,
): Promise<MoveRecord> {
  const body = {
    Name: `shoal-import-${move.services[0]?.id}`,
    Labels: { [stateLabel]: 'moving' },
    Data: new TextEncoder().encode(JSON.stringify(move)).toBase64(),
  };
  const created = await swarm.call({ method: 'POST', path: '/configs/create', body }, signal);
  return { ...move, configId: (created as DataObject).ID, state: 'moving' };
}

export async function setState(
  swarm: DaemonApi,
  { configId }: MoveRecord,
  state: MoveRecord['state'],
  signal: AbortSignal,
): Promise<void> {
  for (const { Version, Spec } of await list(swarm, 'configs', { id: [configId] }, signal)) {
    const path = apiPath('configs', configId, 'update');
    const body = { ...Spec, Labels: { [stateLabel]: state } };
    const query = { version: String(Version.Index) };
    await swarm.call({ method: 'POST', path, query, body }, signal);
  }
}
