import { once } from 'node:events';
import { mkdir, mkdtempDisposable } from 'node:fs/promises';
import { orUndefined } from '../../common/run/failures.ts';
import { buffer } from 'node:stream/consumers';
import { connect } from 'node:tls';
import { contextRules, identityCheck, isManagerOf } from '../../common/platform/tls/credentials.ts';
import type { Clock } from '../../common/ports/clock.ts';
import type { EngineVolumeClient } from '../../common/platform/engine/volume-client.ts';
import type { EngineApi } from '../../common/ports/engine-api.ts';
import type { LocationRequest } from '../../proto/ports/node-control.ts';
import { ShoalError } from '../../common/pure/errors.ts';
import {
  describeRestore,
  managersIn,
  type RestoreSetting,
} from '../../manager/backups/cluster-restore/restore-plan.ts';
import type { RestoreOrder } from '../../manager/backups/cluster-restore/restore-record.ts';
import type { BackupState } from '../../manager/backups/cluster-restore/takeover.ts';
import {
  chooseState,
  surveyLocation,
  type LocationReader,
  type Survey,
} from '../../manager/backups/cluster-restore/survey.ts';
import { trustOf } from '../../manager/ca/issuing.ts';
import { checkedStorage } from '../../manager/backups/repository/repository-spec.ts';
import type { NodeRow } from '../../manager/store/rows.ts';
import {
  volumeRepository,
  type BackupStorage,
} from '../../manager/backups/repository/repositories.ts';
import type { ResticRepository } from '../../proto/gen/backups.ts';
import type { ClusterRestorePlan } from '../../proto/http/cluster-restore.ts';
import { describeSnapshot, validOnly } from '../../worker/backups/snapshots.ts';
import { readLog } from '../../worker/backups/rewind/replay.ts';
import { hostLogFiles } from '../../worker/backups/platform/log-files.ts';
import { Restic } from '../../worker/backups/platform/restic.ts';
import { EngineVolumeHost } from '../../worker/volumes/platform/engine-volume-host.ts';
import {
  chooseAdvertiseAddress,
  parseListenAddress,
  readHostPort,
  type Interfaces,
} from './addresses.ts';
import type { DataRootPaths } from '../dataroot/data-root.ts';

const probeMs = 2000;
/** How long the start of a restore relies on what its plan has found. */
const planValidMs = 600_000;

interface LocationParts {
  readonly engine: EngineApi & { readonly volumes?: EngineVolumeClient };
  readonly paths: Pick<DataRootPaths, 'worker'>;
  readonly clock: Clock;
  readonly interfaces: () => Interfaces;
}

interface Planned {
  readonly key: string;
  readonly order: RestoreOrder;
  readonly atMs: number;
}

/** Reads a backup location on a node that is in no swarm. It writes nothing there. */
export class RestoreLocation {
  readonly #parts: LocationParts;
  #planned: Planned | undefined;
  #expiry: NodeJS.Timeout | undefined;

  constructor(parts: LocationParts) {
    this.#parts = parts;
  }

  async plan(request: LocationRequest, signal: AbortSignal): Promise<ClusterRestorePlan> {
    const order = await this.#inspect(request, signal);
    const plan = describeRestore(order.survey, order.setting);
    const key = keyOf({ ...request, snapshot: plan.Snapshot });
    this.#planned =
      plan.Refusals.length === 0 ? { key, order, atMs: this.#parts.clock.nowMs() } : undefined;
    clearTimeout(this.#expiry);
    this.#expiry = setTimeout(() => (this.#planned = undefined), planValidMs).unref();
    return plan;
  }

  /** Returns what the plan has shown, so that the same snapshots come back. @throws ShoalError for a refusal */
  async order(request: LocationRequest, signal: AbortSignal): Promise<RestoreOrder> {
    const planned = this.#planned;
    this.#planned = undefined;
    const order =
      planned?.key === keyOf(request)
        ? await this.#refresh(planned, request)
        : await this.#inspect(request, signal);
    const { Refusals } = describeRestore(order.survey, order.setting);
    if (Refusals.length > 0) throw new ShoalError('failedPrecondition', Refusals.join('; '));
    return order;
  }

  async #inspect(request: LocationRequest, signal: AbortSignal): Promise<RestoreOrder> {
    const { nodes, rehearse, snapshot } = request;
    const storage = checkedStorage(request);
    const addresses = this.#addresses(request);
    const reader = this.#reader(storage, signal);
    const chosen = await chooseState(reader, snapshot, signal);
    const [survey, answering] = await Promise.all([
      surveyLocation(reader, chosen, signal),
      rehearse ? [] : answeringManagers(chosen.state),
    ]);
    const { location } = storage;
    const disk = await this.#disk(survey, storage, signal);
    return {
      storage,
      survey,
      setting: { location, nodes, rehearse, addresses, answering, ...disk },
    };
  }

  /** The old managers may have come back while the user read the plan. */
  async #refresh({ order, atMs }: Planned, request: LocationRequest): Promise<RestoreOrder> {
    const isStale = !request.rehearse && this.#parts.clock.nowMs() - atMs >= probeMs;
    const answering = isStale
      ? await answeringManagers(order.survey.state)
      : order.setting.answering;
    return {
      ...order,
      setting: { ...order.setting, answering, addresses: this.#addresses(request) },
    };
  }

  #addresses(request: LocationRequest): readonly string[] {
    if (!request.rehearse) return [];
    const interfaces = this.#parts.interfaces();
    const listen = parseListenAddress(request.listenAddress, interfaces);
    const { host } = chooseAdvertiseAddress(request.advertiseAddress, listen, interfaces);
    return [host, request.dataPathAddress];
  }

