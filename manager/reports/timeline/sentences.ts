// The sentence for each reason that concerns neither a service's spec, nor its update, nor its tasks.
import {
  readReason,
  type FormOf,
  type Reading,
} from '../../../common/pure/cluster/reason-formats.ts';
import { tryParseJson } from '../../../common/pure/text/json.ts';
import { listed } from '../../../common/pure/text/phrases.ts';
import { describeVolume } from '../../volumes/rules/policy.ts';
import { codedSentences, leftOut, type Sentence } from './codes.ts';
import type { History } from './history.ts';
import { splitVolumeDetail } from './reasons.ts';
import type { TimelineRecord } from './records.ts';

/**
 * Sentences by the action of a reason. `{detail}` is the reason's detail, and `{volume}` and `{where}` are its two parts in
 * `data on n1`. A table's name, such as `{nodes}`, stands for the first row that the record has of that table.
 * The action is stored and gives the entry its code, so it never changes.
 */
const byAction: ReadonlyMap<string, string> = new Map(
  Object.entries({
    'cluster founded': 'the cluster was created',
    'cluster update': 'the settings of the cluster were updated',
    'cluster rename': 'the cluster was named {detail}',
    'cluster restored from a backup': 'the cluster was restored from a backup',
    'cluster recovered from a lost quorum': 'the cluster was recovered from a lost quorum',
    'cluster time set': "the cluster's time was set by the clocks of its nodes",
    'root rotation completed': "the rotation of the cluster's root CA completed",
    'route settings update': 'the settings of HTTP routes were updated',

    'encryption on': 'encryption of all traffic between nodes was requested',
    'encryption off': 'clear traffic between nodes was requested',
    'encryption step': 'the nodes began {detail}',
    'encryption switch failed': 'the switch of encryption went back: {detail}',
    'traffic encrypted': 'every node confirmed that its traffic is encrypted',
    'traffic in clear': 'the nodes confirmed that their traffic is in clear',

    'address add': 'the floating address {detail} was added',
    'address remove': 'the floating address {detail} was removed',

    'risk accept': 'the risk {detail} was accepted',
    'risk unaccept': 'the risk {detail} is no longer accepted',

    'node joined': 'node {nodes} joined the cluster',
    'join given up': 'node {nodes} is being demoted, because it never completed its join',
    'failed join removed': 'node {nodes} was removed, because it never completed its join',
    'node promoted': 'node {nodes} became a manager',
    'node demoted': 'node {nodes} became a worker',
    'node has another address': 'node {nodes} changed its address',
    'node has another machine': 'node {nodes} now runs on another machine',
    'node cloned': 'a second machine, at {detail}, has the identity of node {nodes}',
    'node keep': 'machine {detail} was chosen for node {nodes}',
    'node remove': 'node {nodes} was removed',
    'manager comes back without its log': 'manager {nodes} rejoined without its Raft log',

    'network create': 'network {networks} was created',
    'network remove': 'network {networks} was removed',
    'network cannot be allocated': 'network {networks} could not get a subnet',
    'network attach': 'a container on {actor} joined an overlay network',
    'network detach': 'a container on {actor} left an overlay network',
    'secret create': 'secret {secrets} was created',
    'secret remove': 'secret {secrets} was removed',
    'config create': 'config {configs} was created',
    'config remove': 'config {configs} was removed',

    'service remove': 'service {services} was removed',
    'service cannot be allocated': 'service {services} could not get its ports or addresses',
    'no suitable node': 'service {services} has tasks that fit on no node',
    'a move waits': 'service {services} waits for the move of its volume',
    'automatic rebalance': 'an automatic rebalance of service {services} started',
    'autoscaling is off': 'service {services} is no longer autoscaled',
    'autoscaling is no longer limited by its maximum':
      'service {services} no longer needs more than its maximum of replicas',
    'job run': 'job {services} was started by hand',
    'job stop': 'job {services} was stopped by hand',
    'idle job stop': 'job {services} was asked to stop, but had no active run',
    'cron run replaced': 'job {services} was stopped, because its next run is due',
    'job resumes': 'job {services} resumed its run',
    'job completed': 'job {services} completed',
    'job failed': 'job {services} failed',
    'cron run': 'job {services} started on schedule',
    'cron run skipped': 'job {services} skipped a run because {detail}',

    'image pinned': 'the cluster pinned service {detail}',
    'image copy lost': 'a node lost its copy of image {pushedImages}',
    'DNS provider set': 'the DNS provider for {detail} was stored',
    'DNS provider removed': 'the DNS provider for {detail} was removed',
    'certificate ordered': 'a certificate for {detail} was ordered',
    'ACME challenge published': 'the ACME challenge for {detail} was published',
    'certificate issued': 'a certificate for {detail} was issued',
    'certificate failed': 'the order of a certificate for {detail} failed',
    'certificate removed': 'the unused certificate for {detail} was removed',

    'volume created': '{volume} was created {where}',
    'standby behind': 'the standby of {volume} {where} is behind, so the home writes alone',
    'standby in sync': 'the standby of {volume} {where} is in sync',
    'standby promoted': 'the standby of {volume} {where} took over from its lost home',
    'standby took over': 'the standby of {volume} {where} swapped roles with its home',
    'standby connects': 'the standby of {volume} {where} is connecting to its home',
    'standby lost its home': 'the standby of {volume} {where} lost contact with its home',
    'standby replaced': '{volume} gets a new standby {where}',
    'standby moves': '{volume} gets a new standby on the destination of its move',
    'standby swap': 'the home of {volume} is handing over to the standby',
    'standby swap ended': 'the home of {volume} keeps its role',
    'standby copy found': 'a copy of {volume} was found on a node that has joined again',
    'standby lacks an image': 'the standby of {volume} lacks an image of its services',
    'standby has its images': 'the standby of {volume} has the images of its services',
    'standby comparison started': 'the two copies of {volume} are being compared',
    'standby verified': 'the two copies of {volume} are equal',
    'standby differs': 'the two copies of {volume} differ, so the standby is kept as it is',
    'standby settled': 'the home of {volume} has the copy that counts',
    'volume machine': 'the machine that has {volume} {where} was recorded',
    'volume has data': '{volume} has data {where}',
    'volume has no data': '{volume} was emptied {where}',
    'volume data vanished': 'the data of {volume} vanished {where}',
    'volume data is back': 'the data of {volume} is back {where}',
    'volume adopt': '{volume} was adopted {where}',
    'volume adopted': '{volume} was adopted {where}',
    'volume recover': '{volume} was recovered {where}',
    'volume failed over':
      '{volume} starts from the shipped files {where}, because its unchanged copy is on a node that is down',
    'volume found': 'a newer copy of {volume} was found {where}',
    'volume is gone, so the next task starts empty':
      '{volume} is gone {where}, so the next task starts empty',
    'volume was never created, so the next task may use another node':
      '{volume} was never created {where}, so the next task may use another node',
    'host path placed': 'the home of {volume} was placed {where}',
    'shared volumes placed': 'the home of the shared {volume} was placed {where}',
    'volume remove': '{volume} was removed',
    'volume copy remove': 'the copy of {volume} {where} was removed',
    'volume prune': 'the unused data of {volume} {where} was removed',
    'volume move': 'a move of {volume} {where} was requested',
    'volume move started': 'a move of {volume} {where} started',
    'volume move done': 'the move of {volume} completed',
    'volume move failed': 'the move of {volume} failed',
    'volume move cancelled': 'the move of {volume} was cancelled',
    'standby add': '{volume} is getting a standby {where}',
    'standby grow': '{volume} and its standby are growing',
    'standby remove': 'the standby of {volume} is being removed',
    'standby override': 'an admin chose the copy of {volume} {where}, and gave up the other',
    'volume converted': 'the data of {volume} now has a standby',
    'volume copies back': 'the data of {volume} is being copied into a plain volume',
    'volume copied back': 'the plain copy of {volume} is complete',
    'volume left its pair': '{volume} is a plain volume again',
    'volume converted back': 'the standby of {volume} was removed',
    'volume conversion waits': 'the removal of the standby of {volume} waits for the home',
    'volume conversion undone': 'the unfinished conversion of {volume} was undone',
    'volume conversion in doubt': 'the new copies of {volume} are in use already, and are kept',
    'volume pair remove': 'both copies of {volume} are being removed',
    'volume cannot move': '{volume} cannot move {where}',
    'volume stays': 'the move of {volume} is no longer needed, so the data stays {where}',
    'volume waits': 'an operation on volume {detail}',
    'volume goes on': 'the operation on {volume} no longer waits',
    'volume backup cancelled': 'the backup of {volume} was cancelled',
    'tasks stop for volume': 'the tasks that use {volume} are being stopped',
    'volume import': 'an import into {volume} {where} was uploaded',
    'volume import done': 'the import into {volume} completed',
    'volume import failed': 'the import into {volume} failed',
    'volume restore': 'a restore of {volume} {where} was requested',
    'volume restore done': 'the restore of {volume} completed',
    'volume restore cancelled': 'the restore of {volume} was cancelled',
    'volume restore failed': 'the restore of {volume} failed',
    'volume repository set': 'the repository for backups was set',
    'volume backup': 'a backup of {volume} started',
    'volume backup done': 'the tasks that use {volume} may run again after its backup',
    'volume backup failed': 'the tasks that use {volume} may run again after its failed backup',
    'backup requested': 'a backup of {volume} was requested',
    'backup stored': 'a backup of {volume} was stored',
    'backup check failed': 'the backups of {volume} could not be checked',
    'backup failed': 'a backup of {volume} failed',
  }),
);

