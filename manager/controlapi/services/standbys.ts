// Admits a spec that asks for a standby, or that mounts a volume which has one.
import type { ApiRole } from '../../../common/pure/access/api-roles.ts';
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { refused, ShoalError } from '../../../common/pure/errors.ts';
import { ComposeLabel, standbyLabel } from '../../../common/pure/labels/labels.ts';
import { Table } from '../../../proto/gen/objects.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { isVisiblePreview } from '../../stacks/previews/rules/previews.ts';
import { stackOf } from '../../stacks/rules/stack.ts';
import { hasBehaviour } from '../../specs/services/behaviours.ts';
import type { StoreView } from '../../store/view.ts';
import { offerPairs } from '../../standby/placement/pair-offer.ts';
import { whyExcluded } from '../../standby/placement/pair-refusals.ts';
import {
  anchorsOf,
  gapText,
  mainUses,
  reservedBytes,
  sizesIn,
  standbyGaps,
  wantedSizes,
  type Sizes,
} from '../../standby/rules/wanted.ts';
import { volumeRow } from '../../volumes/rules/users.ts';

interface Caller {
  readonly role?: ApiRole | undefined;
  /** Set for a release, whose plan checks the nodes for all its services together. */
  readonly declaresPolicy?: boolean | undefined;
}

/**
 * Returns the warnings. What was wrong before the change does not refuse it.
 * @throws ShoalError `permissionDenied`, `failedPrecondition`
 */
export function admitStandbys(
  view: StoreView,
  spec: ServiceSpec,
  before: ServiceSpec | undefined,
  { role, declaresPolicy }: Caller,
): readonly string[] {
  const own = sizesIn([spec]);
  const hasPair = mainUses(view, spec).some(({ name }) => reservedBytes(view, name) > 0);
  if (spec.oneOff !== undefined || (own.size === 0 && !hasPair)) return [];
  const sizes = newSizes(view, spec);
  const [first] = sizes.keys();
  if (first !== undefined && role !== undefined && role !== 'admin')
    throw new ShoalError(
      'permissionDenied',
      `the label ${standbyLabel} of volume ${first} reserves disk space, which needs the admin role: have an admin deploy this size once`,
    );
  if (first !== undefined && isPreview(view, stackOf(spec)))
    throw refused(`volume ${first} cannot get a standby: a preview reserves no disk space`);
  const known = before === undefined ? [] : obstaclesOf(view, before);
  const obstacle = obstaclesOf(view, spec).find((one) => !known.includes(one));
  if (obstacle !== undefined) throw refused(obstacle);
  if (first === undefined || declaresPolicy !== undefined) return [];
  return announce(view, spec, own);
}

/** The sizes in a spec that exceed what is reserved or asked for already. */
export function newSizes(view: StoreView, spec: ServiceSpec): Sizes {
  const isNew = ([name, bytes]: readonly [string, number]): boolean =>
    bytes > reservedBytes(view, name) && bytes > (wantedSizes(view).get(name) ?? 0);
  return new Map([...sizesIn([spec])].filter(isNew));
}

export function isPreview(view: StoreView, name: string): boolean {
  const stack = view.row(Table.stacks, name);
  return stack !== undefined && isVisiblePreview(view, stack) && stack.releases.history.length > 0;
}

/** What would keep a service from failing over. */
function obstaclesOf(view: StoreView, spec: ServiceSpec): readonly string[] {
  const own = sizesIn([spec]);
  const found = standbyGaps(view, spec, own).map(gapText);
  const names = anchorsOf(view, mainUses(view, spec));
  const paired = names.find((name) => reservedBytes(view, name) > 0);
  const start = `service ${spec.name} could not fail over, because`;
  if ((paired !== undefined || own.size > 0) && hasBehaviour(spec, ComposeLabel.sticky))
    found.push(
      `${start} the host's network, a device or the label ${ComposeLabel.sticky} keeps it on its node: set that label to false if it also works on another`,
    );
  if (paired === undefined) return found;
  const { nodeId, standby } = volumeRow(view, paired)?.home ?? {};
  const able = view
    .nodes()
    .filter(
      ({ id, status }) =>
        id === nodeId || id === standby?.nodeId || status.description?.standby?.error === '',
    );
  const allowed = able.filter((node) => whyExcluded([spec], node) === undefined);
  if (allowed.length < Math.min(2, able.length))
    found.push(
      `${start} its constraints leave volume ${paired} fewer than two nodes with DRBD: allow a second node, or first run "shoal volume standby rm ${paired}"`,
    );
  return found;
}

/** @throws ShoalError `failedPrecondition` unless two nodes fit */
function announce(view: StoreView, spec: ServiceSpec, sizes: Sizes): readonly string[] {
  const names = [...new Set([...sizes.keys(), ...anchorsOf(view, mainUses(view, spec))])];
  const offer = offerPairs(view, { names, sizes, specs: [spec] });
  if (typeof offer === 'string') throw refused(offer);
  return [...offer.added].map(([name, bytes]) => {
    const hasData = volumeRow(view, name)?.home.established === true;
    const stop = hasData
      ? `; its services on ${nodeName(offer.home)} stop for the last pass of the copy`
      : '';
    return `volume ${name} gets a standby of ${humanBytes(bytes)}, which protects it once "shoal volume ls" shows in-sync${stop}`;
  });
}
