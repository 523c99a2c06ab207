import { awayFromHome } from './homes.ts';
import { hiddenData } from './hidden-data.ts';
import { imageVolumes } from './image-volumes.ts';
import { formerNames } from './names.ts';
import { extraReplicas } from './replicas.ts';
import { secondServers } from './second-server.ts';
import type { Finding, Rule, Transition } from './transition.ts';
import { unsharedVolumes } from './unshared.ts';
import { containerData } from './container-data.ts';

const rules: readonly Rule[] = [
  awayFromHome,
  hiddenData,
  unsharedVolumes,
  extraReplicas,
  secondServers,
  containerData,
  imageVolumes,
  formerNames,
];

/** Says what a change would do to data. Nothing but a second writer blocks an automatic rollback. */
export function checkTransition(transition: Transition): readonly Finding[] {
  const findings = rules.flatMap((rule) => [...rule(transition)]);
  if (transition.kind !== 'automatic-rollback') return findings;
  return findings.map((one) =>
    one.effect === 'refuse' && one.isSecondWriter !== true ? { ...one, effect: 'warn' } : one,
  );
}