type Template = readonly [sentence: string, code?: string];

/** Sentences for reasons with variable parts, which `{1}` and `{2}` stand for. An empty sentence is left out. */
const byForm: Readonly<Record<FormOf<'change'>, Template>> = {
  sameNodeStatus: [''],
  nodeStatus: ['node {nodes} is {1}', 'node-status'],
  nodeUpdate: ['node {nodes} was updated: {1}', 'node-update'],
  nodeSaved: ['node {nodes} was updated', 'node-update'],
  sameLabels: [''],
  secretUpdate: ['secret {secrets} was updated: {1}', 'secret-update'],
  configUpdate: ['config {configs} was updated: {1}', 'config-update'],
  // Entries that earlier releases have stored do not say whether the labels changed.
  secretSaved: ['secret {secrets} was saved again', 'secret-update'],
  configSaved: ['config {configs} was saved again', 'config-update'],
  sameRelease: [
    'release {1} of stack {2} started{3} with every service unchanged',
    'release-start',
  ],
  releaseStart: ['release {1} of stack {2} started{3} for {4}', 'release-start'],
  releaseProgress: ['release {1} of stack {2}{3}', 'release-progress'],
  stackRemove: ['stack {1} was removed', 'stack-remove'],
  previewExpire: ['preview {1} expired, and its removal began', 'preview-expire'],
  previewRemove: ['stack {1} was removed, and these volumes were kept: {2}', 'stack-remove'],
  previewImage: ['the versions of image {2} that were pushed for {1} were removed', 'image-remove'],
  previewRenew: ['a deploy without changes postponed the expiry of preview {1}', 'preview-renew'],
  previewKeep: ['stack {1} is no longer a preview', 'preview-keep'],
  stackRequestExpired: [
    'an unfinished request to change stack {1} expired',
    'stack-request-expired',
  ],
  maintenanceOn: ['the maintenance of stack {1} was turned on', 'maintenance-on'],
  maintenanceOff: ['the maintenance of stack {1} was turned off', 'maintenance-off'],
  stackCommand: ['stack {1} got the command "{2}"', 'stack-command'],
  stackOrigin: ['stack {1} recorded the git repository of its project', 'stack-origin'],
  stackPaths: ['stack {1} changed how it mounts paths of its project', 'stack-paths'],
  autoscalingStart: [
    'autoscaling of service {services} started with a count of {1}',
    'autoscaling-start',
  ],
  sleep: ['service {services} went to sleep {2}', 'autoscaling-sleep'],
  wake: ['service {services} was woken {1}', 'autoscaling-wake'],
  scaleToOne: ['service {services} was scaled from {1} to 1 replica: {2}', 'autoscaling-scale'],
  scale: ['service {services} was scaled from {1} to {2} replicas: {3}', 'autoscaling-scale'],
  atMaximum: [
    'service {services} needs more replicas than its maximum of {1}: {2}',
    'autoscaling-at-maximum',
  ],
  level: ['the cluster was upgraded to level {1}', 'cluster-level'],
  tokenCreate: ['token {1} was created with the role {2}', 'token-create'],
  tokenRemove: ['token {1} was removed', 'token-remove'],
  registryLogin: ['the login for registry {1} was stored', 'registry-login'],
  registryLogout: ['the login for registry {1} was removed', 'registry-logout'],
  variablesChange: ['stored variables of {1} were changed: {2}', 'variables-change'],
  notifierTest: [''],
  notifierSent: [''],
  notifierSkip: [''],
  notifier: ['notifier {1} {2}', 'notifier'],
  sameImage: [''],
  imagePush: ['image {1} was pushed', 'image-push'],
  imageRemove: ['image {1} was removed', 'image-remove'],
  seedEnd: [''],
  seed: ['the initial files of volume {1} were uploaded', 'volume-seed'],
  acmeAccount: ["the key of the cluster's ACME account was created", 'acme-account-create'],
  internalCa: ['the internal CA for HTTP routes was created', 'internal-ca-create'],
};

