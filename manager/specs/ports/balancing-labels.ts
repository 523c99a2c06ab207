import { BalancingLabel, labelWord } from '../../../common/pure/labels/labels.ts';
import { newBalancing, type Balancing } from '../../../proto/gen/dispatcher.ts';

type Labels = ReadonlyMap<string, string>;

/**
 * Reads a service's `shoal.lb.*` labels. Returns undefined when they ask for nothing but the defaults.
 *
 * An older release stored these labels unchecked, so a bad value counts as absent, and `mode=kernel` overrules `proxy-protocol`.
 */
export function balancingOf(labels: Labels): Balancing | undefined {
  const mode = labels.has(BalancingLabel.mode) && labelWord(labels, BalancingLabel.mode);
  const proxyProtocol = mode === 'kernel' ? 0 : proxyProtocolOf(labels);
  const proxy = mode === 'proxy' || proxyProtocol !== 0;
  const clientAffinity = labelWord(labels, BalancingLabel.affinity) === 'client-ip';
  if (!proxy && !clientAffinity) return undefined;
  return newBalancing({ proxy, proxyProtocol, clientAffinity });
}

/** True when both sets of labels ask for the same balancing. */
export function isSameBalancing(left: Labels, right: Labels): boolean {
  const one = balancingOf(left);
  const other = balancingOf(right);
  return (
    one?.proxy === other?.proxy &&
    one?.proxyProtocol === other?.proxyProtocol &&
    one?.clientAffinity === other?.clientAffinity
  );
}

function proxyProtocolOf(labels: Labels): number {
  const value = labelWord(labels, BalancingLabel.proxyProtocol);
  if (value === 'v1') return 1;
  return value === 'v2' ? 2 : 0;
}
