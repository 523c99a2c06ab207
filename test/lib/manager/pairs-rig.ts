import { Capability } from '../../../common/pure/cluster/capabilities.ts';
import { putHome } from '../../../manager/volumes/rules/changes.ts';
import { changePairs } from '../../../manager/standby/rules/transitions.ts';
import {
  newCopyRecord,
  newPairReport,
  newStandbyCheck,
  newStandbyReport,
  newVolumeStandby,
  StandbyPhase,
} from '../../../proto/gen/objects.ts';
import { PairChange } from '../../../proto/gen/standby.ts';
import { HomesRig } from './homes-rig.ts';

export const gib = 1024 ** 3;

/** A `HomesRig` whose nodes have DRBD. The test plays their part in the pair of the volume `data`. */
export class PairsRig extends HomesRig {
  constructor() {
    super();
    const standby = newStandbyReport({ freeBytes: 10 * gib });
    for (const id of ['n1', 'n2', 'n3'])
      this.nodeDescription(id, { capabilities: Object.values(Capability), standby });
  }

  /** Gives `data`, which is on n1, a standby on n2 that is in sync. */
  pair(fields = {}) {
    const { home } = this.volume();
    const standby = newVolumeStandby({
      pairId: 'p',
      phase: StandbyPhase.standbyActive,
      nodeId: 'n2',
      nodeName: 'n2',
      sizeBytes: gib,
      minor: 100,
      homeCopyId: 'a',
      standbyCopyId: 'b',
      check: newStandbyCheck({ isTrusted: true }),
      ...fields,
    });
    this.fixture.change({ ops: [putHome('data', { ...home, standby })] });
    const { lineage, generation } = home;
    this.copy('n1', 'data', { record: newCopyRecord({ lineage, generation }) });
    this.sync();
    return this;
  }

  /** Both nodes report a healthy pair, and the home commits that. */
  sync() {
    const { nodeId, standby } = this.volume().home;
    this.reportPair(nodeId, { isServing: true });
    this.reportPair(standby.nodeId, {});
    this.request(nodeId, PairChange.pairInSync);
  }

  reportHost(nodeId, fields) {
    const { standby } = this.view.node(nodeId).status.description;
    this.nodeDescription(nodeId, { standby: { ...standby, ...fields } });
    this.run();
  }

  /** The node reports its copy, by default as connected and current. */
  reportPair(nodeId, fields) {
    const healthy = { isConnected: true, disk: 'UpToDate', sizeBytes: gib };
    const pair = newPairReport({ ...this.epochOf(nodeId), ...healthy, ...fields });
    if (pair.isServing) {
      const { lineage, generation } = this.volume().home;
      this.copy(nodeId, 'data', { record: newCopyRecord({ lineage, generation }) });
    } else this.copy(nodeId, 'data', undefined);
    this.reportHost(nodeId, { pairs: [pair] });
  }

  epochOf(nodeId) {
    const { home } = this.volume();
    const { homeCopyId, standbyCopyId, epoch } = home.standby;
    return { name: 'data', copyId: home.nodeId === nodeId ? homeCopyId : standbyCopyId, epoch };
  }

  request(nodeId, change) {
    const request = { change, pairs: [this.epochOf(nodeId)] };
    const draft = changePairs(this.view, nodeId, request, this.fixture.wallMs);
    if (draft.refusal) throw new Error(draft.refusal);
    this.fixture.change(draft);
    this.run();
  }

  /** Such as `n1>n2`. */
  get roles() {
    const { nodeId, standby } = this.volume().home;
    return `${nodeId}>${standby.nodeId}`;
  }
}