/** Sentences for the texts of `accessReason`. A request is recorded before its outcome is known. */
const byAccess: Readonly<Record<FormOf<'request'>, Template>> = {
  exec: ['asked to run {2} in task {1}'],
  copyTo: ['asked to copy files to {2} in task {1}'],
  copyFrom: ['asked to copy {2} from task {1}'],
  forward: ['opened a port forward to {2} of task {1}'],
  closeTerminal: ['closed a terminal in task {1}'],
  kill: ['asked to send {2} to task {1}'],
};

/** The sentence of a record that `codedReason` wrote with its fields; undefined for any other record. */
export function codedSentence({ action, detail }: TimelineRecord): Sentence<string> | undefined {
  const code = action.replaceAll(' ', '-');
  const template = (codedSentences as Record<string, string>)[code];
  if (typeof template !== 'string') return undefined;
  const fields = tryParseJson(detail) as Record<string, string | number> | undefined;
  return fields && { code, text: fill(template, (name) => String(fields[name] ?? '(unknown)')) };
}

/** The sentence of a record, also for a reason that this release does not know. It is empty if the record is left out. */
export function sentenceOf(history: History, record: TimelineRecord): Sentence<string> {
  const { line, action, detail, rows } = record;
  const reading = byAction.has(action) ? undefined : readReason('change', line.reason);
  // These requests are recorded even if they have had no effect.
  if (rows.length === 0 && (action === 'rebalance' || reading?.form === 'seed')) return leftOut;
  const { names, where } = splitVolumeDetail(detail);
  const valueOf = (key: string): string => {
    if (key === 'detail') return detail;
    if (key === 'where') return where;
    if (key === 'volume') return volumesText(names);
    if (key === 'actor') return history.nameOf('nodes', line.actor.replace(/^node:/, ''));
    const row = rows.find(({ table }) => table === key);
    return row === undefined ? '(unknown)' : history.nameOf(key, row.id);
  };
  const known = byAction.get(action);
  if (known !== undefined) return { code: codeOf(action), text: fill(known, valueOf) };
  return (
    sentenceFor(byForm, reading, valueOf) ?? {
      code: 'other',
      text: unknownSentence(history, record),
    }
  );
}

