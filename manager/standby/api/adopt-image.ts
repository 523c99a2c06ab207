// `shoal volume adopt` for data that a node keeps in the image of a former pair.
import type { RequestContext } from '../../../common/ports/api-call.ts';
import { lossOps } from '../../volumes/rules/losses.ts';
import { refused } from '../../../common/pure/errors.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import {
  newVolume,
  newVolumeStandby,
  StandbyPhase,
  Table,
  type KeptCopy,
  type VolumeHome,
  type VolumeStandby,
} from '../../../proto/gen/objects.ts';
import type { HomeChange } from '../../../proto/http/volumes.ts';
import type { VolumeRequest } from '../../../proto/ports/volume-api.ts';
import { refuserOf } from '../../operations/ruling.ts';
import { submitChange } from '../../proposer/submit.ts';
import { reasonWith } from '../../reports/timeline/reasons.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { clusterNowMs } from '../../store/cluster-time.ts';
import { isReporting } from '../../store/node-status.ts';
import { createOp } from '../../store/ops.ts';
import type { NodeRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { pickStandby } from '../placement/standby-node.ts';
import { beginSeries } from '../../backups/rules/backups.ts';
import { plainHome, putHome, readVolume } from '../../volumes/rules/changes.ts';
import { copyOn } from '../../volumes/rules/copies.ts';
import { rowAt } from '../rules/begin.ts';
import { refuseIfPairSurvives } from '../rules/lost.ts';
import { allGivenUp } from '../rules/stray.ts';
import { volumeRow } from '../../volumes/rules/users.ts';
import { findNode } from '../../controlapi/nodes/node.ts';
import { checkToken, checkUnchanged } from '../../volumes/api/checks.ts';
import { volumeViews } from '../../volumes/api/volume-views.ts';
import type { ControlParts } from '../../controlapi/control-parts.ts';

/** The node's diverged images of the volume. A pair would take the place of a plain copy, so a node with one has none. */
export function adoptableImages(view: StoreView, name: string, node: NodeRow): readonly KeptCopy[] {
  if (copyOn(node, name)?.empty === false) return [];
  const stale = volumeRow(view, name)?.home.staleCopyIds ?? [];
  const kept = node.status.description?.standby?.kept ?? [];
  return kept.filter((one) => one.name === name && one.isImage && !stale.includes(one.copyId));
}

/** Makes the node's image the home's copy of a pair again. */
export async function adoptImage(
  parts: ControlParts,
  context: RequestContext,
  request: VolumeRequest,
): Promise<Omit<HomeChange, 'Tied'>> {
  const { view } = parts.proposer;
  const { name } = request;
  const nowMs = clusterNowMs(view, parts.wallMs());
  const { nodeId: NodeID, nodeName: Node, standby } = pairedHome(view, request, nowMs);
  const [volume] = volumeViews(view, new Map(), [name], true);
  if (volume === undefined) throw refused(`node ${Node} has no copy of volume ${name}`);
  const survey = { volume, row: volumeRow(view, name), answers: new Map() };
  const Token = checkToken(request, volume, volume.Copies);
  if (!request.dryRun)
    await submitChange(parts, context, (now) => {
      checkUnchanged(now, survey);
      const home = pairedHome(now, request, nowMs);
      const series = beginSeries(now, name, nowMs);
      const value = newVolume({ id: name, home });
      return {
        reason: reasonWith('volume adopt', `${name} on ${Node}`),
        reads: [...readVolume(now, name), ...series.reads],
        claims: [],
        ops: [
          survey.row ? putHome(name, home) : createOp({ kind: 'volume', value }),
          ...series.ops,
          ...(survey.row ? lossOps(now, { name, source: `its copy on ${Node}` }, nowMs) : []),
        ],
        result: undefined,
        needsFreshView: true,
      };
    });
  const Standby = { NodeID: standby.nodeId, Node: standby.nodeName, HasCopy: standby.isDoubted };
  return { Volume: volume, Token, NodeID, Node, Standby };
}

function pairedHome(
  view: StoreView,
  { name, node: ref }: VolumeRequest,
  nowMs: number,
): VolumeHome & { readonly standby: VolumeStandby } {
  const node = findNode(view, ref);
  const row = volumeRow(view, name);
  const [image, second] = adoptableImages(view, name, node);
  // A doubted pair may be older than the image.
  if (row?.home.standby?.isDoubted !== true) refuseIfPairSurvives(view, row);
  if (image === undefined || !isReporting(node))
    throw refused(`node ${nodeName(node)} or its copy of volume ${name} is not available`);
  // Unlike a plain copy, an image cancels no operation. It gives up the home's data, so it counts as a deletion.
  if (refuserOf(view, 'delete', [name]))
    throw refused(`volume ${name} is busy: see "shoal volume inspect ${shellQuote(name)}"`);
  if (second !== undefined) refuseImage(image, `the node also has ${second.path}`);
  const { pairId, minor, port, sizeBytes, copyId: homeCopyId } = image;
  const rival = view
    .rows(Table.volumes)
    .find(({ id, home }) => id !== name && home.standby?.minor === minor);
  if (rival !== undefined) refuseImage(image, `volume ${rival.id} now has its DRBD device`);
  const standby = newVolumeStandby({
    pairId,
    minor,
    port,
    sizeBytes,
    homeCopyId,
    phase: StandbyPhase.standbyActive,
    epoch: (row?.home.standby?.epoch ?? 0) + 1,
    sinceMs: nowMs,
    ...otherSide(view, node, image, nowMs),
  });
  const paired = [homeCopyId, standby.standbyCopyId];
  const givenUpCopyIds = allGivenUp(view, name).filter((id) => !paired.includes(id));
  return { ...plainHome(view, name, node, nowMs), established: true, givenUpCopyIds, standby };
}

/** The pair's other image may be the newer one, so the nodes compare the two. Without it, the standby starts empty. */
function otherSide(
  view: StoreView,
  home: NodeRow,
  image: KeptCopy,
  nowMs: number,
): Partial<VolumeStandby> {
  const { name, pairId } = image;
  const twins = view
    .nodes()
    .filter(({ id }) => id !== home.id)
    .flatMap((node) => adoptableImages(view, name, node).map((copy) => ({ node, copy })))
    .filter(({ copy }) => copy.pairId === pairId);
  const twin = twins.length === 1 ? twins[0] : undefined;
  const hasData = (node: NodeRow): string | undefined =>
    copyOn(node, name)?.empty === false ? 'it has other data of the volume' : undefined;
  const node =
    twin?.node ?? pickStandby(view, [rowAt(view, name, home)], [image.sizeBytes], hasData);
  if (typeof node === 'string') refuseImage(image, `it needs a standby, and ${node}`);
  const place = { nodeId: node.id, nodeName: nodeName(node) };
  if (twin === undefined)
    return { ...place, standbyCopyId: `${nowMs.toString(36)}${image.minor}b`, isForced: true };
  const sizeBytes = Math.max(image.sizeBytes, twin.copy.sizeBytes);
  return { ...place, standbyCopyId: twin.copy.copyId, sizeBytes, isDoubted: true };
}

function refuseImage({ name, path }: KeptCopy, why: string): never {
  throw refused(
    `cannot adopt the image ${path} (${why}): mount a copy of it with "mount -o loop", and load its directory _data with "shoal volume import --overwrite ${shellQuote(name)} PATH"`,
  );
}
