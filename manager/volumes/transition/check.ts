import { awayFromHome, splitHomes } from './homes.ts';
import { foreignVolumes, hiddenData } from './hidden-data.ts';
import { changedDrivers } from './driver-options.ts';
import { imageVolumes } from './image-volumes.ts';
import { formerNames } from './names.ts';
import { extraReplicas } from './replicas.ts';
import { previewVolumes } from './preview-volumes.ts';
import { previewServers, secondServers } from './second-server.ts';
import type { DataFinding, Rule, Transition } from './transition.ts';
import { unsharedVolumes } from './unshared.ts';
import { containerData, stoppedContainers } from './container-data.ts';
import { partialMoves, partialRestores } from './relocation.ts';
import { knownImages } from '../../stacks/data/rules/data-record.ts';
import type { StoreView } from '../../store/view.ts';

const rules: readonly Rule[] = [
  awayFromHome,
  splitHomes,
  hiddenData,
  foreignVolumes,
  unsharedVolumes,
  extraReplicas,
  secondServers,
  previewServers,
  previewVolumes,
  containerData,
  changedDrivers,
  imageVolumes,
  formerNames,
];

/** A move or a restore changes no spec. */
const volumeRules: Partial<Record<Transition['kind'], readonly Rule[]>> = {
  move: [partialMoves, stoppedContainers],
  restore: [partialRestores, stoppedContainers],
};

/** Says what a change would do to data. Nothing but a second writer blocks an automatic rollback. */
export function checkTransition(given: Transition): readonly DataFinding[] {
  const transition = { images: knownImages(given.view, given.stack), ...given };
  const findings = (volumeRules[transition.kind] ?? rules).flatMap((rule) => [...rule(transition)]);
  if (transition.kind !== 'automatic-rollback') return findings;
  return findings.map((one) =>
    one.effect === 'refuse' && one.isSecondWriter !== true ? { ...one, effect: 'warn' } : one,
  );
}

/** Checks a move or a restore of volumes, whose services may belong to any stack. */
export function checkVolumes(
  view: StoreView,
  kind: 'move' | 'restore',
  volumes: readonly string[],
): readonly DataFinding[] {
  return checkTransition({ kind, view, stack: '', services: [], volumes });
}