  #open(access: ResticRepository): Restic {
    return new Restic(access, { cacheDirectory: `${this.#parts.paths.worker}/backup/cache` });
  }

  #reader(storage: BackupStorage, signal: AbortSignal): LocationReader {
    const { clock, paths } = this.#parts;
    const logParts: Parameters<typeof readLog>[0] = {
      logFiles: hostLogFiles,
      repository: (access) => this.#open(access),
      scratch: async () => {
        await mkdir(`${paths.worker}/backup`, { recursive: true, mode: 0o700 });
        return await mkdtempDisposable(`${paths.worker}/backup/log-`);
      },
    };
    return {
      storage,
      clock,
      list: async (access) => {
        const all = await this.#open(access).snapshots(signal);
        return all && validOnly(all).map(describeSnapshot);
      },
      read: (access, { id, fileName }) => buffer(this.#open(access).dump(id, fileName, signal)),
      readLog: (volume, job) => readLog(logParts, this.#open(volume), job, signal),
    };
  }

  async #disk(
    survey: Survey,
    storage: BackupStorage,
    signal: AbortSignal,
  ): Promise<Pick<RestoreSetting, 'freeBytes' | 'localVolumes' | 'measuredBytes'>> {
    const { engine, clock } = this.#parts;
    if (engine.volumes === undefined || survey.volumes.length === 0)
      return { freeBytes: 0, localVolumes: [] };
    const host = new EngineVolumeHost({ engine, volumes: engine.volumes, clock });
    const [{ freeBytes }, volumes] = await Promise.all([host.storage(signal), host.list(signal)]);
    const sizeBytes = survey.volumes.reduce((sum, { chosen }) => sum + (chosen?.sizeBytes ?? 0), 0);
    const measuredBytes = new Map<string, number>();
    for (const { row, chosen } of sizeBytes > freeBytes ? survey.volumes : []) {
      const repository = this.#open(volumeRepository(storage, row.id));
      // A damaged snapshot must not keep the others from being restored.
      const bytes = chosen && (await orUndefined(repository.restoredBytes(chosen, signal), signal));
      if (bytes !== undefined) measuredBytes.set(row.id, bytes);
    }
    return {
      freeBytes,
      measuredBytes,
      localVolumes: volumes.filter((one) => !one.isEmpty).map((one) => one.name),
    };
  }
}

function keyOf({
  location,
  password,
  environment,
  snapshot,
  nodes,
  rehearse,
}: LocationRequest): string {
  return JSON.stringify([location, password, environment, snapshot, nodes, rehearse]);
}

/** The old managers at whose address a server shows a manager's certificate of this cluster. Nothing is sent after the handshake. */
async function answeringManagers(state: BackupState): Promise<readonly NodeRow[]> {
  const probes = managersIn(state.store.view).map(async (node) => {
    const socket = connect({
      ...readHostPort(node.lifecycle.managerAddress),
      ...contextRules,
      ca: trustOf(state).rootsPem,
      ALPNProtocols: ['h2'],
      checkServerIdentity: identityCheck((peer) => isManagerOf(peer, state.cluster.id, undefined)),
    }).on('error', () => undefined);
    try {
      await once(socket, 'secureConnect', { signal: AbortSignal.timeout(probeMs) });
      return [node];
    } catch {
      return [];
    } finally {
      socket.destroy();
    }
  });
  return (await Promise.all(probes)).flat();
}
