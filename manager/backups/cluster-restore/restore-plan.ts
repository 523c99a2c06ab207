// What `shoal restore --from` shows before it changes anything.
import { humanBytes } from '../../../common/pure/text/byte-size.ts';
import { counted, listed } from '../../../common/pure/text/phrases.ts';
import { formatRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import { belongsToSystem } from '../../../common/pure/volumes/system-paths.ts';
import { showsHost } from '../../../common/pure/volumes/volume-options.ts';
import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { BackupSnapshot } from '../../../proto/gen/backups.ts';
import { Table } from '../../../proto/gen/objects.ts';
import { MountType, NodeRole, type Mount } from '../../../proto/gen/specs.ts';
import type { ClusterRestorePlan, RestorePart } from '../../../proto/http/cluster-restore.ts';
import { refuseOriginalAddress } from '../../ca/join-address.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import { shownLocation } from '../repository/repository-spec.ts';
import { backupMethod, isExtraDump } from '../rules/backup-method.ts';
import { seriesOf } from '../../store/tables/volumes.ts';
import { dumpLoaderOf } from '../rules/dumps.ts';
import { isBound } from '../../volumes/rules/mounts.ts';
import { cleanPath, describeVolume, homedPaths, isHostPath } from '../../volumes/rules/policy.ts';
import { unkeptPathsOf } from '../../volumes/rules/slots.ts';
import { isRestorable, restoreGap } from '../rules/unrestored.ts';
import { servicesWithMounts, slotUsesOf, volumeRow } from '../../volumes/rules/users.ts';
import { describeContent } from '../cluster/rules/contents.ts';
import { activeRelease, releaseTitle } from '../../stacks/rules/stack.ts';
import { whyNotRehearsed } from '../../specs/services/rehearsal-mounts.ts';
import type { NodeRow, ServiceRow } from '../../store/rows.ts';
import type { StoreView } from '../../store/view.ts';
import { shrinkWarning, snapshotText } from '../volumes/shrunk-snapshot.ts';
import { nodeAddresses, rehearsalWarnings } from './rehearsal.ts';
import type { Survey, SurveyedVolume } from './survey.ts';
import { migrationsAfter } from '../../stacks/data/rules/missed-jobs.ts';
import { copyNamesOf } from '../rules/node-copies.ts';
import { volumeOfCopy } from '../../../common/pure/volumes/copy-names.ts';
import { abandonedText } from '../rules/abandoned-log.ts';
import { restoredText } from '../rules/log-reports.ts';

/** A backup of a lower level, which 0.3.0 made, has no file trees. */
const treeBackupsLevel = 4;

/** The request, and what the restoring node has found out. */
export interface RestoreSetting {
  readonly location: string;
  readonly nodes: number;
  readonly rehearse: boolean;
  /** In a rehearsal, the addresses that this node would advertise. */
  readonly addresses: readonly string[];
  /** The old managers at whose address a manager of this cluster still responds. */
  readonly answering: readonly NodeRow[];
  /** The room for volumes on this node, and the volumes that have data on it. */
  readonly freeBytes: number;
  readonly localVolumes: readonly string[];
  /** The sizes of snapshots without their holes, by volume. They are measured only if the disk seems too small. */
  readonly measuredBytes?: ReadonlyMap<string, number>;
}

/** @throws ShoalError `invalidArgument` if a rehearsal would take an address of the original */
export function describeRestore(survey: Survey, setting: RestoreSetting): ClusterRestorePlan {
  const { view } = survey.state.store;
  if (setting.rehearse) refuseOriginalAddress(nodeAddresses(view), setting.addresses);
  return {
    Location: shownLocation(setting.location),
    Snapshot: survey.snapshot.id,
    Parts: partsOfPlan(survey),
    Missing: [
      ...survey.volumes.flatMap((volume) => missingVolume(survey, volume)),
      ...survey.copies.map(missingCopy),
      ...missingContents(survey),
      ...view.services().flatMap((service) => unnamedData(view, service)),
      ...servicesWithMounts(view).flatMap((service) => dataWithoutHome(view, service)),
      ...(setting.rehearse ? view.services() : []).flatMap(
        ({ current }) => whyNotRehearsed(current.spec) ?? [],
      ),
    ],
    Warnings: [
      ...stateWarnings(survey),
      ...survey.volumes.flatMap((volume) => volumeWarnings(view, volume, setting)),
      ...survey.volumes.flatMap((volume) => standbyWarning(volume, setting)),
      ...nodeWarnings(view, setting),
      ...(setting.rehearse ? rehearsalWarnings : survivorWarnings(view, setting)),
    ],
    Refusals: refusals(survey, setting),
  };
}

export function managersIn(view: StoreView): readonly NodeRow[] {
  return view.nodes().filter(({ lifecycle }) => lifecycle.role === NodeRole.manager);
}

function partOf(
  Kind: RestorePart['Kind'],
  Name: string,
  from: BackupSnapshot | undefined,
): RestorePart {
  return {
    Kind,
    Name,
    Snapshot: from?.id,
    Time: from && formatRfc3339(from.timeMs),
    Size: from?.sizeBytes,
  };
}

function partsOfPlan({ snapshot, state, contents, volumes }: Survey): readonly RestorePart[] {
  const { view } = state.store;
  const count = (
    table: typeof Table.services | typeof Table.nodes | typeof Table.secrets | typeof Table.configs,
    noun: string,
  ): string => counted(view.rows(table).length, noun);
  const hosts = view.rows(Table.certificates).filter(({ id }) => id.startsWith('host/'));
  const inState = (kind: RestorePart['Kind'], name: string): RestorePart => ({
    ...partOf(kind, name, snapshot),
    Size: undefined,
  });
  return [
    partOf('state', `${count(Table.services, 'service')}, ${count(Table.nodes, 'node')}`, snapshot),
    inState('secrets', `${count(Table.secrets, 'secret')}, ${count(Table.configs, 'config')}`),
    inState('certificates', `the root CA, ${counted(hosts.length, 'domain')}`),
    ...contents
      .filter(({ services }) => services.length > 0)
      .map((one) => partOf(one.kind === 'tree' ? 'files' : 'image', one.name, one.snapshot)),
    ...volumes.map(({ row, chosen }) => partOf('volume', row.id, chosen)),
  ];
}

function missingVolume(
  { state }: Survey,
  { entry, error, snapshots }: SurveyedVolume,
): readonly string[] {
  if (entry.wasEmpty)
    return [
      `${describeVolume(entry.name)} has no backup, and had no data of its own when the state was backed up: it starts as a new volume`,
    ];
  if (entry.isDump) {
    const loader = dumpLoaderOf(state.store.view, entry.name);
    const files = snapshots.findLast(({ fileName }) => fileName === '');
    return [
      typeof loader === 'string' && loader,
      backupMethod(state.store.view, entry.name).mode !== 'command' &&
        `the last backup of ${describeVolume(entry.name)} is only a dump, so it starts without the files that the dump does not hold${files ? `; the last snapshot with files is ${snapshotText(files)}` : ''}`,
    ].filter((line) => line !== false);
  }
  if (isRestorable(entry)) return [];
  const { reason, remedy } = restoreGap(entry, { node: 'NODE', error });
  return [`${reason}${error && ` (${error})`}, so its services wait: ${remedy}`];
}

/** Several lost nodes may get the same successor, so a person says where each copy goes. */
function missingCopy({ row, chosen, snapshots, error }: SurveyedVolume): string {
  const what = `${describeVolume(volumeOfCopy(row.id))} of ${row.home.nodeName} starts empty`;
  const id = (chosen ?? snapshots.at(-1))?.id.slice(0, 8);
  if (id === undefined) return `${what}, and has no backup${error && ` (${error})`}`;
  return `${what}: afterwards, run "shoal volume recover ${shellQuote(row.id)} --to NODE --from backup --snapshot ${id}"`;
}

function missingContents({ contents, state }: Survey): readonly string[] {
  const isOld = state.store.view.level < treeBackupsLevel;
  const lacking = contents.filter(({ snapshot }) => snapshot === undefined);
  const needed = lacking.filter(({ services }) => services.length > 0);
  const lines = needed.map((one) => {
    const why =
      one.error || (isOld && one.kind === 'tree' ? 'Shoal 0.3.0 backed up no file trees' : '');
    const orPush = one.kind === 'image' ? ', or "shoal push" and update the service' : '';
    return `${describeContent(one)} is not in the backup${why && ` (${why})`}, so ${listed(one.services)} cannot start: run "shoal deploy" in the project afterwards${orPush}`;
  });
  if (lacking.length > needed.length)
    lines.push(
      'some files or images of earlier releases are not in the backup, so a rollback to those fails',
    );
  return lines;
}

function unnamedData(view: StoreView, service: ServiceRow): readonly string[] {
  const unkept = unkeptPathsOf(view, service);
  if (unkept === undefined) return [];
  return [
    `${service.current.spec.name} starts without its data in ${unkept.paths}, because that anonymous volume has no backup`,
  ];
}

function dataWithoutHome(view: StoreView, service: ServiceRow): readonly string[] {
  const { spec } = service.current;
  const hasCopies = (name: string): boolean => copyNamesOf(view, name).length > 0;
  const volumes = slotUsesOf(view, service)
    .flatMap(({ uses }) => uses)
    .filter((use) => volumeRow(view, use.name) === undefined || !(isBound(use) || use.isReadOnly))
    .filter(({ name }) => !hasCopies(name))
    .map(
      ({ name }) =>
        `${describeVolume(name)} of ${spec.name} is per-node data, which has no backup: it starts empty`,
    );
  const homed = homedPaths(spec);
  const paths = (spec.task?.container?.mounts ?? [])
    .filter(({ source }) => !hasCopies(source))
    .flatMap(hostDataOf)
    .filter((source) => !homed.some((path) => `${source}/`.startsWith(`${path}/`)))
    .map(
      (source) =>
        `host path ${source} of ${spec.name} has no backup: put it on the new nodes first`,
    );
  return [...new Set([...volumes, ...paths])];
}

function hostDataOf({ type, source, volumeDriverOptions }: Mount): readonly string[] {
  if (type === MountType.bind) return belongsToSystem(cleanPath(source)) ? [] : [source];
  const options = Object.fromEntries(volumeDriverOptions);
  return showsHost(options) ? [options['device'] ?? ''] : [];
}

function stateWarnings({ state, otherClusters }: Survey): readonly string[] {
  const releases = state.store.view.rows(Table.stacks).flatMap((stack) => {
    const release = activeRelease(stack);
    return release
      ? `${releaseTitle(stack.id, release)} was in progress, and continues after the restore`
      : [];
  });
  const autolock =
    'autolock is on: the restore prints the key that a manager needs after a restart';
  return [
    ...otherClusters.map(
      (one) =>
        `the location also has the state of another cluster, in snapshot ${snapshotText(one)}`,
    ),
    ...releases,
    ...(state.authority.keys.unlockKey === '' ? [] : [autolock]),
  ];
}

function volumeWarnings(
  view: StoreView,
  { row, snapshots, chosen, log }: SurveyedVolume,
  { localVolumes }: RestoreSetting,
): readonly string[] {
  const what = describeVolume(row.id);
  const newest = snapshots.findLast((one) => !isExtraDump(one));
  if (chosen === undefined || newest === undefined) return [];
  const command = `shoal volume restore ${shellQuote(row.id)}`;
  const other = (id: string): string => `run "${command} ${id}" afterwards`;
  const shrunk = shrinkWarning(row.id, snapshots, chosen);
  const extra = backupMethod(view, row.id).hasExtraDump
    ? snapshots.findLast(isExtraDump)
    : undefined;
  const known = row.backups?.success;
  const isLatestGone =
    known !== undefined &&
    chosen.timeMs < known.atMs &&
    !snapshots.some(({ id, formerId }) => [id, formerId].includes(known.snapshot));
  const abandoned =
    log?.replay &&
    abandonedText(view, { name: row.id, command }, { base: chosen, replay: log.replay });
  return [
    log?.replay !== undefined && `${what} comes back from ${restoredText(chosen.id, log.replay)}`,
    abandoned !== undefined && `${abandoned}. This restore brings those writes back`,
    log?.error !== undefined && `the restore of ${what} may fail: ${log.error}`,
    shrunk !== undefined && `${shrunk}; for another one, ${other('SNAPSHOT')}`,
    isLatestGone &&
      `the latest snapshot of ${what}, ${known.snapshot.slice(0, 8)}, is no longer at the location`,
    extra !== undefined &&
      chosen.fileName === '' &&
      `${what} comes back as files, and the dump beside them is not loaded; if its database does not come back, load "shoal volume dump ${shellQuote(row.id)} ${extra.id.slice(0, 8)}" into it`,
    newest !== chosen &&
      newest.series === seriesOf(row) &&
      `${what} gets the files of snapshot ${snapshotText(chosen)}, because its later snapshots hold only the dump of another volume's database`,
    newest.series !== seriesOf(row) &&
      `${what} has a newer snapshot, ${snapshotText(newest)}, from another cluster or from after its data was replaced; to use it, ${other(newest.id.slice(0, 8))}`,
    localVolumes.includes(row.id) &&
      `this machine already has data in ${what}, which the restore does not overwrite; to get the snapshot instead, first run "docker volume rm ${row.id}"`,
    ...migrationsAfter(view, row.id, log?.replay?.untilMs ?? chosen.timeMs)
      .map(({ job }) => job.current.spec.name)
      .map(
        (job) =>
          `the snapshot of ${what} is older than the last run of ${job}; to repeat that run, use "shoal job run ${job}" afterwards`,
      ),
  ].filter((line) => line !== false);
}

function standbyWarning({ row }: SurveyedVolume, { rehearse }: RestoreSetting): readonly string[] {
  const pair = row.home.standby;
  if (pair === undefined) return [];
  if (rehearse) return [`volume ${row.id} has no standby in a rehearsal`];
  return [
    `volume ${row.id} comes back without its standby, unless ${row.home.nodeName} or ${pair.nodeName} has survived; with three managers, its label shoal.standby adds one again, or else "shoal volume standby add ${shellQuote(row.id)} --size ${pair.sizeBytes / 2 ** 20}M"`,
  ];
}

function nodeWarnings(view: StoreView, { nodes }: RestoreSetting): readonly string[] {
  const old = view.nodes();
  const heirs = nodes === 1 ? 'this machine takes' : `${nodes} machines take`;
  const spread =
    nodes === 1 && old.length > 1
      ? `; with --nodes ${old.length}, the restore waits for more machines to join`
      : '';
  const needsWorker = /^node\.role(?:==worker|!=manager)$/i;
  const constraints = view.services().flatMap(({ current: { spec } }) =>
    (spec.task?.placement?.constraints ?? [])
      .map((text) => text.replaceAll(' ', ''))
      .filter((text) => /^engine\..*==/i.test(text) || needsWorker.test(text))
      .map((text) => `${spec.name} starts only once a node meets its constraint ${text}`),
  );
  return [
    `${heirs} over the volumes, labels and constraints of ${namesOf(old)}${spread}`,
    ...constraints,
  ];
}

function survivorWarnings(view: StoreView, { answering }: RestoreSetting): readonly string[] {
  const workers = view.nodes().filter(({ lifecycle }) => lifecycle.role !== NodeRole.manager);
  const managers =
    answering.length === 0
      ? 'no old manager answers; keep the old machines off, or they run their services a second time'
      : `the restore stops the old managers that still answer: ${namesOf(answering)}. They have a newer state, which "shoal init --force-new-cluster" on one of them would keep`;
  if (workers.length === 0) return [managers];
  return [
    managers,
    `a worker that has survived (${namesOf(workers)}) keeps its newer data in use if you count it in --nodes, and restart its daemon with --managers and this node's address`,
  ];
}

function refusals({ state, volumes }: Survey, setting: RestoreSetting): readonly string[] {
  const { answering, freeBytes, localVolumes, measuredBytes, nodes } = setting;
  const bytes = volumes
    .filter(
      ({ entry }) =>
        isRestorable(entry) && !isHostPath(entry.name) && !localVolumes.includes(entry.name),
    )
    .reduce(
      (sum, { row, chosen }) => sum + (measuredBytes?.get(row.id) ?? chosen?.sizeBytes ?? 0),
      0,
    );
  return [
    2 * answering.length > managersIn(state.store.view).length &&
      `the cluster still runs on ${namesOf(answering)}, and a restore would stop it: test the backups with --rehearse, or shut those managers down first`,
    nodes === 1 &&
      bytes > freeBytes &&
      `the volumes need ${humanBytes(bytes)}, and this node has ${humanBytes(freeBytes)} free: make room, or spread them over more machines with --nodes`,
  ].filter((line) => line !== false);
}

function namesOf(nodes: readonly NodeRow[]): string {
  return listed([...new Set(nodes.map(nodeName))].toSorted());
}
