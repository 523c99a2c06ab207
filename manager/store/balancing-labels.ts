import { newBalancing, type Balancing } from '../../proto/gen/dispatcher.ts';

type Labels = ReadonlyMap<string, string>;

const modeLabel = 'shoal.lb.mode';
const proxyProtocolLabel = 'shoal.lb.proxy-protocol';
const affinityLabel = 'shoal.lb.affinity';

const allowedValues: ReadonlyMap<string, readonly string[]> = new Map([
  [modeLabel, ['kernel', 'proxy']],
  [proxyProtocolLabel, ['v1', 'v2']],
  [affinityLabel, ['client-ip', 'none']],
]);

/**
 * Reads a service's `shoal.lb.*` labels. Returns undefined when they ask for nothing but the defaults.
 *
 * An older release stored these labels unchecked, so a bad value counts as absent, and `mode=kernel` overrules `proxy-protocol`.
 */
export function balancingOf(labels: Labels): Balancing | undefined {
  const mode = valueOf(labels, modeLabel);
  const proxyProtocol = mode === 'kernel' ? 0 : proxyProtocolOf(labels);
  const proxy = mode === 'proxy' || proxyProtocol !== 0;
  const clientAffinity = valueOf(labels, affinityLabel) === 'client-ip';
  if (!proxy && !clientAffinity) return undefined;
  return newBalancing({ proxy, proxyProtocol, clientAffinity });
}

/** True when both sets of labels ask for the same balancing. */
export function isSameBalancing(left: Labels, right: Labels): boolean {
  const [one, other] = [balancingOf(left), balancingOf(right)];
  return (
    one?.proxy === other?.proxy &&
    one?.proxyProtocol === other?.proxyProtocol &&
    one?.clientAffinity === other?.clientAffinity
  );
}

/**
 * Validates the `shoal.lb.*` labels and returns an error message, or undefined.
 *
 * @param stored the service's current labels. Unchanged labels pass, so that a service with a bad
 *   label can still be updated.
 */
export function balancingProblem(labels: Labels, stored: Labels): string | undefined {
  const isChanged = (name: string): boolean => labels.get(name) !== stored.get(name);
  for (const [name, value] of labels) {
    const allowed = allowedValues.get(name);
    if (allowed === undefined || !isChanged(name)) continue;
    if (!allowed.includes(valueOf(labels, name)))
      return `invalid value ${JSON.stringify(value)} for label ${name}: must be ${allowed.join(' or ')}`;
  }
  const isConflict = valueOf(labels, modeLabel) === 'kernel' && proxyProtocolOf(labels) !== 0;
  if (isConflict && (isChanged(modeLabel) || isChanged(proxyProtocolLabel)))
    return `label ${proxyProtocolLabel} cannot be used with ${modeLabel}=kernel: only the proxy sends the header`;
  return undefined;
}

function proxyProtocolOf(labels: Labels): number {
  const value = valueOf(labels, proxyProtocolLabel);
  if (value === 'v1') return 1;
  return value === 'v2' ? 2 : 0;
}

/** A label file may leave spaces or a carriage return around a value. */
function valueOf(labels: Labels, name: string): string {
  return labels.get(name)?.trim().toLowerCase() ?? '';
}
