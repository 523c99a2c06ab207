import { putHome, putOperation } from '../../../manager/volumes/rules/changes.ts';
import {
  newPairReport,
  newStandbyReport,
  newVolumeCopy,
  newVolumeInventory,
  StandbyPhase,
  Table,
  VolumeOperationState,
} from '../../../proto/gen/objects.ts';
import { newPlatform, NodeRole } from '../../../proto/gen/specs.ts';
import { ReleasesRig } from './releases-rig.ts';
import { putValue } from './store-fixture.ts';

export const gib = 2 ** 30;
export const mount = (source) => ({ type: 'volume', source, target: `/${source}` });
export const db = { volumes: [mount('data')], restart: 'always' };

/** The top-level volumes `data` and `logs`, with these values of `shoal.standby`. */
export function sized(data, logs) {
  return { volumes: { data: volumeOf('data', data), logs: volumeOf('logs', logs) } };
}

function volumeOf(key, size) {
  return { name: `shop_${key}`, labels: size === undefined ? {} : { 'shoal.standby': size } };
}

/** Three managers, of which n2 and n3 have DRBD. The test ends the conversions, and reports for the nodes. */
export class StandbyLabelRig extends ReleasesRig {
  /** What a node measures in a volume. */
  dataBytes = 0;

  constructor(managers = ['n1', 'n2', 'n3']) {
    super();
    const platform = newPlatform({ os: 'linux', architecture: 'x86_64' });
    this.node('n3', { description: { platform, volumes: newVolumeInventory() } });
    for (const { id, lifecycle } of this.view.nodes()) {
      const value = { ...lifecycle, role: NodeRole[managers.includes(id) ? 'manager' : 'worker'] };
      this.fixture.change({ ops: [putValue(id, { kind: 'nodeLifecycle', value })] });
      this.host(
        id,
        id === 'n1' ? { error: 'the module drbd is missing' } : { freeBytes: 50 * gib },
      );
    }
    this.api.channelTo = (id) => ({
      unary: async () => ({
        copies: this.view.node(id).status.description.volumes.copies.map((copy) => ({
          copy,
          usage: { sizeBytes: this.dataBytes, changedAtMs: 0 },
          replaced: [],
        })),
      }),
    });
  }

  host(id, fields) {
    const before = this.view.node(id).status.description.standby;
    this.nodeDescription(id, { standby: newStandbyReport({ ...before, ...fields }) });
  }

  row(name = 'shop_data') {
    return this.view.row(Table.volumes, name);
  }

  /** Deploys without labels, on volumes whose data is on n2. */
  async deployPlain(services = { db }, names = ['shop_data']) {
    const copies = names.map((name) => newVolumeCopy({ name }));
    this.nodeDescription('n2', { volumes: newVolumeInventory({ copies }) });
    await this.deploy(services, sized());
  }

  /** Deploys, while the nodes do at once what the rows ask for. */
  async deployPaired(services = { db }, more = sized('1G')) {
    const start = await this.start(services, more);
    this.run(2000);
    this.endConversions();
    this.reportPairs();
    return await this.finish(start);
  }

  /** Commits the conversions to pairs, or fails them with `error`. */
  endConversions(error = '') {
    for (const { id, home, operation } of this.view.rows(Table.volumes)) {
      if (home.standby?.phase !== StandbyPhase.standbyFilling) continue;
      const state = VolumeOperationState[error ? 'operationFailed' : 'operationDone'];
      const active = { ...home.standby, phase: StandbyPhase.standbyActive, isInSync: true };
      const ended = { ...operation, state, error, endedAtMs: this.fixture.wallMs };
      const standby = error ? undefined : active;
      this.fixture.change({ ops: [putHome(id, { ...home, standby }), putOperation(id, ended)] });
    }
  }

  reportPairs(fields = {}) {
    const rows = this.view.rows(Table.volumes).filter(({ home }) => home.standby);
    for (const id of ['n2', 'n3']) {
      const pairs = rows.map(({ id: name, home: { nodeId, standby } }) =>
        newPairReport({
          name,
          copyId: id === nodeId ? standby.homeCopyId : standby.standbyCopyId,
          epoch: standby.epoch,
          sizeBytes: standby.sizeBytes,
          isServing: id === nodeId,
          isConnected: true,
          disk: 'UpToDate',
          ...fields,
        }),
      );
      this.host(id, { pairs });
    }
  }
}