/** The codes of `codedSentence` and `sentenceOf`, each with one of its sentences. */
export function sentenceCodes(): ReadonlyMap<string, string> {
  return new Map([
    ...Object.entries<string>(codedSentences),
    ...[...byAction].map(([action, text]) => [codeOf(action), text] as const),
    ...Object.values(byForm)
      .toReversed()
      .flatMap(([text, code]) => (code ? [[code, text] as const] : [])),
  ]);
}

function codeOf(action: string): string {
  return action.replace(/,.*/, '').toLowerCase().replaceAll(' ', '-');
}

/** The sentence for an access to a task, such as an exec. */
export function accessSentence(actor: string, text: string): string {
  const predicate =
    sentenceFor(byAccess, readReason('request', text), String)?.text ?? `accessed a task: ${text}`;
  return `${actor.replace(':', ' ')} ${predicate}`;
}

function sentenceFor<Form extends string>(
  templates: Readonly<Record<Form, Template>>,
  reading: Reading<Form> | undefined,
  valueOf: (key: string) => string,
): Sentence<string> | undefined {
  if (reading === undefined) return undefined;
  const [template, code = 'other'] = templates[reading.form];
  const text = fill(template, (key) =>
    /^\d$/.test(key) ? (reading.parts[Number(key) - 1] ?? '') : valueOf(key),
  );
  return { code, text };
}

/** Replaces the placeholders in one pass, so braces in a user's text stay text. */
function fill(template: string, valueOf: (key: string) => string): string {
  return template.replaceAll(/\{(\w+)\}/g, (_, key: string) => valueOf(key));
}

function volumesText(names: string): string {
  if (names === 'the cluster') return names;
  return names.includes(', ') ? `volumes ${listed(names.split(', '))}` : describeVolume(names);
}

function unknownSentence(history: History, { line: { reason }, rows }: TimelineRecord): string {
  const row = rows.find(({ table }) =>
    /^(?:service|node|network|secret|config|volume|stack)s$/.test(table),
  );
  const verb = { create: 'created', delete: 'removed' }[row?.verb ?? ''] ?? 'changed';
  const clause =
    row === undefined
      ? 'the cluster recorded an event'
      : `${row.table.slice(0, -1)} ${history.nameOf(row.table, row.id)} was ${verb}`;
  return reason === '' ? clause : `${clause}: ${reason}`;
}
