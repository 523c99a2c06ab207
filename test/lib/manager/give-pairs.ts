import { putHome } from '../../../manager/volumes/rules/changes.ts';
import {
  newPairReport,
  newStandbyCheck,
  newStandbyReport,
  newVolumeStandby,
  StandbyPhase,
} from '../../../proto/gen/objects.ts';

/** Gives volumes with one home a healthy standby on `fields.nodeId`. The copies are `NAMEa` and `NAMEb`. */
export function givePairs(rig, names, fields) {
  const common = { epoch: 1, sizeBytes: 2 ** 30 };
  const check = newStandbyCheck({ isTrusted: true, startedAtMs: rig.fixture.wallMs });
  for (const name of names) {
    const ids = { pairId: name, homeCopyId: `${name}a`, standbyCopyId: `${name}b` };
    const state = { phase: StandbyPhase.standbyActive, isInSync: true, nodeName: fields.nodeId };
    const standby = newVolumeStandby({ ...common, ...ids, ...state, check, ...fields });
    rig.fixture.change({ ops: [putHome(name, { ...rig.volume(name).home, standby })] });
  }
  const sides = { a: rig.volume(names[0]).home.nodeId, b: fields.nodeId };
  for (const [side, nodeId] of Object.entries(sides)) {
    const state = { ...common, isConnected: true, disk: 'UpToDate', isServing: side === 'a' };
    const pairs = names.map((name) => newPairReport({ ...state, name, copyId: name + side }));
    rig.nodeDescription(nodeId, { standby: newStandbyReport({ pairs }) });
  }
}
