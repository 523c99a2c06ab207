// Generated from proto/objects.proto by `npm run generate`: change that, not this.
import {
  type ApiTokenSpec,
  type AttachmentSpec,
  type ClusterSpec,
  EndpointMode,
  type GenericResource,
  type Maintenance,
  type NetworkSpec,
  NodeRole,
  type NodeSpec,
  type Platform,
  type PortConfig,
  PortProtocol,
  readApiTokenSpec,
  readAttachmentSpec,
  readClusterSpec,
  readGenericResource,
  readMaintenance,
  readNetworkSpec,
  readNodeSpec,
  readPlatform,
  readPortConfig,
  readSecretSpec,
  readServiceSpec,
  type SecretSpec,
  type ServiceSpec,
  writeApiTokenSpec,
  writeAttachmentSpec,
  writeClusterSpec,
  writeGenericResource,
  writeMaintenance,
  writeNetworkSpec,
  writeNodeSpec,
  writePlatform,
  writePortConfig,
  writeSecretSpec,
  writeServiceSpec,
} from './specs.ts';
import { type Draft, noBytes, noEntries, noItems, Reader, Writer } from './wire.ts';

export const Table = {
  tableUnspecified: 0,
  clusters: 1,
  nodes: 2,
  services: 3,
  tasks: 4,
  networks: 5,
  authorities: 6,
  secrets: 7,
  configs: 8,
  attachments: 9,
  apiTokens: 10,
  certificates: 12,
  registryLogins: 16,
  pushedImages: 17,
  volumes: 18,
  backupRepositories: 19,
  stacks: 20,
  releaseParts: 21,
  fileTrees: 22,
  notifiers: 110,
  variableSets: 570,
  slots: 120,
  acceptedRisks: 200,
  imagePins: 900,
  pulledImages: 960,
  keptObjects: 930,
  maintenances: 1120,
  incidents: 1130,
  logPurges: 1140,
  nodeCopies: 931,
} as const;
export type Table = (typeof Table)[keyof typeof Table];

/** Key of `table` in `Table`; the number itself when this version does not know it. */
export function tableName(table: number): string {
  switch (table) {
    case 0:
      return 'tableUnspecified';
    case 1:
      return 'clusters';
    case 2:
      return 'nodes';
    case 3:
      return 'services';
    case 4:
      return 'tasks';
    case 5:
      return 'networks';
    case 6:
      return 'authorities';
    case 7:
      return 'secrets';
    case 8:
      return 'configs';
    case 9:
      return 'attachments';
    case 10:
      return 'apiTokens';
    case 12:
      return 'certificates';
    case 16:
      return 'registryLogins';
    case 17:
      return 'pushedImages';
    case 18:
      return 'volumes';
    case 19:
      return 'backupRepositories';
    case 20:
      return 'stacks';
    case 21:
      return 'releaseParts';
    case 22:
      return 'fileTrees';
    case 110:
      return 'notifiers';
    case 570:
      return 'variableSets';
    case 120:
      return 'slots';
    case 200:
      return 'acceptedRisks';
    case 900:
      return 'imagePins';
    case 960:
      return 'pulledImages';
    case 930:
      return 'keptObjects';
    case 1120:
      return 'maintenances';
    case 1130:
      return 'incidents';
    case 1140:
      return 'logPurges';
    case 931:
      return 'nodeCopies';
    default:
      return String(table);
  }
}

/** A part of a row that has a single writer and its own version. */
export const Facet = {
  facetUnspecified: 0,
  /** Written by the API. */
  spec: 1,
  /** Written by the orchestrator. */
  desired: 2,
  /** Written by the scheduler. */
  placement: 3,
  /** Written by the allocator. */
  network: 4,
  /** Written by the dispatcher, from the node's reports. */
  status: 5,
  /** Written by the updater, the role manager, the CA. */
  lifecycle: 6,
  /** The row itself: its creation and deletion. */
  row: 7,
  /** Written by the autoscaler. */
  scale: 8,
} as const;
export type Facet = (typeof Facet)[keyof typeof Facet];

/** Key of `facet` in `Facet`; the number itself when this version does not know it. */
export function facetName(facet: number): string {
  switch (facet) {
    case 0:
      return 'facetUnspecified';
    case 1:
      return 'spec';
    case 2:
      return 'desired';
    case 3:
      return 'placement';
    case 4:
      return 'network';
    case 5:
      return 'status';
    case 6:
      return 'lifecycle';
    case 7:
      return 'row';
    case 8:
      return 'scale';
    default:
      return String(facet);
  }
}

export const NodeState = {
  nodeUnknown: 0,
  nodeDown: 1,
  nodeReady: 2,
  nodeDisconnected: 3,
} as const;
export type NodeState = (typeof NodeState)[keyof typeof NodeState];

/** Key of `nodeState` in `NodeState`; the number itself when this version does not know it. */
export function nodeStateName(nodeState: number): string {
  switch (nodeState) {
    case 0:
      return 'nodeUnknown';
    case 1:
      return 'nodeDown';
    case 2:
      return 'nodeReady';
    case 3:
      return 'nodeDisconnected';
    default:
      return String(nodeState);
  }
}

/** What a node has found by timing its own parts. A stalled part does not answer at all. */
export const Impairment = {
  unimpaired: 0,
  diskStalled: 1,
  engineStalled: 2,
  daemonSlow: 3,
  diskSlow: 4,
  engineSlow: 5,
} as const;
export type Impairment = (typeof Impairment)[keyof typeof Impairment];

/** Key of `impairment` in `Impairment`; the number itself when this version does not know it. */
export function impairmentName(impairment: number): string {
  switch (impairment) {
    case 0:
      return 'unimpaired';
    case 1:
      return 'diskStalled';
    case 2:
      return 'engineStalled';
    case 3:
      return 'daemonSlow';
    case 4:
      return 'diskSlow';
    case 5:
      return 'engineSlow';
    default:
      return String(impairment);
  }
}

/** The steps between clear and encrypted traffic among all nodes. Nodes at neighbouring stages reach each other. */
export const MeshStage = {
  meshClear: 0,
  /** The node sends in clear, also accepts encrypted traffic, and tests its tunnels. */
  meshTesting: 1,
  /** The node sends encrypted, and still accepts clear traffic. */
  meshSending: 2,
  /** The node sends and accepts only encrypted traffic. */
  meshEncrypted: 3,
} as const;
export type MeshStage = (typeof MeshStage)[keyof typeof MeshStage];

/** Key of `meshStage` in `MeshStage`; the number itself when this version does not know it. */
export function meshStageName(meshStage: number): string {
  switch (meshStage) {
    case 0:
      return 'meshClear';
    case 1:
      return 'meshTesting';
    case 2:
      return 'meshSending';
    case 3:
      return 'meshEncrypted';
    default:
      return String(meshStage);
  }
}

export const CopyState = {
  /** The copy is or was the home, and tasks may have written to it. */
  copyLive: 0,
  /** A move has copied it for the last time. No task of this or an older generation starts on it. */
  copySealed: 1,
  /** A move or a recovery has begun to fill it, and its content may be incomplete. */
  copyIncoming: 2,
} as const;
export type CopyState = (typeof CopyState)[keyof typeof CopyState];

/** Key of `copyState` in `CopyState`; the number itself when this version does not know it. */
export function copyStateName(copyState: number): string {
  switch (copyState) {
    case 0:
      return 'copyLive';
    case 1:
      return 'copySealed';
    case 2:
      return 'copyIncoming';
    default:
      return String(copyState);
  }
}

/** What a node does while a backup has paused the containers. */
export const PauseMethod = {
  /** restic reads the changed files from the volume itself. */
  pauseUpload: 0,
  /** The node updates a local copy, which restic reads afterwards. */
  pauseCopy: 1,
  /** The same with reflinks. */
  pauseClone: 2,
  /** No container is paused. Writes wait while the standby takes a device snapshot. */
  pauseStandby: 330,
} as const;
export type PauseMethod = (typeof PauseMethod)[keyof typeof PauseMethod];

/** Key of `pauseMethod` in `PauseMethod`; the number itself when this version does not know it. */
export function pauseMethodName(pauseMethod: number): string {
  switch (pauseMethod) {
    case 0:
      return 'pauseUpload';
    case 1:
      return 'pauseCopy';
    case 2:
      return 'pauseClone';
    case 330:
      return 'pauseStandby';
    default:
      return String(pauseMethod);
  }
}

export const RestoreStage = {
  /** The leader waits for the nodes. No task is placed. */
  stageNodes: 0,
  /** The lost nodes have successors. File trees, images and volumes come back, and no task is placed. */
  stageContents: 1,
  /** A service starts once the volumes of its stack are back and its dependencies run. */
  stageVolumes: 2,
  /** No volume is being restored any more. */
  stageServices: 3,
  stageEnded: 4,
} as const;
export type RestoreStage = (typeof RestoreStage)[keyof typeof RestoreStage];

/** Key of `restoreStage` in `RestoreStage`; the number itself when this version does not know it. */
export function restoreStageName(restoreStage: number): string {
  switch (restoreStage) {
    case 0:
      return 'stageNodes';
    case 1:
      return 'stageContents';
    case 2:
      return 'stageVolumes';
    case 3:
      return 'stageServices';
    case 4:
      return 'stageEnded';
    default:
      return String(restoreStage);
  }
}

export const StandbyPhase = {
  /** The plain volume counts. The nodes create the pair, and an operation fills it. */
  standbyFilling: 0,
  /** The pair counts. */
  standbyActive: 1,
  /** A plain copy counts, which the home still has to put in the pair's place. No task starts. */
  standbyLeaving: 2,
} as const;
export type StandbyPhase = (typeof StandbyPhase)[keyof typeof StandbyPhase];

/** Key of `standbyPhase` in `StandbyPhase`; the number itself when this version does not know it. */
export function standbyPhaseName(standbyPhase: number): string {
  switch (standbyPhase) {
    case 0:
      return 'standbyFilling';
    case 1:
      return 'standbyActive';
    case 2:
      return 'standbyLeaving';
    default:
      return String(standbyPhase);
  }
}

export const Conversion = {
  conversionNone: 0,
  conversionToPair: 1,
  conversionToPlain: 2,
} as const;
export type Conversion = (typeof Conversion)[keyof typeof Conversion];

/** Key of `conversion` in `Conversion`; the number itself when this version does not know it. */
export function conversionName(conversion: number): string {
  switch (conversion) {
    case 0:
      return 'conversionNone';
    case 1:
      return 'conversionToPair';
    case 2:
      return 'conversionToPlain';
    default:
      return String(conversion);
  }
}

export const VolumeOperationKind = {
  operationMove: 0,
  /** Fills the volume on `to_node_id` from a snapshot. That node becomes the home. */
  operationRestore: 1,
  /** A backup for whose second pass the tasks stop. */
  operationBackup: 2,
} as const;
export type VolumeOperationKind = (typeof VolumeOperationKind)[keyof typeof VolumeOperationKind];

/** Key of `volumeOperationKind` in `VolumeOperationKind`; the number itself when this version does not know it. */
export function volumeOperationKindName(volumeOperationKind: number): string {
  switch (volumeOperationKind) {
    case 0:
      return 'operationMove';
    case 1:
      return 'operationRestore';
    case 2:
      return 'operationBackup';
    default:
      return String(volumeOperationKind);
  }
}

export const VolumeOperationState = {
  /** The tasks keep running. */
  operationPreparing: 0,
  /** The tasks that mount the volume at its home are stopped, and no new one is placed there. */
  operationStopping: 1,
  operationDone: 2,
  operationFailed: 3,
} as const;
export type VolumeOperationState = (typeof VolumeOperationState)[keyof typeof VolumeOperationState];

/** Key of `volumeOperationState` in `VolumeOperationState`; the number itself when this version does not know it. */
export function volumeOperationStateName(volumeOperationState: number): string {
  switch (volumeOperationState) {
    case 0:
      return 'operationPreparing';
    case 1:
      return 'operationStopping';
    case 2:
      return 'operationDone';
    case 3:
      return 'operationFailed';
    default:
      return String(volumeOperationState);
  }
}

export const ReturnPhase = {
  /** The old version stops, and its volumes are copied. */
  returnCopying: 0,
  /** The new version may run. */
  returnReady: 1,
  /** The release has failed, and the new version stops. */
  returnStopping: 2,
  returnRestoring: 3,
  /** The volumes are as the old version has left them. */
  returnDone: 4,
  /** These three take the place of `RETURN_COPYING` for a `DatabaseUpgrade`. The old version stops. */
  returnUpgradeWanted: 5,
  /** The node fills a new directory beside the volume. */
  returnUpgrading: 6,
  /** The node puts that directory in place, even if the release fails meanwhile. */
  returnSwapping: 7,
} as const;
export type ReturnPhase = (typeof ReturnPhase)[keyof typeof ReturnPhase];

/** Key of `returnPhase` in `ReturnPhase`; the number itself when this version does not know it. */
export function returnPhaseName(returnPhase: number): string {
  switch (returnPhase) {
    case 0:
      return 'returnCopying';
    case 1:
      return 'returnReady';
    case 2:
      return 'returnStopping';
    case 3:
      return 'returnRestoring';
    case 4:
      return 'returnDone';
    case 5:
      return 'returnUpgradeWanted';
    case 6:
      return 'returnUpgrading';
    case 7:
      return 'returnSwapping';
    default:
      return String(returnPhase);
  }
}

export const DataPhase = {
  dataWanted: 0,
  /** The nodes fill new directories while the tasks run. */
  dataStaging: 1,
  dataStopping: 2,
  /** Committed: all tasks have ended, and the nodes swap. */
  dataSwapping: 3,
  dataSwapped: 4,
} as const;
export type DataPhase = (typeof DataPhase)[keyof typeof DataPhase];

/** Key of `dataPhase` in `DataPhase`; the number itself when this version does not know it. */
export function dataPhaseName(dataPhase: number): string {
  switch (dataPhase) {
    case 0:
      return 'dataWanted';
    case 1:
      return 'dataStaging';
    case 2:
      return 'dataStopping';
    case 3:
      return 'dataSwapping';
    case 4:
      return 'dataSwapped';
    default:
      return String(dataPhase);
  }
}

export const ReleaseState = {
  releaseRunning: 0,
  releaseRollingBack: 1,
  releaseSucceeded: 2,
  releaseFailed: 3,
  releaseRolledBack: 4,
  releaseRollbackFailed: 5,
} as const;
export type ReleaseState = (typeof ReleaseState)[keyof typeof ReleaseState];

/** Key of `releaseState` in `ReleaseState`; the number itself when this version does not know it. */
export function releaseStateName(releaseState: number): string {
  switch (releaseState) {
    case 0:
      return 'releaseRunning';
    case 1:
      return 'releaseRollingBack';
    case 2:
      return 'releaseSucceeded';
    case 3:
      return 'releaseFailed';
    case 4:
      return 'releaseRolledBack';
    case 5:
      return 'releaseRollbackFailed';
    default:
      return String(releaseState);
  }
}

export const CheckpointState = {
  checkpointWanted: 0,
  checkpointKept: 1,
  checkpointSkipped: 2,
  checkpointDeleted: 3,
  /** The release waits for nothing else. */
  checkpointTaking: 4,
} as const;
export type CheckpointState = (typeof CheckpointState)[keyof typeof CheckpointState];

/** Key of `checkpointState` in `CheckpointState`; the number itself when this version does not know it. */
export function checkpointStateName(checkpointState: number): string {
  switch (checkpointState) {
    case 0:
      return 'checkpointWanted';
    case 1:
      return 'checkpointKept';
    case 2:
      return 'checkpointSkipped';
    case 3:
      return 'checkpointDeleted';
    case 4:
      return 'checkpointTaking';
    default:
      return String(checkpointState);
  }
}

export const PartAction = {
  partUnchanged: 0,
  partCreate: 1,
  partUpdate: 2,
  /** Removes the service and creates it again. */
  partReplace: 3,
  /** Removes the service when the release succeeds, or before it writes a service that `depends_on` names. */
  partRemove: 4,
  /** The service is in the stack, but the release ignores it. */
  partOrphan: 5,
} as const;
export type PartAction = (typeof PartAction)[keyof typeof PartAction];

/** Key of `partAction` in `PartAction`; the number itself when this version does not know it. */
export function partActionName(partAction: number): string {
  switch (partAction) {
    case 0:
      return 'partUnchanged';
    case 1:
      return 'partCreate';
    case 2:
      return 'partUpdate';
    case 3:
      return 'partReplace';
    case 4:
      return 'partRemove';
    case 5:
      return 'partOrphan';
    default:
      return String(partAction);
  }
}

export const StepState = {
  stepWritten: 0,
  /** The release has removed the service, in order to create it with another mode. */
  stepRemoved: 1,
  stepRestored: 2,
} as const;
export type StepState = (typeof StepState)[keyof typeof StepState];

/** Key of `stepState` in `StepState`; the number itself when this version does not know it. */
export function stepStateName(stepState: number): string {
  switch (stepState) {
    case 0:
      return 'stepWritten';
    case 1:
      return 'stepRemoved';
    case 2:
      return 'stepRestored';
    default:
      return String(stepState);
  }
}

export const MoveState = {
  moveWaiting: 0,
  moveStarted: 1,
  moveDone: 2,
  /** The replacement did not reach RUNNING. */
  moveFailed: 3,
  /** Never started. */
  moveSkipped: 4,
} as const;
export type MoveState = (typeof MoveState)[keyof typeof MoveState];

/** Key of `moveState` in `MoveState`; the number itself when this version does not know it. */
export function moveStateName(moveState: number): string {
  switch (moveState) {
    case 0:
      return 'moveWaiting';
    case 1:
      return 'moveStarted';
    case 2:
      return 'moveDone';
    case 3:
      return 'moveFailed';
    case 4:
      return 'moveSkipped';
    default:
      return String(moveState);
  }
}

export const JobTrigger = {
  byDeploy: 0,
  bySchedule: 1,
  byUser: 2,
} as const;
export type JobTrigger = (typeof JobTrigger)[keyof typeof JobTrigger];

/** Key of `jobTrigger` in `JobTrigger`; the number itself when this version does not know it. */
export function jobTriggerName(jobTrigger: number): string {
  switch (jobTrigger) {
    case 0:
      return 'byDeploy';
    case 1:
      return 'bySchedule';
    case 2:
      return 'byUser';
    default:
      return String(jobTrigger);
  }
}

export const JobRunState = {
  runActive: 0,
  runComplete: 1,
  /** At least one slot failed, and the restart policy allows no further attempt. */
  runFailed: 2,
  /** Stopped in favour of a newer run. */
  runReplaced: 3,
} as const;
export type JobRunState = (typeof JobRunState)[keyof typeof JobRunState];

/** Key of `jobRunState` in `JobRunState`; the number itself when this version does not know it. */
export function jobRunStateName(jobRunState: number): string {
  switch (jobRunState) {
    case 0:
      return 'runActive';
    case 1:
      return 'runComplete';
    case 2:
      return 'runFailed';
    case 3:
      return 'runReplaced';
    default:
      return String(jobRunState);
  }
}

export const UpdateState = {
  updateNone: 0,
  updating: 1,
  paused: 2,
  completed: 3,
  rollbackStarted: 4,
  rollbackPaused: 5,
  rollbackCompleted: 6,
} as const;
export type UpdateState = (typeof UpdateState)[keyof typeof UpdateState];

/** Key of `updateState` in `UpdateState`; the number itself when this version does not know it. */
export function updateStateName(updateState: number): string {
  switch (updateState) {
    case 0:
      return 'updateNone';
    case 1:
      return 'updating';
    case 2:
      return 'paused';
    case 3:
      return 'completed';
    case 4:
      return 'rollbackStarted';
    case 5:
      return 'rollbackPaused';
    case 6:
      return 'rollbackCompleted';
    default:
      return String(updateState);
  }
}

/**
 * A task's lifecycle state, with swarm mode's numbers. It is monotonic: a lower value is never
 * accepted.
 */
export const TaskState = {
  new: 0,
  pending: 64,
  assigned: 192,
  accepted: 256,
  preparing: 320,
  ready: 384,
  starting: 448,
  running: 512,
  complete: 576,
  shutdown: 640,
  failed: 704,
  rejected: 768,
  /** Only used as a desired state: the task is deleted once its container is gone. */
  remove: 800,
  orphaned: 832,
} as const;
export type TaskState = (typeof TaskState)[keyof typeof TaskState];

/** Key of `taskState` in `TaskState`; the number itself when this version does not know it. */
export function taskStateName(taskState: number): string {
  switch (taskState) {
    case 0:
      return 'new';
    case 64:
      return 'pending';
    case 192:
      return 'assigned';
    case 256:
      return 'accepted';
    case 320:
      return 'preparing';
    case 384:
      return 'ready';
    case 448:
      return 'starting';
    case 512:
      return 'running';
    case 576:
      return 'complete';
    case 640:
      return 'shutdown';
    case 704:
      return 'failed';
    case 768:
      return 'rejected';
    case 800:
      return 'remove';
    case 832:
      return 'orphaned';
    default:
      return String(taskState);
  }
}

/** The result of the health checks that a node has run ahead of its engine. */
export const EarlyCheck = {
  /** The task has not become ready by such a check, or one of the engine has passed since. */
  earlyNone: 0,
  earlyPassed: 1,
  /** One has passed, but the latest has failed. The task keeps its traffic until the engine has a verdict. */
  earlyFailing: 2,
} as const;
export type EarlyCheck = (typeof EarlyCheck)[keyof typeof EarlyCheck];

/** Key of `earlyCheck` in `EarlyCheck`; the number itself when this version does not know it. */
export function earlyCheckName(earlyCheck: number): string {
  switch (earlyCheck) {
    case 0:
      return 'earlyNone';
    case 1:
      return 'earlyPassed';
    case 2:
      return 'earlyFailing';
    default:
      return String(earlyCheck);
  }
}

export const RestartPhase = {
  /** The container is stopped. */
  restartWaiting: 0,
  /** The container runs, and its health check has no verdict yet. */
  restartStarting: 1,
  restartDone: 2,
} as const;
export type RestartPhase = (typeof RestartPhase)[keyof typeof RestartPhase];

/** Key of `restartPhase` in `RestartPhase`; the number itself when this version does not know it. */
export function restartPhaseName(restartPhase: number): string {
  switch (restartPhase) {
    case 0:
      return 'restartWaiting';
    case 1:
      return 'restartStarting';
    case 2:
      return 'restartDone';
    default:
      return String(restartPhase);
  }
}

export const IncidentKind = {
  incidentCrash: 0,
  incidentRestart: 1,
  /** A kill for lack of memory. */
  incidentKill: 2,
  incidentProblem: 3,
  /** Acknowledged writes were given up. `name` is the volume, or empty for the cluster's state. */
  incidentLoss: 940,
} as const;
export type IncidentKind = (typeof IncidentKind)[keyof typeof IncidentKind];

/** Key of `incidentKind` in `IncidentKind`; the number itself when this version does not know it. */
export function incidentKindName(incidentKind: number): string {
  switch (incidentKind) {
    case 0:
      return 'incidentCrash';
    case 1:
      return 'incidentRestart';
    case 2:
      return 'incidentKill';
    case 3:
      return 'incidentProblem';
    case 940:
      return 'incidentLoss';
    default:
      return String(incidentKind);
  }
}

export interface Cluster {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: ClusterSpec | undefined;
  readonly lifecycle: ClusterLifecycle | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Cluster of `fields`, with defaults for the rest. */
export function newCluster(fields: Partial<Cluster> = {}): Cluster {
  const value: Cluster = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    lifecycle: fields.lifecycle,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCluster(value: Cluster): Uint8Array {
  const writer = new Writer();
  writeCluster(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCluster(bytes: Uint8Array): Cluster {
  return readCluster(new Reader(bytes, 'Cluster'));
}

export function writeCluster(writer: Writer, value: Cluster): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Cluster.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeClusterSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.lifecycle !== undefined) {
    const mark = writer.begin(34);
    writeClusterLifecycle(writer, value.lifecycle);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const clusterFields: readonly number[] = [1, 2, 3, 4];

export function readCluster(reader: Reader): Cluster {
  const value: Draft<Cluster> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    lifecycle: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readClusterSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('lifecycle');
        value.lifecycle = readClusterLifecycle(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, clusterFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ClusterLifecycle {
  /** PEM of the roots that are trusted. */
  readonly trustRootPem: string;
  /** DER of the subject and the public key of the issuer of node certificates. */
  readonly issuerSubject: Uint8Array;
  readonly issuerPublicKey: Uint8Array;
  readonly level: number;
  /** Changes at every restore and forced recovery. It is part of every resume token and session. */
  readonly incarnation: number;
  /** CIDRs from which networks get their subnets. */
  readonly addressPools: readonly string[];
  readonly subnetSize: number;
  readonly dataPathPort: number;
  readonly rootRotationInProgress: boolean;
  /** Raft id of the manager that created the log. */
  readonly founderRaftId: number;
  /** PEM of the root that replaces `trust_root_pem`, while a rotation is in progress. */
  readonly nextRootPem: string;
  /** Absent if traffic between nodes has never been encrypted. */
  readonly mesh: MeshState | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ClusterLifecycle of `fields`, with defaults for the rest. */
export function newClusterLifecycle(fields: Partial<ClusterLifecycle> = {}): ClusterLifecycle {
  const value: ClusterLifecycle = {
    trustRootPem: fields.trustRootPem ?? '',
    issuerSubject: fields.issuerSubject ?? noBytes,
    issuerPublicKey: fields.issuerPublicKey ?? noBytes,
    level: fields.level ?? 0,
    incarnation: fields.incarnation ?? 0,
    addressPools: fields.addressPools ?? noItems,
    subnetSize: fields.subnetSize ?? 0,
    dataPathPort: fields.dataPathPort ?? 0,
    rootRotationInProgress: fields.rootRotationInProgress ?? false,
    founderRaftId: fields.founderRaftId ?? 0,
    nextRootPem: fields.nextRootPem ?? '',
    mesh: fields.mesh,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeClusterLifecycle(value: ClusterLifecycle): Uint8Array {
  const writer = new Writer();
  writeClusterLifecycle(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeClusterLifecycle(bytes: Uint8Array): ClusterLifecycle {
  return readClusterLifecycle(new Reader(bytes, 'ClusterLifecycle'));
}

export function writeClusterLifecycle(writer: Writer, value: ClusterLifecycle): void {
  if (value.trustRootPem !== '') writer.string(10, value.trustRootPem);
  if (value.issuerSubject.length > 0) writer.bytes(18, value.issuerSubject);
  if (value.issuerPublicKey.length > 0) writer.bytes(26, value.issuerPublicKey);
  if (value.level !== 0) writer.uint32(32, value.level, 'ClusterLifecycle.level');
  if (value.incarnation !== 0) writer.uint64(40, value.incarnation, 'ClusterLifecycle.incarnation');
  for (const item of value.addressPools) writer.string(50, item);
  if (value.subnetSize !== 0) writer.uint32(56, value.subnetSize, 'ClusterLifecycle.subnetSize');
  if (value.dataPathPort !== 0) writer.uint32(64, value.dataPathPort, 'ClusterLifecycle.dataPathPort');
  if (value.rootRotationInProgress) writer.bool(72, value.rootRotationInProgress);
  if (value.founderRaftId !== 0) writer.uint64(80, value.founderRaftId, 'ClusterLifecycle.founderRaftId');
  if (value.nextRootPem !== '') writer.string(90, value.nextRootPem);
  if (value.mesh !== undefined) {
    const mark = writer.begin(602);
    writeMeshState(writer, value.mesh);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const clusterLifecycleFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 75];

export function readClusterLifecycle(reader: Reader): ClusterLifecycle {
  const value: Draft<ClusterLifecycle> = {
    trustRootPem: '',
    issuerSubject: noBytes,
    issuerPublicKey: noBytes,
    level: 0,
    incarnation: 0,
    addressPools: noItems,
    subnetSize: 0,
    dataPathPort: 0,
    rootRotationInProgress: false,
    founderRaftId: 0,
    nextRootPem: '',
    mesh: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.trustRootPem = reader.string('trustRootPem');
        break;
      case 18:
        value.issuerSubject = reader.bytes('issuerSubject');
        break;
      case 26:
        value.issuerPublicKey = reader.bytes('issuerPublicKey');
        break;
      case 32:
        value.level = reader.uint32('level');
        break;
      case 40:
        value.incarnation = reader.uint64('incarnation');
        break;
      case 50:
        value.addressPools = reader.added('addressPools', value.addressPools, reader.string('addressPools'));
        break;
      case 56:
        value.subnetSize = reader.uint32('subnetSize');
        break;
      case 64:
        value.dataPathPort = reader.uint32('dataPathPort');
        break;
      case 72:
        value.rootRotationInProgress = reader.bool('rootRotationInProgress');
        break;
      case 80:
        value.founderRaftId = reader.uint64('founderRaftId');
        break;
      case 90:
        value.nextRootPem = reader.string('nextRootPem');
        break;
      case 602: {
        const outerEnd = reader.enter('mesh');
        value.mesh = readMeshState(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, clusterLifecycleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Whether all traffic between nodes is encrypted, and the progress of a switch. */
export interface MeshState {
  readonly wanted: boolean;
  readonly stage: MeshStage;
  /** The stage before. Nodes that have not reported this round may still be there. */
  readonly previousStage: MeshStage;
  /** Rises with every change, so that a node's earlier reports do not count. */
  readonly round: number;
  /** Cluster time at which the round began. */
  readonly sinceMs: number;
  /** True until every node has reported the last stage. */
  readonly switching: boolean;
  /** `shoal encryption off --force`: the switch tests no path and leaves nodes behind. */
  readonly forced: boolean;
  /** Why the last switch went back, and what to do. Empty if it did not. */
  readonly failure: string;
  readonly remedy: string;
  /** The nodes that reached each other in no way when encryption was turned on, as text. */
  readonly unconnected: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MeshState of `fields`, with defaults for the rest. */
export function newMeshState(fields: Partial<MeshState> = {}): MeshState {
  const value: MeshState = {
    wanted: fields.wanted ?? false,
    stage: fields.stage ?? MeshStage.meshClear,
    previousStage: fields.previousStage ?? MeshStage.meshClear,
    round: fields.round ?? 0,
    sinceMs: fields.sinceMs ?? 0,
    switching: fields.switching ?? false,
    forced: fields.forced ?? false,
    failure: fields.failure ?? '',
    remedy: fields.remedy ?? '',
    unconnected: fields.unconnected ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMeshState(value: MeshState): Uint8Array {
  const writer = new Writer();
  writeMeshState(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMeshState(bytes: Uint8Array): MeshState {
  return readMeshState(new Reader(bytes, 'MeshState'));
}

export function writeMeshState(writer: Writer, value: MeshState): void {
  if (value.wanted) writer.bool(8, value.wanted);
  if (value.stage !== MeshStage.meshClear) writer.int32(16, value.stage, 'MeshState.stage');
  if (value.previousStage !== MeshStage.meshClear) writer.int32(24, value.previousStage, 'MeshState.previousStage');
  if (value.round !== 0) writer.uint32(32, value.round, 'MeshState.round');
  if (value.sinceMs !== 0) writer.uint64(40, value.sinceMs, 'MeshState.sinceMs');
  if (value.switching) writer.bool(48, value.switching);
  if (value.forced) writer.bool(56, value.forced);
  if (value.failure !== '') writer.string(66, value.failure);
  if (value.remedy !== '') writer.string(74, value.remedy);
  if (value.unconnected !== '') writer.string(82, value.unconnected);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const meshStateFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function readMeshState(reader: Reader): MeshState {
  const value: Draft<MeshState> = {
    wanted: false,
    stage: MeshStage.meshClear,
    previousStage: MeshStage.meshClear,
    round: 0,
    sinceMs: 0,
    switching: false,
    forced: false,
    failure: '',
    remedy: '',
    unconnected: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.wanted = reader.bool('wanted');
        break;
      case 16:
        value.stage = reader.int32('stage') as MeshStage;
        break;
      case 24:
        value.previousStage = reader.int32('previousStage') as MeshStage;
        break;
      case 32:
        value.round = reader.uint32('round');
        break;
      case 40:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 48:
        value.switching = reader.bool('switching');
        break;
      case 56:
        value.forced = reader.bool('forced');
        break;
      case 66:
        value.failure = reader.string('failure');
        break;
      case 74:
        value.remedy = reader.string('remedy');
        break;
      case 82:
        value.unconnected = reader.string('unconnected');
        break;
      default:
        unknown = reader.skip(tag, meshStateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The cluster's certificate authority. It is a separate row, so that reading the cluster does not
 * expose the CA key.
 */
export interface Authority {
  /** The cluster's id. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly keys: AuthorityKeys | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Authority of `fields`, with defaults for the rest. */
export function newAuthority(fields: Partial<Authority> = {}): Authority {
  const value: Authority = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    keys: fields.keys,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAuthority(value: Authority): Uint8Array {
  const writer = new Writer();
  writeAuthority(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAuthority(bytes: Uint8Array): Authority {
  return readAuthority(new Reader(bytes, 'Authority'));
}

export function writeAuthority(writer: Writer, value: Authority): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Authority.createdAtMs');
  if (value.keys !== undefined) {
    const mark = writer.begin(26);
    writeAuthorityKeys(writer, value.keys);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const authorityFields: readonly number[] = [1, 2, 3];

export function readAuthority(reader: Reader): Authority {
  const value: Draft<Authority> = {
    id: '',
    createdAtMs: 0,
    keys: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('keys');
        value.keys = readAuthorityKeys(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, authorityFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The authority's lifecycle facet: the root CA, the join tokens and the unlock key. */
export interface AuthorityKeys {
  readonly rootCertificateDer: Uint8Array;
  readonly rootKeyPkcs8: Uint8Array;
  readonly workerJoinToken: string;
  readonly managerJoinToken: string;
  /** Present while a root rotation is in progress. */
  readonly rotation: RootRotation | undefined;
  /** The roots of completed rotations, oldest first, each signed by the root before it. */
  readonly crossSignedDer: readonly Uint8Array[];
  /** `SWMKEY-1-...` while autolock is on, otherwise empty. */
  readonly unlockKey: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AuthorityKeys of `fields`, with defaults for the rest. */
export function newAuthorityKeys(fields: Partial<AuthorityKeys> = {}): AuthorityKeys {
  const value: AuthorityKeys = {
    rootCertificateDer: fields.rootCertificateDer ?? noBytes,
    rootKeyPkcs8: fields.rootKeyPkcs8 ?? noBytes,
    workerJoinToken: fields.workerJoinToken ?? '',
    managerJoinToken: fields.managerJoinToken ?? '',
    rotation: fields.rotation,
    crossSignedDer: fields.crossSignedDer ?? noItems,
    unlockKey: fields.unlockKey ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAuthorityKeys(value: AuthorityKeys): Uint8Array {
  const writer = new Writer();
  writeAuthorityKeys(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAuthorityKeys(bytes: Uint8Array): AuthorityKeys {
  return readAuthorityKeys(new Reader(bytes, 'AuthorityKeys'));
}

export function writeAuthorityKeys(writer: Writer, value: AuthorityKeys): void {
  if (value.rootCertificateDer.length > 0) writer.bytes(10, value.rootCertificateDer);
  if (value.rootKeyPkcs8.length > 0) writer.bytes(18, value.rootKeyPkcs8);
  if (value.workerJoinToken !== '') writer.string(26, value.workerJoinToken);
  if (value.managerJoinToken !== '') writer.string(34, value.managerJoinToken);
  if (value.rotation !== undefined) {
    const mark = writer.begin(42);
    writeRootRotation(writer, value.rotation);
    writer.finish(mark);
  }
  for (const item of value.crossSignedDer) writer.bytes(50, item);
  if (value.unlockKey !== '') writer.string(58, value.unlockKey);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const authorityKeysFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readAuthorityKeys(reader: Reader): AuthorityKeys {
  const value: Draft<AuthorityKeys> = {
    rootCertificateDer: noBytes,
    rootKeyPkcs8: noBytes,
    workerJoinToken: '',
    managerJoinToken: '',
    rotation: undefined,
    crossSignedDer: noItems,
    unlockKey: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.rootCertificateDer = reader.bytes('rootCertificateDer');
        break;
      case 18:
        value.rootKeyPkcs8 = reader.bytes('rootKeyPkcs8');
        break;
      case 26:
        value.workerJoinToken = reader.string('workerJoinToken');
        break;
      case 34:
        value.managerJoinToken = reader.string('managerJoinToken');
        break;
      case 42: {
        const outerEnd = reader.enter('rotation');
        value.rotation = readRootRotation(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50:
        value.crossSignedDer = reader.added('crossSignedDer', value.crossSignedDer, reader.bytes('crossSignedDer'));
        break;
      case 58:
        value.unlockKey = reader.string('unlockKey');
        break;
      default:
        unknown = reader.skip(tag, authorityKeysFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The root that replaces the current one. It signs node certificates from the start of the rotation. */
export interface RootRotation {
  readonly rootCertificateDer: Uint8Array;
  readonly rootKeyPkcs8: Uint8Array;
  /** The new root's name and key, signed by the current root. */
  readonly crossSignedDer: Uint8Array;
  /** The join tokens that take effect when the rotation completes. */
  readonly workerJoinToken: string;
  readonly managerJoinToken: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RootRotation of `fields`, with defaults for the rest. */
export function newRootRotation(fields: Partial<RootRotation> = {}): RootRotation {
  const value: RootRotation = {
    rootCertificateDer: fields.rootCertificateDer ?? noBytes,
    rootKeyPkcs8: fields.rootKeyPkcs8 ?? noBytes,
    crossSignedDer: fields.crossSignedDer ?? noBytes,
    workerJoinToken: fields.workerJoinToken ?? '',
    managerJoinToken: fields.managerJoinToken ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRootRotation(value: RootRotation): Uint8Array {
  const writer = new Writer();
  writeRootRotation(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRootRotation(bytes: Uint8Array): RootRotation {
  return readRootRotation(new Reader(bytes, 'RootRotation'));
}

export function writeRootRotation(writer: Writer, value: RootRotation): void {
  if (value.rootCertificateDer.length > 0) writer.bytes(10, value.rootCertificateDer);
  if (value.rootKeyPkcs8.length > 0) writer.bytes(18, value.rootKeyPkcs8);
  if (value.crossSignedDer.length > 0) writer.bytes(26, value.crossSignedDer);
  if (value.workerJoinToken !== '') writer.string(34, value.workerJoinToken);
  if (value.managerJoinToken !== '') writer.string(42, value.managerJoinToken);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const rootRotationFields: readonly number[] = [1, 2, 3, 4, 5];

export function readRootRotation(reader: Reader): RootRotation {
  const value: Draft<RootRotation> = {
    rootCertificateDer: noBytes,
    rootKeyPkcs8: noBytes,
    crossSignedDer: noBytes,
    workerJoinToken: '',
    managerJoinToken: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.rootCertificateDer = reader.bytes('rootCertificateDer');
        break;
      case 18:
        value.rootKeyPkcs8 = reader.bytes('rootKeyPkcs8');
        break;
      case 26:
        value.crossSignedDer = reader.bytes('crossSignedDer');
        break;
      case 34:
        value.workerJoinToken = reader.string('workerJoinToken');
        break;
      case 42:
        value.managerJoinToken = reader.string('managerJoinToken');
        break;
      default:
        unknown = reader.skip(tag, rootRotationFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Node {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: NodeSpec | undefined;
  readonly status: NodeStatus | undefined;
  readonly lifecycle: NodeLifecycle | undefined;
  readonly network: NodeTunnel | undefined;
  readonly placement: NodeMachines | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Node of `fields`, with defaults for the rest. */
export function newNode(fields: Partial<Node> = {}): Node {
  const value: Node = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    status: fields.status,
    lifecycle: fields.lifecycle,
    network: fields.network,
    placement: fields.placement,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNode(value: Node): Uint8Array {
  const writer = new Writer();
  writeNode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNode(bytes: Uint8Array): Node {
  return readNode(new Reader(bytes, 'Node'));
}

export function writeNode(writer: Writer, value: Node): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Node.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeNodeSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.status !== undefined) {
    const mark = writer.begin(34);
    writeNodeStatus(writer, value.status);
    writer.finish(mark);
  }
  if (value.lifecycle !== undefined) {
    const mark = writer.begin(42);
    writeNodeLifecycle(writer, value.lifecycle);
    writer.finish(mark);
  }
  if (value.network !== undefined) {
    const mark = writer.begin(50);
    writeNodeTunnel(writer, value.network);
    writer.finish(mark);
  }
  if (value.placement !== undefined) {
    const mark = writer.begin(58);
    writeNodeMachines(writer, value.placement);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readNode(reader: Reader): Node {
  const value: Draft<Node> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    status: undefined,
    lifecycle: undefined,
    network: undefined,
    placement: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readNodeSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('status');
        value.status = readNodeStatus(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('lifecycle');
        value.lifecycle = readNodeLifecycle(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('network');
        value.network = readNodeTunnel(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('placement');
        value.placement = readNodeMachines(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, nodeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The machines that have a node's identity. Once there are two, only an admin changes the holder. */
export interface NodeMachines {
  /** The machine that runs as the node. Absent from a row that a release before 0.5.0 has stored. */
  readonly holder: Machine | undefined;
  /** The holder's previous boot. If that boot connects again, two machines share the holder's id. */
  readonly formerBoot: string;
  /** Machines that run nothing. */
  readonly refused: readonly Machine[];
  /** Machines that have run as the node too. They stop nothing and start nothing until an admin chooses. */
  readonly undecided: readonly Machine[];
  /** Unused. Releases up to 0.7.0 store the address of an only manager's previous machine. */
  readonly replacedAddress: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeMachines of `fields`, with defaults for the rest. */
export function newNodeMachines(fields: Partial<NodeMachines> = {}): NodeMachines {
  const value: NodeMachines = {
    holder: fields.holder,
    formerBoot: fields.formerBoot ?? '',
    refused: fields.refused ?? noItems,
    undecided: fields.undecided ?? noItems,
    replacedAddress: fields.replacedAddress ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeMachines(value: NodeMachines): Uint8Array {
  const writer = new Writer();
  writeNodeMachines(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeMachines(bytes: Uint8Array): NodeMachines {
  return readNodeMachines(new Reader(bytes, 'NodeMachines'));
}

export function writeNodeMachines(writer: Writer, value: NodeMachines): void {
  if (value.holder !== undefined) {
    const mark = writer.begin(10);
    writeMachine(writer, value.holder);
    writer.finish(mark);
  }
  if (value.formerBoot !== '') writer.string(18, value.formerBoot);
  for (const item of value.refused) {
    const mark = writer.begin(26);
    writeMachine(writer, item);
    writer.finish(mark);
  }
  for (const item of value.undecided) {
    const mark = writer.begin(34);
    writeMachine(writer, item);
    writer.finish(mark);
  }
  if (value.replacedAddress !== '') writer.string(42, value.replacedAddress);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeMachinesFields: readonly number[] = [1, 2, 3, 4, 5];

export function readNodeMachines(reader: Reader): NodeMachines {
  const value: Draft<NodeMachines> = {
    holder: undefined,
    formerBoot: '',
    refused: noItems,
    undecided: noItems,
    replacedAddress: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('holder');
        value.holder = readMachine(reader);
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.formerBoot = reader.string('formerBoot');
        break;
      case 26: {
        const outerEnd = reader.enter('refused');
        value.refused = reader.added('refused', value.refused, readMachine(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('undecided');
        value.undecided = reader.added('undecided', value.undecided, readMachine(reader));
        reader.leave(outerEnd);
        break;
      }
      case 42:
        value.replacedAddress = reader.string('replacedAddress');
        break;
      default:
        unknown = reader.skip(tag, nodeMachinesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Machine {
  /** Stays through reboots and new addresses. A copy of the disk gets another id on other hardware. */
  readonly id: string;
  /** Changes with every boot. */
  readonly boot: string;
  /** The machine has run as the node, so its data may be the newest. */
  readonly hasRun: boolean;
  /** Where the machine connected from. The manager sets it. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Machine of `fields`, with defaults for the rest. */
export function newMachine(fields: Partial<Machine> = {}): Machine {
  const value: Machine = {
    id: fields.id ?? '',
    boot: fields.boot ?? '',
    hasRun: fields.hasRun ?? false,
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMachine(value: Machine): Uint8Array {
  const writer = new Writer();
  writeMachine(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMachine(bytes: Uint8Array): Machine {
  return readMachine(new Reader(bytes, 'Machine'));
}

export function writeMachine(writer: Writer, value: Machine): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.boot !== '') writer.string(18, value.boot);
  if (value.hasRun) writer.bool(24, value.hasRun);
  if (value.address !== '') writer.string(34, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const machineFields: readonly number[] = [1, 2, 3, 4];

export function readMachine(reader: Reader): Machine {
  const value: Draft<Machine> = {
    id: '',
    boot: '',
    hasRun: false,
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.boot = reader.string('boot');
        break;
      case 24:
        value.hasRun = reader.bool('hasRun');
        break;
      case 34:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, machineFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node's address on the VXLAN device. */
export interface NodeTunnel {
  /** CIDR; the prefix is that of the pool from which all nodes have their tunnel address. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeTunnel of `fields`, with defaults for the rest. */
export function newNodeTunnel(fields: Partial<NodeTunnel> = {}): NodeTunnel {
  const value: NodeTunnel = {
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeTunnel(value: NodeTunnel): Uint8Array {
  const writer = new Writer();
  writeNodeTunnel(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeTunnel(bytes: Uint8Array): NodeTunnel {
  return readNodeTunnel(new Reader(bytes, 'NodeTunnel'));
}

export function writeNodeTunnel(writer: Writer, value: NodeTunnel): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeTunnelFields: readonly number[] = [1];

export function readNodeTunnel(reader: Reader): NodeTunnel {
  const value: Draft<NodeTunnel> = {
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, nodeTunnelFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A node's liveness and description, as last recorded by the dispatcher. */
export interface NodeStatus {
  readonly state: NodeState;
  readonly message: string;
  /** Address from which the node's session came. */
  readonly address: string;
  readonly description: NodeDescription | undefined;
  /** The node is down, but has been silent so briefly that its host may only have paused. */
  readonly mayReturn: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeStatus of `fields`, with defaults for the rest. */
export function newNodeStatus(fields: Partial<NodeStatus> = {}): NodeStatus {
  const value: NodeStatus = {
    state: fields.state ?? NodeState.nodeUnknown,
    message: fields.message ?? '',
    address: fields.address ?? '',
    description: fields.description,
    mayReturn: fields.mayReturn ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeStatus(value: NodeStatus): Uint8Array {
  const writer = new Writer();
  writeNodeStatus(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeStatus(bytes: Uint8Array): NodeStatus {
  return readNodeStatus(new Reader(bytes, 'NodeStatus'));
}

export function writeNodeStatus(writer: Writer, value: NodeStatus): void {
  if (value.state !== NodeState.nodeUnknown) writer.int32(8, value.state, 'NodeStatus.state');
  if (value.message !== '') writer.string(18, value.message);
  if (value.address !== '') writer.string(26, value.address);
  if (value.description !== undefined) {
    const mark = writer.begin(34);
    writeNodeDescription(writer, value.description);
    writer.finish(mark);
  }
  if (value.mayReturn) writer.bool(4560, value.mayReturn);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeStatusFields: readonly number[] = [1, 2, 3, 4, 570];

export function readNodeStatus(reader: Reader): NodeStatus {
  const value: Draft<NodeStatus> = {
    state: NodeState.nodeUnknown,
    message: '',
    address: '',
    description: undefined,
    mayReturn: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.state = reader.int32('state') as NodeState;
        break;
      case 18:
        value.message = reader.string('message');
        break;
      case 26:
        value.address = reader.string('address');
        break;
      case 34: {
        const outerEnd = reader.enter('description');
        value.description = readNodeDescription(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4560:
        value.mayReturn = reader.bool('mayReturn');
        break;
      default:
        unknown = reader.skip(tag, nodeStatusFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NodeDescription {
  readonly hostname: string;
  readonly platform: Platform | undefined;
  readonly nanoCpus: number;
  readonly memoryBytes: number;
  readonly engineVersion: string;
  readonly engineLabels: ReadonlyMap<string, string>;
  readonly plugins: readonly EnginePlugin[];
  readonly trustRootPem: string;
  readonly issuerSubject: Uint8Array;
  readonly issuerPublicKey: Uint8Array;
  /** False while the node's engine does not answer. */
  readonly engineAvailable: boolean;
  /**
   * Range of cluster levels that the node's manager can apply.
   * Unused. Releases up to 0.7.0 store it.
   */
  readonly levelMin: number;
  readonly levelMax: number;
  /** The node's warnings, as human-readable text. */
  readonly warnings: readonly string[];
  /** What the node's host can do; see common/pure/cluster/capabilities.ts. */
  readonly capabilities: readonly string[];
  /** IPv4 address at which the node receives VXLAN traffic. */
  readonly dataPathAddress: string;
  /** Routes, addresses and resolvers of the host, which no overlay subnet may shadow. */
  readonly hostNetworks: readonly HostNetwork[];
  /** Why the node cannot run overlay networks, or empty. */
  readonly overlayError: string;
  /** The node's ingress bridge cannot receive routed traffic, so peers must not route to it. */
  readonly localIngressOnly: boolean;
  /** The node's WireGuard public key in base64; empty when it cannot run encrypted networks. */
  readonly wireguardKey: string;
  /** Why the node cannot run encrypted networks, or empty. */
  readonly encryptionError: string;
  /** Absent from a node that cannot renew its certificate. */
  readonly certificate: NodeCertificate | undefined;
  /** What the engine advertises with `node-generic-resources`. */
  readonly genericResources: readonly GenericResource[];
  /** The node's release of Shoal, such as `0.3.0`. Empty in a description that was stored before 0.3.0. */
  readonly shoalVersion: string;
  /** Absent while the node cannot list its volumes. The managers then keep the last inventory. */
  readonly volumes: VolumeInventory | undefined;
  /** The disk of the engine's images is nearly full, so the scheduler prefers other nodes. */
  readonly diskNearlyFull: boolean;
  /** Absent while the node is at `MESH_CLEAR`. */
  readonly mesh: MeshReport | undefined;
  /** Absent until the node has tested its paths to other nodes. */
  readonly paths: PathReport | undefined;
  /** One for each floating address in the node's topology. */
  readonly floating: readonly FloatingReport[];
  /** Absent unless the node is short of memory, or has just been. */
  readonly memoryPressure: MemoryPressure | undefined;
  readonly standby: StandbyReport | undefined;
  /** Absent until the node has read its sockets. The managers then keep the last report. */
  readonly listeners: HostListeners | undefined;
  readonly impairment: Impairment;
  /** The warnings about tasks that take no connections, by task id. */
  readonly taskWarnings: ReadonlyMap<string, string>;
  /** Such as `0.12.1`. Empty if the node has no restic. */
  readonly resticVersion: string;
  /**
   * The ids of the tasks without data whose processes ended while the engine was unavailable. Each is listed until it
   * works again or ends.
   */
  readonly deadTasks: readonly string[];
  /** The ids of the containers that the node has paused and cannot thaw. */
  readonly frozenContainers: readonly string[];
  /** The file names of the shared libraries that were replaced while the daemon or the proxy uses them. */
  readonly replacedLibraries: readonly string[];
  /** The host's package manager asks for a reboot. */
  readonly rebootRequired: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeDescription of `fields`, with defaults for the rest. */
export function newNodeDescription(fields: Partial<NodeDescription> = {}): NodeDescription {
  const value: NodeDescription = {
    hostname: fields.hostname ?? '',
    platform: fields.platform,
    nanoCpus: fields.nanoCpus ?? 0,
    memoryBytes: fields.memoryBytes ?? 0,
    engineVersion: fields.engineVersion ?? '',
    engineLabels: fields.engineLabels ?? noEntries,
    plugins: fields.plugins ?? noItems,
    trustRootPem: fields.trustRootPem ?? '',
    issuerSubject: fields.issuerSubject ?? noBytes,
    issuerPublicKey: fields.issuerPublicKey ?? noBytes,
    engineAvailable: fields.engineAvailable ?? false,
    levelMin: fields.levelMin ?? 0,
    levelMax: fields.levelMax ?? 0,
    warnings: fields.warnings ?? noItems,
    capabilities: fields.capabilities ?? noItems,
    dataPathAddress: fields.dataPathAddress ?? '',
    hostNetworks: fields.hostNetworks ?? noItems,
    overlayError: fields.overlayError ?? '',
    localIngressOnly: fields.localIngressOnly ?? false,
    wireguardKey: fields.wireguardKey ?? '',
    encryptionError: fields.encryptionError ?? '',
    certificate: fields.certificate,
    genericResources: fields.genericResources ?? noItems,
    shoalVersion: fields.shoalVersion ?? '',
    volumes: fields.volumes,
    diskNearlyFull: fields.diskNearlyFull ?? false,
    mesh: fields.mesh,
    paths: fields.paths,
    floating: fields.floating ?? noItems,
    memoryPressure: fields.memoryPressure,
    standby: fields.standby,
    listeners: fields.listeners,
    impairment: fields.impairment ?? Impairment.unimpaired,
    taskWarnings: fields.taskWarnings ?? noEntries,
    resticVersion: fields.resticVersion ?? '',
    deadTasks: fields.deadTasks ?? noItems,
    frozenContainers: fields.frozenContainers ?? noItems,
    replacedLibraries: fields.replacedLibraries ?? noItems,
    rebootRequired: fields.rebootRequired ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeDescription(value: NodeDescription): Uint8Array {
  const writer = new Writer();
  writeNodeDescription(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeDescription(bytes: Uint8Array): NodeDescription {
  return readNodeDescription(new Reader(bytes, 'NodeDescription'));
}

export function writeNodeDescription(writer: Writer, value: NodeDescription): void {
  if (value.hostname !== '') writer.string(10, value.hostname);
  if (value.platform !== undefined) {
    const mark = writer.begin(18);
    writePlatform(writer, value.platform);
    writer.finish(mark);
  }
  if (value.nanoCpus !== 0) writer.int64(24, value.nanoCpus, 'NodeDescription.nanoCpus');
  if (value.memoryBytes !== 0) writer.int64(32, value.memoryBytes, 'NodeDescription.memoryBytes');
  if (value.engineVersion !== '') writer.string(42, value.engineVersion);
  writer.stringMap(50, value.engineLabels);
  for (const item of value.plugins) {
    const mark = writer.begin(58);
    writeEnginePlugin(writer, item);
    writer.finish(mark);
  }
  if (value.trustRootPem !== '') writer.string(66, value.trustRootPem);
  if (value.issuerSubject.length > 0) writer.bytes(74, value.issuerSubject);
  if (value.issuerPublicKey.length > 0) writer.bytes(82, value.issuerPublicKey);
  if (value.engineAvailable) writer.bool(88, value.engineAvailable);
  if (value.levelMin !== 0) writer.uint32(96, value.levelMin, 'NodeDescription.levelMin');
  if (value.levelMax !== 0) writer.uint32(104, value.levelMax, 'NodeDescription.levelMax');
  for (const item of value.warnings) writer.string(114, item);
  for (const item of value.capabilities) writer.string(122, item);
  if (value.dataPathAddress !== '') writer.string(130, value.dataPathAddress);
  for (const item of value.hostNetworks) {
    const mark = writer.begin(138);
    writeHostNetwork(writer, item);
    writer.finish(mark);
  }
  if (value.overlayError !== '') writer.string(146, value.overlayError);
  if (value.localIngressOnly) writer.bool(152, value.localIngressOnly);
  if (value.wireguardKey !== '') writer.string(162, value.wireguardKey);
  if (value.encryptionError !== '') writer.string(170, value.encryptionError);
  if (value.certificate !== undefined) {
    const mark = writer.begin(178);
    writeNodeCertificate(writer, value.certificate);
    writer.finish(mark);
  }
  for (const item of value.genericResources) {
    const mark = writer.begin(186);
    writeGenericResource(writer, item);
    writer.finish(mark);
  }
  if (value.shoalVersion !== '') writer.string(194, value.shoalVersion);
  if (value.volumes !== undefined) {
    const mark = writer.begin(202);
    writeVolumeInventory(writer, value.volumes);
    writer.finish(mark);
  }
  if (value.diskNearlyFull) writer.bool(384, value.diskNearlyFull);
  if (value.mesh !== undefined) {
    const mark = writer.begin(562);
    writeMeshReport(writer, value.mesh);
    writer.finish(mark);
  }
  if (value.paths !== undefined) {
    const mark = writer.begin(642);
    writePathReport(writer, value.paths);
    writer.finish(mark);
  }
  for (const item of value.floating) {
    const mark = writer.begin(762);
    writeFloatingReport(writer, item);
    writer.finish(mark);
  }
  if (value.memoryPressure !== undefined) {
    const mark = writer.begin(1122);
    writeMemoryPressure(writer, value.memoryPressure);
    writer.finish(mark);
  }
  if (value.standby !== undefined) {
    const mark = writer.begin(2402);
    writeStandbyReport(writer, value.standby);
    writer.finish(mark);
  }
  if (value.listeners !== undefined) {
    const mark = writer.begin(3442);
    writeHostListeners(writer, value.listeners);
    writer.finish(mark);
  }
  if (value.impairment !== Impairment.unimpaired) writer.int32(4640, value.impairment, 'NodeDescription.impairment');
  writer.stringMap(6962, value.taskWarnings);
  if (value.resticVersion !== '') writer.string(7042, value.resticVersion);
  for (const item of value.deadTasks) writer.string(7226, item);
  for (const item of value.frozenContainers) writer.string(7602, item);
  for (const item of value.replacedLibraries) writer.string(8642, item);
  if (value.rebootRequired) writer.bool(8648, value.rebootRequired);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeDescriptionFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 48, 70, 80, 95, 140, 300, 430, 580, 870, 880, 903, 950, 1080, 1081];

export function readNodeDescription(reader: Reader): NodeDescription {
  const value: Draft<NodeDescription> = {
    hostname: '',
    platform: undefined,
    nanoCpus: 0,
    memoryBytes: 0,
    engineVersion: '',
    engineLabels: noEntries,
    plugins: noItems,
    trustRootPem: '',
    issuerSubject: noBytes,
    issuerPublicKey: noBytes,
    engineAvailable: false,
    levelMin: 0,
    levelMax: 0,
    warnings: noItems,
    capabilities: noItems,
    dataPathAddress: '',
    hostNetworks: noItems,
    overlayError: '',
    localIngressOnly: false,
    wireguardKey: '',
    encryptionError: '',
    certificate: undefined,
    genericResources: noItems,
    shoalVersion: '',
    volumes: undefined,
    diskNearlyFull: false,
    mesh: undefined,
    paths: undefined,
    floating: noItems,
    memoryPressure: undefined,
    standby: undefined,
    listeners: undefined,
    impairment: Impairment.unimpaired,
    taskWarnings: noEntries,
    resticVersion: '',
    deadTasks: noItems,
    frozenContainers: noItems,
    replacedLibraries: noItems,
    rebootRequired: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.hostname = reader.string('hostname');
        break;
      case 18: {
        const outerEnd = reader.enter('platform');
        value.platform = readPlatform(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.nanoCpus = reader.int64('nanoCpus');
        break;
      case 32:
        value.memoryBytes = reader.int64('memoryBytes');
        break;
      case 42:
        value.engineVersion = reader.string('engineVersion');
        break;
      case 50:
        value.engineLabels = reader.stringEntry('engineLabels', value.engineLabels);
        break;
      case 58: {
        const outerEnd = reader.enter('plugins');
        value.plugins = reader.added('plugins', value.plugins, readEnginePlugin(reader));
        reader.leave(outerEnd);
        break;
      }
      case 66:
        value.trustRootPem = reader.string('trustRootPem');
        break;
      case 74:
        value.issuerSubject = reader.bytes('issuerSubject');
        break;
      case 82:
        value.issuerPublicKey = reader.bytes('issuerPublicKey');
        break;
      case 88:
        value.engineAvailable = reader.bool('engineAvailable');
        break;
      case 96:
        value.levelMin = reader.uint32('levelMin');
        break;
      case 104:
        value.levelMax = reader.uint32('levelMax');
        break;
      case 114:
        value.warnings = reader.added('warnings', value.warnings, reader.string('warnings'));
        break;
      case 122:
        value.capabilities = reader.added('capabilities', value.capabilities, reader.string('capabilities'));
        break;
      case 130:
        value.dataPathAddress = reader.string('dataPathAddress');
        break;
      case 138: {
        const outerEnd = reader.enter('hostNetworks');
        value.hostNetworks = reader.added('hostNetworks', value.hostNetworks, readHostNetwork(reader));
        reader.leave(outerEnd);
        break;
      }
      case 146:
        value.overlayError = reader.string('overlayError');
        break;
      case 152:
        value.localIngressOnly = reader.bool('localIngressOnly');
        break;
      case 162:
        value.wireguardKey = reader.string('wireguardKey');
        break;
      case 170:
        value.encryptionError = reader.string('encryptionError');
        break;
      case 178: {
        const outerEnd = reader.enter('certificate');
        value.certificate = readNodeCertificate(reader);
        reader.leave(outerEnd);
        break;
      }
      case 186: {
        const outerEnd = reader.enter('genericResources');
        value.genericResources = reader.added('genericResources', value.genericResources, readGenericResource(reader));
        reader.leave(outerEnd);
        break;
      }
      case 194:
        value.shoalVersion = reader.string('shoalVersion');
        break;
      case 202: {
        const outerEnd = reader.enter('volumes');
        value.volumes = readVolumeInventory(reader);
        reader.leave(outerEnd);
        break;
      }
      case 384:
        value.diskNearlyFull = reader.bool('diskNearlyFull');
        break;
      case 562: {
        const outerEnd = reader.enter('mesh');
        value.mesh = readMeshReport(reader);
        reader.leave(outerEnd);
        break;
      }
      case 642: {
        const outerEnd = reader.enter('paths');
        value.paths = readPathReport(reader);
        reader.leave(outerEnd);
        break;
      }
      case 762: {
        const outerEnd = reader.enter('floating');
        value.floating = reader.added('floating', value.floating, readFloatingReport(reader));
        reader.leave(outerEnd);
        break;
      }
      case 1122: {
        const outerEnd = reader.enter('memoryPressure');
        value.memoryPressure = readMemoryPressure(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2402: {
        const outerEnd = reader.enter('standby');
        value.standby = readStandbyReport(reader);
        reader.leave(outerEnd);
        break;
      }
      case 3442: {
        const outerEnd = reader.enter('listeners');
        value.listeners = readHostListeners(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4640:
        value.impairment = reader.int32('impairment') as Impairment;
        break;
      case 6962:
        value.taskWarnings = reader.stringEntry('taskWarnings', value.taskWarnings);
        break;
      case 7042:
        value.resticVersion = reader.string('resticVersion');
        break;
      case 7226:
        value.deadTasks = reader.added('deadTasks', value.deadTasks, reader.string('deadTasks'));
        break;
      case 7602:
        value.frozenContainers = reader.added('frozenContainers', value.frozenContainers, reader.string('frozenContainers'));
        break;
      case 8642:
        value.replacedLibraries = reader.added('replacedLibraries', value.replacedLibraries, reader.string('replacedLibraries'));
        break;
      case 8648:
        value.rebootRequired = reader.bool('rebootRequired');
        break;
      default:
        unknown = reader.skip(tag, nodeDescriptionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface MemoryPressure {
  /** The kernel or the daemon has killed a process because the host, not a cgroup, ran out of memory. */
  readonly killed: boolean;
  /** The service whose task ended that way, or empty. */
  readonly killedServiceId: string;
  /** The service that used the most memory during the shortage; empty if none was measured. */
  readonly largestServiceId: string;
  readonly largestBytes: number;
  /** The memory went to something other than a task. */
  readonly outsideTasks: boolean;
  /** The process that took it, such as `java (pid 812)`; empty if no single one did. */
  readonly outsideProcess: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MemoryPressure of `fields`, with defaults for the rest. */
export function newMemoryPressure(fields: Partial<MemoryPressure> = {}): MemoryPressure {
  const value: MemoryPressure = {
    killed: fields.killed ?? false,
    killedServiceId: fields.killedServiceId ?? '',
    largestServiceId: fields.largestServiceId ?? '',
    largestBytes: fields.largestBytes ?? 0,
    outsideTasks: fields.outsideTasks ?? false,
    outsideProcess: fields.outsideProcess ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMemoryPressure(value: MemoryPressure): Uint8Array {
  const writer = new Writer();
  writeMemoryPressure(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMemoryPressure(bytes: Uint8Array): MemoryPressure {
  return readMemoryPressure(new Reader(bytes, 'MemoryPressure'));
}

export function writeMemoryPressure(writer: Writer, value: MemoryPressure): void {
  if (value.killed) writer.bool(8, value.killed);
  if (value.killedServiceId !== '') writer.string(18, value.killedServiceId);
  if (value.largestServiceId !== '') writer.string(26, value.largestServiceId);
  if (value.largestBytes !== 0) writer.uint64(32, value.largestBytes, 'MemoryPressure.largestBytes');
  if (value.outsideTasks) writer.bool(40, value.outsideTasks);
  if (value.outsideProcess !== '') writer.string(50, value.outsideProcess);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const memoryPressureFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readMemoryPressure(reader: Reader): MemoryPressure {
  const value: Draft<MemoryPressure> = {
    killed: false,
    killedServiceId: '',
    largestServiceId: '',
    largestBytes: 0,
    outsideTasks: false,
    outsideProcess: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.killed = reader.bool('killed');
        break;
      case 18:
        value.killedServiceId = reader.string('killedServiceId');
        break;
      case 26:
        value.largestServiceId = reader.string('largestServiceId');
        break;
      case 32:
        value.largestBytes = reader.uint64('largestBytes');
        break;
      case 40:
        value.outsideTasks = reader.bool('outsideTasks');
        break;
      case 50:
        value.outsideProcess = reader.string('outsideProcess');
        break;
      default:
        unknown = reader.skip(tag, memoryPressureFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FloatingReport {
  readonly address: string;
  /** The node's own address for VRRP. Empty when the node cannot take part. */
  readonly source: string;
  /** Why the node's keepalived does not run, or empty. */
  readonly error: string;
  readonly running: boolean;
  /** By the node's wall clock; 0 unless it holds the address. */
  readonly heldSinceMs: number;
  /** Why the node cannot serve clients, or empty. */
  readonly fault: string;
  /** The hardware address of another machine that answers while this node holds the address. */
  readonly rival: string;
  /** The holder's `--address-program` has not succeeded yet. */
  readonly programPending: boolean;
  readonly programError: string;
  readonly probes: readonly PortProbe[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FloatingReport of `fields`, with defaults for the rest. */
export function newFloatingReport(fields: Partial<FloatingReport> = {}): FloatingReport {
  const value: FloatingReport = {
    address: fields.address ?? '',
    source: fields.source ?? '',
    error: fields.error ?? '',
    running: fields.running ?? false,
    heldSinceMs: fields.heldSinceMs ?? 0,
    fault: fields.fault ?? '',
    rival: fields.rival ?? '',
    programPending: fields.programPending ?? false,
    programError: fields.programError ?? '',
    probes: fields.probes ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFloatingReport(value: FloatingReport): Uint8Array {
  const writer = new Writer();
  writeFloatingReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFloatingReport(bytes: Uint8Array): FloatingReport {
  return readFloatingReport(new Reader(bytes, 'FloatingReport'));
}

export function writeFloatingReport(writer: Writer, value: FloatingReport): void {
  if (value.address !== '') writer.string(10, value.address);
  if (value.source !== '') writer.string(18, value.source);
  if (value.error !== '') writer.string(26, value.error);
  if (value.running) writer.bool(32, value.running);
  if (value.heldSinceMs !== 0) writer.uint64(40, value.heldSinceMs, 'FloatingReport.heldSinceMs');
  if (value.fault !== '') writer.string(50, value.fault);
  if (value.rival !== '') writer.string(58, value.rival);
  if (value.programPending) writer.bool(64, value.programPending);
  if (value.programError !== '') writer.string(74, value.programError);
  for (const item of value.probes) {
    const mark = writer.begin(82);
    writePortProbe(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const floatingReportFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function readFloatingReport(reader: Reader): FloatingReport {
  const value: Draft<FloatingReport> = {
    address: '',
    source: '',
    error: '',
    running: false,
    heldSinceMs: 0,
    fault: '',
    rival: '',
    programPending: false,
    programError: '',
    probes: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.address = reader.string('address');
        break;
      case 18:
        value.source = reader.string('source');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 32:
        value.running = reader.bool('running');
        break;
      case 40:
        value.heldSinceMs = reader.uint64('heldSinceMs');
        break;
      case 50:
        value.fault = reader.string('fault');
        break;
      case 58:
        value.rival = reader.string('rival');
        break;
      case 64:
        value.programPending = reader.bool('programPending');
        break;
      case 74:
        value.programError = reader.string('programError');
        break;
      case 82: {
        const outerEnd = reader.enter('probes');
        value.probes = reader.added('probes', value.probes, readPortProbe(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, floatingReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Whether another member accepts this node's connections on a route port. A brief failure is left out. */
export interface PortProbe {
  readonly nodeId: string;
  readonly port: number;
  readonly answers: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PortProbe of `fields`, with defaults for the rest. */
export function newPortProbe(fields: Partial<PortProbe> = {}): PortProbe {
  const value: PortProbe = {
    nodeId: fields.nodeId ?? '',
    port: fields.port ?? 0,
    answers: fields.answers ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePortProbe(value: PortProbe): Uint8Array {
  const writer = new Writer();
  writePortProbe(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePortProbe(bytes: Uint8Array): PortProbe {
  return readPortProbe(new Reader(bytes, 'PortProbe'));
}

export function writePortProbe(writer: Writer, value: PortProbe): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.port !== 0) writer.uint32(16, value.port, 'PortProbe.port');
  if (value.answers) writer.bool(24, value.answers);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const portProbeFields: readonly number[] = [1, 2, 3];

export function readPortProbe(reader: Reader): PortProbe {
  const value: Draft<PortProbe> = {
    nodeId: '',
    port: 0,
    answers: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 16:
        value.port = reader.uint32('port');
        break;
      case 24:
        value.answers = reader.bool('answers');
        break;
      default:
        unknown = reader.skip(tag, portProbeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PathReport {
  /** True once half of the node's paths are proven, or all are tested and one is proven. */
  readonly tested: boolean;
  /** In order of node id. */
  readonly faults: readonly PathFault[];
  /**
   * The peers with which the node has no WireGuard session, including those that run no WireGuard.
   * Empty unless the node is at `MESH_CLEAR` and has an encrypted network.
   */
  readonly silentTunnels: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PathReport of `fields`, with defaults for the rest. */
export function newPathReport(fields: Partial<PathReport> = {}): PathReport {
  const value: PathReport = {
    tested: fields.tested ?? false,
    faults: fields.faults ?? noItems,
    silentTunnels: fields.silentTunnels ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePathReport(value: PathReport): Uint8Array {
  const writer = new Writer();
  writePathReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePathReport(bytes: Uint8Array): PathReport {
  return readPathReport(new Reader(bytes, 'PathReport'));
}

export function writePathReport(writer: Writer, value: PathReport): void {
  if (value.tested) writer.bool(8, value.tested);
  for (const item of value.faults) {
    const mark = writer.begin(18);
    writePathFault(writer, item);
    writer.finish(mark);
  }
  for (const item of value.silentTunnels) writer.string(26, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pathReportFields: readonly number[] = [1, 2, 3];

export function readPathReport(reader: Reader): PathReport {
  const value: Draft<PathReport> = {
    tested: false,
    faults: noItems,
    silentTunnels: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.tested = reader.bool('tested');
        break;
      case 18: {
        const outerEnd = reader.enter('faults');
        value.faults = reader.added('faults', value.faults, readPathFault(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26:
        value.silentTunnels = reader.added('silentTunnels', value.silentTunnels, reader.string('silentTunnels'));
        break;
      default:
        unknown = reader.skip(tag, pathReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A path to another node that fails its test. */
export interface PathFault {
  readonly nodeId: string;
  /** 0 if no packet passes. Otherwise large packets are lost, and this is the largest MTU that passed. */
  readonly mtuBytes: number;
  /** True if the path has passed before. It then keeps its traffic while small packets pass. */
  readonly wasProven: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PathFault of `fields`, with defaults for the rest. */
export function newPathFault(fields: Partial<PathFault> = {}): PathFault {
  const value: PathFault = {
    nodeId: fields.nodeId ?? '',
    mtuBytes: fields.mtuBytes ?? 0,
    wasProven: fields.wasProven ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePathFault(value: PathFault): Uint8Array {
  const writer = new Writer();
  writePathFault(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePathFault(bytes: Uint8Array): PathFault {
  return readPathFault(new Reader(bytes, 'PathFault'));
}

export function writePathFault(writer: Writer, value: PathFault): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.mtuBytes !== 0) writer.uint32(16, value.mtuBytes, 'PathFault.mtuBytes');
  if (value.wasProven) writer.bool(24, value.wasProven);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pathFaultFields: readonly number[] = [1, 2, 3];

export function readPathFault(reader: Reader): PathFault {
  const value: Draft<PathFault> = {
    nodeId: '',
    mtuBytes: 0,
    wasProven: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 16:
        value.mtuBytes = reader.uint32('mtuBytes');
        break;
      case 24:
        value.wasProven = reader.bool('wasProven');
        break;
      default:
        unknown = reader.skip(tag, pathFaultFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface MeshReport {
  /** The stage that the node's kernel has. */
  readonly stage: MeshStage;
  /** Why the node cannot reach the cluster's stage, or empty. */
  readonly error: string;
  /** At `MESH_TESTING`: the peers whose tunnel has carried packets of full size in both directions. */
  readonly provenPeers: readonly string[];
  /** At `MESH_TESTING`: the peers whose tunnel has carried only small packets. */
  readonly narrowPeers: readonly string[];
  /** The `Topology.mesh_round` that the kernel has. The lists hold only proofs from this round. */
  readonly round: number;
  /** At `MESH_TESTING` and `MESH_SENDING`: the peers that have answered over VXLAN in clear. */
  readonly clearPeers: readonly string[];
  /** The node has tested for so long in this round that a peer missing from a list is unreachable that way. */
  readonly tested: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MeshReport of `fields`, with defaults for the rest. */
export function newMeshReport(fields: Partial<MeshReport> = {}): MeshReport {
  const value: MeshReport = {
    stage: fields.stage ?? MeshStage.meshClear,
    error: fields.error ?? '',
    provenPeers: fields.provenPeers ?? noItems,
    narrowPeers: fields.narrowPeers ?? noItems,
    round: fields.round ?? 0,
    clearPeers: fields.clearPeers ?? noItems,
    tested: fields.tested ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMeshReport(value: MeshReport): Uint8Array {
  const writer = new Writer();
  writeMeshReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMeshReport(bytes: Uint8Array): MeshReport {
  return readMeshReport(new Reader(bytes, 'MeshReport'));
}

export function writeMeshReport(writer: Writer, value: MeshReport): void {
  if (value.stage !== MeshStage.meshClear) writer.int32(8, value.stage, 'MeshReport.stage');
  if (value.error !== '') writer.string(18, value.error);
  for (const item of value.provenPeers) writer.string(26, item);
  for (const item of value.narrowPeers) writer.string(34, item);
  if (value.round !== 0) writer.uint32(600, value.round, 'MeshReport.round');
  for (const item of value.clearPeers) writer.string(610, item);
  if (value.tested) writer.bool(616, value.tested);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const meshReportFields: readonly number[] = [1, 2, 3, 4, 75, 76, 77];

export function readMeshReport(reader: Reader): MeshReport {
  const value: Draft<MeshReport> = {
    stage: MeshStage.meshClear,
    error: '',
    provenPeers: noItems,
    narrowPeers: noItems,
    round: 0,
    clearPeers: noItems,
    tested: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.stage = reader.int32('stage') as MeshStage;
        break;
      case 18:
        value.error = reader.string('error');
        break;
      case 26:
        value.provenPeers = reader.added('provenPeers', value.provenPeers, reader.string('provenPeers'));
        break;
      case 34:
        value.narrowPeers = reader.added('narrowPeers', value.narrowPeers, reader.string('narrowPeers'));
        break;
      case 600:
        value.round = reader.uint32('round');
        break;
      case 610:
        value.clearPeers = reader.added('clearPeers', value.clearPeers, reader.string('clearPeers'));
        break;
      case 616:
        value.tested = reader.bool('tested');
        break;
      default:
        unknown = reader.skip(tag, meshReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The named local volumes of a node, and its host paths that have a record. */
export interface VolumeInventory {
  /** In order of name. */
  readonly copies: readonly VolumeCopy[];
  /** The node has more copies than its description can hold. Those with a record are listed first. */
  readonly truncated: boolean;
  /** The node's volumes that mount a device, such as an NFS export. They get no home. */
  readonly deviceVolumes: readonly string[];
  /** Those of them that give a container a path or a device of the host. */
  readonly hostPathVolumes: readonly string[];
  readonly databases: readonly SeenDatabase[];
  /** The host paths of copies of mounted SQLite files, with commits that the node could not write to the original. */
  readonly databasesSetAside: readonly string[];
  /** One copy of each checkpoint. */
  readonly checkpoints: readonly CheckpointCopy[];
  /** The `optionsChecksum` of those `device_volumes` that have the driver `local`. Since 0.8.0. */
  readonly deviceOptions: ReadonlyMap<string, string>;
  /** Those `device_volumes` whose data is on this node, each with the path that it binds, or no text for a disk. Since 0.8.0. */
  readonly localDevices: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeInventory of `fields`, with defaults for the rest. */
export function newVolumeInventory(fields: Partial<VolumeInventory> = {}): VolumeInventory {
  const value: VolumeInventory = {
    copies: fields.copies ?? noItems,
    truncated: fields.truncated ?? false,
    deviceVolumes: fields.deviceVolumes ?? noItems,
    hostPathVolumes: fields.hostPathVolumes ?? noItems,
    databases: fields.databases ?? noItems,
    databasesSetAside: fields.databasesSetAside ?? noItems,
    checkpoints: fields.checkpoints ?? noItems,
    deviceOptions: fields.deviceOptions ?? noEntries,
    localDevices: fields.localDevices ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeInventory(value: VolumeInventory): Uint8Array {
  const writer = new Writer();
  writeVolumeInventory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeInventory(bytes: Uint8Array): VolumeInventory {
  return readVolumeInventory(new Reader(bytes, 'VolumeInventory'));
}

export function writeVolumeInventory(writer: Writer, value: VolumeInventory): void {
  for (const item of value.copies) {
    const mark = writer.begin(10);
    writeVolumeCopy(writer, item);
    writer.finish(mark);
  }
  if (value.truncated) writer.bool(16, value.truncated);
  for (const item of value.deviceVolumes) writer.string(26, item);
  for (const item of value.hostPathVolumes) writer.string(34, item);
  for (const item of value.databases) {
    const mark = writer.begin(6082);
    writeSeenDatabase(writer, item);
    writer.finish(mark);
  }
  for (const item of value.databasesSetAside) writer.string(6090, item);
  for (const item of value.checkpoints) {
    const mark = writer.begin(6402);
    writeCheckpointCopy(writer, item);
    writer.finish(mark);
  }
  writer.stringMap(6410, value.deviceOptions);
  writer.stringMap(7442, value.localDevices);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeInventoryFields: readonly number[] = [1, 2, 3, 4, 760, 761, 800, 801, 930];

export function readVolumeInventory(reader: Reader): VolumeInventory {
  const value: Draft<VolumeInventory> = {
    copies: noItems,
    truncated: false,
    deviceVolumes: noItems,
    hostPathVolumes: noItems,
    databases: noItems,
    databasesSetAside: noItems,
    checkpoints: noItems,
    deviceOptions: noEntries,
    localDevices: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('copies');
        value.copies = reader.added('copies', value.copies, readVolumeCopy(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.truncated = reader.bool('truncated');
        break;
      case 26:
        value.deviceVolumes = reader.added('deviceVolumes', value.deviceVolumes, reader.string('deviceVolumes'));
        break;
      case 34:
        value.hostPathVolumes = reader.added('hostPathVolumes', value.hostPathVolumes, reader.string('hostPathVolumes'));
        break;
      case 6082: {
        const outerEnd = reader.enter('databases');
        value.databases = reader.added('databases', value.databases, readSeenDatabase(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6090:
        value.databasesSetAside = reader.added('databasesSetAside', value.databasesSetAside, reader.string('databasesSetAside'));
        break;
      case 6402: {
        const outerEnd = reader.enter('checkpoints');
        value.checkpoints = reader.added('checkpoints', value.checkpoints, readCheckpointCopy(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6410:
        value.deviceOptions = reader.stringEntry('deviceOptions', value.deviceOptions);
        break;
      case 7442:
        value.localDevices = reader.stringEntry('localDevices', value.localDevices);
        break;
      default:
        unknown = reader.skip(tag, volumeInventoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A database that a node has found in the container of a task. */
export interface SeenDatabase {
  readonly taskId: string;
  /** Such as `Redis`. */
  readonly database: string;
  /** In the container: the directory of a running server, or else a file that lies, or whose write-ahead log lies, outside every mount. */
  readonly path: string;
  readonly isServer: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SeenDatabase of `fields`, with defaults for the rest. */
export function newSeenDatabase(fields: Partial<SeenDatabase> = {}): SeenDatabase {
  const value: SeenDatabase = {
    taskId: fields.taskId ?? '',
    database: fields.database ?? '',
    path: fields.path ?? '',
    isServer: fields.isServer ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSeenDatabase(value: SeenDatabase): Uint8Array {
  const writer = new Writer();
  writeSeenDatabase(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSeenDatabase(bytes: Uint8Array): SeenDatabase {
  return readSeenDatabase(new Reader(bytes, 'SeenDatabase'));
}

export function writeSeenDatabase(writer: Writer, value: SeenDatabase): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.database !== '') writer.string(18, value.database);
  if (value.path !== '') writer.string(26, value.path);
  if (value.isServer) writer.bool(32, value.isServer);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const seenDatabaseFields: readonly number[] = [1, 2, 3, 4];

export function readSeenDatabase(reader: Reader): SeenDatabase {
  const value: Draft<SeenDatabase> = {
    taskId: '',
    database: '',
    path: '',
    isServer: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 18:
        value.database = reader.string('database');
        break;
      case 26:
        value.path = reader.string('path');
        break;
      case 32:
        value.isServer = reader.bool('isServer');
        break;
      default:
        unknown = reader.skip(tag, seenDatabaseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface VolumeCopy {
  /** The volume's name, or an absolute host path. */
  readonly name: string;
  /** Absent from a copy that has never been a home or a move's destination. */
  readonly record: CopyRecord | undefined;
  readonly empty: boolean;
  /** The name of a running container that mounts the volume and is not a task of this node, or empty. */
  readonly foreignContainer: string;
  /** Like `foreign_container`, for a container that mounts the volume for writing. */
  readonly foreignWriter: string;
  /** The known database whose files the copy holds, and the relative path of one of them. */
  readonly database: string;
  readonly databaseFile: string;
  /** The copy was filled from a file tree, and a container has added or changed a file. */
  readonly hasOwnFiles: boolean;
  /** The copy holds only the files of a file tree, which the next task would get again. */
  readonly isOnlyShipped: boolean;
  /** Also, no shipped path is missing or differs in content, and not all files are empty. Such a copy fails over. */
  readonly isReplaceable: boolean;
  /** The copy is the mounted file system of a pair. */
  readonly isPair: boolean;
  /** The content of `database_file`, if that is a `PG_VERSION`. */
  readonly databaseVersion: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeCopy of `fields`, with defaults for the rest. */
export function newVolumeCopy(fields: Partial<VolumeCopy> = {}): VolumeCopy {
  const value: VolumeCopy = {
    name: fields.name ?? '',
    record: fields.record,
    empty: fields.empty ?? false,
    foreignContainer: fields.foreignContainer ?? '',
    foreignWriter: fields.foreignWriter ?? '',
    database: fields.database ?? '',
    databaseFile: fields.databaseFile ?? '',
    hasOwnFiles: fields.hasOwnFiles ?? false,
    isOnlyShipped: fields.isOnlyShipped ?? false,
    isReplaceable: fields.isReplaceable ?? false,
    isPair: fields.isPair ?? false,
    databaseVersion: fields.databaseVersion ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeCopy(value: VolumeCopy): Uint8Array {
  const writer = new Writer();
  writeVolumeCopy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeCopy(bytes: Uint8Array): VolumeCopy {
  return readVolumeCopy(new Reader(bytes, 'VolumeCopy'));
}

export function writeVolumeCopy(writer: Writer, value: VolumeCopy): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.record !== undefined) {
    const mark = writer.begin(18);
    writeCopyRecord(writer, value.record);
    writer.finish(mark);
  }
  if (value.empty) writer.bool(24, value.empty);
  if (value.foreignContainer !== '') writer.string(34, value.foreignContainer);
  if (value.foreignWriter !== '') writer.string(1042, value.foreignWriter);
  if (value.database !== '') writer.string(1050, value.database);
  if (value.databaseFile !== '') writer.string(1058, value.databaseFile);
  if (value.hasOwnFiles) writer.bool(1064, value.hasOwnFiles);
  if (value.isOnlyShipped) writer.bool(1120, value.isOnlyShipped);
  if (value.isReplaceable) writer.bool(1128, value.isReplaceable);
  if (value.isPair) writer.bool(2640, value.isPair);
  if (value.databaseVersion !== '') writer.string(2650, value.databaseVersion);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeCopyFields: readonly number[] = [1, 2, 3, 4, 130, 131, 132, 133, 140, 141, 330, 331];

export function readVolumeCopy(reader: Reader): VolumeCopy {
  const value: Draft<VolumeCopy> = {
    name: '',
    record: undefined,
    empty: false,
    foreignContainer: '',
    foreignWriter: '',
    database: '',
    databaseFile: '',
    hasOwnFiles: false,
    isOnlyShipped: false,
    isReplaceable: false,
    isPair: false,
    databaseVersion: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18: {
        const outerEnd = reader.enter('record');
        value.record = readCopyRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.empty = reader.bool('empty');
        break;
      case 34:
        value.foreignContainer = reader.string('foreignContainer');
        break;
      case 1042:
        value.foreignWriter = reader.string('foreignWriter');
        break;
      case 1050:
        value.database = reader.string('database');
        break;
      case 1058:
        value.databaseFile = reader.string('databaseFile');
        break;
      case 1064:
        value.hasOwnFiles = reader.bool('hasOwnFiles');
        break;
      case 1120:
        value.isOnlyShipped = reader.bool('isOnlyShipped');
        break;
      case 1128:
        value.isReplaceable = reader.bool('isReplaceable');
        break;
      case 2640:
        value.isPair = reader.bool('isPair');
        break;
      case 2650:
        value.databaseVersion = reader.string('databaseVersion');
        break;
      default:
        unknown = reader.skip(tag, volumeCopyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node records beside a copy, outside the volume and outside Shoal's data root. */
export interface CopyRecord {
  /** See `VolumeHome.lineage`. */
  readonly lineage: string;
  /** The home's generation when the copy was last the home. An incoming copy has that of its source. */
  readonly generation: number;
  readonly state: CopyState;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CopyRecord of `fields`, with defaults for the rest. */
export function newCopyRecord(fields: Partial<CopyRecord> = {}): CopyRecord {
  const value: CopyRecord = {
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    state: fields.state ?? CopyState.copyLive,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCopyRecord(value: CopyRecord): Uint8Array {
  const writer = new Writer();
  writeCopyRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCopyRecord(bytes: Uint8Array): CopyRecord {
  return readCopyRecord(new Reader(bytes, 'CopyRecord'));
}

export function writeCopyRecord(writer: Writer, value: CopyRecord): void {
  if (value.lineage !== '') writer.string(10, value.lineage);
  if (value.generation !== 0) writer.uint64(16, value.generation, 'CopyRecord.generation');
  if (value.state !== CopyState.copyLive) writer.int32(24, value.state, 'CopyRecord.state');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const copyRecordFields: readonly number[] = [1, 2, 3];

export function readCopyRecord(reader: Reader): CopyRecord {
  const value: Draft<CopyRecord> = {
    lineage: '',
    generation: 0,
    state: CopyState.copyLive,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.lineage = reader.string('lineage');
        break;
      case 16:
        value.generation = reader.uint64('generation');
        break;
      case 24:
        value.state = reader.int32('state') as CopyState;
        break;
      default:
        unknown = reader.skip(tag, copyRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The certificate that a node has on its disk. */
export interface NodeCertificate {
  /** SHA-256 of the SubjectPublicKeyInfo. */
  readonly keySha256: Uint8Array;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeCertificate of `fields`, with defaults for the rest. */
export function newNodeCertificate(fields: Partial<NodeCertificate> = {}): NodeCertificate {
  const value: NodeCertificate = {
    keySha256: fields.keySha256 ?? noBytes,
    notBeforeMs: fields.notBeforeMs ?? 0,
    notAfterMs: fields.notAfterMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeCertificate(value: NodeCertificate): Uint8Array {
  const writer = new Writer();
  writeNodeCertificate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeCertificate(bytes: Uint8Array): NodeCertificate {
  return readNodeCertificate(new Reader(bytes, 'NodeCertificate'));
}

export function writeNodeCertificate(writer: Writer, value: NodeCertificate): void {
  if (value.keySha256.length > 0) writer.bytes(10, value.keySha256);
  if (value.notBeforeMs !== 0) writer.uint64(16, value.notBeforeMs, 'NodeCertificate.notBeforeMs');
  if (value.notAfterMs !== 0) writer.uint64(24, value.notAfterMs, 'NodeCertificate.notAfterMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeCertificateFields: readonly number[] = [1, 2, 3];

export function readNodeCertificate(reader: Reader): NodeCertificate {
  const value: Draft<NodeCertificate> = {
    keySha256: noBytes,
    notBeforeMs: 0,
    notAfterMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.keySha256 = reader.bytes('keySha256');
        break;
      case 16:
        value.notBeforeMs = reader.uint64('notBeforeMs');
        break;
      case 24:
        value.notAfterMs = reader.uint64('notAfterMs');
        break;
      default:
        unknown = reader.skip(tag, nodeCertificateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HostNetwork {
  /** CIDR; an address or a resolver is a /32. */
  readonly subnet: string;
  /** A stored format: `route 10.0.0.0/24 dev eth0`, `address 10.0.0.11 of eth0`, `resolver 10.0.0.2`. */
  readonly description: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HostNetwork of `fields`, with defaults for the rest. */
export function newHostNetwork(fields: Partial<HostNetwork> = {}): HostNetwork {
  const value: HostNetwork = {
    subnet: fields.subnet ?? '',
    description: fields.description ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHostNetwork(value: HostNetwork): Uint8Array {
  const writer = new Writer();
  writeHostNetwork(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHostNetwork(bytes: Uint8Array): HostNetwork {
  return readHostNetwork(new Reader(bytes, 'HostNetwork'));
}

export function writeHostNetwork(writer: Writer, value: HostNetwork): void {
  if (value.subnet !== '') writer.string(10, value.subnet);
  if (value.description !== '') writer.string(18, value.description);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hostNetworkFields: readonly number[] = [1, 2];

export function readHostNetwork(reader: Reader): HostNetwork {
  const value: Draft<HostNetwork> = {
    subnet: '',
    description: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.subnet = reader.string('subnet');
        break;
      case 18:
        value.description = reader.string('description');
        break;
      default:
        unknown = reader.skip(tag, hostNetworkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface EnginePlugin {
  readonly type: string;
  readonly name: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A EnginePlugin of `fields`, with defaults for the rest. */
export function newEnginePlugin(fields: Partial<EnginePlugin> = {}): EnginePlugin {
  const value: EnginePlugin = {
    type: fields.type ?? '',
    name: fields.name ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeEnginePlugin(value: EnginePlugin): Uint8Array {
  const writer = new Writer();
  writeEnginePlugin(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeEnginePlugin(bytes: Uint8Array): EnginePlugin {
  return readEnginePlugin(new Reader(bytes, 'EnginePlugin'));
}

export function writeEnginePlugin(writer: Writer, value: EnginePlugin): void {
  if (value.type !== '') writer.string(10, value.type);
  if (value.name !== '') writer.string(18, value.name);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const enginePluginFields: readonly number[] = [1, 2];

export function readEnginePlugin(reader: Reader): EnginePlugin {
  const value: Draft<EnginePlugin> = {
    type: '',
    name: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.type = reader.string('type');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      default:
        unknown = reader.skip(tag, enginePluginFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A node's Raft membership and its effective role. */
export interface NodeLifecycle {
  readonly role: NodeRole;
  readonly raftId: number;
  /** host:port of the manager, empty for a worker. */
  readonly managerAddress: string;
  /**
   * The node's Raft id and manager address before the cluster was recovered without it. The node
   * may still be using them.
   */
  readonly formerRaftId: number;
  readonly formerManagerAddress: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NodeLifecycle of `fields`, with defaults for the rest. */
export function newNodeLifecycle(fields: Partial<NodeLifecycle> = {}): NodeLifecycle {
  const value: NodeLifecycle = {
    role: fields.role ?? NodeRole.worker,
    raftId: fields.raftId ?? 0,
    managerAddress: fields.managerAddress ?? '',
    formerRaftId: fields.formerRaftId ?? 0,
    formerManagerAddress: fields.formerManagerAddress ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNodeLifecycle(value: NodeLifecycle): Uint8Array {
  const writer = new Writer();
  writeNodeLifecycle(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNodeLifecycle(bytes: Uint8Array): NodeLifecycle {
  return readNodeLifecycle(new Reader(bytes, 'NodeLifecycle'));
}

export function writeNodeLifecycle(writer: Writer, value: NodeLifecycle): void {
  if (value.role !== NodeRole.worker) writer.int32(8, value.role, 'NodeLifecycle.role');
  if (value.raftId !== 0) writer.uint64(16, value.raftId, 'NodeLifecycle.raftId');
  if (value.managerAddress !== '') writer.string(26, value.managerAddress);
  if (value.formerRaftId !== 0) writer.uint64(32, value.formerRaftId, 'NodeLifecycle.formerRaftId');
  if (value.formerManagerAddress !== '') writer.string(42, value.formerManagerAddress);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const nodeLifecycleFields: readonly number[] = [1, 2, 3, 4, 5];

export function readNodeLifecycle(reader: Reader): NodeLifecycle {
  const value: Draft<NodeLifecycle> = {
    role: NodeRole.worker,
    raftId: 0,
    managerAddress: '',
    formerRaftId: 0,
    formerManagerAddress: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.role = reader.int32('role') as NodeRole;
        break;
      case 16:
        value.raftId = reader.uint64('raftId');
        break;
      case 26:
        value.managerAddress = reader.string('managerAddress');
        break;
      case 32:
        value.formerRaftId = reader.uint64('formerRaftId');
        break;
      case 42:
        value.formerManagerAddress = reader.string('formerManagerAddress');
        break;
      default:
        unknown = reader.skip(tag, nodeLifecycleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Network {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: NetworkSpec | undefined;
  readonly network: NetworkAllocation | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Network of `fields`, with defaults for the rest. */
export function newNetwork(fields: Partial<Network> = {}): Network {
  const value: Network = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    network: fields.network,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetwork(value: Network): Uint8Array {
  const writer = new Writer();
  writeNetwork(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetwork(bytes: Uint8Array): Network {
  return readNetwork(new Reader(bytes, 'Network'));
}

export function writeNetwork(writer: Writer, value: Network): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Network.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeNetworkSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.network !== undefined) {
    const mark = writer.begin(34);
    writeNetworkAllocation(writer, value.network);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkFields: readonly number[] = [1, 2, 3, 4];

export function readNetwork(reader: Reader): Network {
  const value: Draft<Network> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    network: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readNetworkSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('network');
        value.network = readNetworkAllocation(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, networkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NetworkAllocation {
  /** The network's subnet in CIDR notation. */
  readonly subnet: string;
  readonly gateway: string;
  readonly vni: number;
  /** Why nothing could be allocated, or empty. */
  readonly error: string;
  /**
   * True when the subnet was allocated at cluster level 2 or later. A node refuses such a subnet if
   * it would shadow a host network; for an older subnet it only warns.
   */
  readonly guarded: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NetworkAllocation of `fields`, with defaults for the rest. */
export function newNetworkAllocation(fields: Partial<NetworkAllocation> = {}): NetworkAllocation {
  const value: NetworkAllocation = {
    subnet: fields.subnet ?? '',
    gateway: fields.gateway ?? '',
    vni: fields.vni ?? 0,
    error: fields.error ?? '',
    guarded: fields.guarded ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNetworkAllocation(value: NetworkAllocation): Uint8Array {
  const writer = new Writer();
  writeNetworkAllocation(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNetworkAllocation(bytes: Uint8Array): NetworkAllocation {
  return readNetworkAllocation(new Reader(bytes, 'NetworkAllocation'));
}

export function writeNetworkAllocation(writer: Writer, value: NetworkAllocation): void {
  if (value.subnet !== '') writer.string(10, value.subnet);
  if (value.gateway !== '') writer.string(18, value.gateway);
  if (value.vni !== 0) writer.uint32(24, value.vni, 'NetworkAllocation.vni');
  if (value.error !== '') writer.string(34, value.error);
  if (value.guarded) writer.bool(40, value.guarded);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const networkAllocationFields: readonly number[] = [1, 2, 3, 4, 5];

export function readNetworkAllocation(reader: Reader): NetworkAllocation {
  const value: Draft<NetworkAllocation> = {
    subnet: '',
    gateway: '',
    vni: 0,
    error: '',
    guarded: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.subnet = reader.string('subnet');
        break;
      case 18:
        value.gateway = reader.string('gateway');
        break;
      case 24:
        value.vni = reader.uint32('vni');
        break;
      case 34:
        value.error = reader.string('error');
        break;
      case 40:
        value.guarded = reader.bool('guarded');
        break;
      default:
        unknown = reader.skip(tag, networkAllocationFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A secret or a config: the two tables have the same shape. */
export interface Secret {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: SecretSpec | undefined;
  /** The lifecycle facet. It never changes, so an update of the labels does not copy it. */
  readonly content: SecretContent | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Secret of `fields`, with defaults for the rest. */
export function newSecret(fields: Partial<Secret> = {}): Secret {
  const value: Secret = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    content: fields.content,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSecret(value: Secret): Uint8Array {
  const writer = new Writer();
  writeSecret(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSecret(bytes: Uint8Array): Secret {
  return readSecret(new Reader(bytes, 'Secret'));
}

export function writeSecret(writer: Writer, value: Secret): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Secret.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeSecretSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.content !== undefined) {
    const mark = writer.begin(34);
    writeSecretContent(writer, value.content);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const secretFields: readonly number[] = [1, 2, 3, 4];

export function readSecret(reader: Reader): Secret {
  const value: Draft<Secret> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    content: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readSecretSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('content');
        value.content = readSecretContent(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, secretFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SecretContent {
  readonly data: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SecretContent of `fields`, with defaults for the rest. */
export function newSecretContent(fields: Partial<SecretContent> = {}): SecretContent {
  const value: SecretContent = {
    data: fields.data ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSecretContent(value: SecretContent): Uint8Array {
  const writer = new Writer();
  writeSecretContent(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSecretContent(bytes: Uint8Array): SecretContent {
  return readSecretContent(new Reader(bytes, 'SecretContent'));
}

export function writeSecretContent(writer: Writer, value: SecretContent): void {
  if (value.data.length > 0) writer.bytes(10, value.data);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const secretContentFields: readonly number[] = [1];

export function readSecretContent(reader: Reader): SecretContent {
  const value: Draft<SecretContent> = {
    data: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.data = reader.bytes('data');
        break;
      default:
        unknown = reader.skip(tag, secretContentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The address of a container that is not a task, on an attachable network. */
export interface Attachment {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: AttachmentSpec | undefined;
  readonly network: TaskAddress | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Attachment of `fields`, with defaults for the rest. */
export function newAttachment(fields: Partial<Attachment> = {}): Attachment {
  const value: Attachment = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    network: fields.network,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAttachment(value: Attachment): Uint8Array {
  const writer = new Writer();
  writeAttachment(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAttachment(bytes: Uint8Array): Attachment {
  return readAttachment(new Reader(bytes, 'Attachment'));
}

export function writeAttachment(writer: Writer, value: Attachment): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Attachment.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeAttachmentSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.network !== undefined) {
    const mark = writer.begin(34);
    writeTaskAddress(writer, value.network);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const attachmentFields: readonly number[] = [1, 2, 3, 4];

export function readAttachment(reader: Reader): Attachment {
  const value: Draft<Attachment> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    network: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readAttachmentSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('network');
        value.network = readTaskAddress(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, attachmentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A credential of the remote API. */
export interface ApiToken {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: ApiTokenSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ApiToken of `fields`, with defaults for the rest. */
export function newApiToken(fields: Partial<ApiToken> = {}): ApiToken {
  const value: ApiToken = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeApiToken(value: ApiToken): Uint8Array {
  const writer = new Writer();
  writeApiToken(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeApiToken(bytes: Uint8Array): ApiToken {
  return readApiToken(new Reader(bytes, 'ApiToken'));
}

export function writeApiToken(writer: Writer, value: ApiToken): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'ApiToken.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeApiTokenSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const apiTokenFields: readonly number[] = [1, 2, 3];

export function readApiToken(reader: Reader): ApiToken {
  const value: Draft<ApiToken> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readApiTokenSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, apiTokenFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The certificate of one host name of the HTTP routes, the DNS provider of a zone, the key of the ACME account, or the internal CA. */
export interface Certificate {
  /** `host/<name>`, `dns/<zone>`, `acme-account` or `internal-ca`. */
  readonly id: string;
  readonly createdAtMs: number;
  /** The lifecycle facet. */
  readonly state: CertificateState | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Certificate of `fields`, with defaults for the rest. */
export function newCertificate(fields: Partial<Certificate> = {}): Certificate {
  const value: Certificate = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    state: fields.state,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificate(value: Certificate): Uint8Array {
  const writer = new Writer();
  writeCertificate(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificate(bytes: Uint8Array): Certificate {
  return readCertificate(new Reader(bytes, 'Certificate'));
}

export function writeCertificate(writer: Writer, value: Certificate): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Certificate.createdAtMs');
  if (value.state !== undefined) {
    const mark = writer.begin(26);
    writeCertificateState(writer, value.state);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificateFields: readonly number[] = [1, 2, 3];

export function readCertificate(reader: Reader): Certificate {
  const value: Draft<Certificate> = {
    id: '',
    createdAtMs: 0,
    state: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('state');
        value.state = readCertificateState(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, certificateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CertificateState {
  /** The leaf certificate followed by its intermediates. Empty until the first is issued. */
  readonly chainPem: string;
  readonly keyPkcs8: Uint8Array;
  /** `internal`, or the URL of the ACME directory that issued the certificate. */
  readonly issuer: string;
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  /** The ACME order in progress. A new leader continues it. */
  readonly order: AcmeOrder | undefined;
  /** Absent when the last attempt succeeded. */
  readonly failure: CertificateFailure | undefined;
  /** When the last route that needed the certificate went; 0 while one needs it. */
  readonly unusedSinceMs: number;
  /** The time chosen within the CA's renewal window (RFC 9773); 0 without one. */
  readonly renewalHintMs: number;
  /** How many certificates in a row a hint has replaced early. */
  readonly earlyRenewals: number;
  /** The only field of a row `dns/<zone>`. */
  readonly dnsProvider: DnsProvider | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CertificateState of `fields`, with defaults for the rest. */
export function newCertificateState(fields: Partial<CertificateState> = {}): CertificateState {
  const value: CertificateState = {
    chainPem: fields.chainPem ?? '',
    keyPkcs8: fields.keyPkcs8 ?? noBytes,
    issuer: fields.issuer ?? '',
    notBeforeMs: fields.notBeforeMs ?? 0,
    notAfterMs: fields.notAfterMs ?? 0,
    order: fields.order,
    failure: fields.failure,
    unusedSinceMs: fields.unusedSinceMs ?? 0,
    renewalHintMs: fields.renewalHintMs ?? 0,
    earlyRenewals: fields.earlyRenewals ?? 0,
    dnsProvider: fields.dnsProvider,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificateState(value: CertificateState): Uint8Array {
  const writer = new Writer();
  writeCertificateState(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificateState(bytes: Uint8Array): CertificateState {
  return readCertificateState(new Reader(bytes, 'CertificateState'));
}

export function writeCertificateState(writer: Writer, value: CertificateState): void {
  if (value.chainPem !== '') writer.string(10, value.chainPem);
  if (value.keyPkcs8.length > 0) writer.bytes(18, value.keyPkcs8);
  if (value.issuer !== '') writer.string(26, value.issuer);
  if (value.notBeforeMs !== 0) writer.uint64(32, value.notBeforeMs, 'CertificateState.notBeforeMs');
  if (value.notAfterMs !== 0) writer.uint64(40, value.notAfterMs, 'CertificateState.notAfterMs');
  if (value.order !== undefined) {
    const mark = writer.begin(50);
    writeAcmeOrder(writer, value.order);
    writer.finish(mark);
  }
  if (value.failure !== undefined) {
    const mark = writer.begin(58);
    writeCertificateFailure(writer, value.failure);
    writer.finish(mark);
  }
  if (value.unusedSinceMs !== 0) writer.uint64(64, value.unusedSinceMs, 'CertificateState.unusedSinceMs');
  if (value.renewalHintMs !== 0) writer.uint64(800, value.renewalHintMs, 'CertificateState.renewalHintMs');
  if (value.earlyRenewals !== 0) writer.uint32(808, value.earlyRenewals, 'CertificateState.earlyRenewals');
  if (value.dnsProvider !== undefined) {
    const mark = writer.begin(818);
    writeDnsProvider(writer, value.dnsProvider);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificateStateFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 100, 101, 102];

export function readCertificateState(reader: Reader): CertificateState {
  const value: Draft<CertificateState> = {
    chainPem: '',
    keyPkcs8: noBytes,
    issuer: '',
    notBeforeMs: 0,
    notAfterMs: 0,
    order: undefined,
    failure: undefined,
    unusedSinceMs: 0,
    renewalHintMs: 0,
    earlyRenewals: 0,
    dnsProvider: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.chainPem = reader.string('chainPem');
        break;
      case 18:
        value.keyPkcs8 = reader.bytes('keyPkcs8');
        break;
      case 26:
        value.issuer = reader.string('issuer');
        break;
      case 32:
        value.notBeforeMs = reader.uint64('notBeforeMs');
        break;
      case 40:
        value.notAfterMs = reader.uint64('notAfterMs');
        break;
      case 50: {
        const outerEnd = reader.enter('order');
        value.order = readAcmeOrder(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('failure');
        value.failure = readCertificateFailure(reader);
        reader.leave(outerEnd);
        break;
      }
      case 64:
        value.unusedSinceMs = reader.uint64('unusedSinceMs');
        break;
      case 800:
        value.renewalHintMs = reader.uint64('renewalHintMs');
        break;
      case 808:
        value.earlyRenewals = reader.uint32('earlyRenewals');
        break;
      case 818: {
        const outerEnd = reader.enter('dnsProvider');
        value.dnsProvider = readDnsProvider(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, certificateStateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** How lego publishes the DNS-01 challenges of a zone. */
export interface DnsProvider {
  /** The value of `lego --dns`. */
  readonly name: string;
  /** The credentials, as lego's environment. The API never returns the values. */
  readonly variables: ReadonlyMap<string, string>;
  /** Each is `address:port`. Empty means the resolvers of the host. */
  readonly resolvers: readonly string[];
  /** If not 0, a fixed wait replaces lego's check of the name servers. */
  readonly waitSeconds: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DnsProvider of `fields`, with defaults for the rest. */
export function newDnsProvider(fields: Partial<DnsProvider> = {}): DnsProvider {
  const value: DnsProvider = {
    name: fields.name ?? '',
    variables: fields.variables ?? noEntries,
    resolvers: fields.resolvers ?? noItems,
    waitSeconds: fields.waitSeconds ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDnsProvider(value: DnsProvider): Uint8Array {
  const writer = new Writer();
  writeDnsProvider(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDnsProvider(bytes: Uint8Array): DnsProvider {
  return readDnsProvider(new Reader(bytes, 'DnsProvider'));
}

export function writeDnsProvider(writer: Writer, value: DnsProvider): void {
  if (value.name !== '') writer.string(10, value.name);
  writer.stringMap(18, value.variables);
  for (const item of value.resolvers) writer.string(26, item);
  if (value.waitSeconds !== 0) writer.uint32(32, value.waitSeconds, 'DnsProvider.waitSeconds');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dnsProviderFields: readonly number[] = [1, 2, 3, 4];

export function readDnsProvider(reader: Reader): DnsProvider {
  const value: Draft<DnsProvider> = {
    name: '',
    variables: noEntries,
    resolvers: noItems,
    waitSeconds: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.variables = reader.stringEntry('variables', value.variables);
        break;
      case 26:
        value.resolvers = reader.added('resolvers', value.resolvers, reader.string('resolvers'));
        break;
      case 32:
        value.waitSeconds = reader.uint32('waitSeconds');
        break;
      default:
        unknown = reader.skip(tag, dnsProviderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AcmeOrder {
  readonly directory: string;
  readonly url: string;
  /** The key of the certificate that is ordered. */
  readonly keyPkcs8: Uint8Array;
  /** The HTTP-01 challenge that every node answers. Empty until the CA has named it. */
  readonly token: string;
  readonly keyAuthorization: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AcmeOrder of `fields`, with defaults for the rest. */
export function newAcmeOrder(fields: Partial<AcmeOrder> = {}): AcmeOrder {
  const value: AcmeOrder = {
    directory: fields.directory ?? '',
    url: fields.url ?? '',
    keyPkcs8: fields.keyPkcs8 ?? noBytes,
    token: fields.token ?? '',
    keyAuthorization: fields.keyAuthorization ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAcmeOrder(value: AcmeOrder): Uint8Array {
  const writer = new Writer();
  writeAcmeOrder(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAcmeOrder(bytes: Uint8Array): AcmeOrder {
  return readAcmeOrder(new Reader(bytes, 'AcmeOrder'));
}

export function writeAcmeOrder(writer: Writer, value: AcmeOrder): void {
  if (value.directory !== '') writer.string(10, value.directory);
  if (value.url !== '') writer.string(18, value.url);
  if (value.keyPkcs8.length > 0) writer.bytes(26, value.keyPkcs8);
  if (value.token !== '') writer.string(34, value.token);
  if (value.keyAuthorization !== '') writer.string(42, value.keyAuthorization);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const acmeOrderFields: readonly number[] = [1, 2, 3, 4, 5];

export function readAcmeOrder(reader: Reader): AcmeOrder {
  const value: Draft<AcmeOrder> = {
    directory: '',
    url: '',
    keyPkcs8: noBytes,
    token: '',
    keyAuthorization: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.directory = reader.string('directory');
        break;
      case 18:
        value.url = reader.string('url');
        break;
      case 26:
        value.keyPkcs8 = reader.bytes('keyPkcs8');
        break;
      case 34:
        value.token = reader.string('token');
        break;
      case 42:
        value.keyAuthorization = reader.string('keyAuthorization');
        break;
      default:
        unknown = reader.skip(tag, acmeOrderFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CertificateFailure {
  readonly message: string;
  readonly atMs: number;
  /** The number of failed attempts in a row. */
  readonly count: number;
  readonly nextAttemptMs: number;
  /** The issuer and the generation of the ACME settings that were tried. With others, the next attempt starts at once. */
  readonly scope: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CertificateFailure of `fields`, with defaults for the rest. */
export function newCertificateFailure(fields: Partial<CertificateFailure> = {}): CertificateFailure {
  const value: CertificateFailure = {
    message: fields.message ?? '',
    atMs: fields.atMs ?? 0,
    count: fields.count ?? 0,
    nextAttemptMs: fields.nextAttemptMs ?? 0,
    scope: fields.scope ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCertificateFailure(value: CertificateFailure): Uint8Array {
  const writer = new Writer();
  writeCertificateFailure(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCertificateFailure(bytes: Uint8Array): CertificateFailure {
  return readCertificateFailure(new Reader(bytes, 'CertificateFailure'));
}

export function writeCertificateFailure(writer: Writer, value: CertificateFailure): void {
  if (value.message !== '') writer.string(10, value.message);
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'CertificateFailure.atMs');
  if (value.count !== 0) writer.uint32(24, value.count, 'CertificateFailure.count');
  if (value.nextAttemptMs !== 0) writer.uint64(32, value.nextAttemptMs, 'CertificateFailure.nextAttemptMs');
  if (value.scope !== '') writer.string(42, value.scope);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const certificateFailureFields: readonly number[] = [1, 2, 3, 4, 5];

export function readCertificateFailure(reader: Reader): CertificateFailure {
  const value: Draft<CertificateFailure> = {
    message: '',
    atMs: 0,
    count: 0,
    nextAttemptMs: 0,
    scope: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.message = reader.string('message');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 24:
        value.count = reader.uint32('count');
        break;
      case 32:
        value.nextAttemptMs = reader.uint64('nextAttemptMs');
        break;
      case 42:
        value.scope = reader.string('scope');
        break;
      default:
        unknown = reader.skip(tag, certificateFailureFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The cluster's credentials for one registry. */
export interface RegistryLogin {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: RegistryLoginSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RegistryLogin of `fields`, with defaults for the rest. */
export function newRegistryLogin(fields: Partial<RegistryLogin> = {}): RegistryLogin {
  const value: RegistryLogin = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRegistryLogin(value: RegistryLogin): Uint8Array {
  const writer = new Writer();
  writeRegistryLogin(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRegistryLogin(bytes: Uint8Array): RegistryLogin {
  return readRegistryLogin(new Reader(bytes, 'RegistryLogin'));
}

export function writeRegistryLogin(writer: Writer, value: RegistryLogin): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'RegistryLogin.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeRegistryLoginSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const registryLoginFields: readonly number[] = [1, 2, 3];

export function readRegistryLogin(reader: Reader): RegistryLogin {
  const value: Draft<RegistryLogin> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readRegistryLoginSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, registryLoginFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RegistryLoginSpec {
  /** Host name in lower case, with the port if it has one. */
  readonly registry: string;
  readonly username: string;
  /** The value of `X-Registry-Auth`. Never returned by the API. */
  readonly auth: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RegistryLoginSpec of `fields`, with defaults for the rest. */
export function newRegistryLoginSpec(fields: Partial<RegistryLoginSpec> = {}): RegistryLoginSpec {
  const value: RegistryLoginSpec = {
    registry: fields.registry ?? '',
    username: fields.username ?? '',
    auth: fields.auth ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRegistryLoginSpec(value: RegistryLoginSpec): Uint8Array {
  const writer = new Writer();
  writeRegistryLoginSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRegistryLoginSpec(bytes: Uint8Array): RegistryLoginSpec {
  return readRegistryLoginSpec(new Reader(bytes, 'RegistryLoginSpec'));
}

export function writeRegistryLoginSpec(writer: Writer, value: RegistryLoginSpec): void {
  if (value.registry !== '') writer.string(10, value.registry);
  if (value.username !== '') writer.string(18, value.username);
  if (value.auth !== '') writer.string(26, value.auth);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const registryLoginSpecFields: readonly number[] = [1, 2, 3];

export function readRegistryLoginSpec(reader: Reader): RegistryLoginSpec {
  const value: Draft<RegistryLoginSpec> = {
    registry: '',
    username: '',
    auth: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.registry = reader.string('registry');
        break;
      case 18:
        value.username = reader.string('username');
        break;
      case 26:
        value.auth = reader.string('auth');
        break;
      default:
        unknown = reader.skip(tag, registryLoginSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A tag that was pushed to the cluster. */
export interface PushedImage {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: PushedImageSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PushedImage of `fields`, with defaults for the rest. */
export function newPushedImage(fields: Partial<PushedImage> = {}): PushedImage {
  const value: PushedImage = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePushedImage(value: PushedImage): Uint8Array {
  const writer = new Writer();
  writePushedImage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePushedImage(bytes: Uint8Array): PushedImage {
  return readPushedImage(new Reader(bytes, 'PushedImage'));
}

export function writePushedImage(writer: Writer, value: PushedImage): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'PushedImage.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writePushedImageSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pushedImageFields: readonly number[] = [1, 2, 3];

export function readPushedImage(reader: Reader): PushedImage {
  const value: Draft<PushedImage> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readPushedImageSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, pushedImageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PushedImageSpec {
  /** `name:tag`, without Docker Hub's default prefixes. */
  readonly tag: string;
  /** Newest first. The tag means the first one; services may still run the others or roll back to them. */
  readonly versions: readonly ImageVersion[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PushedImageSpec of `fields`, with defaults for the rest. */
export function newPushedImageSpec(fields: Partial<PushedImageSpec> = {}): PushedImageSpec {
  const value: PushedImageSpec = {
    tag: fields.tag ?? '',
    versions: fields.versions ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePushedImageSpec(value: PushedImageSpec): Uint8Array {
  const writer = new Writer();
  writePushedImageSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePushedImageSpec(bytes: Uint8Array): PushedImageSpec {
  return readPushedImageSpec(new Reader(bytes, 'PushedImageSpec'));
}

export function writePushedImageSpec(writer: Writer, value: PushedImageSpec): void {
  if (value.tag !== '') writer.string(10, value.tag);
  for (const item of value.versions) {
    const mark = writer.begin(18);
    writeImageVersion(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pushedImageSpecFields: readonly number[] = [1, 2];

export function readPushedImageSpec(reader: Reader): PushedImageSpec {
  const value: Draft<PushedImageSpec> = {
    tag: '',
    versions: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.tag = reader.string('tag');
        break;
      case 18: {
        const outerEnd = reader.enter('versions');
        value.versions = reader.added('versions', value.versions, readImageVersion(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, pushedImageSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ImageVersion {
  /** The digest of its config, `sha256:...`. A row that was stored beside nodes of 0.2.0 may have the id in a containerd image store. */
  readonly imageId: string;
  readonly platform: Platform | undefined;
  readonly sizeBytes: number;
  readonly pushedAtMs: number;
  /** Ids of the nodes that reported a copy. */
  readonly holders: readonly string[];
  /** Hashes of the inputs from which a client has built it for `stack`, newest first. */
  readonly buildKeys: readonly string[];
  /** The stack that it was pushed for, if any. */
  readonly stack: string;
  /** An operator or a stack token has pushed it, so the tag means this version only in that stack. */
  readonly isConfined: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageVersion of `fields`, with defaults for the rest. */
export function newImageVersion(fields: Partial<ImageVersion> = {}): ImageVersion {
  const value: ImageVersion = {
    imageId: fields.imageId ?? '',
    platform: fields.platform,
    sizeBytes: fields.sizeBytes ?? 0,
    pushedAtMs: fields.pushedAtMs ?? 0,
    holders: fields.holders ?? noItems,
    buildKeys: fields.buildKeys ?? noItems,
    stack: fields.stack ?? '',
    isConfined: fields.isConfined ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageVersion(value: ImageVersion): Uint8Array {
  const writer = new Writer();
  writeImageVersion(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageVersion(bytes: Uint8Array): ImageVersion {
  return readImageVersion(new Reader(bytes, 'ImageVersion'));
}

export function writeImageVersion(writer: Writer, value: ImageVersion): void {
  if (value.imageId !== '') writer.string(10, value.imageId);
  if (value.platform !== undefined) {
    const mark = writer.begin(18);
    writePlatform(writer, value.platform);
    writer.finish(mark);
  }
  if (value.sizeBytes !== 0) writer.uint64(24, value.sizeBytes, 'ImageVersion.sizeBytes');
  if (value.pushedAtMs !== 0) writer.uint64(32, value.pushedAtMs, 'ImageVersion.pushedAtMs');
  for (const item of value.holders) writer.string(42, item);
  for (const item of value.buildKeys) writer.string(962, item);
  if (value.stack !== '') writer.string(1042, value.stack);
  if (value.isConfined) writer.bool(1048, value.isConfined);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageVersionFields: readonly number[] = [1, 2, 3, 4, 5, 120, 130, 131];

export function readImageVersion(reader: Reader): ImageVersion {
  const value: Draft<ImageVersion> = {
    imageId: '',
    platform: undefined,
    sizeBytes: 0,
    pushedAtMs: 0,
    holders: noItems,
    buildKeys: noItems,
    stack: '',
    isConfined: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.imageId = reader.string('imageId');
        break;
      case 18: {
        const outerEnd = reader.enter('platform');
        value.platform = readPlatform(reader);
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 32:
        value.pushedAtMs = reader.uint64('pushedAtMs');
        break;
      case 42:
        value.holders = reader.added('holders', value.holders, reader.string('holders'));
        break;
      case 962:
        value.buildKeys = reader.added('buildKeys', value.buildKeys, reader.string('buildKeys'));
        break;
      case 1042:
        value.stack = reader.string('stack');
        break;
      case 1048:
        value.isConfined = reader.bool('isConfined');
        break;
      default:
        unknown = reader.skip(tag, imageVersionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A local volume or a host path that has a home. */
export interface Volume {
  /** The volume's name, or the absolute host path. */
  readonly id: string;
  readonly createdAtMs: number;
  /** The placement facet. */
  readonly home: VolumeHome | undefined;
  /** The desired facet: the latest operation. */
  readonly operation: VolumeOperation | undefined;
  /** The status facet. Absent until a backup is scheduled or requested. */
  readonly backups: BackupState | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Volume of `fields`, with defaults for the rest. */
export function newVolume(fields: Partial<Volume> = {}): Volume {
  const value: Volume = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    home: fields.home,
    operation: fields.operation,
    backups: fields.backups,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolume(value: Volume): Uint8Array {
  const writer = new Writer();
  writeVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolume(bytes: Uint8Array): Volume {
  return readVolume(new Reader(bytes, 'Volume'));
}

export function writeVolume(writer: Writer, value: Volume): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Volume.createdAtMs');
  if (value.home !== undefined) {
    const mark = writer.begin(26);
    writeVolumeHome(writer, value.home);
    writer.finish(mark);
  }
  if (value.operation !== undefined) {
    const mark = writer.begin(34);
    writeVolumeOperation(writer, value.operation);
    writer.finish(mark);
  }
  if (value.backups !== undefined) {
    const mark = writer.begin(42);
    writeBackupState(writer, value.backups);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeFields: readonly number[] = [1, 2, 3, 4, 5];

export function readVolume(reader: Reader): Volume {
  const value: Draft<Volume> = {
    id: '',
    createdAtMs: 0,
    home: undefined,
    operation: undefined,
    backups: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('home');
        value.home = readVolumeHome(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('operation');
        value.operation = readVolumeOperation(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('backups');
        value.backups = readBackupState(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, volumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The schedule and the latest results of the backups of a volume or of the cluster. */
export interface BackupState {
  /** The cron pattern from which `due_at_ms` was computed. Empty without a schedule. */
  readonly schedule: string;
  /** The earliest scheduled time that no successful backup has covered. */
  readonly dueAtMs: number;
  /** Counts the backups that users have asked for. One is pending while `served` is lower. */
  readonly requested: number;
  readonly served: number;
  /** The latest backup that succeeded. */
  readonly success: BackupSuccess | undefined;
  /** What went wrong in the latest attempt. If `failures` is 0, the snapshot was stored all the same. */
  readonly error: string;
  readonly failedAtMs: number;
  /** Failed attempts since the last success. */
  readonly failures: number;
  /** The retention that the stored snapshots were promised, as a value of `shoal.backup.keep`; empty keeps all. Only an admin lowers it. */
  readonly keep: string;
  /** When the volume's data was last replaced by something other than a snapshot. The retention never removes older snapshots. */
  readonly seriesMs: number;
  readonly checks: BackupChecks | undefined;
  /** Absent if the latest housekeeping has run. */
  readonly skippedHousekeeping: SkippedHousekeeping | undefined;
  /** The volume's last services had `shoal.backup.schedule=none`. */
  readonly isOptedOut: boolean;
  /** The tag of the present series, once a step of cluster time has moved the time that it was named after. */
  readonly series: string;
  /** The standard error of the backup command. Below level 4, it ends `error`. */
  readonly output: string;
  /** Equals `requested` if no pending request needs its backup read back. */
  readonly quickRequest: number;
  /** Present from the first job that ships the database's log until its server has dropped the slot. Needs the feature `rewind`. */
  readonly log: LogState | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupState of `fields`, with defaults for the rest. */
export function newBackupState(fields: Partial<BackupState> = {}): BackupState {
  const value: BackupState = {
    schedule: fields.schedule ?? '',
    dueAtMs: fields.dueAtMs ?? 0,
    requested: fields.requested ?? 0,
    served: fields.served ?? 0,
    success: fields.success,
    error: fields.error ?? '',
    failedAtMs: fields.failedAtMs ?? 0,
    failures: fields.failures ?? 0,
    keep: fields.keep ?? '',
    seriesMs: fields.seriesMs ?? 0,
    checks: fields.checks,
    skippedHousekeeping: fields.skippedHousekeeping,
    isOptedOut: fields.isOptedOut ?? false,
    series: fields.series ?? '',
    output: fields.output ?? '',
    quickRequest: fields.quickRequest ?? 0,
    log: fields.log,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupState(value: BackupState): Uint8Array {
  const writer = new Writer();
  writeBackupState(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupState(bytes: Uint8Array): BackupState {
  return readBackupState(new Reader(bytes, 'BackupState'));
}

export function writeBackupState(writer: Writer, value: BackupState): void {
  if (value.schedule !== '') writer.string(10, value.schedule);
  if (value.dueAtMs !== 0) writer.uint64(16, value.dueAtMs, 'BackupState.dueAtMs');
  if (value.requested !== 0) writer.uint64(24, value.requested, 'BackupState.requested');
  if (value.served !== 0) writer.uint64(32, value.served, 'BackupState.served');
  if (value.success !== undefined) {
    const mark = writer.begin(42);
    writeBackupSuccess(writer, value.success);
    writer.finish(mark);
  }
  if (value.error !== '') writer.string(50, value.error);
  if (value.failedAtMs !== 0) writer.uint64(56, value.failedAtMs, 'BackupState.failedAtMs');
  if (value.failures !== 0) writer.uint32(64, value.failures, 'BackupState.failures');
  if (value.keep !== '') writer.string(74, value.keep);
  if (value.seriesMs !== 0) writer.uint64(80, value.seriesMs, 'BackupState.seriesMs');
  if (value.checks !== undefined) {
    const mark = writer.begin(1362);
    writeBackupChecks(writer, value.checks);
    writer.finish(mark);
  }
  if (value.skippedHousekeeping !== undefined) {
    const mark = writer.begin(1442);
    writeSkippedHousekeeping(writer, value.skippedHousekeeping);
    writer.finish(mark);
  }
  if (value.isOptedOut) writer.bool(1600, value.isOptedOut);
  if (value.series !== '') writer.string(2082, value.series);
  if (value.output !== '') writer.string(2242, value.output);
  if (value.quickRequest !== 0) writer.uint64(3520, value.quickRequest, 'BackupState.quickRequest');
  if (value.log !== undefined) {
    const mark = writer.begin(7602);
    writeLogState(writer, value.log);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupStateFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 170, 180, 200, 260, 280, 440, 950];

export function readBackupState(reader: Reader): BackupState {
  const value: Draft<BackupState> = {
    schedule: '',
    dueAtMs: 0,
    requested: 0,
    served: 0,
    success: undefined,
    error: '',
    failedAtMs: 0,
    failures: 0,
    keep: '',
    seriesMs: 0,
    checks: undefined,
    skippedHousekeeping: undefined,
    isOptedOut: false,
    series: '',
    output: '',
    quickRequest: 0,
    log: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.schedule = reader.string('schedule');
        break;
      case 16:
        value.dueAtMs = reader.uint64('dueAtMs');
        break;
      case 24:
        value.requested = reader.uint64('requested');
        break;
      case 32:
        value.served = reader.uint64('served');
        break;
      case 42: {
        const outerEnd = reader.enter('success');
        value.success = readBackupSuccess(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50:
        value.error = reader.string('error');
        break;
      case 56:
        value.failedAtMs = reader.uint64('failedAtMs');
        break;
      case 64:
        value.failures = reader.uint32('failures');
        break;
      case 74:
        value.keep = reader.string('keep');
        break;
      case 80:
        value.seriesMs = reader.uint64('seriesMs');
        break;
      case 1362: {
        const outerEnd = reader.enter('checks');
        value.checks = readBackupChecks(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1442: {
        const outerEnd = reader.enter('skippedHousekeeping');
        value.skippedHousekeeping = readSkippedHousekeeping(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1600:
        value.isOptedOut = reader.bool('isOptedOut');
        break;
      case 2082:
        value.series = reader.string('series');
        break;
      case 2242:
        value.output = reader.string('output');
        break;
      case 3520:
        value.quickRequest = reader.uint64('quickRequest');
        break;
      case 7602: {
        const outerEnd = reader.enter('log');
        value.log = readLogState(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupStateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** How far a PostgreSQL's log is stored. The home is up to a minute further. */
export interface LogState {
  /** The id of the unbroken history that is being shipped, and the position up to which it is stored. */
  readonly chain: string;
  readonly position: number;
  /** On the server's clock: every commit that was acknowledged then is stored. */
  readonly untilMs: number;
  /** When the chain's first base was stored, or 0. */
  readonly sinceMs: number;
  /** Why the log is not shipped, once that is a problem. */
  readonly problem: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogState of `fields`, with defaults for the rest. */
export function newLogState(fields: Partial<LogState> = {}): LogState {
  const value: LogState = {
    chain: fields.chain ?? '',
    position: fields.position ?? 0,
    untilMs: fields.untilMs ?? 0,
    sinceMs: fields.sinceMs ?? 0,
    problem: fields.problem ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogState(value: LogState): Uint8Array {
  const writer = new Writer();
  writeLogState(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogState(bytes: Uint8Array): LogState {
  return readLogState(new Reader(bytes, 'LogState'));
}

export function writeLogState(writer: Writer, value: LogState): void {
  if (value.chain !== '') writer.string(10, value.chain);
  if (value.position !== 0) writer.uint64(16, value.position, 'LogState.position');
  if (value.untilMs !== 0) writer.uint64(24, value.untilMs, 'LogState.untilMs');
  if (value.sinceMs !== 0) writer.uint64(32, value.sinceMs, 'LogState.sinceMs');
  if (value.problem !== '') writer.string(42, value.problem);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logStateFields: readonly number[] = [1, 2, 3, 4, 5];

export function readLogState(reader: Reader): LogState {
  const value: Draft<LogState> = {
    chain: '',
    position: 0,
    untilMs: 0,
    sinceMs: 0,
    problem: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.chain = reader.string('chain');
        break;
      case 16:
        value.position = reader.uint64('position');
        break;
      case 24:
        value.untilMs = reader.uint64('untilMs');
        break;
      case 32:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 42:
        value.problem = reader.string('problem');
        break;
      default:
        unknown = reader.skip(tag, logStateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** How far a restore replays the log after its snapshot. */
export interface LogReplay {
  /** 0 for the end of the log. */
  readonly atMs: number;
  readonly position: number;
  /** The time of the last commit that is kept, or 0 if there is none since the snapshot. */
  readonly commitMs: number;
  /** The moment whose data the volume gets. */
  readonly untilMs: number;
  /** As in `LogBase`. */
  readonly image: string;
  readonly isPushed: boolean;
  /** The log of this chain is known to reach this position. */
  readonly chain: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogReplay of `fields`, with defaults for the rest. */
export function newLogReplay(fields: Partial<LogReplay> = {}): LogReplay {
  const value: LogReplay = {
    atMs: fields.atMs ?? 0,
    position: fields.position ?? 0,
    commitMs: fields.commitMs ?? 0,
    untilMs: fields.untilMs ?? 0,
    image: fields.image ?? '',
    isPushed: fields.isPushed ?? false,
    chain: fields.chain ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogReplay(value: LogReplay): Uint8Array {
  const writer = new Writer();
  writeLogReplay(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogReplay(bytes: Uint8Array): LogReplay {
  return readLogReplay(new Reader(bytes, 'LogReplay'));
}

export function writeLogReplay(writer: Writer, value: LogReplay): void {
  if (value.atMs !== 0) writer.uint64(8, value.atMs, 'LogReplay.atMs');
  if (value.position !== 0) writer.uint64(16, value.position, 'LogReplay.position');
  if (value.commitMs !== 0) writer.uint64(24, value.commitMs, 'LogReplay.commitMs');
  if (value.untilMs !== 0) writer.uint64(32, value.untilMs, 'LogReplay.untilMs');
  if (value.image !== '') writer.string(42, value.image);
  if (value.isPushed) writer.bool(48, value.isPushed);
  if (value.chain !== '') writer.string(58, value.chain);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logReplayFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readLogReplay(reader: Reader): LogReplay {
  const value: Draft<LogReplay> = {
    atMs: 0,
    position: 0,
    commitMs: 0,
    untilMs: 0,
    image: '',
    isPushed: false,
    chain: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.atMs = reader.uint64('atMs');
        break;
      case 16:
        value.position = reader.uint64('position');
        break;
      case 24:
        value.commitMs = reader.uint64('commitMs');
        break;
      case 32:
        value.untilMs = reader.uint64('untilMs');
        break;
      case 42:
        value.image = reader.string('image');
        break;
      case 48:
        value.isPushed = reader.bool('isPushed');
        break;
      case 58:
        value.chain = reader.string('chain');
        break;
      default:
        unknown = reader.skip(tag, logReplayFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Why old snapshots and unused data are still in a repository. */
export interface SkippedHousekeeping {
  readonly reason: string;
  /** Cluster time since which every attempt has failed. 0 for append-only storage. */
  readonly sinceMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SkippedHousekeeping of `fields`, with defaults for the rest. */
export function newSkippedHousekeeping(fields: Partial<SkippedHousekeeping> = {}): SkippedHousekeeping {
  const value: SkippedHousekeeping = {
    reason: fields.reason ?? '',
    sinceMs: fields.sinceMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSkippedHousekeeping(value: SkippedHousekeeping): Uint8Array {
  const writer = new Writer();
  writeSkippedHousekeeping(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSkippedHousekeeping(bytes: Uint8Array): SkippedHousekeeping {
  return readSkippedHousekeeping(new Reader(bytes, 'SkippedHousekeeping'));
}

export function writeSkippedHousekeeping(writer: Writer, value: SkippedHousekeeping): void {
  if (value.reason !== '') writer.string(10, value.reason);
  if (value.sinceMs !== 0) writer.uint64(16, value.sinceMs, 'SkippedHousekeeping.sinceMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const skippedHousekeepingFields: readonly number[] = [1, 2];

export function readSkippedHousekeeping(reader: Reader): SkippedHousekeeping {
  const value: Draft<SkippedHousekeeping> = {
    reason: '',
    sinceMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.reason = reader.string('reason');
        break;
      case 16:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      default:
        unknown = reader.skip(tag, skippedHousekeepingFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The checks of a volume's repository, or of the cluster's own repositories. */
export interface BackupChecks {
  readonly repositories: readonly CheckedRepository[];
  /** When the latest check ended, and the snapshot of the backup that was the latest then. */
  readonly atMs: number;
  readonly snapshot: string;
  /** When a check last found the latest backup intact. */
  readonly verifiedAtMs: number;
  /** When a new backup was last checked. The next one waits until an hour later. */
  readonly newBackupAtMs: number;
  /** A job has failed in a way that damage would explain, so a check is due. */
  readonly suspect: boolean;
  readonly damagedSinceMs: number;
  readonly failure: CheckFailure | undefined;
  /** Counts the parts of the data that were read. It selects the next part. */
  readonly partsRead: number;
  readonly readDueMs: number;
  readonly readFailure: CheckFailure | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupChecks of `fields`, with defaults for the rest. */
export function newBackupChecks(fields: Partial<BackupChecks> = {}): BackupChecks {
  const value: BackupChecks = {
    repositories: fields.repositories ?? noItems,
    atMs: fields.atMs ?? 0,
    snapshot: fields.snapshot ?? '',
    verifiedAtMs: fields.verifiedAtMs ?? 0,
    newBackupAtMs: fields.newBackupAtMs ?? 0,
    suspect: fields.suspect ?? false,
    damagedSinceMs: fields.damagedSinceMs ?? 0,
    failure: fields.failure,
    partsRead: fields.partsRead ?? 0,
    readDueMs: fields.readDueMs ?? 0,
    readFailure: fields.readFailure,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupChecks(value: BackupChecks): Uint8Array {
  const writer = new Writer();
  writeBackupChecks(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupChecks(bytes: Uint8Array): BackupChecks {
  return readBackupChecks(new Reader(bytes, 'BackupChecks'));
}

export function writeBackupChecks(writer: Writer, value: BackupChecks): void {
  for (const item of value.repositories) {
    const mark = writer.begin(10);
    writeCheckedRepository(writer, item);
    writer.finish(mark);
  }
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'BackupChecks.atMs');
  if (value.snapshot !== '') writer.string(26, value.snapshot);
  if (value.verifiedAtMs !== 0) writer.uint64(32, value.verifiedAtMs, 'BackupChecks.verifiedAtMs');
  if (value.newBackupAtMs !== 0) writer.uint64(40, value.newBackupAtMs, 'BackupChecks.newBackupAtMs');
  if (value.suspect) writer.bool(48, value.suspect);
  if (value.damagedSinceMs !== 0) writer.uint64(56, value.damagedSinceMs, 'BackupChecks.damagedSinceMs');
  if (value.failure !== undefined) {
    const mark = writer.begin(66);
    writeCheckFailure(writer, value.failure);
    writer.finish(mark);
  }
  if (value.partsRead !== 0) writer.uint32(72, value.partsRead, 'BackupChecks.partsRead');
  if (value.readDueMs !== 0) writer.uint64(80, value.readDueMs, 'BackupChecks.readDueMs');
  if (value.readFailure !== undefined) {
    const mark = writer.begin(90);
    writeCheckFailure(writer, value.readFailure);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupChecksFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11];

export function readBackupChecks(reader: Reader): BackupChecks {
  const value: Draft<BackupChecks> = {
    repositories: noItems,
    atMs: 0,
    snapshot: '',
    verifiedAtMs: 0,
    newBackupAtMs: 0,
    suspect: false,
    damagedSinceMs: 0,
    failure: undefined,
    partsRead: 0,
    readDueMs: 0,
    readFailure: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('repositories');
        value.repositories = reader.added('repositories', value.repositories, readCheckedRepository(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 26:
        value.snapshot = reader.string('snapshot');
        break;
      case 32:
        value.verifiedAtMs = reader.uint64('verifiedAtMs');
        break;
      case 40:
        value.newBackupAtMs = reader.uint64('newBackupAtMs');
        break;
      case 48:
        value.suspect = reader.bool('suspect');
        break;
      case 56:
        value.damagedSinceMs = reader.uint64('damagedSinceMs');
        break;
      case 66: {
        const outerEnd = reader.enter('failure');
        value.failure = readCheckFailure(reader);
        reader.leave(outerEnd);
        break;
      }
      case 72:
        value.partsRead = reader.uint32('partsRead');
        break;
      case 80:
        value.readDueMs = reader.uint64('readDueMs');
        break;
      case 90: {
        const outerEnd = reader.enter('readFailure');
        value.readFailure = readCheckFailure(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupChecksFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Attempts in a row that had no result. */
export interface CheckFailure {
  readonly count: number;
  readonly atMs: number;
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckFailure of `fields`, with defaults for the rest. */
export function newCheckFailure(fields: Partial<CheckFailure> = {}): CheckFailure {
  const value: CheckFailure = {
    count: fields.count ?? 0,
    atMs: fields.atMs ?? 0,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckFailure(value: CheckFailure): Uint8Array {
  const writer = new Writer();
  writeCheckFailure(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckFailure(bytes: Uint8Array): CheckFailure {
  return readCheckFailure(new Reader(bytes, 'CheckFailure'));
}

export function writeCheckFailure(writer: Writer, value: CheckFailure): void {
  if (value.count !== 0) writer.uint32(8, value.count, 'CheckFailure.count');
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'CheckFailure.atMs');
  if (value.error !== '') writer.string(26, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkFailureFields: readonly number[] = [1, 2, 3];

export function readCheckFailure(reader: Reader): CheckFailure {
  const value: Draft<CheckFailure> = {
    count: 0,
    atMs: 0,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.count = reader.uint32('count');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, checkFailureFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CheckedRepository {
  /** `volume`, `log`, `cluster`, `images` or `trees`. */
  readonly kind: string;
  /** A digest of the location and the password, and for a directory of the node. Findings from another place do not compare. */
  readonly place: string;
  /** restic's id of the repository. */
  readonly repositoryId: string;
  readonly damage: RepositoryDamage | undefined;
  /** The latest backup cannot be restored. */
  readonly affectsLatest: boolean;
  /** What has disappeared from the location, for users. It stays until `shoal volume repair`. */
  readonly loss: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckedRepository of `fields`, with defaults for the rest. */
export function newCheckedRepository(fields: Partial<CheckedRepository> = {}): CheckedRepository {
  const value: CheckedRepository = {
    kind: fields.kind ?? '',
    place: fields.place ?? '',
    repositoryId: fields.repositoryId ?? '',
    damage: fields.damage,
    affectsLatest: fields.affectsLatest ?? false,
    loss: fields.loss ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckedRepository(value: CheckedRepository): Uint8Array {
  const writer = new Writer();
  writeCheckedRepository(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckedRepository(bytes: Uint8Array): CheckedRepository {
  return readCheckedRepository(new Reader(bytes, 'CheckedRepository'));
}

export function writeCheckedRepository(writer: Writer, value: CheckedRepository): void {
  if (value.kind !== '') writer.string(10, value.kind);
  if (value.place !== '') writer.string(18, value.place);
  if (value.repositoryId !== '') writer.string(26, value.repositoryId);
  if (value.damage !== undefined) {
    const mark = writer.begin(34);
    writeRepositoryDamage(writer, value.damage);
    writer.finish(mark);
  }
  if (value.affectsLatest) writer.bool(40, value.affectsLatest);
  if (value.loss !== '') writer.string(50, value.loss);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkedRepositoryFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readCheckedRepository(reader: Reader): CheckedRepository {
  const value: Draft<CheckedRepository> = {
    kind: '',
    place: '',
    repositoryId: '',
    damage: undefined,
    affectsLatest: false,
    loss: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.kind = reader.string('kind');
        break;
      case 18:
        value.place = reader.string('place');
        break;
      case 26:
        value.repositoryId = reader.string('repositoryId');
        break;
      case 34: {
        const outerEnd = reader.enter('damage');
        value.damage = readRepositoryDamage(reader);
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.affectsLatest = reader.bool('affectsLatest');
        break;
      case 50:
        value.loss = reader.string('loss');
        break;
      default:
        unknown = reader.skip(tag, checkedRepositoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RepositoryDamage {
  /** The first 8 digits of the snapshots that lack data, oldest first. Of very many, only the newest are listed. */
  readonly snapshots: readonly string[];
  /** Files whose content does not match their name, as paths in the repository. */
  readonly corruptFiles: readonly string[];
  /** Why the repository still refers to lost or corrupt files, for users. Backups do not upload their data again meanwhile. */
  readonly obstacle: string;
  /** The storage has refused to delete a file. */
  readonly appendOnly: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RepositoryDamage of `fields`, with defaults for the rest. */
export function newRepositoryDamage(fields: Partial<RepositoryDamage> = {}): RepositoryDamage {
  const value: RepositoryDamage = {
    snapshots: fields.snapshots ?? noItems,
    corruptFiles: fields.corruptFiles ?? noItems,
    obstacle: fields.obstacle ?? '',
    appendOnly: fields.appendOnly ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRepositoryDamage(value: RepositoryDamage): Uint8Array {
  const writer = new Writer();
  writeRepositoryDamage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRepositoryDamage(bytes: Uint8Array): RepositoryDamage {
  return readRepositoryDamage(new Reader(bytes, 'RepositoryDamage'));
}

export function writeRepositoryDamage(writer: Writer, value: RepositoryDamage): void {
  for (const item of value.snapshots) writer.string(10, item);
  for (const item of value.corruptFiles) writer.string(18, item);
  if (value.obstacle !== '') writer.string(26, value.obstacle);
  if (value.appendOnly) writer.bool(32, value.appendOnly);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const repositoryDamageFields: readonly number[] = [1, 2, 3, 4];

export function readRepositoryDamage(reader: Reader): RepositoryDamage {
  const value: Draft<RepositoryDamage> = {
    snapshots: noItems,
    corruptFiles: noItems,
    obstacle: '',
    appendOnly: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.snapshots = reader.added('snapshots', value.snapshots, reader.string('snapshots'));
        break;
      case 18:
        value.corruptFiles = reader.added('corruptFiles', value.corruptFiles, reader.string('corruptFiles'));
        break;
      case 26:
        value.obstacle = reader.string('obstacle');
        break;
      case 32:
        value.appendOnly = reader.bool('appendOnly');
        break;
      default:
        unknown = reader.skip(tag, repositoryDamageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface BackupSuccess {
  readonly snapshot: string;
  /** Cluster time at which the backup ended. */
  readonly atMs: number;
  readonly sizeBytes: number;
  /** See `BackupResult.unsaved`. */
  readonly unsaved: string | undefined;
  /** The node that `storage_host` stood for, if any. It is set only with that field. */
  readonly storageNode: StorageNode | undefined;
  /** See `BackupResult.storage_host`. */
  readonly storageHost: string;
  /** For the cluster: the state that was stored. */
  readonly state: StateMark | undefined;
  /** Absent if the backup paused no container. */
  readonly pause: BackupPause | undefined;
  /** The snapshot is known to hold a volume's files. */
  readonly hasFiles: boolean;
  /** Why the backup has stopped the tasks although no label asks for that. Needs the feature `automaticStops`. */
  readonly stopReason: string;
  /** Set if the snapshot is a base of this chain. Needs the feature `rewind`. */
  readonly chain: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupSuccess of `fields`, with defaults for the rest. */
export function newBackupSuccess(fields: Partial<BackupSuccess> = {}): BackupSuccess {
  const value: BackupSuccess = {
    snapshot: fields.snapshot ?? '',
    atMs: fields.atMs ?? 0,
    sizeBytes: fields.sizeBytes ?? 0,
    unsaved: fields.unsaved,
    storageNode: fields.storageNode,
    storageHost: fields.storageHost ?? '',
    state: fields.state,
    pause: fields.pause,
    hasFiles: fields.hasFiles ?? false,
    stopReason: fields.stopReason ?? '',
    chain: fields.chain ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupSuccess(value: BackupSuccess): Uint8Array {
  const writer = new Writer();
  writeBackupSuccess(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupSuccess(bytes: Uint8Array): BackupSuccess {
  return readBackupSuccess(new Reader(bytes, 'BackupSuccess'));
}

export function writeBackupSuccess(writer: Writer, value: BackupSuccess): void {
  if (value.snapshot !== '') writer.string(10, value.snapshot);
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'BackupSuccess.atMs');
  if (value.sizeBytes !== 0) writer.uint64(24, value.sizeBytes, 'BackupSuccess.sizeBytes');
  if (value.unsaved !== undefined) writer.string(322, value.unsaved);
  if (value.storageNode !== undefined) {
    const mark = writer.begin(882);
    writeStorageNode(writer, value.storageNode);
    writer.finish(mark);
  }
  if (value.storageHost !== '') writer.string(1602, value.storageHost);
  if (value.state !== undefined) {
    const mark = writer.begin(1762);
    writeStateMark(writer, value.state);
    writer.finish(mark);
  }
  if (value.pause !== undefined) {
    const mark = writer.begin(1922);
    writeBackupPause(writer, value.pause);
    writer.finish(mark);
  }
  if (value.hasFiles) writer.bool(3520, value.hasFiles);
  if (value.stopReason !== '') writer.string(7282, value.stopReason);
  if (value.chain !== '') writer.string(7602, value.chain);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupSuccessFields: readonly number[] = [1, 2, 3, 40, 110, 200, 220, 240, 440, 910, 950];

export function readBackupSuccess(reader: Reader): BackupSuccess {
  const value: Draft<BackupSuccess> = {
    snapshot: '',
    atMs: 0,
    sizeBytes: 0,
    unsaved: undefined,
    storageNode: undefined,
    storageHost: '',
    state: undefined,
    pause: undefined,
    hasFiles: false,
    stopReason: '',
    chain: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.snapshot = reader.string('snapshot');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 24:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 322:
        value.unsaved = reader.string('unsaved');
        break;
      case 882: {
        const outerEnd = reader.enter('storageNode');
        value.storageNode = readStorageNode(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1602:
        value.storageHost = reader.string('storageHost');
        break;
      case 1762: {
        const outerEnd = reader.enter('state');
        value.state = readStateMark(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1922: {
        const outerEnd = reader.enter('pause');
        value.pause = readBackupPause(reader);
        reader.leave(outerEnd);
        break;
      }
      case 3520:
        value.hasFiles = reader.bool('hasFiles');
        break;
      case 7282:
        value.stopReason = reader.string('stopReason');
        break;
      case 7602:
        value.chain = reader.string('chain');
        break;
      default:
        unknown = reader.skip(tag, backupSuccessFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StorageNode {
  readonly id: string;
  readonly name: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StorageNode of `fields`, with defaults for the rest. */
export function newStorageNode(fields: Partial<StorageNode> = {}): StorageNode {
  const value: StorageNode = {
    id: fields.id ?? '',
    name: fields.name ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStorageNode(value: StorageNode): Uint8Array {
  const writer = new Writer();
  writeStorageNode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStorageNode(bytes: Uint8Array): StorageNode {
  return readStorageNode(new Reader(bytes, 'StorageNode'));
}

export function writeStorageNode(writer: Writer, value: StorageNode): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const storageNodeFields: readonly number[] = [1, 2];

export function readStorageNode(reader: Reader): StorageNode {
  const value: Draft<StorageNode> = {
    id: '',
    name: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      default:
        unknown = reader.skip(tag, storageNodeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Tells whether the objects that a restore needs have changed. */
export interface StateMark {
  readonly revision: number;
  /** Their number, which shows a removal. */
  readonly objects: number;
  /** The number of API tokens, which shows a revocation. Since level 8. */
  readonly tokens: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StateMark of `fields`, with defaults for the rest. */
export function newStateMark(fields: Partial<StateMark> = {}): StateMark {
  const value: StateMark = {
    revision: fields.revision ?? 0,
    objects: fields.objects ?? 0,
    tokens: fields.tokens ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStateMark(value: StateMark): Uint8Array {
  const writer = new Writer();
  writeStateMark(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStateMark(bytes: Uint8Array): StateMark {
  return readStateMark(new Reader(bytes, 'StateMark'));
}

export function writeStateMark(writer: Writer, value: StateMark): void {
  if (value.revision !== 0) writer.uint64(8, value.revision, 'StateMark.revision');
  if (value.objects !== 0) writer.uint32(16, value.objects, 'StateMark.objects');
  if (value.tokens !== 0) writer.uint32(24, value.tokens, 'StateMark.tokens');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stateMarkFields: readonly number[] = [1, 2, 3];

export function readStateMark(reader: Reader): StateMark {
  const value: Draft<StateMark> = {
    revision: 0,
    objects: 0,
    tokens: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.revision = reader.uint64('revision');
        break;
      case 16:
        value.objects = reader.uint32('objects');
        break;
      case 24:
        value.tokens = reader.uint32('tokens');
        break;
      default:
        unknown = reader.skip(tag, stateMarkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface BackupPause {
  readonly durationMs: number;
  readonly method: PauseMethod;
  /** For `PAUSE_UPLOAD`: why the node used no local copy. Empty in a record that 0.3.0 has stored. */
  readonly reason: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupPause of `fields`, with defaults for the rest. */
export function newBackupPause(fields: Partial<BackupPause> = {}): BackupPause {
  const value: BackupPause = {
    durationMs: fields.durationMs ?? 0,
    method: fields.method ?? PauseMethod.pauseUpload,
    reason: fields.reason ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupPause(value: BackupPause): Uint8Array {
  const writer = new Writer();
  writeBackupPause(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupPause(bytes: Uint8Array): BackupPause {
  return readBackupPause(new Reader(bytes, 'BackupPause'));
}

export function writeBackupPause(writer: Writer, value: BackupPause): void {
  if (value.durationMs !== 0) writer.uint64(8, value.durationMs, 'BackupPause.durationMs');
  if (value.method !== PauseMethod.pauseUpload) writer.int32(16, value.method, 'BackupPause.method');
  if (value.reason !== '') writer.string(26, value.reason);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupPauseFields: readonly number[] = [1, 2, 3];

export function readBackupPause(reader: Reader): BackupPause {
  const value: Draft<BackupPause> = {
    durationMs: 0,
    method: PauseMethod.pauseUpload,
    reason: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.durationMs = reader.uint64('durationMs');
        break;
      case 16:
        value.method = reader.int32('method') as PauseMethod;
        break;
      case 26:
        value.reason = reader.string('reason');
        break;
      default:
        unknown = reader.skip(tag, backupPauseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Where backups go. The cluster has at most one. */
export interface BackupRepository {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: BackupRepositorySpec | undefined;
  /** The status facet: the backups of the cluster's own state. */
  readonly backups: BackupState | undefined;
  /** The lifecycle facet. Present if the cluster was restored from this location. */
  readonly restore: ClusterRestore | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupRepository of `fields`, with defaults for the rest. */
export function newBackupRepository(fields: Partial<BackupRepository> = {}): BackupRepository {
  const value: BackupRepository = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    backups: fields.backups,
    restore: fields.restore,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupRepository(value: BackupRepository): Uint8Array {
  const writer = new Writer();
  writeBackupRepository(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupRepository(bytes: Uint8Array): BackupRepository {
  return readBackupRepository(new Reader(bytes, 'BackupRepository'));
}

export function writeBackupRepository(writer: Writer, value: BackupRepository): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'BackupRepository.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeBackupRepositorySpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.backups !== undefined) {
    const mark = writer.begin(34);
    writeBackupState(writer, value.backups);
    writer.finish(mark);
  }
  if (value.restore !== undefined) {
    const mark = writer.begin(1682);
    writeClusterRestore(writer, value.restore);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupRepositoryFields: readonly number[] = [1, 2, 3, 4, 210];

export function readBackupRepository(reader: Reader): BackupRepository {
  const value: Draft<BackupRepository> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    backups: undefined,
    restore: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readBackupRepositorySpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('backups');
        value.backups = readBackupState(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1682: {
        const outerEnd = reader.enter('restore');
        value.restore = readClusterRestore(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, backupRepositoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface BackupRepositorySpec {
  /** A restic repository location. Each volume has its own repository below it. */
  readonly location: string;
  /** The storage's credentials, as restic's environment variables. No API returns the values. */
  readonly environment: ReadonlyMap<string, string>;
  /** The password from which that of each repository is derived. No API returns it. */
  readonly masterPassword: string;
  /** The cron pattern of the backups of the cluster's own state. Empty without a schedule. */
  readonly clusterSchedule: string;
  /** Turns off the daily reading of a part of the stored data. */
  readonly skipsReading: boolean;
  /** The cron pattern and the retention of the volumes without their own. An empty retention keeps all. */
  readonly defaultSchedule: string;
  readonly defaultKeep: string;
  /** When `location` replaced another one, or 0. Earlier backups are not there. */
  readonly locationSinceMs: number;
  /** When `--take-over` gave the location to this cluster, or 0. */
  readonly takenOverAtMs: number;
  /** Describes the cluster that has the location instead. This cluster only reads there until it is empty again. */
  readonly otherOwner: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A BackupRepositorySpec of `fields`, with defaults for the rest. */
export function newBackupRepositorySpec(fields: Partial<BackupRepositorySpec> = {}): BackupRepositorySpec {
  const value: BackupRepositorySpec = {
    location: fields.location ?? '',
    environment: fields.environment ?? noEntries,
    masterPassword: fields.masterPassword ?? '',
    clusterSchedule: fields.clusterSchedule ?? '',
    skipsReading: fields.skipsReading ?? false,
    defaultSchedule: fields.defaultSchedule ?? '',
    defaultKeep: fields.defaultKeep ?? '',
    locationSinceMs: fields.locationSinceMs ?? 0,
    takenOverAtMs: fields.takenOverAtMs ?? 0,
    otherOwner: fields.otherOwner ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeBackupRepositorySpec(value: BackupRepositorySpec): Uint8Array {
  const writer = new Writer();
  writeBackupRepositorySpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeBackupRepositorySpec(bytes: Uint8Array): BackupRepositorySpec {
  return readBackupRepositorySpec(new Reader(bytes, 'BackupRepositorySpec'));
}

export function writeBackupRepositorySpec(writer: Writer, value: BackupRepositorySpec): void {
  if (value.location !== '') writer.string(10, value.location);
  writer.stringMap(18, value.environment);
  if (value.masterPassword !== '') writer.string(26, value.masterPassword);
  if (value.clusterSchedule !== '') writer.string(34, value.clusterSchedule);
  if (value.skipsReading) writer.bool(1360, value.skipsReading);
  if (value.defaultSchedule !== '') writer.string(1602, value.defaultSchedule);
  if (value.defaultKeep !== '') writer.string(1610, value.defaultKeep);
  if (value.locationSinceMs !== 0) writer.uint64(1616, value.locationSinceMs, 'BackupRepositorySpec.locationSinceMs');
  if (value.takenOverAtMs !== 0) writer.uint64(1840, value.takenOverAtMs, 'BackupRepositorySpec.takenOverAtMs');
  if (value.otherOwner !== '') writer.string(1850, value.otherOwner);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const backupRepositorySpecFields: readonly number[] = [1, 2, 3, 4, 170, 200, 201, 202, 230, 231];

export function readBackupRepositorySpec(reader: Reader): BackupRepositorySpec {
  const value: Draft<BackupRepositorySpec> = {
    location: '',
    environment: noEntries,
    masterPassword: '',
    clusterSchedule: '',
    skipsReading: false,
    defaultSchedule: '',
    defaultKeep: '',
    locationSinceMs: 0,
    takenOverAtMs: 0,
    otherOwner: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.location = reader.string('location');
        break;
      case 18:
        value.environment = reader.stringEntry('environment', value.environment);
        break;
      case 26:
        value.masterPassword = reader.string('masterPassword');
        break;
      case 34:
        value.clusterSchedule = reader.string('clusterSchedule');
        break;
      case 1360:
        value.skipsReading = reader.bool('skipsReading');
        break;
      case 1602:
        value.defaultSchedule = reader.string('defaultSchedule');
        break;
      case 1610:
        value.defaultKeep = reader.string('defaultKeep');
        break;
      case 1616:
        value.locationSinceMs = reader.uint64('locationSinceMs');
        break;
      case 1840:
        value.takenOverAtMs = reader.uint64('takenOverAtMs');
        break;
      case 1850:
        value.otherOwner = reader.string('otherOwner');
        break;
      default:
        unknown = reader.skip(tag, backupRepositorySpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The restore of a whole cluster from its backup location. The leader runs it, and a new leader continues it. */
export interface ClusterRestore {
  /** The cluster is a copy for a test. The flag outlasts the restore. */
  readonly rehearsal: boolean;
  /** The snapshot of the state, and when it was taken. */
  readonly snapshot: string;
  readonly takenAtMs: number;
  readonly startedAtMs: number;
  readonly stage: RestoreStage;
  /** Cluster time of the last change. After the last stage, that is the end. */
  readonly changedAtMs: number;
  /** How many nodes must be ready before the others count as lost. */
  readonly nodes: number;
  /** No node counts as lost before this cluster time, so that workers can reconnect and old managers are stopped. */
  readonly graceUntilMs: number;
  readonly formerNodes: readonly FormerNode[];
  readonly volumes: readonly RestoredVolume[];
  /** Why the leader has to repeat the current stage, or empty. */
  readonly error: string;
  /** The file trees and images that did not come back. */
  readonly gaps: readonly string[];
  /** The services that get no new task yet. During `STAGE_NODES`, none does. */
  readonly heldServiceIds: readonly string[];
  /** Only tasks that were created after this revision count as a crash loop. */
  readonly revision: number;
  /** In a rehearsal, the addresses of the original's nodes, which no node may have. */
  readonly originalAddresses: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ClusterRestore of `fields`, with defaults for the rest. */
export function newClusterRestore(fields: Partial<ClusterRestore> = {}): ClusterRestore {
  const value: ClusterRestore = {
    rehearsal: fields.rehearsal ?? false,
    snapshot: fields.snapshot ?? '',
    takenAtMs: fields.takenAtMs ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    stage: fields.stage ?? RestoreStage.stageNodes,
    changedAtMs: fields.changedAtMs ?? 0,
    nodes: fields.nodes ?? 0,
    graceUntilMs: fields.graceUntilMs ?? 0,
    formerNodes: fields.formerNodes ?? noItems,
    volumes: fields.volumes ?? noItems,
    error: fields.error ?? '',
    gaps: fields.gaps ?? noItems,
    heldServiceIds: fields.heldServiceIds ?? noItems,
    revision: fields.revision ?? 0,
    originalAddresses: fields.originalAddresses ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeClusterRestore(value: ClusterRestore): Uint8Array {
  const writer = new Writer();
  writeClusterRestore(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeClusterRestore(bytes: Uint8Array): ClusterRestore {
  return readClusterRestore(new Reader(bytes, 'ClusterRestore'));
}

export function writeClusterRestore(writer: Writer, value: ClusterRestore): void {
  if (value.rehearsal) writer.bool(8, value.rehearsal);
  if (value.snapshot !== '') writer.string(18, value.snapshot);
  if (value.takenAtMs !== 0) writer.uint64(24, value.takenAtMs, 'ClusterRestore.takenAtMs');
  if (value.startedAtMs !== 0) writer.uint64(32, value.startedAtMs, 'ClusterRestore.startedAtMs');
  if (value.stage !== RestoreStage.stageNodes) writer.int32(40, value.stage, 'ClusterRestore.stage');
  if (value.changedAtMs !== 0) writer.uint64(48, value.changedAtMs, 'ClusterRestore.changedAtMs');
  if (value.nodes !== 0) writer.uint32(56, value.nodes, 'ClusterRestore.nodes');
  if (value.graceUntilMs !== 0) writer.uint64(64, value.graceUntilMs, 'ClusterRestore.graceUntilMs');
  for (const item of value.formerNodes) {
    const mark = writer.begin(74);
    writeFormerNode(writer, item);
    writer.finish(mark);
  }
  for (const item of value.volumes) {
    const mark = writer.begin(82);
    writeRestoredVolume(writer, item);
    writer.finish(mark);
  }
  if (value.error !== '') writer.string(90, value.error);
  for (const item of value.gaps) writer.string(98, item);
  for (const item of value.heldServiceIds) writer.string(106, item);
  if (value.revision !== 0) writer.uint64(112, value.revision, 'ClusterRestore.revision');
  for (const item of value.originalAddresses) writer.string(1842, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const clusterRestoreFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 230];

export function readClusterRestore(reader: Reader): ClusterRestore {
  const value: Draft<ClusterRestore> = {
    rehearsal: false,
    snapshot: '',
    takenAtMs: 0,
    startedAtMs: 0,
    stage: RestoreStage.stageNodes,
    changedAtMs: 0,
    nodes: 0,
    graceUntilMs: 0,
    formerNodes: noItems,
    volumes: noItems,
    error: '',
    gaps: noItems,
    heldServiceIds: noItems,
    revision: 0,
    originalAddresses: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.rehearsal = reader.bool('rehearsal');
        break;
      case 18:
        value.snapshot = reader.string('snapshot');
        break;
      case 24:
        value.takenAtMs = reader.uint64('takenAtMs');
        break;
      case 32:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 40:
        value.stage = reader.int32('stage') as RestoreStage;
        break;
      case 48:
        value.changedAtMs = reader.uint64('changedAtMs');
        break;
      case 56:
        value.nodes = reader.uint32('nodes');
        break;
      case 64:
        value.graceUntilMs = reader.uint64('graceUntilMs');
        break;
      case 74: {
        const outerEnd = reader.enter('formerNodes');
        value.formerNodes = reader.added('formerNodes', value.formerNodes, readFormerNode(reader));
        reader.leave(outerEnd);
        break;
      }
      case 82: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readRestoredVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 90:
        value.error = reader.string('error');
        break;
      case 98:
        value.gaps = reader.added('gaps', value.gaps, reader.string('gaps'));
        break;
      case 106:
        value.heldServiceIds = reader.added('heldServiceIds', value.heldServiceIds, reader.string('heldServiceIds'));
        break;
      case 112:
        value.revision = reader.uint64('revision');
        break;
      case 1842:
        value.originalAddresses = reader.added('originalAddresses', value.originalAddresses, reader.string('originalAddresses'));
        break;
      default:
        unknown = reader.skip(tag, clusterRestoreFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A node of the backed-up state. */
export interface FormerNode {
  readonly id: string;
  readonly name: string;
  readonly wasManager: boolean;
  /** The node that takes its place. Empty during `STAGE_NODES`, and for a node that has survived. */
  readonly successorId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FormerNode of `fields`, with defaults for the rest. */
export function newFormerNode(fields: Partial<FormerNode> = {}): FormerNode {
  const value: FormerNode = {
    id: fields.id ?? '',
    name: fields.name ?? '',
    wasManager: fields.wasManager ?? false,
    successorId: fields.successorId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFormerNode(value: FormerNode): Uint8Array {
  const writer = new Writer();
  writeFormerNode(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFormerNode(bytes: Uint8Array): FormerNode {
  return readFormerNode(new Reader(bytes, 'FormerNode'));
}

export function writeFormerNode(writer: Writer, value: FormerNode): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.wasManager) writer.bool(24, value.wasManager);
  if (value.successorId !== '') writer.string(34, value.successorId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const formerNodeFields: readonly number[] = [1, 2, 3, 4];

export function readFormerNode(reader: Reader): FormerNode {
  const value: Draft<FormerNode> = {
    id: '',
    name: '',
    wasManager: false,
    successorId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 24:
        value.wasManager = reader.bool('wasManager');
        break;
      case 34:
        value.successorId = reader.string('successorId');
        break;
      default:
        unknown = reader.skip(tag, formerNodeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RestoredVolume {
  readonly name: string;
  /** Empty if the location has no usable snapshot. */
  readonly snapshot: string;
  /** The snapshot holds the output of a backup command. */
  readonly isDump: boolean;
  /** The volume had no data of its own, so it needs no snapshot. */
  readonly wasEmpty: boolean;
  /** The restore operations that the leader has begun, and the id of the last one. */
  readonly attempts: number;
  readonly operationId: string;
  /** Without `snapshot`: the repository could not be read, or has only snapshots of other data. */
  readonly hasOthers: boolean;
  /** Only from 0.7.0: present while a dump has yet to be loaded, also after the restore has ended. */
  readonly load: DumpLoad | undefined;
  readonly isLoaded: boolean;
  /** When the snapshot was taken. */
  readonly timeMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RestoredVolume of `fields`, with defaults for the rest. */
export function newRestoredVolume(fields: Partial<RestoredVolume> = {}): RestoredVolume {
  const value: RestoredVolume = {
    name: fields.name ?? '',
    snapshot: fields.snapshot ?? '',
    isDump: fields.isDump ?? false,
    wasEmpty: fields.wasEmpty ?? false,
    attempts: fields.attempts ?? 0,
    operationId: fields.operationId ?? '',
    hasOthers: fields.hasOthers ?? false,
    load: fields.load,
    isLoaded: fields.isLoaded ?? false,
    timeMs: fields.timeMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRestoredVolume(value: RestoredVolume): Uint8Array {
  const writer = new Writer();
  writeRestoredVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRestoredVolume(bytes: Uint8Array): RestoredVolume {
  return readRestoredVolume(new Reader(bytes, 'RestoredVolume'));
}

export function writeRestoredVolume(writer: Writer, value: RestoredVolume): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.snapshot !== '') writer.string(18, value.snapshot);
  if (value.isDump) writer.bool(24, value.isDump);
  if (value.wasEmpty) writer.bool(32, value.wasEmpty);
  if (value.attempts !== 0) writer.uint32(40, value.attempts, 'RestoredVolume.attempts');
  if (value.operationId !== '') writer.string(50, value.operationId);
  if (value.hasOthers) writer.bool(56, value.hasOthers);
  if (value.load !== undefined) {
    const mark = writer.begin(1762);
    writeDumpLoad(writer, value.load);
    writer.finish(mark);
  }
  if (value.isLoaded) writer.bool(1768, value.isLoaded);
  if (value.timeMs !== 0) writer.uint64(1776, value.timeMs, 'RestoredVolume.timeMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const restoredVolumeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 220, 221, 222];

export function readRestoredVolume(reader: Reader): RestoredVolume {
  const value: Draft<RestoredVolume> = {
    name: '',
    snapshot: '',
    isDump: false,
    wasEmpty: false,
    attempts: 0,
    operationId: '',
    hasOthers: false,
    load: undefined,
    isLoaded: false,
    timeMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.snapshot = reader.string('snapshot');
        break;
      case 24:
        value.isDump = reader.bool('isDump');
        break;
      case 32:
        value.wasEmpty = reader.bool('wasEmpty');
        break;
      case 40:
        value.attempts = reader.uint32('attempts');
        break;
      case 50:
        value.operationId = reader.string('operationId');
        break;
      case 56:
        value.hasOthers = reader.bool('hasOthers');
        break;
      case 1762: {
        const outerEnd = reader.enter('load');
        value.load = readDumpLoad(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1768:
        value.isLoaded = reader.bool('isLoaded');
        break;
      case 1776:
        value.timeMs = reader.uint64('timeMs');
        break;
      default:
        unknown = reader.skip(tag, restoredVolumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** In 0.7.0, each attempt emptied the volumes of a task with a restore operation, and then ran `shoal.backup.load` in the new task. */
export interface DumpLoad {
  /** Of the current attempt. Empty between attempts. */
  readonly operationId: string;
  /** The command may have begun, so a new leader starts another attempt. */
  readonly isRunning: boolean;
  /** The home's copy comes from an attempt, so the next one may replace it. */
  readonly isOwnCopy: boolean;
  readonly failures: number;
  readonly error: string;
  /** The service's force counter and command in the last attempt. When they change, the failures no longer count. */
  readonly triedWith: string;
  /** The standard error of the load command. */
  readonly output: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DumpLoad of `fields`, with defaults for the rest. */
export function newDumpLoad(fields: Partial<DumpLoad> = {}): DumpLoad {
  const value: DumpLoad = {
    operationId: fields.operationId ?? '',
    isRunning: fields.isRunning ?? false,
    isOwnCopy: fields.isOwnCopy ?? false,
    failures: fields.failures ?? 0,
    error: fields.error ?? '',
    triedWith: fields.triedWith ?? '',
    output: fields.output ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDumpLoad(value: DumpLoad): Uint8Array {
  const writer = new Writer();
  writeDumpLoad(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDumpLoad(bytes: Uint8Array): DumpLoad {
  return readDumpLoad(new Reader(bytes, 'DumpLoad'));
}

export function writeDumpLoad(writer: Writer, value: DumpLoad): void {
  if (value.operationId !== '') writer.string(10, value.operationId);
  if (value.isRunning) writer.bool(16, value.isRunning);
  if (value.isOwnCopy) writer.bool(24, value.isOwnCopy);
  if (value.failures !== 0) writer.uint32(32, value.failures, 'DumpLoad.failures');
  if (value.error !== '') writer.string(42, value.error);
  if (value.triedWith !== '') writer.string(50, value.triedWith);
  if (value.output !== '') writer.string(2242, value.output);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dumpLoadFields: readonly number[] = [1, 2, 3, 4, 5, 6, 280];

export function readDumpLoad(reader: Reader): DumpLoad {
  const value: Draft<DumpLoad> = {
    operationId: '',
    isRunning: false,
    isOwnCopy: false,
    failures: 0,
    error: '',
    triedWith: '',
    output: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.operationId = reader.string('operationId');
        break;
      case 16:
        value.isRunning = reader.bool('isRunning');
        break;
      case 24:
        value.isOwnCopy = reader.bool('isOwnCopy');
        break;
      case 32:
        value.failures = reader.uint32('failures');
        break;
      case 42:
        value.error = reader.string('error');
        break;
      case 50:
        value.triedWith = reader.string('triedWith');
        break;
      case 2242:
        value.output = reader.string('output');
        break;
      default:
        unknown = reader.skip(tag, dumpLoadFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A risk that `shoal status` hides. The id is the risk's. */
export interface AcceptedRisk {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: RiskAcceptance | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AcceptedRisk of `fields`, with defaults for the rest. */
export function newAcceptedRisk(fields: Partial<AcceptedRisk> = {}): AcceptedRisk {
  const value: AcceptedRisk = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAcceptedRisk(value: AcceptedRisk): Uint8Array {
  const writer = new Writer();
  writeAcceptedRisk(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAcceptedRisk(bytes: Uint8Array): AcceptedRisk {
  return readAcceptedRisk(new Reader(bytes, 'AcceptedRisk'));
}

export function writeAcceptedRisk(writer: Writer, value: AcceptedRisk): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'AcceptedRisk.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeRiskAcceptance(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const acceptedRiskFields: readonly number[] = [1, 2, 3];

export function readAcceptedRisk(reader: Reader): AcceptedRisk {
  const value: Draft<AcceptedRisk> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readRiskAcceptance(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, acceptedRiskFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A stack in maintenance. The row outlasts the stack's services. */
export interface MaintainedStack {
  /** The stack's name. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: Maintenance | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A MaintainedStack of `fields`, with defaults for the rest. */
export function newMaintainedStack(fields: Partial<MaintainedStack> = {}): MaintainedStack {
  const value: MaintainedStack = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeMaintainedStack(value: MaintainedStack): Uint8Array {
  const writer = new Writer();
  writeMaintainedStack(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeMaintainedStack(bytes: Uint8Array): MaintainedStack {
  return readMaintainedStack(new Reader(bytes, 'MaintainedStack'));
}

export function writeMaintainedStack(writer: Writer, value: MaintainedStack): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'MaintainedStack.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeMaintenance(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const maintainedStackFields: readonly number[] = [1, 2, 3];

export function readMaintainedStack(reader: Reader): MaintainedStack {
  const value: Draft<MaintainedStack> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readMaintenance(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, maintainedStackFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RiskAcceptance {
  /** Distinguishes the risk's subject from a later one with the same name. */
  readonly instance: string;
  /** The user who accepted the risk. */
  readonly actor: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RiskAcceptance of `fields`, with defaults for the rest. */
export function newRiskAcceptance(fields: Partial<RiskAcceptance> = {}): RiskAcceptance {
  const value: RiskAcceptance = {
    instance: fields.instance ?? '',
    actor: fields.actor ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRiskAcceptance(value: RiskAcceptance): Uint8Array {
  const writer = new Writer();
  writeRiskAcceptance(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRiskAcceptance(bytes: Uint8Array): RiskAcceptance {
  return readRiskAcceptance(new Reader(bytes, 'RiskAcceptance'));
}

export function writeRiskAcceptance(writer: Writer, value: RiskAcceptance): void {
  if (value.instance !== '') writer.string(10, value.instance);
  if (value.actor !== '') writer.string(18, value.actor);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const riskAcceptanceFields: readonly number[] = [1, 2];

export function readRiskAcceptance(reader: Reader): RiskAcceptance {
  const value: Draft<RiskAcceptance> = {
    instance: '',
    actor: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.instance = reader.string('instance');
        break;
      case 18:
        value.actor = reader.string('actor');
        break;
      default:
        unknown = reader.skip(tag, riskAcceptanceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The node whose copy of a volume counts. */
export interface VolumeHome {
  readonly nodeId: string;
  /** The node's name, for messages after the node was removed. */
  readonly nodeName: string;
  /** Starts at 1. Every change of the home raises it. */
  readonly generation: number;
  /** Identifies the volume across its copies. Generations of different lineages do not compare. */
  readonly lineage: string;
  /** Cluster time at which the node became the home. */
  readonly sinceMs: number;
  /** The node has reported its copy. */
  readonly established: boolean;
  /** The node has reported data in its copy, so no task starts without that copy. A new home begins without the flag. */
  readonly hadData: boolean;
  /** Cluster time at which that copy was found to be gone, or 0. */
  readonly vanishedAtMs: number;
  /** No service used the volume at that time. */
  readonly vanishedUnused: boolean;
  readonly standby: VolumeStandby | undefined;
  /** The latest copies that left the pair without a write of their own. Any other `KeptCopy` is diverged. */
  readonly staleCopyIds: readonly string[];
  /** Those of them that the leader deletes: of a failed conversion, or of a volume that is being removed. */
  readonly discardedCopyIds: readonly string[];
  /** The image that the standby's node cannot get, and why; or empty. Only a volume with a standby gets it. */
  readonly standbyImageError: string;
  /** The latest images without whose data an admin has let the volume continue. */
  readonly givenUpCopyIds: readonly string[];
  /** The `Machine.id` of the node's holder, which outlasts the node's removal. Empty if unknown. */
  readonly machineId: string;
  /** The runs of jobs, as `<service id>/<iteration>`, that are later than the restored data. */
  readonly missedRuns: readonly string[];
  /** Cluster time since which the data has lacked those runs, so that later backups lack them too; or 0. */
  readonly missedSinceMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeHome of `fields`, with defaults for the rest. */
export function newVolumeHome(fields: Partial<VolumeHome> = {}): VolumeHome {
  const value: VolumeHome = {
    nodeId: fields.nodeId ?? '',
    nodeName: fields.nodeName ?? '',
    generation: fields.generation ?? 0,
    lineage: fields.lineage ?? '',
    sinceMs: fields.sinceMs ?? 0,
    established: fields.established ?? false,
    hadData: fields.hadData ?? false,
    vanishedAtMs: fields.vanishedAtMs ?? 0,
    vanishedUnused: fields.vanishedUnused ?? false,
    standby: fields.standby,
    staleCopyIds: fields.staleCopyIds ?? noItems,
    discardedCopyIds: fields.discardedCopyIds ?? noItems,
    standbyImageError: fields.standbyImageError ?? '',
    givenUpCopyIds: fields.givenUpCopyIds ?? noItems,
    machineId: fields.machineId ?? '',
    missedRuns: fields.missedRuns ?? noItems,
    missedSinceMs: fields.missedSinceMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeHome(value: VolumeHome): Uint8Array {
  const writer = new Writer();
  writeVolumeHome(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeHome(bytes: Uint8Array): VolumeHome {
  return readVolumeHome(new Reader(bytes, 'VolumeHome'));
}

export function writeVolumeHome(writer: Writer, value: VolumeHome): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.nodeName !== '') writer.string(18, value.nodeName);
  if (value.generation !== 0) writer.uint64(24, value.generation, 'VolumeHome.generation');
  if (value.lineage !== '') writer.string(34, value.lineage);
  if (value.sinceMs !== 0) writer.uint64(40, value.sinceMs, 'VolumeHome.sinceMs');
  if (value.established) writer.bool(48, value.established);
  if (value.hadData) writer.bool(1120, value.hadData);
  if (value.vanishedAtMs !== 0) writer.uint64(1128, value.vanishedAtMs, 'VolumeHome.vanishedAtMs');
  if (value.vanishedUnused) writer.bool(1136, value.vanishedUnused);
  if (value.standby !== undefined) {
    const mark = writer.begin(2402);
    writeVolumeStandby(writer, value.standby);
    writer.finish(mark);
  }
  for (const item of value.staleCopyIds) writer.string(2410, item);
  for (const item of value.discardedCopyIds) writer.string(2522, item);
  if (value.standbyImageError !== '') writer.string(2562, value.standbyImageError);
  for (const item of value.givenUpCopyIds) writer.string(2642, item);
  if (value.machineId !== '') writer.string(4402, value.machineId);
  for (const item of value.missedRuns) writer.string(4882, item);
  if (value.missedSinceMs !== 0) writer.uint64(8800, value.missedSinceMs, 'VolumeHome.missedSinceMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeHomeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 140, 141, 142, 300, 301, 315, 320, 330, 550, 610, 1100];

export function readVolumeHome(reader: Reader): VolumeHome {
  const value: Draft<VolumeHome> = {
    nodeId: '',
    nodeName: '',
    generation: 0,
    lineage: '',
    sinceMs: 0,
    established: false,
    hadData: false,
    vanishedAtMs: 0,
    vanishedUnused: false,
    standby: undefined,
    staleCopyIds: noItems,
    discardedCopyIds: noItems,
    standbyImageError: '',
    givenUpCopyIds: noItems,
    machineId: '',
    missedRuns: noItems,
    missedSinceMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 18:
        value.nodeName = reader.string('nodeName');
        break;
      case 24:
        value.generation = reader.uint64('generation');
        break;
      case 34:
        value.lineage = reader.string('lineage');
        break;
      case 40:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 48:
        value.established = reader.bool('established');
        break;
      case 1120:
        value.hadData = reader.bool('hadData');
        break;
      case 1128:
        value.vanishedAtMs = reader.uint64('vanishedAtMs');
        break;
      case 1136:
        value.vanishedUnused = reader.bool('vanishedUnused');
        break;
      case 2402: {
        const outerEnd = reader.enter('standby');
        value.standby = readVolumeStandby(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2410:
        value.staleCopyIds = reader.added('staleCopyIds', value.staleCopyIds, reader.string('staleCopyIds'));
        break;
      case 2522:
        value.discardedCopyIds = reader.added('discardedCopyIds', value.discardedCopyIds, reader.string('discardedCopyIds'));
        break;
      case 2562:
        value.standbyImageError = reader.string('standbyImageError');
        break;
      case 2642:
        value.givenUpCopyIds = reader.added('givenUpCopyIds', value.givenUpCopyIds, reader.string('givenUpCopyIds'));
        break;
      case 4402:
        value.machineId = reader.string('machineId');
        break;
      case 4882:
        value.missedRuns = reader.added('missedRuns', value.missedRuns, reader.string('missedRuns'));
        break;
      case 8800:
        value.missedSinceMs = reader.uint64('missedSinceMs');
        break;
      default:
        unknown = reader.skip(tag, volumeHomeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The DRBD pair of a volume: one copy on its home, and one on the standby's node. */
export interface VolumeStandby {
  /** Lower-case letters and digits. It names the DRBD resource, and stays when a copy is replaced. */
  readonly pairId: string;
  readonly phase: StandbyPhase;
  readonly nodeId: string;
  /** The node's name, for messages after the node was removed. */
  readonly nodeName: string;
  /** Every change of this message raises it, except the progress of a comparison. */
  readonly epoch: number;
  /** The home acknowledges no write alone. Otherwise the standby is behind. */
  readonly isInSync: boolean;
  /** Cluster time at which `is_in_sync` or a node last changed. */
  readonly sinceMs: number;
  /** A multiple of 1 MiB. It never shrinks. */
  readonly sizeBytes: number;
  /** DRBD's device number, unique in the cluster, and its TCP port inside the tunnel. */
  readonly minor: number;
  readonly port: number;
  /** Each names one reserved file on one node, in lower-case letters and digits. They swap with the roles. */
  readonly homeCopyId: string;
  readonly standbyCopyId: string;
  /** The tasks have ended, and the home is to pass its role to the standby. */
  readonly isHandingOver: boolean;
  /** The row may be older than the copies, as after a restore of the cluster. No copy starts alone or is discarded before they were compared. */
  readonly isDoubted: boolean;
  /** An admin has chosen the home's copy, which may therefore start although it is not known to be current. */
  readonly isForced: boolean;
  /** Absent for a pair that a node of 0.4.0 has filled, until its first comparison begins. */
  readonly check: StandbyCheck | undefined;
  /** Cluster time at which the standby last took over from a lost home, or 0. */
  readonly failedOverAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeStandby of `fields`, with defaults for the rest. */
export function newVolumeStandby(fields: Partial<VolumeStandby> = {}): VolumeStandby {
  const value: VolumeStandby = {
    pairId: fields.pairId ?? '',
    phase: fields.phase ?? StandbyPhase.standbyFilling,
    nodeId: fields.nodeId ?? '',
    nodeName: fields.nodeName ?? '',
    epoch: fields.epoch ?? 0,
    isInSync: fields.isInSync ?? false,
    sinceMs: fields.sinceMs ?? 0,
    sizeBytes: fields.sizeBytes ?? 0,
    minor: fields.minor ?? 0,
    port: fields.port ?? 0,
    homeCopyId: fields.homeCopyId ?? '',
    standbyCopyId: fields.standbyCopyId ?? '',
    isHandingOver: fields.isHandingOver ?? false,
    isDoubted: fields.isDoubted ?? false,
    isForced: fields.isForced ?? false,
    check: fields.check,
    failedOverAtMs: fields.failedOverAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeStandby(value: VolumeStandby): Uint8Array {
  const writer = new Writer();
  writeVolumeStandby(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeStandby(bytes: Uint8Array): VolumeStandby {
  return readVolumeStandby(new Reader(bytes, 'VolumeStandby'));
}

export function writeVolumeStandby(writer: Writer, value: VolumeStandby): void {
  if (value.pairId !== '') writer.string(10, value.pairId);
  if (value.phase !== StandbyPhase.standbyFilling) writer.int32(16, value.phase, 'VolumeStandby.phase');
  if (value.nodeId !== '') writer.string(26, value.nodeId);
  if (value.nodeName !== '') writer.string(34, value.nodeName);
  if (value.epoch !== 0) writer.uint64(40, value.epoch, 'VolumeStandby.epoch');
  if (value.isInSync) writer.bool(48, value.isInSync);
  if (value.sinceMs !== 0) writer.uint64(56, value.sinceMs, 'VolumeStandby.sinceMs');
  if (value.sizeBytes !== 0) writer.uint64(64, value.sizeBytes, 'VolumeStandby.sizeBytes');
  if (value.minor !== 0) writer.uint32(72, value.minor, 'VolumeStandby.minor');
  if (value.port !== 0) writer.uint32(80, value.port, 'VolumeStandby.port');
  if (value.homeCopyId !== '') writer.string(90, value.homeCopyId);
  if (value.standbyCopyId !== '') writer.string(98, value.standbyCopyId);
  if (value.isHandingOver) writer.bool(104, value.isHandingOver);
  if (value.isDoubted) writer.bool(112, value.isDoubted);
  if (value.isForced) writer.bool(120, value.isForced);
  if (value.check !== undefined) {
    const mark = writer.begin(130);
    writeStandbyCheck(writer, value.check);
    writer.finish(mark);
  }
  if (value.failedOverAtMs !== 0) writer.uint64(2680, value.failedOverAtMs, 'VolumeStandby.failedOverAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeStandbyFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 335];

export function readVolumeStandby(reader: Reader): VolumeStandby {
  const value: Draft<VolumeStandby> = {
    pairId: '',
    phase: StandbyPhase.standbyFilling,
    nodeId: '',
    nodeName: '',
    epoch: 0,
    isInSync: false,
    sinceMs: 0,
    sizeBytes: 0,
    minor: 0,
    port: 0,
    homeCopyId: '',
    standbyCopyId: '',
    isHandingOver: false,
    isDoubted: false,
    isForced: false,
    check: undefined,
    failedOverAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.pairId = reader.string('pairId');
        break;
      case 16:
        value.phase = reader.int32('phase') as StandbyPhase;
        break;
      case 26:
        value.nodeId = reader.string('nodeId');
        break;
      case 34:
        value.nodeName = reader.string('nodeName');
        break;
      case 40:
        value.epoch = reader.uint64('epoch');
        break;
      case 48:
        value.isInSync = reader.bool('isInSync');
        break;
      case 56:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 64:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 72:
        value.minor = reader.uint32('minor');
        break;
      case 80:
        value.port = reader.uint32('port');
        break;
      case 90:
        value.homeCopyId = reader.string('homeCopyId');
        break;
      case 98:
        value.standbyCopyId = reader.string('standbyCopyId');
        break;
      case 104:
        value.isHandingOver = reader.bool('isHandingOver');
        break;
      case 112:
        value.isDoubted = reader.bool('isDoubted');
        break;
      case 120:
        value.isForced = reader.bool('isForced');
        break;
      case 130: {
        const outerEnd = reader.enter('check');
        value.check = readStandbyCheck(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2680:
        value.failedOverAtMs = reader.uint64('failedOverAtMs');
        break;
      default:
        unknown = reader.skip(tag, volumeStandbyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The comparison of the two copies of a pair. */
export interface StandbyCheck {
  /** The copies have been compared, or nodes that flush their resyncs have filled them. Otherwise only an admin lets the standby take over. */
  readonly isTrusted: boolean;
  /** Cluster time at which the copies were last found equal, or 0. */
  readonly verifiedAtMs: number;
  /** Cluster time from which the next comparison's interval counts, or at which the running one began. */
  readonly startedAtMs: number;
  readonly isRunning: boolean;
  readonly comparedBytes: number;
  /** The copies differ at `compared_bytes`. The standby stays disconnected until an admin has chosen one of them. */
  readonly isDifferent: boolean;
  /** Why the running comparison does not advance, or empty. */
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StandbyCheck of `fields`, with defaults for the rest. */
export function newStandbyCheck(fields: Partial<StandbyCheck> = {}): StandbyCheck {
  const value: StandbyCheck = {
    isTrusted: fields.isTrusted ?? false,
    verifiedAtMs: fields.verifiedAtMs ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    isRunning: fields.isRunning ?? false,
    comparedBytes: fields.comparedBytes ?? 0,
    isDifferent: fields.isDifferent ?? false,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStandbyCheck(value: StandbyCheck): Uint8Array {
  const writer = new Writer();
  writeStandbyCheck(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStandbyCheck(bytes: Uint8Array): StandbyCheck {
  return readStandbyCheck(new Reader(bytes, 'StandbyCheck'));
}

export function writeStandbyCheck(writer: Writer, value: StandbyCheck): void {
  if (value.isTrusted) writer.bool(8, value.isTrusted);
  if (value.verifiedAtMs !== 0) writer.uint64(16, value.verifiedAtMs, 'StandbyCheck.verifiedAtMs');
  if (value.startedAtMs !== 0) writer.uint64(24, value.startedAtMs, 'StandbyCheck.startedAtMs');
  if (value.isRunning) writer.bool(32, value.isRunning);
  if (value.comparedBytes !== 0) writer.uint64(40, value.comparedBytes, 'StandbyCheck.comparedBytes');
  if (value.isDifferent) writer.bool(48, value.isDifferent);
  if (value.error !== '') writer.string(58, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const standbyCheckFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readStandbyCheck(reader: Reader): StandbyCheck {
  const value: Draft<StandbyCheck> = {
    isTrusted: false,
    verifiedAtMs: 0,
    startedAtMs: 0,
    isRunning: false,
    comparedBytes: 0,
    isDifferent: false,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.isTrusted = reader.bool('isTrusted');
        break;
      case 16:
        value.verifiedAtMs = reader.uint64('verifiedAtMs');
        break;
      case 24:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 32:
        value.isRunning = reader.bool('isRunning');
        break;
      case 40:
        value.comparedBytes = reader.uint64('comparedBytes');
        break;
      case 48:
        value.isDifferent = reader.bool('isDifferent');
        break;
      case 58:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, standbyCheckFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node knows of standbys. Figures are rounded, because every change is stored. */
export interface StandbyReport {
  /** Why the node can hold no copy, with the remedy, or empty. */
  readonly error: string;
  readonly pairs: readonly PairReport[];
  readonly kept: readonly KeptCopy[];
  /** What the host's own DRBD resources use, in decimal. */
  readonly foreignMinors: readonly string[];
  readonly foreignPorts: readonly string[];
  /** Of the file system that holds the copies, rounded down. */
  readonly freeBytes: number;
  /** On a node with a pair: the newest installed kernel, if it lacks the drbd module. */
  readonly kernelWithoutDrbd: string;
  /** The engine's mapping of user ids, as in `VolumeHost.storage`. Both nodes of a pair need the same. */
  readonly idMapping: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StandbyReport of `fields`, with defaults for the rest. */
export function newStandbyReport(fields: Partial<StandbyReport> = {}): StandbyReport {
  const value: StandbyReport = {
    error: fields.error ?? '',
    pairs: fields.pairs ?? noItems,
    kept: fields.kept ?? noItems,
    foreignMinors: fields.foreignMinors ?? noItems,
    foreignPorts: fields.foreignPorts ?? noItems,
    freeBytes: fields.freeBytes ?? 0,
    kernelWithoutDrbd: fields.kernelWithoutDrbd ?? '',
    idMapping: fields.idMapping ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStandbyReport(value: StandbyReport): Uint8Array {
  const writer = new Writer();
  writeStandbyReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStandbyReport(bytes: Uint8Array): StandbyReport {
  return readStandbyReport(new Reader(bytes, 'StandbyReport'));
}

export function writeStandbyReport(writer: Writer, value: StandbyReport): void {
  if (value.error !== '') writer.string(10, value.error);
  for (const item of value.pairs) {
    const mark = writer.begin(18);
    writePairReport(writer, item);
    writer.finish(mark);
  }
  for (const item of value.kept) {
    const mark = writer.begin(26);
    writeKeptCopy(writer, item);
    writer.finish(mark);
  }
  for (const item of value.foreignMinors) writer.string(34, item);
  for (const item of value.foreignPorts) writer.string(42, item);
  if (value.freeBytes !== 0) writer.uint64(48, value.freeBytes, 'StandbyReport.freeBytes');
  if (value.kernelWithoutDrbd !== '') writer.string(58, value.kernelWithoutDrbd);
  if (value.idMapping !== '') writer.string(2562, value.idMapping);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const standbyReportFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 320];

export function readStandbyReport(reader: Reader): StandbyReport {
  const value: Draft<StandbyReport> = {
    error: '',
    pairs: noItems,
    kept: noItems,
    foreignMinors: noItems,
    foreignPorts: noItems,
    freeBytes: 0,
    kernelWithoutDrbd: '',
    idMapping: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.error = reader.string('error');
        break;
      case 18: {
        const outerEnd = reader.enter('pairs');
        value.pairs = reader.added('pairs', value.pairs, readPairReport(reader));
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('kept');
        value.kept = reader.added('kept', value.kept, readKeptCopy(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.foreignMinors = reader.added('foreignMinors', value.foreignMinors, reader.string('foreignMinors'));
        break;
      case 42:
        value.foreignPorts = reader.added('foreignPorts', value.foreignPorts, reader.string('foreignPorts'));
        break;
      case 48:
        value.freeBytes = reader.uint64('freeBytes');
        break;
      case 58:
        value.kernelWithoutDrbd = reader.string('kernelWithoutDrbd');
        break;
      case 2562:
        value.idMapping = reader.string('idMapping');
        break;
      default:
        unknown = reader.skip(tag, standbyReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PairReport {
  readonly name: string;
  readonly copyId: string;
  /** The epoch that the node has acted on. */
  readonly epoch: number;
  readonly isConnected: boolean;
  /** DRBD's word for the node's own disk, such as `UpToDate` or `Diskless`; empty while the resource is down. A copy with an unflushed resync is `Inconsistent`. */
  readonly disk: string;
  /** The file system is mounted and, in the active phase, the engine's volume leads to it. */
  readonly isServing: boolean;
  readonly holdsWrites: boolean;
  readonly isResyncing: boolean;
  readonly resyncPercent: number;
  /** The reserved size; on a home that serves, the size to which the file system has grown. */
  readonly sizeBytes: number;
  readonly usedPercent: number;
  /** A `StandbyWait` (proto/ports/standby-host.ts), or empty. */
  readonly wait: string;
  /** Why the latest step has failed, or empty. */
  readonly error: string;
  /** DRBD's generation ids, while the pair is doubted or cannot connect. */
  readonly generationIds: string;
  readonly isReadOnly: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PairReport of `fields`, with defaults for the rest. */
export function newPairReport(fields: Partial<PairReport> = {}): PairReport {
  const value: PairReport = {
    name: fields.name ?? '',
    copyId: fields.copyId ?? '',
    epoch: fields.epoch ?? 0,
    isConnected: fields.isConnected ?? false,
    disk: fields.disk ?? '',
    isServing: fields.isServing ?? false,
    holdsWrites: fields.holdsWrites ?? false,
    isResyncing: fields.isResyncing ?? false,
    resyncPercent: fields.resyncPercent ?? 0,
    sizeBytes: fields.sizeBytes ?? 0,
    usedPercent: fields.usedPercent ?? 0,
    wait: fields.wait ?? '',
    error: fields.error ?? '',
    generationIds: fields.generationIds ?? '',
    isReadOnly: fields.isReadOnly ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePairReport(value: PairReport): Uint8Array {
  const writer = new Writer();
  writePairReport(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePairReport(bytes: Uint8Array): PairReport {
  return readPairReport(new Reader(bytes, 'PairReport'));
}

export function writePairReport(writer: Writer, value: PairReport): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.copyId !== '') writer.string(18, value.copyId);
  if (value.epoch !== 0) writer.uint64(24, value.epoch, 'PairReport.epoch');
  if (value.isConnected) writer.bool(32, value.isConnected);
  if (value.disk !== '') writer.string(42, value.disk);
  if (value.isServing) writer.bool(48, value.isServing);
  if (value.holdsWrites) writer.bool(56, value.holdsWrites);
  if (value.isResyncing) writer.bool(64, value.isResyncing);
  if (value.resyncPercent !== 0) writer.uint32(72, value.resyncPercent, 'PairReport.resyncPercent');
  if (value.sizeBytes !== 0) writer.uint64(80, value.sizeBytes, 'PairReport.sizeBytes');
  if (value.usedPercent !== 0) writer.uint32(88, value.usedPercent, 'PairReport.usedPercent');
  if (value.wait !== '') writer.string(98, value.wait);
  if (value.error !== '') writer.string(106, value.error);
  if (value.generationIds !== '') writer.string(114, value.generationIds);
  if (value.isReadOnly) writer.bool(2680, value.isReadOnly);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pairReportFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 335];

export function readPairReport(reader: Reader): PairReport {
  const value: Draft<PairReport> = {
    name: '',
    copyId: '',
    epoch: 0,
    isConnected: false,
    disk: '',
    isServing: false,
    holdsWrites: false,
    isResyncing: false,
    resyncPercent: 0,
    sizeBytes: 0,
    usedPercent: 0,
    wait: '',
    error: '',
    generationIds: '',
    isReadOnly: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.copyId = reader.string('copyId');
        break;
      case 24:
        value.epoch = reader.uint64('epoch');
        break;
      case 32:
        value.isConnected = reader.bool('isConnected');
        break;
      case 42:
        value.disk = reader.string('disk');
        break;
      case 48:
        value.isServing = reader.bool('isServing');
        break;
      case 56:
        value.holdsWrites = reader.bool('holdsWrites');
        break;
      case 64:
        value.isResyncing = reader.bool('isResyncing');
        break;
      case 72:
        value.resyncPercent = reader.uint32('resyncPercent');
        break;
      case 80:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 88:
        value.usedPercent = reader.uint32('usedPercent');
        break;
      case 98:
        value.wait = reader.string('wait');
        break;
      case 106:
        value.error = reader.string('error');
        break;
      case 114:
        value.generationIds = reader.string('generationIds');
        break;
      case 2680:
        value.isReadOnly = reader.bool('isReadOnly');
        break;
      default:
        unknown = reader.skip(tag, pairReportFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Data that a node keeps although no pair uses it: a pair's former copy, or the plain volume that a pair has replaced. */
export interface KeptCopy {
  readonly name: string;
  readonly copyId: string;
  /** An ext4 image, or a directory. */
  readonly path: string;
  readonly isImage: boolean;
  readonly sizeBytes: number;
  /** Of an image's former pair, which an adoption brings back. */
  readonly pairId: string;
  readonly minor: number;
  readonly port: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptCopy of `fields`, with defaults for the rest. */
export function newKeptCopy(fields: Partial<KeptCopy> = {}): KeptCopy {
  const value: KeptCopy = {
    name: fields.name ?? '',
    copyId: fields.copyId ?? '',
    path: fields.path ?? '',
    isImage: fields.isImage ?? false,
    sizeBytes: fields.sizeBytes ?? 0,
    pairId: fields.pairId ?? '',
    minor: fields.minor ?? 0,
    port: fields.port ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptCopy(value: KeptCopy): Uint8Array {
  const writer = new Writer();
  writeKeptCopy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptCopy(bytes: Uint8Array): KeptCopy {
  return readKeptCopy(new Reader(bytes, 'KeptCopy'));
}

export function writeKeptCopy(writer: Writer, value: KeptCopy): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.copyId !== '') writer.string(18, value.copyId);
  if (value.path !== '') writer.string(26, value.path);
  if (value.isImage) writer.bool(32, value.isImage);
  if (value.sizeBytes !== 0) writer.uint64(40, value.sizeBytes, 'KeptCopy.sizeBytes');
  if (value.pairId !== '') writer.string(2642, value.pairId);
  if (value.minor !== 0) writer.uint32(2648, value.minor, 'KeptCopy.minor');
  if (value.port !== 0) writer.uint32(2656, value.port, 'KeptCopy.port');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptCopyFields: readonly number[] = [1, 2, 3, 4, 5, 330, 331, 332];

export function readKeptCopy(reader: Reader): KeptCopy {
  const value: Draft<KeptCopy> = {
    name: '',
    copyId: '',
    path: '',
    isImage: false,
    sizeBytes: 0,
    pairId: '',
    minor: 0,
    port: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.copyId = reader.string('copyId');
        break;
      case 26:
        value.path = reader.string('path');
        break;
      case 32:
        value.isImage = reader.bool('isImage');
        break;
      case 40:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 2642:
        value.pairId = reader.string('pairId');
        break;
      case 2648:
        value.minor = reader.uint32('minor');
        break;
      case 2656:
        value.port = reader.uint32('port');
        break;
      default:
        unknown = reader.skip(tag, keptCopyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Long work on a volume that stops its tasks. The leader runs it, and a new leader continues it. */
export interface VolumeOperation {
  /** Volumes with the same id are handled together, and their operations are equal. */
  readonly id: string;
  readonly kind: VolumeOperationKind;
  readonly state: VolumeOperationState;
  /** Empty if an automatic move found no destination. */
  readonly toNodeId: string;
  /** An admin allowed overwriting a copy on `to_node_id` that is not stale. */
  readonly overwrite: boolean;
  /** A drain or a constraint caused the move. */
  readonly automatic: boolean;
  /** The snapshot to restore. */
  readonly snapshot: string;
  /** Cluster time. */
  readonly startedAtMs: number;
  readonly stoppedAtMs: number;
  readonly endedAtMs: number;
  /** Why the operation failed. */
  readonly error: string;
  /** The destinations to which earlier attempts of an automatic move failed, oldest first. */
  readonly failedNodeIds: readonly string[];
  /** Set for a restore whose files an import has staged: the client's fingerprint of them, or `archive`. */
  readonly importSource: string;
  /** Set for a restore that brings back content which an earlier one has replaced: its id. */
  readonly replacedId: string;
  /** The stack that a restore creates the volume for, before any service mounts it. */
  readonly stack: string;
  /** The `FailureCode` of `error` (manager/volumes/rules/changes.ts). Empty below level 4. */
  readonly errorCode: string;
  /** Set for a move within the home. */
  readonly conversion: Conversion;
  /** What a restore sets `VolumeHome.missed_runs` to. */
  readonly missedRuns: readonly string[];
  /** The stack whose `DataRollback` this restore carries out. Its volumes may have different homes. */
  readonly rollbackOf: string;
  /** A restore reads this copy of another volume on its node. Without an id, `snapshot` or `replaced_id` is of that volume. */
  readonly source: CheckpointCopy | undefined;
  /** It has no effect unless `snapshot` is a base. Needs the feature `rewind`. */
  readonly replay: LogReplay | undefined;
  /** The backup that has `snapshot`. */
  readonly restored: BackupSuccess | undefined;
  /** Cluster time since which it waits for other work, or 0. */
  readonly waitingSinceMs: number;
  /** It had to wait when it was ready to stop the tasks, so no new job delays it again. */
  readonly wasReady: boolean;
  /** The id of the operation that this one has replaced in the row, if that had succeeded. Its client may not have seen that yet. */
  readonly followsId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VolumeOperation of `fields`, with defaults for the rest. */
export function newVolumeOperation(fields: Partial<VolumeOperation> = {}): VolumeOperation {
  const value: VolumeOperation = {
    id: fields.id ?? '',
    kind: fields.kind ?? VolumeOperationKind.operationMove,
    state: fields.state ?? VolumeOperationState.operationPreparing,
    toNodeId: fields.toNodeId ?? '',
    overwrite: fields.overwrite ?? false,
    automatic: fields.automatic ?? false,
    snapshot: fields.snapshot ?? '',
    startedAtMs: fields.startedAtMs ?? 0,
    stoppedAtMs: fields.stoppedAtMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
    error: fields.error ?? '',
    failedNodeIds: fields.failedNodeIds ?? noItems,
    importSource: fields.importSource ?? '',
    replacedId: fields.replacedId ?? '',
    stack: fields.stack ?? '',
    errorCode: fields.errorCode ?? '',
    conversion: fields.conversion ?? Conversion.conversionNone,
    missedRuns: fields.missedRuns ?? noItems,
    rollbackOf: fields.rollbackOf ?? '',
    source: fields.source,
    replay: fields.replay,
    restored: fields.restored,
    waitingSinceMs: fields.waitingSinceMs ?? 0,
    wasReady: fields.wasReady ?? false,
    followsId: fields.followsId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVolumeOperation(value: VolumeOperation): Uint8Array {
  const writer = new Writer();
  writeVolumeOperation(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVolumeOperation(bytes: Uint8Array): VolumeOperation {
  return readVolumeOperation(new Reader(bytes, 'VolumeOperation'));
}

export function writeVolumeOperation(writer: Writer, value: VolumeOperation): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.kind !== VolumeOperationKind.operationMove) writer.int32(16, value.kind, 'VolumeOperation.kind');
  if (value.state !== VolumeOperationState.operationPreparing) writer.int32(24, value.state, 'VolumeOperation.state');
  if (value.toNodeId !== '') writer.string(34, value.toNodeId);
  if (value.overwrite) writer.bool(40, value.overwrite);
  if (value.automatic) writer.bool(48, value.automatic);
  if (value.snapshot !== '') writer.string(58, value.snapshot);
  if (value.startedAtMs !== 0) writer.uint64(64, value.startedAtMs, 'VolumeOperation.startedAtMs');
  if (value.stoppedAtMs !== 0) writer.uint64(72, value.stoppedAtMs, 'VolumeOperation.stoppedAtMs');
  if (value.endedAtMs !== 0) writer.uint64(80, value.endedAtMs, 'VolumeOperation.endedAtMs');
  if (value.error !== '') writer.string(90, value.error);
  for (const item of value.failedNodeIds) writer.string(98, item);
  if (value.importSource !== '') writer.string(1282, value.importSource);
  if (value.replacedId !== '') writer.string(1522, value.replacedId);
  if (value.stack !== '') writer.string(1530, value.stack);
  if (value.errorCode !== '') writer.string(2242, value.errorCode);
  if (value.conversion !== Conversion.conversionNone) writer.int32(2400, value.conversion, 'VolumeOperation.conversion');
  for (const item of value.missedRuns) writer.string(4882, item);
  if (value.rollbackOf !== '') writer.string(6562, value.rollbackOf);
  if (value.source !== undefined) {
    const mark = writer.begin(6722);
    writeCheckpointCopy(writer, value.source);
    writer.finish(mark);
  }
  if (value.replay !== undefined) {
    const mark = writer.begin(7602);
    writeLogReplay(writer, value.replay);
    writer.finish(mark);
  }
  if (value.restored !== undefined) {
    const mark = writer.begin(7762);
    writeBackupSuccess(writer, value.restored);
    writer.finish(mark);
  }
  if (value.waitingSinceMs !== 0) writer.uint64(8720, value.waitingSinceMs, 'VolumeOperation.waitingSinceMs');
  if (value.wasReady) writer.bool(8728, value.wasReady);
  if (value.followsId !== '') writer.string(8738, value.followsId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const volumeOperationFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 160, 190, 191, 280, 300, 610, 820, 840, 950, 970, 1090, 1091, 1092];

export function readVolumeOperation(reader: Reader): VolumeOperation {
  const value: Draft<VolumeOperation> = {
    id: '',
    kind: VolumeOperationKind.operationMove,
    state: VolumeOperationState.operationPreparing,
    toNodeId: '',
    overwrite: false,
    automatic: false,
    snapshot: '',
    startedAtMs: 0,
    stoppedAtMs: 0,
    endedAtMs: 0,
    error: '',
    failedNodeIds: noItems,
    importSource: '',
    replacedId: '',
    stack: '',
    errorCode: '',
    conversion: Conversion.conversionNone,
    missedRuns: noItems,
    rollbackOf: '',
    source: undefined,
    replay: undefined,
    restored: undefined,
    waitingSinceMs: 0,
    wasReady: false,
    followsId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.kind = reader.int32('kind') as VolumeOperationKind;
        break;
      case 24:
        value.state = reader.int32('state') as VolumeOperationState;
        break;
      case 34:
        value.toNodeId = reader.string('toNodeId');
        break;
      case 40:
        value.overwrite = reader.bool('overwrite');
        break;
      case 48:
        value.automatic = reader.bool('automatic');
        break;
      case 58:
        value.snapshot = reader.string('snapshot');
        break;
      case 64:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 72:
        value.stoppedAtMs = reader.uint64('stoppedAtMs');
        break;
      case 80:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      case 90:
        value.error = reader.string('error');
        break;
      case 98:
        value.failedNodeIds = reader.added('failedNodeIds', value.failedNodeIds, reader.string('failedNodeIds'));
        break;
      case 1282:
        value.importSource = reader.string('importSource');
        break;
      case 1522:
        value.replacedId = reader.string('replacedId');
        break;
      case 1530:
        value.stack = reader.string('stack');
        break;
      case 2242:
        value.errorCode = reader.string('errorCode');
        break;
      case 2400:
        value.conversion = reader.int32('conversion') as Conversion;
        break;
      case 4882:
        value.missedRuns = reader.added('missedRuns', value.missedRuns, reader.string('missedRuns'));
        break;
      case 6562:
        value.rollbackOf = reader.string('rollbackOf');
        break;
      case 6722: {
        const outerEnd = reader.enter('source');
        value.source = readCheckpointCopy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7602: {
        const outerEnd = reader.enter('replay');
        value.replay = readLogReplay(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7762: {
        const outerEnd = reader.enter('restored');
        value.restored = readBackupSuccess(reader);
        reader.leave(outerEnd);
        break;
      }
      case 8720:
        value.waitingSinceMs = reader.uint64('waitingSinceMs');
        break;
      case 8728:
        value.wasReady = reader.bool('wasReady');
        break;
      case 8738:
        value.followsId = reader.string('followsId');
        break;
      default:
        unknown = reader.skip(tag, volumeOperationFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A stack that `shoal deploy` manages. */
export interface Stack {
  /** The stack's name. */
  readonly id: string;
  readonly createdAtMs: number;
  /** The spec facet. */
  readonly memory: StackMemory | undefined;
  /** The lifecycle facet. */
  readonly releases: StackReleases | undefined;
  /** The status facet. */
  readonly tags: StackTags | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Stack of `fields`, with defaults for the rest. */
export function newStack(fields: Partial<Stack> = {}): Stack {
  const value: Stack = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    memory: fields.memory,
    releases: fields.releases,
    tags: fields.tags,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStack(value: Stack): Uint8Array {
  const writer = new Writer();
  writeStack(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStack(bytes: Uint8Array): Stack {
  return readStack(new Reader(bytes, 'Stack'));
}

export function writeStack(writer: Writer, value: Stack): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Stack.createdAtMs');
  if (value.memory !== undefined) {
    const mark = writer.begin(26);
    writeStackMemory(writer, value.memory);
    writer.finish(mark);
  }
  if (value.releases !== undefined) {
    const mark = writer.begin(34);
    writeStackReleases(writer, value.releases);
    writer.finish(mark);
  }
  if (value.tags !== undefined) {
    const mark = writer.begin(42);
    writeStackTags(writer, value.tags);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackFields: readonly number[] = [1, 2, 3, 4, 5];

export function readStack(reader: Reader): Stack {
  const value: Draft<Stack> = {
    id: '',
    createdAtMs: 0,
    memory: undefined,
    releases: undefined,
    tags: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('memory');
        value.memory = readStackMemory(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('releases');
        value.releases = readStackReleases(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('tags');
        value.tags = readStackTags(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, stackFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a stack keeps across failed releases and after its removal. */
export interface StackMemory {
  /** The key of the hash in the names of the stack's secrets and configs. No API returns it. */
  readonly nameKey: Uint8Array;
  /** The class of each project path, as the client has decided it. */
  readonly pathClasses: ReadonlyMap<string, string>;
  /** The volumes that the stack's services have mounted, other than external ones. */
  readonly volumes: readonly string[];
  /** The last known origin, without its commit. */
  readonly origin: StackOrigin | undefined;
  /** What else the client has decided about each project path. Only the client reads the values. */
  readonly pathStates: ReadonlyMap<string, string>;
  /** Absent until the stack has data. */
  readonly data: StackData | undefined;
  /** Present if the stack began on a copy of another's data. It ends with the volumes. */
  readonly copy: StackCopy | undefined;
  readonly updates: UpdateSettings | undefined;
  /** Digests of the client's notes on the last deploy. */
  readonly noteDigests: readonly string[];
  /** The DNS names of the project's services, deployed or not. Needs the feature `declaredNames`. */
  readonly names: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackMemory of `fields`, with defaults for the rest. */
export function newStackMemory(fields: Partial<StackMemory> = {}): StackMemory {
  const value: StackMemory = {
    nameKey: fields.nameKey ?? noBytes,
    pathClasses: fields.pathClasses ?? noEntries,
    volumes: fields.volumes ?? noItems,
    origin: fields.origin,
    pathStates: fields.pathStates ?? noEntries,
    data: fields.data,
    copy: fields.copy,
    updates: fields.updates,
    noteDigests: fields.noteDigests ?? noItems,
    names: fields.names ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackMemory(value: StackMemory): Uint8Array {
  const writer = new Writer();
  writeStackMemory(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackMemory(bytes: Uint8Array): StackMemory {
  return readStackMemory(new Reader(bytes, 'StackMemory'));
}

export function writeStackMemory(writer: Writer, value: StackMemory): void {
  if (value.nameKey.length > 0) writer.bytes(10, value.nameKey);
  writer.stringMap(18, value.pathClasses);
  for (const item of value.volumes) writer.string(26, item);
  if (value.origin !== undefined) {
    const mark = writer.begin(1202);
    writeStackOrigin(writer, value.origin);
    writer.finish(mark);
  }
  writer.stringMap(1210, value.pathStates);
  if (value.data !== undefined) {
    const mark = writer.begin(5922);
    writeStackData(writer, value.data);
    writer.finish(mark);
  }
  if (value.copy !== undefined) {
    const mark = writer.begin(6722);
    writeStackCopy(writer, value.copy);
    writer.finish(mark);
  }
  if (value.updates !== undefined) {
    const mark = writer.begin(6730);
    writeUpdateSettings(writer, value.updates);
    writer.finish(mark);
  }
  for (const item of value.noteDigests) writer.string(6962, item);
  for (const item of value.names) writer.string(10082, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackMemoryFields: readonly number[] = [1, 2, 3, 150, 151, 740, 840, 841, 870, 1260];

export function readStackMemory(reader: Reader): StackMemory {
  const value: Draft<StackMemory> = {
    nameKey: noBytes,
    pathClasses: noEntries,
    volumes: noItems,
    origin: undefined,
    pathStates: noEntries,
    data: undefined,
    copy: undefined,
    updates: undefined,
    noteDigests: noItems,
    names: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nameKey = reader.bytes('nameKey');
        break;
      case 18:
        value.pathClasses = reader.stringEntry('pathClasses', value.pathClasses);
        break;
      case 26:
        value.volumes = reader.added('volumes', value.volumes, reader.string('volumes'));
        break;
      case 1202: {
        const outerEnd = reader.enter('origin');
        value.origin = readStackOrigin(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1210:
        value.pathStates = reader.stringEntry('pathStates', value.pathStates);
        break;
      case 5922: {
        const outerEnd = reader.enter('data');
        value.data = readStackData(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6722: {
        const outerEnd = reader.enter('copy');
        value.copy = readStackCopy(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6730: {
        const outerEnd = reader.enter('updates');
        value.updates = readUpdateSettings(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6962:
        value.noteDigests = reader.added('noteDigests', value.noteDigests, reader.string('noteDigests'));
        break;
      case 10082:
        value.names = reader.added('names', value.names, reader.string('names'));
        break;
      default:
        unknown = reader.skip(tag, stackMemoryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StackCopy {
  /** The stack that was copied, followed by those of which that one is a copy. */
  readonly sources: readonly string[];
  /** See `Allowance` of the HTTP API. */
  readonly allowed: readonly string[];
  /** The source volume of each own volume, until all are filled. */
  readonly unfilled: ReadonlyMap<string, string>;
  /** Its unguarded routes and its ports are closed. A copy that 0.7.0 made is open although `allowed` lacks `visitors`. Needs the feature `privatePorts`. */
  readonly isClosed: boolean;
  /** The id or the time of `--at`, or empty for the current data. This and the next two fields need the feature `keptData`. */
  readonly at: string;
  /** Until all volumes are filled: the sources that are not read from a new checkpoint. */
  readonly kept: readonly KeptData[];
  /** It has no scheduled backups and no alerts unless `allowed` names them. A copy that 0.7.0 made keeps both. */
  readonly isQuiet: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackCopy of `fields`, with defaults for the rest. */
export function newStackCopy(fields: Partial<StackCopy> = {}): StackCopy {
  const value: StackCopy = {
    sources: fields.sources ?? noItems,
    allowed: fields.allowed ?? noItems,
    unfilled: fields.unfilled ?? noEntries,
    isClosed: fields.isClosed ?? false,
    at: fields.at ?? '',
    kept: fields.kept ?? noItems,
    isQuiet: fields.isQuiet ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackCopy(value: StackCopy): Uint8Array {
  const writer = new Writer();
  writeStackCopy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackCopy(bytes: Uint8Array): StackCopy {
  return readStackCopy(new Reader(bytes, 'StackCopy'));
}

export function writeStackCopy(writer: Writer, value: StackCopy): void {
  for (const item of value.sources) writer.string(10, item);
  for (const item of value.allowed) writer.string(18, item);
  writer.stringMap(26, value.unfilled);
  if (value.isClosed) writer.bool(32, value.isClosed);
  if (value.at !== '') writer.string(7362, value.at);
  for (const item of value.kept) {
    const mark = writer.begin(7370);
    writeKeptData(writer, item);
    writer.finish(mark);
  }
  if (value.isQuiet) writer.bool(7376, value.isQuiet);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackCopyFields: readonly number[] = [1, 2, 3, 4, 920, 921, 922];

export function readStackCopy(reader: Reader): StackCopy {
  const value: Draft<StackCopy> = {
    sources: noItems,
    allowed: noItems,
    unfilled: noEntries,
    isClosed: false,
    at: '',
    kept: noItems,
    isQuiet: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sources = reader.added('sources', value.sources, reader.string('sources'));
        break;
      case 18:
        value.allowed = reader.added('allowed', value.allowed, reader.string('allowed'));
        break;
      case 26:
        value.unfilled = reader.stringEntry('unfilled', value.unfilled);
        break;
      case 32:
        value.isClosed = reader.bool('isClosed');
        break;
      case 7362:
        value.at = reader.string('at');
        break;
      case 7370: {
        const outerEnd = reader.enter('kept');
        value.kept = reader.added('kept', value.kept, readKeptData(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7376:
        value.isQuiet = reader.bool('isQuiet');
        break;
      default:
        unknown = reader.skip(tag, stackCopyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What Shoal has kept of a volume. One of the three ids is set. */
export interface KeptData {
  readonly name: string;
  /** The node that has it, or that reads the snapshot. */
  readonly nodeId: string;
  readonly checkpointId: string;
  readonly replacedId: string;
  readonly snapshot: string;
  /** With `snapshot`. Needs the feature `rewind`. */
  readonly replay: LogReplay | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptData of `fields`, with defaults for the rest. */
export function newKeptData(fields: Partial<KeptData> = {}): KeptData {
  const value: KeptData = {
    name: fields.name ?? '',
    nodeId: fields.nodeId ?? '',
    checkpointId: fields.checkpointId ?? '',
    replacedId: fields.replacedId ?? '',
    snapshot: fields.snapshot ?? '',
    replay: fields.replay,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptData(value: KeptData): Uint8Array {
  const writer = new Writer();
  writeKeptData(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptData(bytes: Uint8Array): KeptData {
  return readKeptData(new Reader(bytes, 'KeptData'));
}

export function writeKeptData(writer: Writer, value: KeptData): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.checkpointId !== '') writer.string(26, value.checkpointId);
  if (value.replacedId !== '') writer.string(34, value.replacedId);
  if (value.snapshot !== '') writer.string(42, value.snapshot);
  if (value.replay !== undefined) {
    const mark = writer.begin(7802);
    writeLogReplay(writer, value.replay);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptDataFields: readonly number[] = [1, 2, 3, 4, 5, 975];

export function readKeptData(reader: Reader): KeptData {
  const value: Draft<KeptData> = {
    name: '',
    nodeId: '',
    checkpointId: '',
    replacedId: '',
    snapshot: '',
    replay: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      case 26:
        value.checkpointId = reader.string('checkpointId');
        break;
      case 34:
        value.replacedId = reader.string('replacedId');
        break;
      case 42:
        value.snapshot = reader.string('snapshot');
        break;
      case 7802: {
        const outerEnd = reader.enter('replay');
        value.replay = readLogReplay(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, keptDataFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The record of a stack's data. An entry outlives its service, and ends with its volume. */
export interface StackData {
  readonly mounts: readonly DataMount[];
  /** The images of the kept releases and of the latest one, as far as nodes have fetched them ahead. */
  readonly images: readonly ImagePaths[];
  /** The variables that had a value while the data was in use. */
  readonly variables: readonly GivenVariable[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackData of `fields`, with defaults for the rest. */
export function newStackData(fields: Partial<StackData> = {}): StackData {
  const value: StackData = {
    mounts: fields.mounts ?? noItems,
    images: fields.images ?? noItems,
    variables: fields.variables ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackData(value: StackData): Uint8Array {
  const writer = new Writer();
  writeStackData(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackData(bytes: Uint8Array): StackData {
  return readStackData(new Reader(bytes, 'StackData'));
}

export function writeStackData(writer: Writer, value: StackData): void {
  for (const item of value.mounts) {
    const mark = writer.begin(10);
    writeDataMount(writer, item);
    writer.finish(mark);
  }
  for (const item of value.images) {
    const mark = writer.begin(18);
    writeImagePaths(writer, item);
    writer.finish(mark);
  }
  for (const item of value.variables) {
    const mark = writer.begin(4562);
    writeGivenVariable(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackDataFields: readonly number[] = [1, 2, 570];

export function readStackData(reader: Reader): StackData {
  const value: Draft<StackData> = {
    mounts: noItems,
    images: noItems,
    variables: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('mounts');
        value.mounts = reader.added('mounts', value.mounts, readDataMount(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('images');
        value.images = reader.added('images', value.images, readImagePaths(reader));
        reader.leave(outerEnd);
        break;
      }
      case 4562: {
        const outerEnd = reader.enter('variables');
        value.variables = reader.added('variables', value.variables, readGivenVariable(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, stackDataFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface GivenVariable {
  readonly name: string;
  /** The `env_file` that passed it on, if any. */
  readonly file: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A GivenVariable of `fields`, with defaults for the rest. */
export function newGivenVariable(fields: Partial<GivenVariable> = {}): GivenVariable {
  const value: GivenVariable = {
    name: fields.name ?? '',
    file: fields.file ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeGivenVariable(value: GivenVariable): Uint8Array {
  const writer = new Writer();
  writeGivenVariable(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeGivenVariable(bytes: Uint8Array): GivenVariable {
  return readGivenVariable(new Reader(bytes, 'GivenVariable'));
}

export function writeGivenVariable(writer: Writer, value: GivenVariable): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.file !== '') writer.string(18, value.file);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const givenVariableFields: readonly number[] = [1, 2];

export function readGivenVariable(reader: Reader): GivenVariable {
  const value: Draft<GivenVariable> = {
    name: '',
    file: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.file = reader.string('file');
        break;
      default:
        unknown = reader.skip(tag, givenVariableFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface DataMount {
  /** The service's name in the cluster. */
  readonly service: string;
  /** Empty if the service was removed before the stack had a record. */
  readonly image: string;
  readonly target: string;
  /** The mount's source with its subpath. */
  readonly place: string;
  /** The volume or host path under which the data has its home. Empty for a mount that keeps no data. */
  readonly volume: string;
  /** Only the image declares the path. */
  readonly isOfImage: boolean;
  /** The `PGDATA` that the service sets, if any. */
  readonly pgdata: string;
  /** The image with its digest, which a database gets again after its removal. Empty after a pull. */
  readonly pinnedImage: string;
  /** The database whose server a node has seen running on the mount, or empty. Needs the same feature. */
  readonly server: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DataMount of `fields`, with defaults for the rest. */
export function newDataMount(fields: Partial<DataMount> = {}): DataMount {
  const value: DataMount = {
    service: fields.service ?? '',
    image: fields.image ?? '',
    target: fields.target ?? '',
    place: fields.place ?? '',
    volume: fields.volume ?? '',
    isOfImage: fields.isOfImage ?? false,
    pgdata: fields.pgdata ?? '',
    pinnedImage: fields.pinnedImage ?? '',
    server: fields.server ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDataMount(value: DataMount): Uint8Array {
  const writer = new Writer();
  writeDataMount(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDataMount(bytes: Uint8Array): DataMount {
  return readDataMount(new Reader(bytes, 'DataMount'));
}

export function writeDataMount(writer: Writer, value: DataMount): void {
  if (value.service !== '') writer.string(10, value.service);
  if (value.image !== '') writer.string(18, value.image);
  if (value.target !== '') writer.string(26, value.target);
  if (value.place !== '') writer.string(34, value.place);
  if (value.volume !== '') writer.string(42, value.volume);
  if (value.isOfImage) writer.bool(48, value.isOfImage);
  if (value.pgdata !== '') writer.string(58, value.pgdata);
  if (value.pinnedImage !== '') writer.string(66, value.pinnedImage);
  if (value.server !== '') writer.string(74, value.server);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dataMountFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function readDataMount(reader: Reader): DataMount {
  const value: Draft<DataMount> = {
    service: '',
    image: '',
    target: '',
    place: '',
    volume: '',
    isOfImage: false,
    pgdata: '',
    pinnedImage: '',
    server: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.service = reader.string('service');
        break;
      case 18:
        value.image = reader.string('image');
        break;
      case 26:
        value.target = reader.string('target');
        break;
      case 34:
        value.place = reader.string('place');
        break;
      case 42:
        value.volume = reader.string('volume');
        break;
      case 48:
        value.isOfImage = reader.bool('isOfImage');
        break;
      case 58:
        value.pgdata = reader.string('pgdata');
        break;
      case 66:
        value.pinnedImage = reader.string('pinnedImage');
        break;
      case 74:
        value.server = reader.string('server');
        break;
      default:
        unknown = reader.skip(tag, dataMountFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The paths that an image declares as a `VOLUME`. */
export interface ImagePaths {
  readonly image: string;
  readonly paths: readonly string[];
  /** The `PGDATA` that the image sets, if any. */
  readonly pgdata: string;
  /** See `ImageBuild`. */
  readonly database: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImagePaths of `fields`, with defaults for the rest. */
export function newImagePaths(fields: Partial<ImagePaths> = {}): ImagePaths {
  const value: ImagePaths = {
    image: fields.image ?? '',
    paths: fields.paths ?? noItems,
    pgdata: fields.pgdata ?? '',
    database: fields.database ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImagePaths(value: ImagePaths): Uint8Array {
  const writer = new Writer();
  writeImagePaths(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImagePaths(bytes: Uint8Array): ImagePaths {
  return readImagePaths(new Reader(bytes, 'ImagePaths'));
}

export function writeImagePaths(writer: Writer, value: ImagePaths): void {
  if (value.image !== '') writer.string(10, value.image);
  for (const item of value.paths) writer.string(18, item);
  if (value.pgdata !== '') writer.string(26, value.pgdata);
  if (value.database !== '') writer.string(34, value.database);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imagePathsFields: readonly number[] = [1, 2, 3, 4];

export function readImagePaths(reader: Reader): ImagePaths {
  const value: Draft<ImagePaths> = {
    image: '',
    paths: noItems,
    pgdata: '',
    database: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.image = reader.string('image');
        break;
      case 18:
        value.paths = reader.added('paths', value.paths, reader.string('paths'));
        break;
      case 26:
        value.pgdata = reader.string('pgdata');
        break;
      case 34:
        value.database = reader.string('database');
        break;
      default:
        unknown = reader.skip(tag, imagePathsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A slot of a stack's service. It has a row only if it has an image's volume or an inherited host name. */
export interface StoredSlot {
  /** `<service name>.<slot>`, or `<service name>.<node id>` for a global service. */
  readonly id: string;
  readonly createdAtMs: number;
  /** The status facet, written from the reports of the slot's node. */
  readonly identity: SlotIdentity | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StoredSlot of `fields`, with defaults for the rest. */
export function newStoredSlot(fields: Partial<StoredSlot> = {}): StoredSlot {
  const value: StoredSlot = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    identity: fields.identity,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStoredSlot(value: StoredSlot): Uint8Array {
  const writer = new Writer();
  writeStoredSlot(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStoredSlot(bytes: Uint8Array): StoredSlot {
  return readStoredSlot(new Reader(bytes, 'StoredSlot'));
}

export function writeStoredSlot(writer: Writer, value: StoredSlot): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'StoredSlot.createdAtMs');
  if (value.identity !== undefined) {
    const mark = writer.begin(26);
    writeSlotIdentity(writer, value.identity);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const storedSlotFields: readonly number[] = [1, 2, 3];

export function readStoredSlot(reader: Reader): StoredSlot {
  const value: Draft<StoredSlot> = {
    id: '',
    createdAtMs: 0,
    identity: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('identity');
        value.identity = readSlotIdentity(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, storedSlotFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SlotIdentity {
  readonly stack: string;
  /** The service's name in the cluster. */
  readonly service: string;
  /** 0 for a global service. */
  readonly slot: number;
  /** The host name that the engine gave a container before level 4; empty for the default. */
  readonly hostname: string;
  readonly volumes: readonly ImageVolume[];
  /** Cluster time at which the first task with these volumes was created. Older tasks do not mount them. */
  readonly sinceMs: number;
  /** The host name or a volume comes from a container that was created before level 4. */
  readonly isInherited: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SlotIdentity of `fields`, with defaults for the rest. */
export function newSlotIdentity(fields: Partial<SlotIdentity> = {}): SlotIdentity {
  const value: SlotIdentity = {
    stack: fields.stack ?? '',
    service: fields.service ?? '',
    slot: fields.slot ?? 0,
    hostname: fields.hostname ?? '',
    volumes: fields.volumes ?? noItems,
    sinceMs: fields.sinceMs ?? 0,
    isInherited: fields.isInherited ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSlotIdentity(value: SlotIdentity): Uint8Array {
  const writer = new Writer();
  writeSlotIdentity(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSlotIdentity(bytes: Uint8Array): SlotIdentity {
  return readSlotIdentity(new Reader(bytes, 'SlotIdentity'));
}

export function writeSlotIdentity(writer: Writer, value: SlotIdentity): void {
  if (value.stack !== '') writer.string(10, value.stack);
  if (value.service !== '') writer.string(18, value.service);
  if (value.slot !== 0) writer.uint64(24, value.slot, 'SlotIdentity.slot');
  if (value.hostname !== '') writer.string(34, value.hostname);
  for (const item of value.volumes) {
    const mark = writer.begin(42);
    writeImageVolume(writer, item);
    writer.finish(mark);
  }
  if (value.sinceMs !== 0) writer.uint64(48, value.sinceMs, 'SlotIdentity.sinceMs');
  if (value.isInherited) writer.bool(56, value.isInherited);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const slotIdentityFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readSlotIdentity(reader: Reader): SlotIdentity {
  const value: Draft<SlotIdentity> = {
    stack: '',
    service: '',
    slot: 0,
    hostname: '',
    volumes: noItems,
    sinceMs: 0,
    isInherited: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.stack = reader.string('stack');
        break;
      case 18:
        value.service = reader.string('service');
        break;
      case 24:
        value.slot = reader.uint64('slot');
        break;
      case 34:
        value.hostname = reader.string('hostname');
        break;
      case 42: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readImageVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 48:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 56:
        value.isInherited = reader.bool('isInherited');
        break;
      default:
        unknown = reader.skip(tag, slotIdentityFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The volume for a path that only the image declares. */
export interface ImageVolume {
  readonly target: string;
  readonly name: string;
  /** False once the image no longer declares the path. The name stays, for a rollback. */
  readonly isDeclared: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImageVolume of `fields`, with defaults for the rest. */
export function newImageVolume(fields: Partial<ImageVolume> = {}): ImageVolume {
  const value: ImageVolume = {
    target: fields.target ?? '',
    name: fields.name ?? '',
    isDeclared: fields.isDeclared ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImageVolume(value: ImageVolume): Uint8Array {
  const writer = new Writer();
  writeImageVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImageVolume(bytes: Uint8Array): ImageVolume {
  return readImageVolume(new Reader(bytes, 'ImageVolume'));
}

export function writeImageVolume(writer: Writer, value: ImageVolume): void {
  if (value.target !== '') writer.string(10, value.target);
  if (value.name !== '') writer.string(18, value.name);
  if (value.isDeclared) writer.bool(24, value.isDeclared);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imageVolumeFields: readonly number[] = [1, 2, 3];

export function readImageVolume(reader: Reader): ImageVolume {
  const value: Draft<ImageVolume> = {
    target: '',
    name: '',
    isDeclared: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.target = reader.string('target');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 24:
        value.isDeclared = reader.bool('isDeclared');
        break;
      default:
        unknown = reader.skip(tag, imageVolumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StackReleases {
  /** Oldest first. Only the last one can be in progress. */
  readonly history: readonly Release[];
  /** Present while a manager stages a release or removes the stack. */
  readonly lock: StackLock | undefined;
  /** Present if the stack expires. */
  readonly preview: Preview | undefined;
  /** The ids of the questions that the author of the latest release has accepted. */
  readonly answers: readonly string[];
  /** Oldest first. */
  readonly commands: readonly StackCommand[];
  /** The row exists only for the commands of a stack of `docker stack deploy`. */
  readonly isForCommands: boolean;
  /** Unused. Releases before 0.8.0 gave automatic checkpoints only to a stack with this mark. */
  readonly takesCheckpoints: boolean;
  /** The releases of a removed stack that a data rollback may need. The next release puts them back into the history. */
  readonly removed: readonly Release[];
  /** Present from the commit of a `DataRollback` until a release succeeds. */
  readonly hold: DataHold | undefined;
  /** The number of the last release before a removal that left volumes. */
  readonly lastNumber: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackReleases of `fields`, with defaults for the rest. */
export function newStackReleases(fields: Partial<StackReleases> = {}): StackReleases {
  const value: StackReleases = {
    history: fields.history ?? noItems,
    lock: fields.lock,
    preview: fields.preview,
    answers: fields.answers ?? noItems,
    commands: fields.commands ?? noItems,
    isForCommands: fields.isForCommands ?? false,
    takesCheckpoints: fields.takesCheckpoints ?? false,
    removed: fields.removed ?? noItems,
    hold: fields.hold,
    lastNumber: fields.lastNumber ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackReleases(value: StackReleases): Uint8Array {
  const writer = new Writer();
  writeStackReleases(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackReleases(bytes: Uint8Array): StackReleases {
  return readStackReleases(new Reader(bytes, 'StackReleases'));
}

export function writeStackReleases(writer: Writer, value: StackReleases): void {
  for (const item of value.history) {
    const mark = writer.begin(10);
    writeRelease(writer, item);
    writer.finish(mark);
  }
  if (value.lock !== undefined) {
    const mark = writer.begin(18);
    writeStackLock(writer, value.lock);
    writer.finish(mark);
  }
  if (value.preview !== undefined) {
    const mark = writer.begin(1082);
    writePreview(writer, value.preview);
    writer.finish(mark);
  }
  for (const item of value.answers) writer.string(5922, item);
  for (const item of value.commands) {
    const mark = writer.begin(6082);
    writeStackCommand(writer, item);
    writer.finish(mark);
  }
  if (value.isForCommands) writer.bool(6088, value.isForCommands);
  if (value.takesCheckpoints) writer.bool(6400, value.takesCheckpoints);
  for (const item of value.removed) {
    const mark = writer.begin(6410);
    writeRelease(writer, item);
    writer.finish(mark);
  }
  if (value.hold !== undefined) {
    const mark = writer.begin(6562);
    writeDataHold(writer, value.hold);
    writer.finish(mark);
  }
  if (value.lastNumber !== 0) writer.uint32(7760, value.lastNumber, 'StackReleases.lastNumber');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackReleasesFields: readonly number[] = [1, 2, 135, 740, 760, 761, 800, 801, 820, 970];

export function readStackReleases(reader: Reader): StackReleases {
  const value: Draft<StackReleases> = {
    history: noItems,
    lock: undefined,
    preview: undefined,
    answers: noItems,
    commands: noItems,
    isForCommands: false,
    takesCheckpoints: false,
    removed: noItems,
    hold: undefined,
    lastNumber: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('history');
        value.history = reader.added('history', value.history, readRelease(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('lock');
        value.lock = readStackLock(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1082: {
        const outerEnd = reader.enter('preview');
        value.preview = readPreview(reader);
        reader.leave(outerEnd);
        break;
      }
      case 5922:
        value.answers = reader.added('answers', value.answers, reader.string('answers'));
        break;
      case 6082: {
        const outerEnd = reader.enter('commands');
        value.commands = reader.added('commands', value.commands, readStackCommand(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6088:
        value.isForCommands = reader.bool('isForCommands');
        break;
      case 6400:
        value.takesCheckpoints = reader.bool('takesCheckpoints');
        break;
      case 6410: {
        const outerEnd = reader.enter('removed');
        value.removed = reader.added('removed', value.removed, readRelease(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6562: {
        const outerEnd = reader.enter('hold');
        value.hold = readDataHold(reader);
        reader.leave(outerEnd);
        break;
      }
      case 7760:
        value.lastNumber = reader.uint32('lastNumber');
        break;
      default:
        unknown = reader.skip(tag, stackReleasesFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A release converts the files of a PostgreSQL for another major version or sort order. */
export interface DatabaseUpgrade {
  readonly serviceId: string;
  readonly volume: string;
  /** Such as `PostgreSQL 15 on Debian 12`. */
  readonly from: string;
  readonly to: string;
  /** The service that last ran on the files, with its image and its mount point. For `--data-from`, it belongs to another stack. */
  readonly formerService: string;
  readonly formerImage: string;
  readonly formerTarget: string;
  /** The new mount point and `PGDATA`. */
  readonly target: string;
  readonly directory: string;
  /** The id under which the node keeps the old files. */
  readonly keepAs: string;
  /** Cluster time since which the volume has the new files, or 0. */
  readonly swappedAtMs: number;
  /** Cluster time of the old version's stop, and of the new version's first listener. */
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DatabaseUpgrade of `fields`, with defaults for the rest. */
export function newDatabaseUpgrade(fields: Partial<DatabaseUpgrade> = {}): DatabaseUpgrade {
  const value: DatabaseUpgrade = {
    serviceId: fields.serviceId ?? '',
    volume: fields.volume ?? '',
    from: fields.from ?? '',
    to: fields.to ?? '',
    formerService: fields.formerService ?? '',
    formerImage: fields.formerImage ?? '',
    formerTarget: fields.formerTarget ?? '',
    target: fields.target ?? '',
    directory: fields.directory ?? '',
    keepAs: fields.keepAs ?? '',
    swappedAtMs: fields.swappedAtMs ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDatabaseUpgrade(value: DatabaseUpgrade): Uint8Array {
  const writer = new Writer();
  writeDatabaseUpgrade(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDatabaseUpgrade(bytes: Uint8Array): DatabaseUpgrade {
  return readDatabaseUpgrade(new Reader(bytes, 'DatabaseUpgrade'));
}

export function writeDatabaseUpgrade(writer: Writer, value: DatabaseUpgrade): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.volume !== '') writer.string(18, value.volume);
  if (value.from !== '') writer.string(26, value.from);
  if (value.to !== '') writer.string(34, value.to);
  if (value.formerService !== '') writer.string(42, value.formerService);
  if (value.formerImage !== '') writer.string(50, value.formerImage);
  if (value.formerTarget !== '') writer.string(58, value.formerTarget);
  if (value.target !== '') writer.string(66, value.target);
  if (value.directory !== '') writer.string(74, value.directory);
  if (value.keepAs !== '') writer.string(82, value.keepAs);
  if (value.swappedAtMs !== 0) writer.uint64(88, value.swappedAtMs, 'DatabaseUpgrade.swappedAtMs');
  if (value.startedAtMs !== 0) writer.uint64(96, value.startedAtMs, 'DatabaseUpgrade.startedAtMs');
  if (value.endedAtMs !== 0) writer.uint64(104, value.endedAtMs, 'DatabaseUpgrade.endedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const databaseUpgradeFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13];

export function readDatabaseUpgrade(reader: Reader): DatabaseUpgrade {
  const value: Draft<DatabaseUpgrade> = {
    serviceId: '',
    volume: '',
    from: '',
    to: '',
    formerService: '',
    formerImage: '',
    formerTarget: '',
    target: '',
    directory: '',
    keepAs: '',
    swappedAtMs: 0,
    startedAtMs: 0,
    endedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.volume = reader.string('volume');
        break;
      case 26:
        value.from = reader.string('from');
        break;
      case 34:
        value.to = reader.string('to');
        break;
      case 42:
        value.formerService = reader.string('formerService');
        break;
      case 50:
        value.formerImage = reader.string('formerImage');
        break;
      case 58:
        value.formerTarget = reader.string('formerTarget');
        break;
      case 66:
        value.target = reader.string('target');
        break;
      case 74:
        value.directory = reader.string('directory');
        break;
      case 82:
        value.keepAs = reader.string('keepAs');
        break;
      case 88:
        value.swappedAtMs = reader.uint64('swappedAtMs');
        break;
      case 96:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 104:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      default:
        unknown = reader.skip(tag, databaseUpgradeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The way back from a database's one-way step. It is deleted once a client may have reached the new version. */
export interface DatabaseReturn {
  readonly serviceId: string;
  /** The new image. */
  readonly image: string;
  readonly phase: ReturnPhase;
  /** Names the copies on the node. */
  readonly copyId: string;
  readonly volumes: readonly CheckpointVolume[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DatabaseReturn of `fields`, with defaults for the rest. */
export function newDatabaseReturn(fields: Partial<DatabaseReturn> = {}): DatabaseReturn {
  const value: DatabaseReturn = {
    serviceId: fields.serviceId ?? '',
    image: fields.image ?? '',
    phase: fields.phase ?? ReturnPhase.returnCopying,
    copyId: fields.copyId ?? '',
    volumes: fields.volumes ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDatabaseReturn(value: DatabaseReturn): Uint8Array {
  const writer = new Writer();
  writeDatabaseReturn(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDatabaseReturn(bytes: Uint8Array): DatabaseReturn {
  return readDatabaseReturn(new Reader(bytes, 'DatabaseReturn'));
}

export function writeDatabaseReturn(writer: Writer, value: DatabaseReturn): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.image !== '') writer.string(18, value.image);
  if (value.phase !== ReturnPhase.returnCopying) writer.int32(24, value.phase, 'DatabaseReturn.phase');
  if (value.copyId !== '') writer.string(34, value.copyId);
  for (const item of value.volumes) {
    const mark = writer.begin(42);
    writeCheckpointVolume(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const databaseReturnFields: readonly number[] = [1, 2, 3, 4, 5];

export function readDatabaseReturn(reader: Reader): DatabaseReturn {
  const value: Draft<DatabaseReturn> = {
    serviceId: '',
    image: '',
    phase: ReturnPhase.returnCopying,
    copyId: '',
    volumes: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.image = reader.string('image');
        break;
      case 24:
        value.phase = reader.int32('phase') as ReturnPhase;
        break;
      case 34:
        value.copyId = reader.string('copyId');
        break;
      case 42: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readCheckpointVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, databaseReturnFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The tasks of a stack that must not start. */
export interface DataHold {
  /** Only some of these may have been swapped, so no task of the stack runs. */
  readonly mixedVolumes: readonly string[];
  /** The services whose spec does not belong to the data yet. */
  readonly serviceIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DataHold of `fields`, with defaults for the rest. */
export function newDataHold(fields: Partial<DataHold> = {}): DataHold {
  const value: DataHold = {
    mixedVolumes: fields.mixedVolumes ?? noItems,
    serviceIds: fields.serviceIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDataHold(value: DataHold): Uint8Array {
  const writer = new Writer();
  writeDataHold(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDataHold(bytes: Uint8Array): DataHold {
  return readDataHold(new Reader(bytes, 'DataHold'));
}

export function writeDataHold(writer: Writer, value: DataHold): void {
  for (const item of value.mixedVolumes) writer.string(10, item);
  for (const item of value.serviceIds) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dataHoldFields: readonly number[] = [1, 2];

export function readDataHold(reader: Reader): DataHold {
  const value: Draft<DataHold> = {
    mixedVolumes: noItems,
    serviceIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.mixedVolumes = reader.added('mixedVolumes', value.mixedVolumes, reader.string('mixedVolumes'));
        break;
      case 18:
        value.serviceIds = reader.added('serviceIds', value.serviceIds, reader.string('serviceIds'));
        break;
      default:
        unknown = reader.skip(tag, dataHoldFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The return of a stack's volumes to one instant, before the first step of a release. */
export interface DataRollback {
  readonly phase: DataPhase;
  /** The source: a checkpoint, or for an undo the `keep_as` of an earlier rollback. */
  readonly checkpointId: string;
  readonly replacedId: string;
  /** The instant in cluster time, and the number of the release that it preceded. */
  readonly atMs: number;
  readonly before: number;
  readonly volumes: readonly CheckpointVolume[];
  readonly omitted: readonly OmittedData[];
  /** The id under which each node keeps the content that it replaces. */
  readonly keepAs: string;
  /** The release that an undo returns to. 0 if the replaced data belongs to none. */
  readonly formerRelease: number;
  /** Cluster time of the commit. */
  readonly stoppedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A DataRollback of `fields`, with defaults for the rest. */
export function newDataRollback(fields: Partial<DataRollback> = {}): DataRollback {
  const value: DataRollback = {
    phase: fields.phase ?? DataPhase.dataWanted,
    checkpointId: fields.checkpointId ?? '',
    replacedId: fields.replacedId ?? '',
    atMs: fields.atMs ?? 0,
    before: fields.before ?? 0,
    volumes: fields.volumes ?? noItems,
    omitted: fields.omitted ?? noItems,
    keepAs: fields.keepAs ?? '',
    formerRelease: fields.formerRelease ?? 0,
    stoppedAtMs: fields.stoppedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeDataRollback(value: DataRollback): Uint8Array {
  const writer = new Writer();
  writeDataRollback(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeDataRollback(bytes: Uint8Array): DataRollback {
  return readDataRollback(new Reader(bytes, 'DataRollback'));
}

export function writeDataRollback(writer: Writer, value: DataRollback): void {
  if (value.phase !== DataPhase.dataWanted) writer.int32(8, value.phase, 'DataRollback.phase');
  if (value.checkpointId !== '') writer.string(18, value.checkpointId);
  if (value.replacedId !== '') writer.string(26, value.replacedId);
  if (value.atMs !== 0) writer.uint64(32, value.atMs, 'DataRollback.atMs');
  if (value.before !== 0) writer.uint64(40, value.before, 'DataRollback.before');
  for (const item of value.volumes) {
    const mark = writer.begin(50);
    writeCheckpointVolume(writer, item);
    writer.finish(mark);
  }
  for (const item of value.omitted) {
    const mark = writer.begin(58);
    writeOmittedData(writer, item);
    writer.finish(mark);
  }
  if (value.keepAs !== '') writer.string(66, value.keepAs);
  if (value.formerRelease !== 0) writer.uint64(72, value.formerRelease, 'DataRollback.formerRelease');
  if (value.stoppedAtMs !== 0) writer.uint64(80, value.stoppedAtMs, 'DataRollback.stoppedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const dataRollbackFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function readDataRollback(reader: Reader): DataRollback {
  const value: Draft<DataRollback> = {
    phase: DataPhase.dataWanted,
    checkpointId: '',
    replacedId: '',
    atMs: 0,
    before: 0,
    volumes: noItems,
    omitted: noItems,
    keepAs: '',
    formerRelease: 0,
    stoppedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.phase = reader.int32('phase') as DataPhase;
        break;
      case 18:
        value.checkpointId = reader.string('checkpointId');
        break;
      case 26:
        value.replacedId = reader.string('replacedId');
        break;
      case 32:
        value.atMs = reader.uint64('atMs');
        break;
      case 40:
        value.before = reader.uint64('before');
        break;
      case 50: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readCheckpointVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('omitted');
        value.omitted = reader.added('omitted', value.omitted, readOmittedData(reader));
        reader.leave(outerEnd);
        break;
      }
      case 66:
        value.keepAs = reader.string('keepAs');
        break;
      case 72:
        value.formerRelease = reader.uint64('formerRelease');
        break;
      case 80:
        value.stoppedAtMs = reader.uint64('stoppedAtMs');
        break;
      default:
        unknown = reader.skip(tag, dataRollbackFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Preview {
  /** The value of the label `shoal.preview` on the volumes that it has created. */
  readonly id: string;
  readonly lifetimeMs: number;
  /** Cluster time of the last deploy or rollback. */
  readonly deployedAtMs: number;
  /** The cluster's incarnation at the last deploy with `--expires`. Under another one, the stack does not expire. */
  readonly incarnation: number;
  /** Its volumes that the cluster knew before the preview mounted them. */
  readonly priorVolumes: readonly string[];
  /** Cluster time at which the removal began, or 0. */
  readonly removingSinceMs: number;
  /** What the removal waits for. */
  readonly obstacle: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Preview of `fields`, with defaults for the rest. */
export function newPreview(fields: Partial<Preview> = {}): Preview {
  const value: Preview = {
    id: fields.id ?? '',
    lifetimeMs: fields.lifetimeMs ?? 0,
    deployedAtMs: fields.deployedAtMs ?? 0,
    incarnation: fields.incarnation ?? 0,
    priorVolumes: fields.priorVolumes ?? noItems,
    removingSinceMs: fields.removingSinceMs ?? 0,
    obstacle: fields.obstacle ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePreview(value: Preview): Uint8Array {
  const writer = new Writer();
  writePreview(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePreview(bytes: Uint8Array): Preview {
  return readPreview(new Reader(bytes, 'Preview'));
}

export function writePreview(writer: Writer, value: Preview): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.lifetimeMs !== 0) writer.uint64(16, value.lifetimeMs, 'Preview.lifetimeMs');
  if (value.deployedAtMs !== 0) writer.uint64(24, value.deployedAtMs, 'Preview.deployedAtMs');
  if (value.incarnation !== 0) writer.uint64(32, value.incarnation, 'Preview.incarnation');
  for (const item of value.priorVolumes) writer.string(42, item);
  if (value.removingSinceMs !== 0) writer.uint64(48, value.removingSinceMs, 'Preview.removingSinceMs');
  if (value.obstacle !== '') writer.string(58, value.obstacle);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const previewFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readPreview(reader: Reader): Preview {
  const value: Draft<Preview> = {
    id: '',
    lifetimeMs: 0,
    deployedAtMs: 0,
    incarnation: 0,
    priorVolumes: noItems,
    removingSinceMs: 0,
    obstacle: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.lifetimeMs = reader.uint64('lifetimeMs');
        break;
      case 24:
        value.deployedAtMs = reader.uint64('deployedAtMs');
        break;
      case 32:
        value.incarnation = reader.uint64('incarnation');
        break;
      case 42:
        value.priorVolumes = reader.added('priorVolumes', value.priorVolumes, reader.string('priorVolumes'));
        break;
      case 48:
        value.removingSinceMs = reader.uint64('removingSinceMs');
        break;
      case 58:
        value.obstacle = reader.string('obstacle');
        break;
      default:
        unknown = reader.skip(tag, previewFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StackLock {
  /** The id of the release that is staged. */
  readonly id: string;
  /** Cluster time at which the leader considers the lock abandoned. */
  readonly untilMs: number;
  /** `removal`, `update-start` for a schedule, or empty for a person's request. */
  readonly purpose: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackLock of `fields`, with defaults for the rest. */
export function newStackLock(fields: Partial<StackLock> = {}): StackLock {
  const value: StackLock = {
    id: fields.id ?? '',
    untilMs: fields.untilMs ?? 0,
    purpose: fields.purpose ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackLock(value: StackLock): Uint8Array {
  const writer = new Writer();
  writeStackLock(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackLock(bytes: Uint8Array): StackLock {
  return readStackLock(new Reader(bytes, 'StackLock'));
}

export function writeStackLock(writer: Writer, value: StackLock): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.untilMs !== 0) writer.uint64(16, value.untilMs, 'StackLock.untilMs');
  if (value.purpose !== '') writer.string(8722, value.purpose);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackLockFields: readonly number[] = [1, 2, 1090];

export function readStackLock(reader: Reader): StackLock {
  const value: Draft<StackLock> = {
    id: '',
    untilMs: 0,
    purpose: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.untilMs = reader.uint64('untilMs');
        break;
      case 8722:
        value.purpose = reader.string('purpose');
        break;
      default:
        unknown = reader.skip(tag, stackLockFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Release {
  readonly id: string;
  readonly number: number;
  readonly state: ReleaseState;
  readonly actor: string;
  /** The API role with which its specs are admitted. */
  readonly role: string;
  readonly summary: string;
  readonly timeoutMs: number;
  /** Cluster time. */
  readonly startedAtMs: number;
  readonly failedAtMs: number;
  readonly endedAtMs: number;
  /** The number of the release whose specs this one restores; 0 for a deploy. */
  readonly rollbackTo: number;
  /** False if there was nothing that worked to roll back to. */
  readonly hasFallback: boolean;
  readonly failure: ReleaseFault | undefined;
  readonly rollbackFailure: ReleaseFault | undefined;
  /** The requests to the routes of its services while they were updated. Set when it succeeds. */
  readonly tally: RequestTally | undefined;
  readonly origin: StackOrigin | undefined;
  readonly probed: readonly ProbedRoute[];
  /** The user gave no timeout. */
  readonly isExtensible: boolean;
  readonly extensions: readonly ReleaseExtension[];
  /** It was rolled back, and the user has since deployed what the stack runs. */
  readonly isWithdrawn: boolean;
  /** Absent if none was wanted. */
  readonly checkpoint: Checkpoint | undefined;
  /** The stack was removed since, so only a data rollback can use the release. */
  readonly isRemoved: boolean;
  /** Set if the rollback also returns the data. */
  readonly data: DataRollback | undefined;
  /** It only started the dependencies of a one-off, or returned to such a release. */
  readonly isForOneOff: boolean;
  /** It only takes its checkpoint, and is no version of the stack. */
  readonly isCheckpointOnly: boolean;
  /** It only moves tags to other images, and a schedule has started it. */
  readonly isUpdate: boolean;
  readonly isScheduled: boolean;
  /** Cluster time until which a removed release keeps its parts and its undo; 0 afterwards. */
  readonly heldUntilMs: number;
  /** The routes that failed their probes at the end of a rollback. */
  readonly siteFailure: string;
  /** The new services of a release without a fallback. Their names stay reserved if it fails. */
  readonly addedNames: readonly ReservedName[];
  /** Cluster time at which it had nothing left to wait for, or 0. */
  readonly beganAtMs: number;
  /** The nodes that ran the stack's tasks at that time. A drain of them waits for the verdict. */
  readonly nodeIds: readonly string[];
  /** The command that has stopped services while the release was in progress. */
  readonly interruption: string;
  /**
   * The databases that its rollback has left on their new image, by their name in the Compose file. A service that one of them has
   * replaced has an empty image.
   */
  readonly keptImages: ReadonlyMap<string, string>;
  /** Needs the feature `databaseReturns`. */
  readonly returns: readonly DatabaseReturn[];
  /** Needs the feature `postgresUpgrades`. */
  readonly upgrades: readonly DatabaseUpgrade[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Release of `fields`, with defaults for the rest. */
export function newRelease(fields: Partial<Release> = {}): Release {
  const value: Release = {
    id: fields.id ?? '',
    number: fields.number ?? 0,
    state: fields.state ?? ReleaseState.releaseRunning,
    actor: fields.actor ?? '',
    role: fields.role ?? '',
    summary: fields.summary ?? '',
    timeoutMs: fields.timeoutMs ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    failedAtMs: fields.failedAtMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
    rollbackTo: fields.rollbackTo ?? 0,
    hasFallback: fields.hasFallback ?? false,
    failure: fields.failure,
    rollbackFailure: fields.rollbackFailure,
    tally: fields.tally,
    origin: fields.origin,
    probed: fields.probed ?? noItems,
    isExtensible: fields.isExtensible ?? false,
    extensions: fields.extensions ?? noItems,
    isWithdrawn: fields.isWithdrawn ?? false,
    checkpoint: fields.checkpoint,
    isRemoved: fields.isRemoved ?? false,
    data: fields.data,
    isForOneOff: fields.isForOneOff ?? false,
    isCheckpointOnly: fields.isCheckpointOnly ?? false,
    isUpdate: fields.isUpdate ?? false,
    isScheduled: fields.isScheduled ?? false,
    heldUntilMs: fields.heldUntilMs ?? 0,
    siteFailure: fields.siteFailure ?? '',
    addedNames: fields.addedNames ?? noItems,
    beganAtMs: fields.beganAtMs ?? 0,
    nodeIds: fields.nodeIds ?? noItems,
    interruption: fields.interruption ?? '',
    keptImages: fields.keptImages ?? noEntries,
    returns: fields.returns ?? noItems,
    upgrades: fields.upgrades ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRelease(value: Release): Uint8Array {
  const writer = new Writer();
  writeRelease(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRelease(bytes: Uint8Array): Release {
  return readRelease(new Reader(bytes, 'Release'));
}

export function writeRelease(writer: Writer, value: Release): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.number !== 0) writer.uint64(16, value.number, 'Release.number');
  if (value.state !== ReleaseState.releaseRunning) writer.int32(24, value.state, 'Release.state');
  if (value.actor !== '') writer.string(34, value.actor);
  if (value.role !== '') writer.string(42, value.role);
  if (value.summary !== '') writer.string(50, value.summary);
  if (value.timeoutMs !== 0) writer.uint64(56, value.timeoutMs, 'Release.timeoutMs');
  if (value.startedAtMs !== 0) writer.uint64(64, value.startedAtMs, 'Release.startedAtMs');
  if (value.failedAtMs !== 0) writer.uint64(72, value.failedAtMs, 'Release.failedAtMs');
  if (value.endedAtMs !== 0) writer.uint64(80, value.endedAtMs, 'Release.endedAtMs');
  if (value.rollbackTo !== 0) writer.uint64(88, value.rollbackTo, 'Release.rollbackTo');
  if (value.hasFallback) writer.bool(96, value.hasFallback);
  if (value.failure !== undefined) {
    const mark = writer.begin(106);
    writeReleaseFault(writer, value.failure);
    writer.finish(mark);
  }
  if (value.rollbackFailure !== undefined) {
    const mark = writer.begin(114);
    writeReleaseFault(writer, value.rollbackFailure);
    writer.finish(mark);
  }
  if (value.tally !== undefined) {
    const mark = writer.begin(722);
    writeRequestTally(writer, value.tally);
    writer.finish(mark);
  }
  if (value.origin !== undefined) {
    const mark = writer.begin(1202);
    writeStackOrigin(writer, value.origin);
    writer.finish(mark);
  }
  for (const item of value.probed) {
    const mark = writer.begin(6002);
    writeProbedRoute(writer, item);
    writer.finish(mark);
  }
  if (value.isExtensible) writer.bool(6080, value.isExtensible);
  for (const item of value.extensions) {
    const mark = writer.begin(6090);
    writeReleaseExtension(writer, item);
    writer.finish(mark);
  }
  if (value.isWithdrawn) writer.bool(6096, value.isWithdrawn);
  if (value.checkpoint !== undefined) {
    const mark = writer.begin(6402);
    writeCheckpoint(writer, value.checkpoint);
    writer.finish(mark);
  }
  if (value.isRemoved) writer.bool(6408, value.isRemoved);
  if (value.data !== undefined) {
    const mark = writer.begin(6562);
    writeDataRollback(writer, value.data);
    writer.finish(mark);
  }
  if (value.isForOneOff) writer.bool(6640, value.isForOneOff);
  if (value.isCheckpointOnly) writer.bool(6760, value.isCheckpointOnly);
  if (value.isUpdate) writer.bool(6768, value.isUpdate);
  if (value.isScheduled) writer.bool(6776, value.isScheduled);
  if (value.heldUntilMs !== 0) writer.uint64(7440, value.heldUntilMs, 'Release.heldUntilMs');
  if (value.siteFailure !== '') writer.string(7762, value.siteFailure);
  for (const item of value.addedNames) {
    const mark = writer.begin(8666);
    writeReservedName(writer, item);
    writer.finish(mark);
  }
  if (value.beganAtMs !== 0) writer.uint64(8720, value.beganAtMs, 'Release.beganAtMs');
  for (const item of value.nodeIds) writer.string(8730, item);
  if (value.interruption !== '') writer.string(8738, value.interruption);
  writer.stringMap(8746, value.keptImages);
  for (const item of value.returns) {
    const mark = writer.begin(10082);
    writeDatabaseReturn(writer, item);
    writer.finish(mark);
  }
  for (const item of value.upgrades) {
    const mark = writer.begin(10090);
    writeDatabaseUpgrade(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releaseFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 90, 150, 750, 760, 761, 762, 800, 801, 820, 830, 845, 846, 847, 930, 970, 1083, 1090, 1091, 1092, 1093, 1260, 1261];

export function readRelease(reader: Reader): Release {
  const value: Draft<Release> = {
    id: '',
    number: 0,
    state: ReleaseState.releaseRunning,
    actor: '',
    role: '',
    summary: '',
    timeoutMs: 0,
    startedAtMs: 0,
    failedAtMs: 0,
    endedAtMs: 0,
    rollbackTo: 0,
    hasFallback: false,
    failure: undefined,
    rollbackFailure: undefined,
    tally: undefined,
    origin: undefined,
    probed: noItems,
    isExtensible: false,
    extensions: noItems,
    isWithdrawn: false,
    checkpoint: undefined,
    isRemoved: false,
    data: undefined,
    isForOneOff: false,
    isCheckpointOnly: false,
    isUpdate: false,
    isScheduled: false,
    heldUntilMs: 0,
    siteFailure: '',
    addedNames: noItems,
    beganAtMs: 0,
    nodeIds: noItems,
    interruption: '',
    keptImages: noEntries,
    returns: noItems,
    upgrades: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.number = reader.uint64('number');
        break;
      case 24:
        value.state = reader.int32('state') as ReleaseState;
        break;
      case 34:
        value.actor = reader.string('actor');
        break;
      case 42:
        value.role = reader.string('role');
        break;
      case 50:
        value.summary = reader.string('summary');
        break;
      case 56:
        value.timeoutMs = reader.uint64('timeoutMs');
        break;
      case 64:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 72:
        value.failedAtMs = reader.uint64('failedAtMs');
        break;
      case 80:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      case 88:
        value.rollbackTo = reader.uint64('rollbackTo');
        break;
      case 96:
        value.hasFallback = reader.bool('hasFallback');
        break;
      case 106: {
        const outerEnd = reader.enter('failure');
        value.failure = readReleaseFault(reader);
        reader.leave(outerEnd);
        break;
      }
      case 114: {
        const outerEnd = reader.enter('rollbackFailure');
        value.rollbackFailure = readReleaseFault(reader);
        reader.leave(outerEnd);
        break;
      }
      case 722: {
        const outerEnd = reader.enter('tally');
        value.tally = readRequestTally(reader);
        reader.leave(outerEnd);
        break;
      }
      case 1202: {
        const outerEnd = reader.enter('origin');
        value.origin = readStackOrigin(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6002: {
        const outerEnd = reader.enter('probed');
        value.probed = reader.added('probed', value.probed, readProbedRoute(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6080:
        value.isExtensible = reader.bool('isExtensible');
        break;
      case 6090: {
        const outerEnd = reader.enter('extensions');
        value.extensions = reader.added('extensions', value.extensions, readReleaseExtension(reader));
        reader.leave(outerEnd);
        break;
      }
      case 6096:
        value.isWithdrawn = reader.bool('isWithdrawn');
        break;
      case 6402: {
        const outerEnd = reader.enter('checkpoint');
        value.checkpoint = readCheckpoint(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6408:
        value.isRemoved = reader.bool('isRemoved');
        break;
      case 6562: {
        const outerEnd = reader.enter('data');
        value.data = readDataRollback(reader);
        reader.leave(outerEnd);
        break;
      }
      case 6640:
        value.isForOneOff = reader.bool('isForOneOff');
        break;
      case 6760:
        value.isCheckpointOnly = reader.bool('isCheckpointOnly');
        break;
      case 6768:
        value.isUpdate = reader.bool('isUpdate');
        break;
      case 6776:
        value.isScheduled = reader.bool('isScheduled');
        break;
      case 7440:
        value.heldUntilMs = reader.uint64('heldUntilMs');
        break;
      case 7762:
        value.siteFailure = reader.string('siteFailure');
        break;
      case 8666: {
        const outerEnd = reader.enter('addedNames');
        value.addedNames = reader.added('addedNames', value.addedNames, readReservedName(reader));
        reader.leave(outerEnd);
        break;
      }
      case 8720:
        value.beganAtMs = reader.uint64('beganAtMs');
        break;
      case 8730:
        value.nodeIds = reader.added('nodeIds', value.nodeIds, reader.string('nodeIds'));
        break;
      case 8738:
        value.interruption = reader.string('interruption');
        break;
      case 8746:
        value.keptImages = reader.stringEntry('keptImages', value.keptImages);
        break;
      case 10082: {
        const outerEnd = reader.enter('returns');
        value.returns = reader.added('returns', value.returns, readDatabaseReturn(reader));
        reader.leave(outerEnd);
        break;
      }
      case 10090: {
        const outerEnd = reader.enter('upgrades');
        value.upgrades = reader.added('upgrades', value.upgrades, readDatabaseUpgrade(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, releaseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReservedName {
  /** The service's name in the Compose file. */
  readonly name: string;
  readonly networkIds: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReservedName of `fields`, with defaults for the rest. */
export function newReservedName(fields: Partial<ReservedName> = {}): ReservedName {
  const value: ReservedName = {
    name: fields.name ?? '',
    networkIds: fields.networkIds ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReservedName(value: ReservedName): Uint8Array {
  const writer = new Writer();
  writeReservedName(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReservedName(bytes: Uint8Array): ReservedName {
  return readReservedName(new Reader(bytes, 'ReservedName'));
}

export function writeReservedName(writer: Writer, value: ReservedName): void {
  if (value.name !== '') writer.string(10, value.name);
  for (const item of value.networkIds) writer.string(18, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const reservedNameFields: readonly number[] = [1, 2];

export function readReservedName(reader: Reader): ReservedName {
  const value: Draft<ReservedName> = {
    name: '',
    networkIds: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.networkIds = reader.added('networkIds', value.networkIds, reader.string('networkIds'));
        break;
      default:
        unknown = reader.skip(tag, reservedNameFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A copy of a stack's data from one instant before a release's first step. Each volume's node keeps its part. */
export interface Checkpoint {
  readonly state: CheckpointState;
  /** The release fails without it, and the next two limits do not apply. */
  readonly isDemanded: boolean;
  /** Names the copies on the nodes. Each attempt has its own. */
  readonly id: string;
  /** Cluster time at which it was taken or given up. */
  readonly createdAtMs: number;
  /** The number of the last successful release at that time, which keeps its parts. 0 if there was none. */
  readonly release: number;
  readonly volumes: readonly CheckpointVolume[];
  readonly omitted: readonly OmittedData[];
  /** The longest pause of any node. */
  readonly pausedMs: number;
  /** Why it was skipped or deleted. */
  readonly reason: string;
  /** If set, it holds the data of this other stack, and is deleted when the release ends. */
  readonly sourceStack: string;
  /** 0 stands for the default. */
  readonly copyLimitMs: number;
  readonly pauseLimitMs: number;
  /** Its release was rolled back before it had started a job, or changed any service. */
  readonly ranNoJob: boolean;
  readonly changedNothing: boolean;
  /** The release runs a job or takes a one-way step, so it fails without it. Its copy has no time limit. Needs the feature `neededCheckpoints`. */
  readonly isNeeded: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Checkpoint of `fields`, with defaults for the rest. */
export function newCheckpoint(fields: Partial<Checkpoint> = {}): Checkpoint {
  const value: Checkpoint = {
    state: fields.state ?? CheckpointState.checkpointWanted,
    isDemanded: fields.isDemanded ?? false,
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    release: fields.release ?? 0,
    volumes: fields.volumes ?? noItems,
    omitted: fields.omitted ?? noItems,
    pausedMs: fields.pausedMs ?? 0,
    reason: fields.reason ?? '',
    sourceStack: fields.sourceStack ?? '',
    copyLimitMs: fields.copyLimitMs ?? 0,
    pauseLimitMs: fields.pauseLimitMs ?? 0,
    ranNoJob: fields.ranNoJob ?? false,
    changedNothing: fields.changedNothing ?? false,
    isNeeded: fields.isNeeded ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckpoint(value: Checkpoint): Uint8Array {
  const writer = new Writer();
  writeCheckpoint(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckpoint(bytes: Uint8Array): Checkpoint {
  return readCheckpoint(new Reader(bytes, 'Checkpoint'));
}

export function writeCheckpoint(writer: Writer, value: Checkpoint): void {
  if (value.state !== CheckpointState.checkpointWanted) writer.int32(8, value.state, 'Checkpoint.state');
  if (value.isDemanded) writer.bool(16, value.isDemanded);
  if (value.id !== '') writer.string(26, value.id);
  if (value.createdAtMs !== 0) writer.uint64(32, value.createdAtMs, 'Checkpoint.createdAtMs');
  if (value.release !== 0) writer.uint64(40, value.release, 'Checkpoint.release');
  for (const item of value.volumes) {
    const mark = writer.begin(50);
    writeCheckpointVolume(writer, item);
    writer.finish(mark);
  }
  for (const item of value.omitted) {
    const mark = writer.begin(58);
    writeOmittedData(writer, item);
    writer.finish(mark);
  }
  if (value.pausedMs !== 0) writer.uint64(64, value.pausedMs, 'Checkpoint.pausedMs');
  if (value.reason !== '') writer.string(74, value.reason);
  if (value.sourceStack !== '') writer.string(82, value.sourceStack);
  if (value.copyLimitMs !== 0) writer.uint64(160, value.copyLimitMs, 'Checkpoint.copyLimitMs');
  if (value.pauseLimitMs !== 0) writer.uint64(168, value.pauseLimitMs, 'Checkpoint.pauseLimitMs');
  if (value.ranNoJob) writer.bool(240, value.ranNoJob);
  if (value.changedNothing) writer.bool(248, value.changedNothing);
  if (value.isNeeded) writer.bool(400, value.isNeeded);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkpointFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 20, 21, 30, 31, 50];

export function readCheckpoint(reader: Reader): Checkpoint {
  const value: Draft<Checkpoint> = {
    state: CheckpointState.checkpointWanted,
    isDemanded: false,
    id: '',
    createdAtMs: 0,
    release: 0,
    volumes: noItems,
    omitted: noItems,
    pausedMs: 0,
    reason: '',
    sourceStack: '',
    copyLimitMs: 0,
    pauseLimitMs: 0,
    ranNoJob: false,
    changedNothing: false,
    isNeeded: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.state = reader.int32('state') as CheckpointState;
        break;
      case 16:
        value.isDemanded = reader.bool('isDemanded');
        break;
      case 26:
        value.id = reader.string('id');
        break;
      case 32:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 40:
        value.release = reader.uint64('release');
        break;
      case 50: {
        const outerEnd = reader.enter('volumes');
        value.volumes = reader.added('volumes', value.volumes, readCheckpointVolume(reader));
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('omitted');
        value.omitted = reader.added('omitted', value.omitted, readOmittedData(reader));
        reader.leave(outerEnd);
        break;
      }
      case 64:
        value.pausedMs = reader.uint64('pausedMs');
        break;
      case 74:
        value.reason = reader.string('reason');
        break;
      case 82:
        value.sourceStack = reader.string('sourceStack');
        break;
      case 160:
        value.copyLimitMs = reader.uint64('copyLimitMs');
        break;
      case 168:
        value.pauseLimitMs = reader.uint64('pauseLimitMs');
        break;
      case 240:
        value.ranNoJob = reader.bool('ranNoJob');
        break;
      case 248:
        value.changedNothing = reader.bool('changedNothing');
        break;
      case 400:
        value.isNeeded = reader.bool('isNeeded');
        break;
      default:
        unknown = reader.skip(tag, checkpointFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface CheckpointVolume {
  readonly name: string;
  /** The home at that time. */
  readonly nodeId: string;
  readonly lineage: string;
  readonly generation: number;
  readonly sizeBytes: number;
  /** See `BackupResult.unsaved`. */
  readonly unsaved: string | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckpointVolume of `fields`, with defaults for the rest. */
export function newCheckpointVolume(fields: Partial<CheckpointVolume> = {}): CheckpointVolume {
  const value: CheckpointVolume = {
    name: fields.name ?? '',
    nodeId: fields.nodeId ?? '',
    lineage: fields.lineage ?? '',
    generation: fields.generation ?? 0,
    sizeBytes: fields.sizeBytes ?? 0,
    unsaved: fields.unsaved,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckpointVolume(value: CheckpointVolume): Uint8Array {
  const writer = new Writer();
  writeCheckpointVolume(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckpointVolume(bytes: Uint8Array): CheckpointVolume {
  return readCheckpointVolume(new Reader(bytes, 'CheckpointVolume'));
}

export function writeCheckpointVolume(writer: Writer, value: CheckpointVolume): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.nodeId !== '') writer.string(18, value.nodeId);
  if (value.lineage !== '') writer.string(26, value.lineage);
  if (value.generation !== 0) writer.uint64(32, value.generation, 'CheckpointVolume.generation');
  if (value.sizeBytes !== 0) writer.uint64(40, value.sizeBytes, 'CheckpointVolume.sizeBytes');
  if (value.unsaved !== undefined) writer.string(322, value.unsaved);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkpointVolumeFields: readonly number[] = [1, 2, 3, 4, 5, 40];

export function readCheckpointVolume(reader: Reader): CheckpointVolume {
  const value: Draft<CheckpointVolume> = {
    name: '',
    nodeId: '',
    lineage: '',
    generation: 0,
    sizeBytes: 0,
    unsaved: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.nodeId = reader.string('nodeId');
        break;
      case 26:
        value.lineage = reader.string('lineage');
        break;
      case 32:
        value.generation = reader.uint64('generation');
        break;
      case 40:
        value.sizeBytes = reader.uint64('sizeBytes');
        break;
      case 322:
        value.unsaved = reader.string('unsaved');
        break;
      default:
        unknown = reader.skip(tag, checkpointVolumeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A volume or host path to which the stack can write, and which a checkpoint leaves out. */
export interface OmittedData {
  readonly name: string;
  /** See `OmissionKind` of the HTTP API. */
  readonly kind: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A OmittedData of `fields`, with defaults for the rest. */
export function newOmittedData(fields: Partial<OmittedData> = {}): OmittedData {
  const value: OmittedData = {
    name: fields.name ?? '',
    kind: fields.kind ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeOmittedData(value: OmittedData): Uint8Array {
  const writer = new Writer();
  writeOmittedData(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeOmittedData(bytes: Uint8Array): OmittedData {
  return readOmittedData(new Reader(bytes, 'OmittedData'));
}

export function writeOmittedData(writer: Writer, value: OmittedData): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.kind !== '') writer.string(18, value.kind);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const omittedDataFields: readonly number[] = [1, 2];

export function readOmittedData(reader: Reader): OmittedData {
  const value: Draft<OmittedData> = {
    name: '',
    kind: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.kind = reader.string('kind');
        break;
      default:
        unknown = reader.skip(tag, omittedDataFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A node's copy of one volume for a checkpoint. */
export interface CheckpointCopy {
  readonly id: string;
  readonly name: string;
  /** Its files are gone, as after the removal of the volume. */
  readonly isLost: boolean;
  readonly isDiskLow: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CheckpointCopy of `fields`, with defaults for the rest. */
export function newCheckpointCopy(fields: Partial<CheckpointCopy> = {}): CheckpointCopy {
  const value: CheckpointCopy = {
    id: fields.id ?? '',
    name: fields.name ?? '',
    isLost: fields.isLost ?? false,
    isDiskLow: fields.isDiskLow ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCheckpointCopy(value: CheckpointCopy): Uint8Array {
  const writer = new Writer();
  writeCheckpointCopy(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCheckpointCopy(bytes: Uint8Array): CheckpointCopy {
  return readCheckpointCopy(new Reader(bytes, 'CheckpointCopy'));
}

export function writeCheckpointCopy(writer: Writer, value: CheckpointCopy): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.isLost) writer.bool(24, value.isLost);
  if (value.isDiskLow) writer.bool(32, value.isDiskLow);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const checkpointCopyFields: readonly number[] = [1, 2, 3, 4];

export function readCheckpointCopy(reader: Reader): CheckpointCopy {
  const value: Draft<CheckpointCopy> = {
    id: '',
    name: '',
    isLost: false,
    isDiskLow: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 24:
        value.isLost = reader.bool('isLost');
        break;
      case 32:
        value.isDiskLow = reader.bool('isDiskLow');
        break;
      default:
        unknown = reader.skip(tag, checkpointCopyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The HTTP statuses that a quiet route gave before a release's first step, and at its success. 0 if there was none. */
export interface ProbedRoute {
  /** The service's name in the Compose file. */
  readonly service: string;
  readonly before: number;
  readonly after: number;
  /** `HttpRoute.name`. */
  readonly route: string;
  /** Only level 7 has stored it: the status with which a new login service answered without credentials. */
  readonly login: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ProbedRoute of `fields`, with defaults for the rest. */
export function newProbedRoute(fields: Partial<ProbedRoute> = {}): ProbedRoute {
  const value: ProbedRoute = {
    service: fields.service ?? '',
    before: fields.before ?? 0,
    after: fields.after ?? 0,
    route: fields.route ?? '',
    login: fields.login ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeProbedRoute(value: ProbedRoute): Uint8Array {
  const writer = new Writer();
  writeProbedRoute(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeProbedRoute(bytes: Uint8Array): ProbedRoute {
  return readProbedRoute(new Reader(bytes, 'ProbedRoute'));
}

export function writeProbedRoute(writer: Writer, value: ProbedRoute): void {
  if (value.service !== '') writer.string(10, value.service);
  if (value.before !== 0) writer.uint32(16, value.before, 'ProbedRoute.before');
  if (value.after !== 0) writer.uint32(24, value.after, 'ProbedRoute.after');
  if (value.route !== '') writer.string(34, value.route);
  if (value.login !== 0) writer.uint32(40, value.login, 'ProbedRoute.login');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const probedRouteFields: readonly number[] = [1, 2, 3, 4, 5];

export function readProbedRoute(reader: Reader): ProbedRoute {
  const value: Draft<ProbedRoute> = {
    service: '',
    before: 0,
    after: 0,
    route: '',
    login: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.service = reader.string('service');
        break;
      case 16:
        value.before = reader.uint32('before');
        break;
      case 24:
        value.after = reader.uint32('after');
        break;
      case 34:
        value.route = reader.string('route');
        break;
      case 40:
        value.login = reader.uint32('login');
        break;
      default:
        unknown = reader.skip(tag, probedRouteFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReleaseFault {
  /** The service's name in the Compose file. */
  readonly service: string;
  readonly cause: string;
  readonly timedOut: boolean;
  readonly taskIds: readonly string[];
  /** The removal of the stack has ended the release. */
  readonly isRemoval: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReleaseFault of `fields`, with defaults for the rest. */
export function newReleaseFault(fields: Partial<ReleaseFault> = {}): ReleaseFault {
  const value: ReleaseFault = {
    service: fields.service ?? '',
    cause: fields.cause ?? '',
    timedOut: fields.timedOut ?? false,
    taskIds: fields.taskIds ?? noItems,
    isRemoval: fields.isRemoval ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReleaseFault(value: ReleaseFault): Uint8Array {
  const writer = new Writer();
  writeReleaseFault(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReleaseFault(bytes: Uint8Array): ReleaseFault {
  return readReleaseFault(new Reader(bytes, 'ReleaseFault'));
}

export function writeReleaseFault(writer: Writer, value: ReleaseFault): void {
  if (value.service !== '') writer.string(10, value.service);
  if (value.cause !== '') writer.string(18, value.cause);
  if (value.timedOut) writer.bool(24, value.timedOut);
  for (const item of value.taskIds) writer.string(34, item);
  if (value.isRemoval) writer.bool(8720, value.isRemoval);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releaseFaultFields: readonly number[] = [1, 2, 3, 4, 1090];

export function readReleaseFault(reader: Reader): ReleaseFault {
  const value: Draft<ReleaseFault> = {
    service: '',
    cause: '',
    timedOut: false,
    taskIds: noItems,
    isRemoval: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.service = reader.string('service');
        break;
      case 18:
        value.cause = reader.string('cause');
        break;
      case 24:
        value.timedOut = reader.bool('timedOut');
        break;
      case 34:
        value.taskIds = reader.added('taskIds', value.taskIds, reader.string('taskIds'));
        break;
      case 8720:
        value.isRemoval = reader.bool('isRemoval');
        break;
      default:
        unknown = reader.skip(tag, releaseFaultFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** One service of a release. A release is split into rows, because it may exceed a change set. */
export interface ReleasePart {
  /** `<release id>/<position>`. A part comes after those that it depends on. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: ReleasePartSpec | undefined;
  /** The desired facet: the spec that a failure restores. Absent unless the release changes an existing service. */
  readonly before: ServiceSpec | undefined;
  /** The status facet. Absent until the release has touched the service. */
  readonly step: ReleaseStep | undefined;
  /** The network facet. Absent from some releases that were stored before 0.7.0. */
  readonly variables: VariableRecord | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReleasePart of `fields`, with defaults for the rest. */
export function newReleasePart(fields: Partial<ReleasePart> = {}): ReleasePart {
  const value: ReleasePart = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    before: fields.before,
    step: fields.step,
    variables: fields.variables,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReleasePart(value: ReleasePart): Uint8Array {
  const writer = new Writer();
  writeReleasePart(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReleasePart(bytes: Uint8Array): ReleasePart {
  return readReleasePart(new Reader(bytes, 'ReleasePart'));
}

export function writeReleasePart(writer: Writer, value: ReleasePart): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'ReleasePart.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeReleasePartSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.before !== undefined) {
    const mark = writer.begin(34);
    writeServiceSpec(writer, value.before);
    writer.finish(mark);
  }
  if (value.step !== undefined) {
    const mark = writer.begin(42);
    writeReleaseStep(writer, value.step);
    writer.finish(mark);
  }
  if (value.variables !== undefined) {
    const mark = writer.begin(4562);
    writeVariableRecord(writer, value.variables);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releasePartFields: readonly number[] = [1, 2, 3, 4, 5, 570];

export function readReleasePart(reader: Reader): ReleasePart {
  const value: Draft<ReleasePart> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    before: undefined,
    step: undefined,
    variables: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readReleasePartSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('before');
        value.before = readServiceSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('step');
        value.step = readReleaseStep(reader);
        reader.leave(outerEnd);
        break;
      }
      case 4562: {
        const outerEnd = reader.enter('variables');
        value.variables = readVariableRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, releasePartFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The variables that a service's spec was made from. No API returns it. */
export interface VariableRecord {
  /** The digest of each variable's value, or an empty text if it was unset. */
  readonly digests: ReadonlyMap<string, string>;
  /** For each name in the environment that came from a local `env_file`: that file. */
  readonly files: ReadonlyMap<string, string>;
  /** The names of all variables that were stored for the stack. */
  readonly stored: readonly string[];
  /** The pattern whose set the stack took. */
  readonly pattern: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VariableRecord of `fields`, with defaults for the rest. */
export function newVariableRecord(fields: Partial<VariableRecord> = {}): VariableRecord {
  const value: VariableRecord = {
    digests: fields.digests ?? noEntries,
    files: fields.files ?? noEntries,
    stored: fields.stored ?? noItems,
    pattern: fields.pattern ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVariableRecord(value: VariableRecord): Uint8Array {
  const writer = new Writer();
  writeVariableRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVariableRecord(bytes: Uint8Array): VariableRecord {
  return readVariableRecord(new Reader(bytes, 'VariableRecord'));
}

export function writeVariableRecord(writer: Writer, value: VariableRecord): void {
  writer.stringMap(10, value.digests);
  writer.stringMap(18, value.files);
  for (const item of value.stored) writer.string(26, item);
  if (value.pattern !== '') writer.string(34, value.pattern);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const variableRecordFields: readonly number[] = [1, 2, 3, 4];

export function readVariableRecord(reader: Reader): VariableRecord {
  const value: Draft<VariableRecord> = {
    digests: noEntries,
    files: noEntries,
    stored: noItems,
    pattern: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.digests = reader.stringEntry('digests', value.digests);
        break;
      case 18:
        value.files = reader.stringEntry('files', value.files);
        break;
      case 26:
        value.stored = reader.added('stored', value.stored, reader.string('stored'));
        break;
      case 34:
        value.pattern = reader.string('pattern');
        break;
      default:
        unknown = reader.skip(tag, variableRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What `shoal env` stores. */
export interface VariableSet {
  /** A stack's name, or a pattern that ends with `*`. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: VariableSetSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VariableSet of `fields`, with defaults for the rest. */
export function newVariableSet(fields: Partial<VariableSet> = {}): VariableSet {
  const value: VariableSet = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVariableSet(value: VariableSet): Uint8Array {
  const writer = new Writer();
  writeVariableSet(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVariableSet(bytes: Uint8Array): VariableSet {
  return readVariableSet(new Reader(bytes, 'VariableSet'));
}

export function writeVariableSet(writer: Writer, value: VariableSet): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'VariableSet.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeVariableSetSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const variableSetFields: readonly number[] = [1, 2, 3];

export function readVariableSet(reader: Reader): VariableSet {
  const value: Draft<VariableSet> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readVariableSetSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, variableSetFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface VariableSetSpec {
  readonly values: ReadonlyMap<string, string>;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VariableSetSpec of `fields`, with defaults for the rest. */
export function newVariableSetSpec(fields: Partial<VariableSetSpec> = {}): VariableSetSpec {
  const value: VariableSetSpec = {
    values: fields.values ?? noEntries,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVariableSetSpec(value: VariableSetSpec): Uint8Array {
  const writer = new Writer();
  writeVariableSetSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVariableSetSpec(bytes: Uint8Array): VariableSetSpec {
  return readVariableSetSpec(new Reader(bytes, 'VariableSetSpec'));
}

export function writeVariableSetSpec(writer: Writer, value: VariableSetSpec): void {
  writer.stringMap(10, value.values);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const variableSetSpecFields: readonly number[] = [1];

export function readVariableSetSpec(reader: Reader): VariableSetSpec {
  const value: Draft<VariableSetSpec> = {
    values: noEntries,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.values = reader.stringEntry('values', value.values);
        break;
      default:
        unknown = reader.skip(tag, variableSetSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReleasePartSpec {
  readonly stack: string;
  readonly releaseId: string;
  /** The service's name in the Compose file. */
  readonly name: string;
  readonly action: PartAction;
  /** As admitted, with ids. A service that is removed or ignored has only its name here. */
  readonly service: ServiceSpec | undefined;
  /** The id of the service, or the one that it gets. */
  readonly serviceId: string;
  readonly dependsOn: readonly PartDependency[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReleasePartSpec of `fields`, with defaults for the rest. */
export function newReleasePartSpec(fields: Partial<ReleasePartSpec> = {}): ReleasePartSpec {
  const value: ReleasePartSpec = {
    stack: fields.stack ?? '',
    releaseId: fields.releaseId ?? '',
    name: fields.name ?? '',
    action: fields.action ?? PartAction.partUnchanged,
    service: fields.service,
    serviceId: fields.serviceId ?? '',
    dependsOn: fields.dependsOn ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReleasePartSpec(value: ReleasePartSpec): Uint8Array {
  const writer = new Writer();
  writeReleasePartSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReleasePartSpec(bytes: Uint8Array): ReleasePartSpec {
  return readReleasePartSpec(new Reader(bytes, 'ReleasePartSpec'));
}

export function writeReleasePartSpec(writer: Writer, value: ReleasePartSpec): void {
  if (value.stack !== '') writer.string(10, value.stack);
  if (value.releaseId !== '') writer.string(18, value.releaseId);
  if (value.name !== '') writer.string(26, value.name);
  if (value.action !== PartAction.partUnchanged) writer.int32(32, value.action, 'ReleasePartSpec.action');
  if (value.service !== undefined) {
    const mark = writer.begin(42);
    writeServiceSpec(writer, value.service);
    writer.finish(mark);
  }
  if (value.serviceId !== '') writer.string(50, value.serviceId);
  for (const item of value.dependsOn) {
    const mark = writer.begin(58);
    writePartDependency(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releasePartSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readReleasePartSpec(reader: Reader): ReleasePartSpec {
  const value: Draft<ReleasePartSpec> = {
    stack: '',
    releaseId: '',
    name: '',
    action: PartAction.partUnchanged,
    service: undefined,
    serviceId: '',
    dependsOn: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.stack = reader.string('stack');
        break;
      case 18:
        value.releaseId = reader.string('releaseId');
        break;
      case 26:
        value.name = reader.string('name');
        break;
      case 32:
        value.action = reader.int32('action') as PartAction;
        break;
      case 42: {
        const outerEnd = reader.enter('service');
        value.service = readServiceSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50:
        value.serviceId = reader.string('serviceId');
        break;
      case 58: {
        const outerEnd = reader.enter('dependsOn');
        value.dependsOn = reader.added('dependsOn', value.dependsOn, readPartDependency(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, releasePartSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PartDependency {
  readonly name: string;
  /** `started`, `healthy` or `completed`. */
  readonly condition: string;
  readonly required: boolean;
  readonly restart: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PartDependency of `fields`, with defaults for the rest. */
export function newPartDependency(fields: Partial<PartDependency> = {}): PartDependency {
  const value: PartDependency = {
    name: fields.name ?? '',
    condition: fields.condition ?? '',
    required: fields.required ?? false,
    restart: fields.restart ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePartDependency(value: PartDependency): Uint8Array {
  const writer = new Writer();
  writePartDependency(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePartDependency(bytes: Uint8Array): PartDependency {
  return readPartDependency(new Reader(bytes, 'PartDependency'));
}

export function writePartDependency(writer: Writer, value: PartDependency): void {
  if (value.name !== '') writer.string(10, value.name);
  if (value.condition !== '') writer.string(18, value.condition);
  if (value.required) writer.bool(24, value.required);
  if (value.restart) writer.bool(32, value.restart);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const partDependencyFields: readonly number[] = [1, 2, 3, 4];

export function readPartDependency(reader: Reader): PartDependency {
  const value: Draft<PartDependency> = {
    name: '',
    condition: '',
    required: false,
    restart: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.name = reader.string('name');
        break;
      case 18:
        value.condition = reader.string('condition');
        break;
      case 24:
        value.required = reader.bool('required');
        break;
      case 32:
        value.restart = reader.bool('restart');
        break;
      default:
        unknown = reader.skip(tag, partDependencyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ReleaseStep {
  readonly state: StepState;
  /** Why the service could not be restored. */
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReleaseStep of `fields`, with defaults for the rest. */
export function newReleaseStep(fields: Partial<ReleaseStep> = {}): ReleaseStep {
  const value: ReleaseStep = {
    state: fields.state ?? StepState.stepWritten,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReleaseStep(value: ReleaseStep): Uint8Array {
  const writer = new Writer();
  writeReleaseStep(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReleaseStep(bytes: Uint8Array): ReleaseStep {
  return readReleaseStep(new Reader(bytes, 'ReleaseStep'));
}

export function writeReleaseStep(writer: Writer, value: ReleaseStep): void {
  if (value.state !== StepState.stepWritten) writer.int32(8, value.state, 'ReleaseStep.state');
  if (value.error !== '') writer.string(18, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releaseStepFields: readonly number[] = [1, 2];

export function readReleaseStep(reader: Reader): ReleaseStep {
  const value: Draft<ReleaseStep> = {
    state: StepState.stepWritten,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.state = reader.int32('state') as StepState;
        break;
      case 18:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, releaseStepFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Service {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: ServiceSpec | undefined;
  readonly network: ServiceEndpoint | undefined;
  readonly lifecycle: ServiceLifecycle | undefined;
  readonly placement: ServicePlacement | undefined;
  readonly job: ServiceJob | undefined;
  readonly rebalance: ServiceRebalance | undefined;
  readonly scale: ServiceScale | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Service of `fields`, with defaults for the rest. */
export function newService(fields: Partial<Service> = {}): Service {
  const value: Service = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    network: fields.network,
    lifecycle: fields.lifecycle,
    placement: fields.placement,
    job: fields.job,
    rebalance: fields.rebalance,
    scale: fields.scale,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeService(value: Service): Uint8Array {
  const writer = new Writer();
  writeService(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeService(bytes: Uint8Array): Service {
  return readService(new Reader(bytes, 'Service'));
}

export function writeService(writer: Writer, value: Service): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Service.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeServiceSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.network !== undefined) {
    const mark = writer.begin(34);
    writeServiceEndpoint(writer, value.network);
    writer.finish(mark);
  }
  if (value.lifecycle !== undefined) {
    const mark = writer.begin(42);
    writeServiceLifecycle(writer, value.lifecycle);
    writer.finish(mark);
  }
  if (value.placement !== undefined) {
    const mark = writer.begin(50);
    writeServicePlacement(writer, value.placement);
    writer.finish(mark);
  }
  if (value.job !== undefined) {
    const mark = writer.begin(58);
    writeServiceJob(writer, value.job);
    writer.finish(mark);
  }
  if (value.rebalance !== undefined) {
    const mark = writer.begin(74);
    writeServiceRebalance(writer, value.rebalance);
    writer.finish(mark);
  }
  if (value.scale !== undefined) {
    const mark = writer.begin(762);
    writeServiceScale(writer, value.scale);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 9, 95];

export function readService(reader: Reader): Service {
  const value: Draft<Service> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    network: undefined,
    lifecycle: undefined,
    placement: undefined,
    job: undefined,
    rebalance: undefined,
    scale: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readServiceSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('network');
        value.network = readServiceEndpoint(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('lifecycle');
        value.lifecycle = readServiceLifecycle(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('placement');
        value.placement = readServicePlacement(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('job');
        value.job = readServiceJob(reader);
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('rebalance');
        value.rebalance = readServiceRebalance(reader);
        reader.leave(outerEnd);
        break;
      }
      case 762: {
        const outerEnd = reader.enter('scale');
        value.scale = readServiceScale(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, serviceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The replica count of an autoscaled service: its scale facet. It takes the place of the count in the spec. */
export interface ServiceScale {
  readonly replicas: number;
  /** Cluster time at which the count was set, and why. */
  readonly changedAtMs: number;
  readonly reason: string;
  /** Cluster time since which the load asks for more than the maximum, and the figure that did; otherwise 0 and empty. */
  readonly limitedSinceMs: number;
  readonly limitedBy: string;
  /** With 0 replicas, the version of the spec that fell asleep. A newer one wakes the service. */
  readonly sleptVersion: number;
  /** The node that ran the service when it last fell asleep, and so has its image. */
  readonly lastNodeId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceScale of `fields`, with defaults for the rest. */
export function newServiceScale(fields: Partial<ServiceScale> = {}): ServiceScale {
  const value: ServiceScale = {
    replicas: fields.replicas ?? 0,
    changedAtMs: fields.changedAtMs ?? 0,
    reason: fields.reason ?? '',
    limitedSinceMs: fields.limitedSinceMs ?? 0,
    limitedBy: fields.limitedBy ?? '',
    sleptVersion: fields.sleptVersion ?? 0,
    lastNodeId: fields.lastNodeId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceScale(value: ServiceScale): Uint8Array {
  const writer = new Writer();
  writeServiceScale(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceScale(bytes: Uint8Array): ServiceScale {
  return readServiceScale(new Reader(bytes, 'ServiceScale'));
}

export function writeServiceScale(writer: Writer, value: ServiceScale): void {
  if (value.replicas !== 0) writer.uint64(8, value.replicas, 'ServiceScale.replicas');
  if (value.changedAtMs !== 0) writer.uint64(16, value.changedAtMs, 'ServiceScale.changedAtMs');
  if (value.reason !== '') writer.string(26, value.reason);
  if (value.limitedSinceMs !== 0) writer.uint64(32, value.limitedSinceMs, 'ServiceScale.limitedSinceMs');
  if (value.limitedBy !== '') writer.string(42, value.limitedBy);
  if (value.sleptVersion !== 0) writer.uint64(800, value.sleptVersion, 'ServiceScale.sleptVersion');
  if (value.lastNodeId !== '') writer.string(810, value.lastNodeId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceScaleFields: readonly number[] = [1, 2, 3, 4, 5, 100, 101];

export function readServiceScale(reader: Reader): ServiceScale {
  const value: Draft<ServiceScale> = {
    replicas: 0,
    changedAtMs: 0,
    reason: '',
    limitedSinceMs: 0,
    limitedBy: '',
    sleptVersion: 0,
    lastNodeId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.replicas = reader.uint64('replicas');
        break;
      case 16:
        value.changedAtMs = reader.uint64('changedAtMs');
        break;
      case 26:
        value.reason = reader.string('reason');
        break;
      case 32:
        value.limitedSinceMs = reader.uint64('limitedSinceMs');
        break;
      case 42:
        value.limitedBy = reader.string('limitedBy');
        break;
      case 800:
        value.sleptVersion = reader.uint64('sleptVersion');
        break;
      case 810:
        value.lastNodeId = reader.string('lastNodeId');
        break;
      default:
        unknown = reader.skip(tag, serviceScaleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The latest rebalance of a service: its status facet. The API or the rebalance decider writes the
 * plan, and the rebalance decider records its progress.
 */
export interface ServiceRebalance {
  /** Cluster time. */
  readonly plannedAtMs: number;
  /** Version of the spec facet that the plan is for. */
  readonly specVersion: number;
  /** Carried out in this order, one at a time. */
  readonly moves: readonly PlannedMove[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceRebalance of `fields`, with defaults for the rest. */
export function newServiceRebalance(fields: Partial<ServiceRebalance> = {}): ServiceRebalance {
  const value: ServiceRebalance = {
    plannedAtMs: fields.plannedAtMs ?? 0,
    specVersion: fields.specVersion ?? 0,
    moves: fields.moves ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceRebalance(value: ServiceRebalance): Uint8Array {
  const writer = new Writer();
  writeServiceRebalance(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceRebalance(bytes: Uint8Array): ServiceRebalance {
  return readServiceRebalance(new Reader(bytes, 'ServiceRebalance'));
}

export function writeServiceRebalance(writer: Writer, value: ServiceRebalance): void {
  if (value.plannedAtMs !== 0) writer.uint64(8, value.plannedAtMs, 'ServiceRebalance.plannedAtMs');
  if (value.specVersion !== 0) writer.uint64(16, value.specVersion, 'ServiceRebalance.specVersion');
  for (const item of value.moves) {
    const mark = writer.begin(26);
    writePlannedMove(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceRebalanceFields: readonly number[] = [1, 2, 3];

export function readServiceRebalance(reader: Reader): ServiceRebalance {
  const value: Draft<ServiceRebalance> = {
    plannedAtMs: 0,
    specVersion: 0,
    moves: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.plannedAtMs = reader.uint64('plannedAtMs');
        break;
      case 16:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 26: {
        const outerEnd = reader.enter('moves');
        value.moves = reader.added('moves', value.moves, readPlannedMove(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, serviceRebalanceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PlannedMove {
  readonly taskId: string;
  readonly slot: number;
  readonly fromNodeId: string;
  readonly toNodeId: string;
  readonly state: MoveState;
  /** Why the move failed or was skipped. */
  readonly message: string;
  /** Cluster time at which `state` was written. */
  readonly sinceMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PlannedMove of `fields`, with defaults for the rest. */
export function newPlannedMove(fields: Partial<PlannedMove> = {}): PlannedMove {
  const value: PlannedMove = {
    taskId: fields.taskId ?? '',
    slot: fields.slot ?? 0,
    fromNodeId: fields.fromNodeId ?? '',
    toNodeId: fields.toNodeId ?? '',
    state: fields.state ?? MoveState.moveWaiting,
    message: fields.message ?? '',
    sinceMs: fields.sinceMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePlannedMove(value: PlannedMove): Uint8Array {
  const writer = new Writer();
  writePlannedMove(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePlannedMove(bytes: Uint8Array): PlannedMove {
  return readPlannedMove(new Reader(bytes, 'PlannedMove'));
}

export function writePlannedMove(writer: Writer, value: PlannedMove): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.slot !== 0) writer.uint64(16, value.slot, 'PlannedMove.slot');
  if (value.fromNodeId !== '') writer.string(26, value.fromNodeId);
  if (value.toNodeId !== '') writer.string(34, value.toNodeId);
  if (value.state !== MoveState.moveWaiting) writer.int32(40, value.state, 'PlannedMove.state');
  if (value.message !== '') writer.string(50, value.message);
  if (value.sinceMs !== 0) writer.uint64(56, value.sinceMs, 'PlannedMove.sinceMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const plannedMoveFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readPlannedMove(reader: Reader): PlannedMove {
  const value: Draft<PlannedMove> = {
    taskId: '',
    slot: 0,
    fromNodeId: '',
    toNodeId: '',
    state: MoveState.moveWaiting,
    message: '',
    sinceMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 16:
        value.slot = reader.uint64('slot');
        break;
      case 26:
        value.fromNodeId = reader.string('fromNodeId');
        break;
      case 34:
        value.toNodeId = reader.string('toNodeId');
        break;
      case 40:
        value.state = reader.int32('state') as MoveState;
        break;
      case 50:
        value.message = reader.string('message');
        break;
      case 56:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      default:
        unknown = reader.skip(tag, plannedMoveFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * The runs of a job: the desired facet of its service. Written by the API and by the job and cron
 * deciders. Other services do not have it.
 */
export interface ServiceJob {
  /** Oldest first. */
  readonly runs: readonly JobRun[];
  /** When the schedule fires next. 0 without a schedule, and until the cron decider has seen a new one. */
  readonly nextRunAtMs: number;
  /** Scheduled runs that were skipped because an earlier run was still active, and the time of the last. */
  readonly skippedRuns: number;
  readonly lastSkippedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceJob of `fields`, with defaults for the rest. */
export function newServiceJob(fields: Partial<ServiceJob> = {}): ServiceJob {
  const value: ServiceJob = {
    runs: fields.runs ?? noItems,
    nextRunAtMs: fields.nextRunAtMs ?? 0,
    skippedRuns: fields.skippedRuns ?? 0,
    lastSkippedAtMs: fields.lastSkippedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceJob(value: ServiceJob): Uint8Array {
  const writer = new Writer();
  writeServiceJob(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceJob(bytes: Uint8Array): ServiceJob {
  return readServiceJob(new Reader(bytes, 'ServiceJob'));
}

export function writeServiceJob(writer: Writer, value: ServiceJob): void {
  for (const item of value.runs) {
    const mark = writer.begin(10);
    writeJobRun(writer, item);
    writer.finish(mark);
  }
  if (value.nextRunAtMs !== 0) writer.uint64(16, value.nextRunAtMs, 'ServiceJob.nextRunAtMs');
  if (value.skippedRuns !== 0) writer.uint64(24, value.skippedRuns, 'ServiceJob.skippedRuns');
  if (value.lastSkippedAtMs !== 0) writer.uint64(32, value.lastSkippedAtMs, 'ServiceJob.lastSkippedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceJobFields: readonly number[] = [1, 2, 3, 4];

export function readServiceJob(reader: Reader): ServiceJob {
  const value: Draft<ServiceJob> = {
    runs: noItems,
    nextRunAtMs: 0,
    skippedRuns: 0,
    lastSkippedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('runs');
        value.runs = reader.added('runs', value.runs, readJobRun(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.nextRunAtMs = reader.uint64('nextRunAtMs');
        break;
      case 24:
        value.skippedRuns = reader.uint64('skippedRuns');
        break;
      case 32:
        value.lastSkippedAtMs = reader.uint64('lastSkippedAtMs');
        break;
      default:
        unknown = reader.skip(tag, serviceJobFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface JobRun {
  /** Swarm mode's JobIteration: 0, 1, 2, ... */
  readonly iteration: number;
  readonly trigger: JobTrigger;
  readonly state: JobRunState;
  /** The time that the schedule named; 0 for other triggers. */
  readonly scheduledAtMs: number;
  /** Cluster time. The store fills both in. */
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A JobRun of `fields`, with defaults for the rest. */
export function newJobRun(fields: Partial<JobRun> = {}): JobRun {
  const value: JobRun = {
    iteration: fields.iteration ?? 0,
    trigger: fields.trigger ?? JobTrigger.byDeploy,
    state: fields.state ?? JobRunState.runActive,
    scheduledAtMs: fields.scheduledAtMs ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeJobRun(value: JobRun): Uint8Array {
  const writer = new Writer();
  writeJobRun(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeJobRun(bytes: Uint8Array): JobRun {
  return readJobRun(new Reader(bytes, 'JobRun'));
}

export function writeJobRun(writer: Writer, value: JobRun): void {
  if (value.iteration !== 0) writer.uint64(8, value.iteration, 'JobRun.iteration');
  if (value.trigger !== JobTrigger.byDeploy) writer.int32(16, value.trigger, 'JobRun.trigger');
  if (value.state !== JobRunState.runActive) writer.int32(24, value.state, 'JobRun.state');
  if (value.scheduledAtMs !== 0) writer.uint64(32, value.scheduledAtMs, 'JobRun.scheduledAtMs');
  if (value.startedAtMs !== 0) writer.uint64(40, value.startedAtMs, 'JobRun.startedAtMs');
  if (value.endedAtMs !== 0) writer.uint64(48, value.endedAtMs, 'JobRun.endedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const jobRunFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readJobRun(reader: Reader): JobRun {
  const value: Draft<JobRun> = {
    iteration: 0,
    trigger: JobTrigger.byDeploy,
    state: JobRunState.runActive,
    scheduledAtMs: 0,
    startedAtMs: 0,
    endedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.iteration = reader.uint64('iteration');
        break;
      case 16:
        value.trigger = reader.int32('trigger') as JobTrigger;
        break;
      case 24:
        value.state = reader.int32('state') as JobRunState;
        break;
      case 32:
        value.scheduledAtMs = reader.uint64('scheduledAtMs');
        break;
      case 40:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 48:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      default:
        unknown = reader.skip(tag, jobRunFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ServiceEndpoint {
  readonly ports: readonly PortConfig[];
  readonly virtualIps: readonly VirtualIp[];
  readonly mode: EndpointMode;
  /** Version of the spec facet that this was allocated for. */
  readonly specVersion: number;
  /** Why not everything could be allocated, or empty. */
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceEndpoint of `fields`, with defaults for the rest. */
export function newServiceEndpoint(fields: Partial<ServiceEndpoint> = {}): ServiceEndpoint {
  const value: ServiceEndpoint = {
    ports: fields.ports ?? noItems,
    virtualIps: fields.virtualIps ?? noItems,
    mode: fields.mode ?? EndpointMode.vip,
    specVersion: fields.specVersion ?? 0,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceEndpoint(value: ServiceEndpoint): Uint8Array {
  const writer = new Writer();
  writeServiceEndpoint(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceEndpoint(bytes: Uint8Array): ServiceEndpoint {
  return readServiceEndpoint(new Reader(bytes, 'ServiceEndpoint'));
}

export function writeServiceEndpoint(writer: Writer, value: ServiceEndpoint): void {
  for (const item of value.ports) {
    const mark = writer.begin(10);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  for (const item of value.virtualIps) {
    const mark = writer.begin(18);
    writeVirtualIp(writer, item);
    writer.finish(mark);
  }
  if (value.mode !== EndpointMode.vip) writer.int32(24, value.mode, 'ServiceEndpoint.mode');
  if (value.specVersion !== 0) writer.uint64(32, value.specVersion, 'ServiceEndpoint.specVersion');
  if (value.error !== '') writer.string(42, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceEndpointFields: readonly number[] = [1, 2, 3, 4, 5];

export function readServiceEndpoint(reader: Reader): ServiceEndpoint {
  const value: Draft<ServiceEndpoint> = {
    ports: noItems,
    virtualIps: noItems,
    mode: EndpointMode.vip,
    specVersion: 0,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18: {
        const outerEnd = reader.enter('virtualIps');
        value.virtualIps = reader.added('virtualIps', value.virtualIps, readVirtualIp(reader));
        reader.leave(outerEnd);
        break;
      }
      case 24:
        value.mode = reader.int32('mode') as EndpointMode;
        break;
      case 32:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 42:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, serviceEndpointFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface VirtualIp {
  readonly networkId: string;
  /** The virtual IP in CIDR notation. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A VirtualIp of `fields`, with defaults for the rest. */
export function newVirtualIp(fields: Partial<VirtualIp> = {}): VirtualIp {
  const value: VirtualIp = {
    networkId: fields.networkId ?? '',
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeVirtualIp(value: VirtualIp): Uint8Array {
  const writer = new Writer();
  writeVirtualIp(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeVirtualIp(bytes: Uint8Array): VirtualIp {
  return readVirtualIp(new Reader(bytes, 'VirtualIp'));
}

export function writeVirtualIp(writer: Writer, value: VirtualIp): void {
  if (value.networkId !== '') writer.string(10, value.networkId);
  if (value.address !== '') writer.string(18, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const virtualIpFields: readonly number[] = [1, 2];

export function readVirtualIp(reader: Reader): VirtualIp {
  const value: Draft<VirtualIp> = {
    networkId: '',
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.networkId = reader.string('networkId');
        break;
      case 18:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, virtualIpFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/**
 * Why a service's tasks cannot be scheduled. The reason is stored once per spec version, because
 * many tasks may be pending and every new node changes it.
 */
export interface ServicePlacement {
  readonly unplaced: readonly UnplacedTasks[];
  /** With `shoal.placement.sticky`, the node on which a task of the service last ran. */
  readonly stickyNodeId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServicePlacement of `fields`, with defaults for the rest. */
export function newServicePlacement(fields: Partial<ServicePlacement> = {}): ServicePlacement {
  const value: ServicePlacement = {
    unplaced: fields.unplaced ?? noItems,
    stickyNodeId: fields.stickyNodeId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServicePlacement(value: ServicePlacement): Uint8Array {
  const writer = new Writer();
  writeServicePlacement(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServicePlacement(bytes: Uint8Array): ServicePlacement {
  return readServicePlacement(new Reader(bytes, 'ServicePlacement'));
}

export function writeServicePlacement(writer: Writer, value: ServicePlacement): void {
  for (const item of value.unplaced) {
    const mark = writer.begin(10);
    writeUnplacedTasks(writer, item);
    writer.finish(mark);
  }
  if (value.stickyNodeId !== '') writer.string(18, value.stickyNodeId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const servicePlacementFields: readonly number[] = [1, 2];

export function readServicePlacement(reader: Reader): ServicePlacement {
  const value: Draft<ServicePlacement> = {
    unplaced: noItems,
    stickyNodeId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('unplaced');
        value.unplaced = reader.added('unplaced', value.unplaced, readUnplacedTasks(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.stickyNodeId = reader.string('stickyNodeId');
        break;
      default:
        unknown = reader.skip(tag, servicePlacementFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UnplacedTasks {
  /** The spec version of the pending tasks. */
  readonly specVersion: number;
  /** The scheduler's reason, shown as the error of each pending task. */
  readonly explanation: string;
  /** `no-node`, `extra-replica` or `held`. Empty below level 4. */
  readonly explanationCode: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UnplacedTasks of `fields`, with defaults for the rest. */
export function newUnplacedTasks(fields: Partial<UnplacedTasks> = {}): UnplacedTasks {
  const value: UnplacedTasks = {
    specVersion: fields.specVersion ?? 0,
    explanation: fields.explanation ?? '',
    explanationCode: fields.explanationCode ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUnplacedTasks(value: UnplacedTasks): Uint8Array {
  const writer = new Writer();
  writeUnplacedTasks(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUnplacedTasks(bytes: Uint8Array): UnplacedTasks {
  return readUnplacedTasks(new Reader(bytes, 'UnplacedTasks'));
}

export function writeUnplacedTasks(writer: Writer, value: UnplacedTasks): void {
  if (value.specVersion !== 0) writer.uint64(8, value.specVersion, 'UnplacedTasks.specVersion');
  if (value.explanation !== '') writer.string(18, value.explanation);
  if (value.explanationCode !== '') writer.string(2242, value.explanationCode);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const unplacedTasksFields: readonly number[] = [1, 2, 280];

export function readUnplacedTasks(reader: Reader): UnplacedTasks {
  const value: Draft<UnplacedTasks> = {
    specVersion: 0,
    explanation: '',
    explanationCode: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 18:
        value.explanation = reader.string('explanation');
        break;
      case 2242:
        value.explanationCode = reader.string('explanationCode');
        break;
      default:
        unknown = reader.skip(tag, unplacedTasksFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ServiceLifecycle {
  readonly updateState: UpdateState;
  readonly startedAtMs: number;
  /**
   * When the update completed. It is kept if the update resumes for a returning node, and across
   * spec changes that do not affect tasks.
   */
  readonly completedAtMs: number;
  readonly message: string;
  /** First version of the spec facet that this status is about. */
  readonly specVersion: number;
  /**
   * Number of slots to replace when the update began: the denominator of the failure ratio. 0 = not
   * counted yet.
   */
  readonly slots: number;
  /**
   * The slots (numbers, or node ids for a global service) in which a task of this update failed, in
   * order of failure.
   */
  readonly failedSlots: readonly string[];
  /** Version of the spec facet that a failure rolls back to; 0 = none. */
  readonly rollbackVersion: number;
  /**
   * The spec version that an automatic rollback abandoned; 0 = none. A later rollback does not
   * restore it.
   */
  readonly failedVersion: number;
  /** Set if the update is judged by its traffic or has a canary. An automatic rollback keeps it. */
  readonly traffic: UpdateTraffic | undefined;
  /** `message` names a dependency or an allocation that the update waits for. Never set below level 4. */
  readonly isHeld: boolean;
  /** The task whose failure has paused the update or rolled it back. Never set below level 4. */
  readonly failedTaskId: string;
  /** Why a node could not fetch the update's image. An automatic rollback keeps it. Never set below level 4. */
  readonly imageFault: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ServiceLifecycle of `fields`, with defaults for the rest. */
export function newServiceLifecycle(fields: Partial<ServiceLifecycle> = {}): ServiceLifecycle {
  const value: ServiceLifecycle = {
    updateState: fields.updateState ?? UpdateState.updateNone,
    startedAtMs: fields.startedAtMs ?? 0,
    completedAtMs: fields.completedAtMs ?? 0,
    message: fields.message ?? '',
    specVersion: fields.specVersion ?? 0,
    slots: fields.slots ?? 0,
    failedSlots: fields.failedSlots ?? noItems,
    rollbackVersion: fields.rollbackVersion ?? 0,
    failedVersion: fields.failedVersion ?? 0,
    traffic: fields.traffic,
    isHeld: fields.isHeld ?? false,
    failedTaskId: fields.failedTaskId ?? '',
    imageFault: fields.imageFault ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeServiceLifecycle(value: ServiceLifecycle): Uint8Array {
  const writer = new Writer();
  writeServiceLifecycle(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeServiceLifecycle(bytes: Uint8Array): ServiceLifecycle {
  return readServiceLifecycle(new Reader(bytes, 'ServiceLifecycle'));
}

export function writeServiceLifecycle(writer: Writer, value: ServiceLifecycle): void {
  if (value.updateState !== UpdateState.updateNone) writer.int32(8, value.updateState, 'ServiceLifecycle.updateState');
  if (value.startedAtMs !== 0) writer.uint64(16, value.startedAtMs, 'ServiceLifecycle.startedAtMs');
  if (value.completedAtMs !== 0) writer.uint64(24, value.completedAtMs, 'ServiceLifecycle.completedAtMs');
  if (value.message !== '') writer.string(34, value.message);
  if (value.specVersion !== 0) writer.uint64(40, value.specVersion, 'ServiceLifecycle.specVersion');
  if (value.slots !== 0) writer.uint64(48, value.slots, 'ServiceLifecycle.slots');
  for (const item of value.failedSlots) writer.string(58, item);
  if (value.rollbackVersion !== 0) writer.uint64(64, value.rollbackVersion, 'ServiceLifecycle.rollbackVersion');
  if (value.failedVersion !== 0) writer.uint64(72, value.failedVersion, 'ServiceLifecycle.failedVersion');
  if (value.traffic !== undefined) {
    const mark = writer.begin(722);
    writeUpdateTraffic(writer, value.traffic);
    writer.finish(mark);
  }
  if (value.isHeld) writer.bool(2240, value.isHeld);
  if (value.failedTaskId !== '') writer.string(2250, value.failedTaskId);
  if (value.imageFault !== '') writer.string(2482, value.imageFault);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const serviceLifecycleFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 90, 280, 281, 310];

export function readServiceLifecycle(reader: Reader): ServiceLifecycle {
  const value: Draft<ServiceLifecycle> = {
    updateState: UpdateState.updateNone,
    startedAtMs: 0,
    completedAtMs: 0,
    message: '',
    specVersion: 0,
    slots: 0,
    failedSlots: noItems,
    rollbackVersion: 0,
    failedVersion: 0,
    traffic: undefined,
    isHeld: false,
    failedTaskId: '',
    imageFault: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.updateState = reader.int32('updateState') as UpdateState;
        break;
      case 16:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 24:
        value.completedAtMs = reader.uint64('completedAtMs');
        break;
      case 34:
        value.message = reader.string('message');
        break;
      case 40:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 48:
        value.slots = reader.uint64('slots');
        break;
      case 58:
        value.failedSlots = reader.added('failedSlots', value.failedSlots, reader.string('failedSlots'));
        break;
      case 64:
        value.rollbackVersion = reader.uint64('rollbackVersion');
        break;
      case 72:
        value.failedVersion = reader.uint64('failedVersion');
        break;
      case 722: {
        const outerEnd = reader.enter('traffic');
        value.traffic = readUpdateTraffic(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2240:
        value.isHeld = reader.bool('isHeld');
        break;
      case 2250:
        value.failedTaskId = reader.string('failedTaskId');
        break;
      case 2482:
        value.imageFault = reader.string('imageFault');
        break;
      default:
        unknown = reader.skip(tag, serviceLifecycleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface UpdateTraffic {
  /** By how much the new tasks' share of errors may exceed that of the old tasks. 1 turns the judgement off. */
  readonly maxErrors: number;
  readonly startedAtMs: number;
  /** The leader term that counts the requests, and that leader's totals from before the update. */
  readonly term: string;
  readonly offset: RequestTally | undefined;
  /** The figures of the old tasks when the last one stopped. */
  readonly lastOld: ErrorSample | undefined;
  /** The requests since `started_at_ms`. It is written when the update fails or ends. */
  readonly tally: RequestTally | undefined;
  /** Why the traffic has failed the update; otherwise empty. */
  readonly fault: string;
  readonly canary: Canary | undefined;
  /** `last_old` for each route of a service that has several. */
  readonly lastOldRoutes: readonly ErrorSample[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpdateTraffic of `fields`, with defaults for the rest. */
export function newUpdateTraffic(fields: Partial<UpdateTraffic> = {}): UpdateTraffic {
  const value: UpdateTraffic = {
    maxErrors: fields.maxErrors ?? 0,
    startedAtMs: fields.startedAtMs ?? 0,
    term: fields.term ?? '',
    offset: fields.offset,
    lastOld: fields.lastOld,
    tally: fields.tally,
    fault: fields.fault ?? '',
    canary: fields.canary,
    lastOldRoutes: fields.lastOldRoutes ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpdateTraffic(value: UpdateTraffic): Uint8Array {
  const writer = new Writer();
  writeUpdateTraffic(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpdateTraffic(bytes: Uint8Array): UpdateTraffic {
  return readUpdateTraffic(new Reader(bytes, 'UpdateTraffic'));
}

export function writeUpdateTraffic(writer: Writer, value: UpdateTraffic): void {
  if (!Object.is(value.maxErrors, 0)) writer.double(9, value.maxErrors);
  if (value.startedAtMs !== 0) writer.uint64(16, value.startedAtMs, 'UpdateTraffic.startedAtMs');
  if (value.term !== '') writer.string(26, value.term);
  if (value.offset !== undefined) {
    const mark = writer.begin(34);
    writeRequestTally(writer, value.offset);
    writer.finish(mark);
  }
  if (value.lastOld !== undefined) {
    const mark = writer.begin(42);
    writeErrorSample(writer, value.lastOld);
    writer.finish(mark);
  }
  if (value.tally !== undefined) {
    const mark = writer.begin(50);
    writeRequestTally(writer, value.tally);
    writer.finish(mark);
  }
  if (value.fault !== '') writer.string(58, value.fault);
  if (value.canary !== undefined) {
    const mark = writer.begin(66);
    writeCanary(writer, value.canary);
    writer.finish(mark);
  }
  for (const item of value.lastOldRoutes) {
    const mark = writer.begin(74);
    writeErrorSample(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const updateTrafficFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9];

export function readUpdateTraffic(reader: Reader): UpdateTraffic {
  const value: Draft<UpdateTraffic> = {
    maxErrors: 0,
    startedAtMs: 0,
    term: '',
    offset: undefined,
    lastOld: undefined,
    tally: undefined,
    fault: '',
    canary: undefined,
    lastOldRoutes: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.maxErrors = reader.double('maxErrors');
        break;
      case 16:
        value.startedAtMs = reader.uint64('startedAtMs');
        break;
      case 26:
        value.term = reader.string('term');
        break;
      case 34: {
        const outerEnd = reader.enter('offset');
        value.offset = readRequestTally(reader);
        reader.leave(outerEnd);
        break;
      }
      case 42: {
        const outerEnd = reader.enter('lastOld');
        value.lastOld = readErrorSample(reader);
        reader.leave(outerEnd);
        break;
      }
      case 50: {
        const outerEnd = reader.enter('tally');
        value.tally = readRequestTally(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58:
        value.fault = reader.string('fault');
        break;
      case 66: {
        const outerEnd = reader.enter('canary');
        value.canary = readCanary(reader);
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('lastOldRoutes');
        value.lastOldRoutes = reader.added('lastOldRoutes', value.lastOldRoutes, readErrorSample(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, updateTrafficFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface RequestTally {
  readonly served: number;
  readonly failed: number;
  readonly isIncomplete: boolean;
  /** Requests whose client left before the response, or that still hung when the update had failed. */
  readonly unanswered: number;
  /** Those of `served` that got a 4xx status. */
  readonly clientErrors: number;
  /** The longest time for which a request was held, however it ended. Needs the feature `plannedRestarts`. */
  readonly longestWaitMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A RequestTally of `fields`, with defaults for the rest. */
export function newRequestTally(fields: Partial<RequestTally> = {}): RequestTally {
  const value: RequestTally = {
    served: fields.served ?? 0,
    failed: fields.failed ?? 0,
    isIncomplete: fields.isIncomplete ?? false,
    unanswered: fields.unanswered ?? 0,
    clientErrors: fields.clientErrors ?? 0,
    longestWaitMs: fields.longestWaitMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeRequestTally(value: RequestTally): Uint8Array {
  const writer = new Writer();
  writeRequestTally(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeRequestTally(bytes: Uint8Array): RequestTally {
  return readRequestTally(new Reader(bytes, 'RequestTally'));
}

export function writeRequestTally(writer: Writer, value: RequestTally): void {
  if (value.served !== 0) writer.uint64(8, value.served, 'RequestTally.served');
  if (value.failed !== 0) writer.uint64(16, value.failed, 'RequestTally.failed');
  if (value.isIncomplete) writer.bool(24, value.isIncomplete);
  if (value.unanswered !== 0) writer.uint64(32, value.unanswered, 'RequestTally.unanswered');
  if (value.clientErrors !== 0) writer.uint64(40, value.clientErrors, 'RequestTally.clientErrors');
  if (value.longestWaitMs !== 0) writer.uint64(600, value.longestWaitMs, 'RequestTally.longestWaitMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const requestTallyFields: readonly number[] = [1, 2, 3, 4, 5, 75];

export function readRequestTally(reader: Reader): RequestTally {
  const value: Draft<RequestTally> = {
    served: 0,
    failed: 0,
    isIncomplete: false,
    unanswered: 0,
    clientErrors: 0,
    longestWaitMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.served = reader.uint64('served');
        break;
      case 16:
        value.failed = reader.uint64('failed');
        break;
      case 24:
        value.isIncomplete = reader.bool('isIncomplete');
        break;
      case 32:
        value.unanswered = reader.uint64('unanswered');
        break;
      case 40:
        value.clientErrors = reader.uint64('clientErrors');
        break;
      case 600:
        value.longestWaitMs = reader.uint64('longestWaitMs');
        break;
      default:
        unknown = reader.skip(tag, requestTallyFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ErrorSample {
  readonly attempts: number;
  readonly failures: number;
  /** `HttpRoute.name`, in `last_old_routes`. */
  readonly route: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ErrorSample of `fields`, with defaults for the rest. */
export function newErrorSample(fields: Partial<ErrorSample> = {}): ErrorSample {
  const value: ErrorSample = {
    attempts: fields.attempts ?? 0,
    failures: fields.failures ?? 0,
    route: fields.route ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeErrorSample(value: ErrorSample): Uint8Array {
  const writer = new Writer();
  writeErrorSample(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeErrorSample(bytes: Uint8Array): ErrorSample {
  return readErrorSample(new Reader(bytes, 'ErrorSample'));
}

export function writeErrorSample(writer: Writer, value: ErrorSample): void {
  if (!Object.is(value.attempts, 0)) writer.double(9, value.attempts);
  if (!Object.is(value.failures, 0)) writer.double(17, value.failures);
  if (value.route !== '') writer.string(26, value.route);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const errorSampleFields: readonly number[] = [1, 2, 3];

export function readErrorSample(reader: Reader): ErrorSample {
  const value: Draft<ErrorSample> = {
    attempts: 0,
    failures: 0,
    route: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.attempts = reader.double('attempts');
        break;
      case 17:
        value.failures = reader.double('failures');
        break;
      case 26:
        value.route = reader.string('route');
        break;
      default:
        unknown = reader.skip(tag, errorSampleFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Canary {
  /** The share of the route's requests, above 0 and at most 1. */
  readonly share: number;
  /** 0 waits for a promotion by the user. */
  readonly durationMs: number;
  /** Cluster times at which the canary began to run and was promoted; 0 until then. */
  readonly sinceMs: number;
  readonly endedAtMs: number;
  /** The canary has served nothing of a quiet route in its time, and now gets all requests. */
  readonly takesAll: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Canary of `fields`, with defaults for the rest. */
export function newCanary(fields: Partial<Canary> = {}): Canary {
  const value: Canary = {
    share: fields.share ?? 0,
    durationMs: fields.durationMs ?? 0,
    sinceMs: fields.sinceMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
    takesAll: fields.takesAll ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCanary(value: Canary): Uint8Array {
  const writer = new Writer();
  writeCanary(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCanary(bytes: Uint8Array): Canary {
  return readCanary(new Reader(bytes, 'Canary'));
}

export function writeCanary(writer: Writer, value: Canary): void {
  if (!Object.is(value.share, 0)) writer.double(9, value.share);
  if (value.durationMs !== 0) writer.uint64(16, value.durationMs, 'Canary.durationMs');
  if (value.sinceMs !== 0) writer.uint64(24, value.sinceMs, 'Canary.sinceMs');
  if (value.endedAtMs !== 0) writer.uint64(32, value.endedAtMs, 'Canary.endedAtMs');
  if (value.takesAll) writer.bool(40, value.takesAll);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const canaryFields: readonly number[] = [1, 2, 3, 4, 5];

export function readCanary(reader: Reader): Canary {
  const value: Draft<Canary> = {
    share: 0,
    durationMs: 0,
    sinceMs: 0,
    endedAtMs: 0,
    takesAll: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 9:
        value.share = reader.double('share');
        break;
      case 16:
        value.durationMs = reader.uint64('durationMs');
        break;
      case 24:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 32:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      case 40:
        value.takesAll = reader.bool('takesAll');
        break;
      default:
        unknown = reader.skip(tag, canaryFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface Task {
  readonly id: string;
  readonly serviceId: string;
  /** 1, 2, ... for replicated services; 0 for global ones. */
  readonly slot: number;
  /** Version of the service's spec facet that this task runs. */
  readonly specVersion: number;
  readonly createdAtMs: number;
  readonly desired: TaskDesired | undefined;
  readonly placement: TaskPlacement | undefined;
  readonly network: TaskNetwork | undefined;
  readonly status: TaskStatus | undefined;
  /** The run of a job that the task belongs to. */
  readonly jobIteration: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Task of `fields`, with defaults for the rest. */
export function newTask(fields: Partial<Task> = {}): Task {
  const value: Task = {
    id: fields.id ?? '',
    serviceId: fields.serviceId ?? '',
    slot: fields.slot ?? 0,
    specVersion: fields.specVersion ?? 0,
    createdAtMs: fields.createdAtMs ?? 0,
    desired: fields.desired,
    placement: fields.placement,
    network: fields.network,
    status: fields.status,
    jobIteration: fields.jobIteration ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTask(value: Task): Uint8Array {
  const writer = new Writer();
  writeTask(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTask(bytes: Uint8Array): Task {
  return readTask(new Reader(bytes, 'Task'));
}

export function writeTask(writer: Writer, value: Task): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.serviceId !== '') writer.string(18, value.serviceId);
  if (value.slot !== 0) writer.uint64(24, value.slot, 'Task.slot');
  if (value.specVersion !== 0) writer.uint64(32, value.specVersion, 'Task.specVersion');
  if (value.createdAtMs !== 0) writer.uint64(40, value.createdAtMs, 'Task.createdAtMs');
  if (value.desired !== undefined) {
    const mark = writer.begin(50);
    writeTaskDesired(writer, value.desired);
    writer.finish(mark);
  }
  if (value.placement !== undefined) {
    const mark = writer.begin(58);
    writeTaskPlacement(writer, value.placement);
    writer.finish(mark);
  }
  if (value.network !== undefined) {
    const mark = writer.begin(66);
    writeTaskNetwork(writer, value.network);
    writer.finish(mark);
  }
  if (value.status !== undefined) {
    const mark = writer.begin(74);
    writeTaskStatus(writer, value.status);
    writer.finish(mark);
  }
  if (value.jobIteration !== 0) writer.uint64(80, value.jobIteration, 'Task.jobIteration');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10];

export function readTask(reader: Reader): Task {
  const value: Draft<Task> = {
    id: '',
    serviceId: '',
    slot: 0,
    specVersion: 0,
    createdAtMs: 0,
    desired: undefined,
    placement: undefined,
    network: undefined,
    status: undefined,
    jobIteration: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.serviceId = reader.string('serviceId');
        break;
      case 24:
        value.slot = reader.uint64('slot');
        break;
      case 32:
        value.specVersion = reader.uint64('specVersion');
        break;
      case 40:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 50: {
        const outerEnd = reader.enter('desired');
        value.desired = readTaskDesired(reader);
        reader.leave(outerEnd);
        break;
      }
      case 58: {
        const outerEnd = reader.enter('placement');
        value.placement = readTaskPlacement(reader);
        reader.leave(outerEnd);
        break;
      }
      case 66: {
        const outerEnd = reader.enter('network');
        value.network = readTaskNetwork(reader);
        reader.leave(outerEnd);
        break;
      }
      case 74: {
        const outerEnd = reader.enter('status');
        value.status = readTaskStatus(reader);
        reader.leave(outerEnd);
        break;
      }
      case 80:
        value.jobIteration = reader.uint64('jobIteration');
        break;
      default:
        unknown = reader.skip(tag, taskFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskDesired {
  readonly state: TaskState;
  /**
   * While the state is READY: cluster time at which the delay began, and its length. 0 = no delay pending.
   * A replacement keeps `delay_ms` while it is RUNNING, as the basis of the crash-loop backoff.
   */
  readonly delaySinceMs: number;
  readonly delayMs: number;
  /**
   * True when an update created the task, or it replaced an outdated task during an update. The
   * update waits for it and counts its failures.
   */
  readonly byUpdate: boolean;
  /**
   * Present while the task waits for its replacement on another node. It stays on the task that a
   * move shuts down, which therefore does not count as a restart attempt.
   */
  readonly move: TaskMove | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskDesired of `fields`, with defaults for the rest. */
export function newTaskDesired(fields: Partial<TaskDesired> = {}): TaskDesired {
  const value: TaskDesired = {
    state: fields.state ?? TaskState.new,
    delaySinceMs: fields.delaySinceMs ?? 0,
    delayMs: fields.delayMs ?? 0,
    byUpdate: fields.byUpdate ?? false,
    move: fields.move,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskDesired(value: TaskDesired): Uint8Array {
  const writer = new Writer();
  writeTaskDesired(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskDesired(bytes: Uint8Array): TaskDesired {
  return readTaskDesired(new Reader(bytes, 'TaskDesired'));
}

export function writeTaskDesired(writer: Writer, value: TaskDesired): void {
  if (value.state !== TaskState.new) writer.int32(8, value.state, 'TaskDesired.state');
  if (value.delaySinceMs !== 0) writer.uint64(16, value.delaySinceMs, 'TaskDesired.delaySinceMs');
  if (value.delayMs !== 0) writer.uint64(24, value.delayMs, 'TaskDesired.delayMs');
  if (value.byUpdate) writer.bool(32, value.byUpdate);
  if (value.move !== undefined) {
    const mark = writer.begin(66);
    writeTaskMove(writer, value.move);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskDesiredFields: readonly number[] = [1, 2, 3, 4, 8];

export function readTaskDesired(reader: Reader): TaskDesired {
  const value: Draft<TaskDesired> = {
    state: TaskState.new,
    delaySinceMs: 0,
    delayMs: 0,
    byUpdate: false,
    move: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.state = reader.int32('state') as TaskState;
        break;
      case 16:
        value.delaySinceMs = reader.uint64('delaySinceMs');
        break;
      case 24:
        value.delayMs = reader.uint64('delayMs');
        break;
      case 32:
        value.byUpdate = reader.bool('byUpdate');
        break;
      case 66: {
        const outerEnd = reader.enter('move');
        value.move = readTaskMove(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, taskDesiredFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskMove {
  /** Cluster time at which the move began. */
  readonly sinceMs: number;
  /** False for a move off a drained node. */
  readonly byRebalance: boolean;
  /** True when the task stopped for a reboot of its node, and the slot's next task must run there too. */
  readonly returns: boolean;
  /** True when the task's node is suspect, and the task stays if that node returns. */
  readonly standIn: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskMove of `fields`, with defaults for the rest. */
export function newTaskMove(fields: Partial<TaskMove> = {}): TaskMove {
  const value: TaskMove = {
    sinceMs: fields.sinceMs ?? 0,
    byRebalance: fields.byRebalance ?? false,
    returns: fields.returns ?? false,
    standIn: fields.standIn ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskMove(value: TaskMove): Uint8Array {
  const writer = new Writer();
  writeTaskMove(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskMove(bytes: Uint8Array): TaskMove {
  return readTaskMove(new Reader(bytes, 'TaskMove'));
}

export function writeTaskMove(writer: Writer, value: TaskMove): void {
  if (value.sinceMs !== 0) writer.uint64(8, value.sinceMs, 'TaskMove.sinceMs');
  if (value.byRebalance) writer.bool(16, value.byRebalance);
  if (value.returns) writer.bool(424, value.returns);
  if (value.standIn) writer.bool(432, value.standIn);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskMoveFields: readonly number[] = [1, 2, 53, 54];

export function readTaskMove(reader: Reader): TaskMove {
  const value: Draft<TaskMove> = {
    sinceMs: 0,
    byRebalance: false,
    returns: false,
    standIn: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 16:
        value.byRebalance = reader.bool('byRebalance');
        break;
      case 424:
        value.returns = reader.bool('returns');
        break;
      case 432:
        value.standIn = reader.bool('standIn');
        break;
      default:
        unknown = reader.skip(tag, taskMoveFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskPlacement {
  /** The task's node; empty until one is chosen. */
  readonly nodeId: string;
  /**
   * Cluster time of the assignment; 0 = not placed. A preassigned task has a `node_id` before it is
   * placed.
   */
  readonly placedAtMs: number;
  /** Why the preassigned node cannot run the task, or empty. Shown as the task's error. */
  readonly explanation: string;
  /** The node's generic resources that the task holds until it ends. */
  readonly genericResources: readonly GenericResource[];
  /** As in `UnplacedTasks`. */
  readonly explanationCode: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskPlacement of `fields`, with defaults for the rest. */
export function newTaskPlacement(fields: Partial<TaskPlacement> = {}): TaskPlacement {
  const value: TaskPlacement = {
    nodeId: fields.nodeId ?? '',
    placedAtMs: fields.placedAtMs ?? 0,
    explanation: fields.explanation ?? '',
    genericResources: fields.genericResources ?? noItems,
    explanationCode: fields.explanationCode ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskPlacement(value: TaskPlacement): Uint8Array {
  const writer = new Writer();
  writeTaskPlacement(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskPlacement(bytes: Uint8Array): TaskPlacement {
  return readTaskPlacement(new Reader(bytes, 'TaskPlacement'));
}

export function writeTaskPlacement(writer: Writer, value: TaskPlacement): void {
  if (value.nodeId !== '') writer.string(10, value.nodeId);
  if (value.placedAtMs !== 0) writer.uint64(16, value.placedAtMs, 'TaskPlacement.placedAtMs');
  if (value.explanation !== '') writer.string(26, value.explanation);
  for (const item of value.genericResources) {
    const mark = writer.begin(34);
    writeGenericResource(writer, item);
    writer.finish(mark);
  }
  if (value.explanationCode !== '') writer.string(2242, value.explanationCode);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskPlacementFields: readonly number[] = [1, 2, 3, 4, 280];

export function readTaskPlacement(reader: Reader): TaskPlacement {
  const value: Draft<TaskPlacement> = {
    nodeId: '',
    placedAtMs: 0,
    explanation: '',
    genericResources: noItems,
    explanationCode: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.nodeId = reader.string('nodeId');
        break;
      case 16:
        value.placedAtMs = reader.uint64('placedAtMs');
        break;
      case 26:
        value.explanation = reader.string('explanation');
        break;
      case 34: {
        const outerEnd = reader.enter('genericResources');
        value.genericResources = reader.added('genericResources', value.genericResources, readGenericResource(reader));
        reader.leave(outerEnd);
        break;
      }
      case 2242:
        value.explanationCode = reader.string('explanationCode');
        break;
      default:
        unknown = reader.skip(tag, taskPlacementFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskNetwork {
  readonly addresses: readonly TaskAddress[];
  readonly allocatedAtMs: number;
  /** Why the task's addresses could not be allocated, or empty. Shown as the task's error. */
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskNetwork of `fields`, with defaults for the rest. */
export function newTaskNetwork(fields: Partial<TaskNetwork> = {}): TaskNetwork {
  const value: TaskNetwork = {
    addresses: fields.addresses ?? noItems,
    allocatedAtMs: fields.allocatedAtMs ?? 0,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskNetwork(value: TaskNetwork): Uint8Array {
  const writer = new Writer();
  writeTaskNetwork(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskNetwork(bytes: Uint8Array): TaskNetwork {
  return readTaskNetwork(new Reader(bytes, 'TaskNetwork'));
}

export function writeTaskNetwork(writer: Writer, value: TaskNetwork): void {
  for (const item of value.addresses) {
    const mark = writer.begin(10);
    writeTaskAddress(writer, item);
    writer.finish(mark);
  }
  if (value.allocatedAtMs !== 0) writer.uint64(16, value.allocatedAtMs, 'TaskNetwork.allocatedAtMs');
  if (value.error !== '') writer.string(26, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskNetworkFields: readonly number[] = [1, 2, 3];

export function readTaskNetwork(reader: Reader): TaskNetwork {
  const value: Draft<TaskNetwork> = {
    addresses: noItems,
    allocatedAtMs: 0,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('addresses');
        value.addresses = reader.added('addresses', value.addresses, readTaskAddress(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.allocatedAtMs = reader.uint64('allocatedAtMs');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, taskNetworkFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskAddress {
  readonly networkId: string;
  /** The address in CIDR notation. */
  readonly address: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskAddress of `fields`, with defaults for the rest. */
export function newTaskAddress(fields: Partial<TaskAddress> = {}): TaskAddress {
  const value: TaskAddress = {
    networkId: fields.networkId ?? '',
    address: fields.address ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskAddress(value: TaskAddress): Uint8Array {
  const writer = new Writer();
  writeTaskAddress(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskAddress(bytes: Uint8Array): TaskAddress {
  return readTaskAddress(new Reader(bytes, 'TaskAddress'));
}

export function writeTaskAddress(writer: Writer, value: TaskAddress): void {
  if (value.networkId !== '') writer.string(10, value.networkId);
  if (value.address !== '') writer.string(18, value.address);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskAddressFields: readonly number[] = [1, 2];

export function readTaskAddress(reader: Reader): TaskAddress {
  const value: Draft<TaskAddress> = {
    networkId: '',
    address: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.networkId = reader.string('networkId');
        break;
      case 18:
        value.address = reader.string('address');
        break;
      default:
        unknown = reader.skip(tag, taskAddressFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface TaskStatus {
  /** The state that the node reported. NEW, PENDING and ASSIGNED are derived from the other facets. */
  readonly state: TaskState;
  /** Wall time on the node, milliseconds. */
  readonly timestampMs: number;
  readonly message: string;
  readonly error: string;
  readonly containerId: string;
  readonly pid: number;
  readonly exitCode: number;
  /** Host-mode ports as they were bound. */
  readonly ports: readonly PortConfig[];
  /** Cluster time at which the status was applied. */
  readonly appliedAtMs: number;
  /** How often the node has started the task's container again. */
  readonly localRestarts: number;
  /** Cluster time at which RUNNING was applied first; 0 = never. */
  readonly runningSinceMs: number;
  /**
   * Present once the container has ended and the node has kept it for a restart in place. The task then
   * keeps its state, and has an `error` until the container is healthy again.
   */
  readonly restart: TaskRestart | undefined;
  /**
   * The note on the last failed health check, with its output. Below level 4 it ends `message`
   * instead. A node sends it in `TaskReport`.
   */
  readonly output: string;
  /**
   * The code of `error`: `unhealthy` while the container is being stopped and `ended-unhealthy` afterwards,
   * `exited`, `not-runnable` if the kernel could not execute the program, `reboot`, or `interrupted` if the container ended with its engine, which a task that is shut down has too.
   * Empty for any other error, and below level 4. A node sends it in `TaskReport`.
   */
  readonly errorCode: string;
  /**
   * The part of `message` that lists the files which a container has changed. Empty below level 4. A node
   * sends it in `TaskReport`.
   */
  readonly notice: string;
  /** Absent below level 4. A node sends it in `TaskReport`. */
  readonly readiness: TaskReadiness | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskStatus of `fields`, with defaults for the rest. */
export function newTaskStatus(fields: Partial<TaskStatus> = {}): TaskStatus {
  const value: TaskStatus = {
    state: fields.state ?? TaskState.new,
    timestampMs: fields.timestampMs ?? 0,
    message: fields.message ?? '',
    error: fields.error ?? '',
    containerId: fields.containerId ?? '',
    pid: fields.pid ?? 0,
    exitCode: fields.exitCode ?? 0,
    ports: fields.ports ?? noItems,
    appliedAtMs: fields.appliedAtMs ?? 0,
    localRestarts: fields.localRestarts ?? 0,
    runningSinceMs: fields.runningSinceMs ?? 0,
    restart: fields.restart,
    output: fields.output ?? '',
    errorCode: fields.errorCode ?? '',
    notice: fields.notice ?? '',
    readiness: fields.readiness,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskStatus(value: TaskStatus): Uint8Array {
  const writer = new Writer();
  writeTaskStatus(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskStatus(bytes: Uint8Array): TaskStatus {
  return readTaskStatus(new Reader(bytes, 'TaskStatus'));
}

export function writeTaskStatus(writer: Writer, value: TaskStatus): void {
  if (value.state !== TaskState.new) writer.int32(8, value.state, 'TaskStatus.state');
  if (value.timestampMs !== 0) writer.uint64(16, value.timestampMs, 'TaskStatus.timestampMs');
  if (value.message !== '') writer.string(26, value.message);
  if (value.error !== '') writer.string(34, value.error);
  if (value.containerId !== '') writer.string(42, value.containerId);
  if (value.pid !== 0) writer.uint32(48, value.pid, 'TaskStatus.pid');
  if (value.exitCode !== 0) writer.int32(56, value.exitCode, 'TaskStatus.exitCode');
  for (const item of value.ports) {
    const mark = writer.begin(66);
    writePortConfig(writer, item);
    writer.finish(mark);
  }
  if (value.appliedAtMs !== 0) writer.uint64(72, value.appliedAtMs, 'TaskStatus.appliedAtMs');
  if (value.localRestarts !== 0) writer.uint32(80, value.localRestarts, 'TaskStatus.localRestarts');
  if (value.runningSinceMs !== 0) writer.uint64(88, value.runningSinceMs, 'TaskStatus.runningSinceMs');
  if (value.restart !== undefined) {
    const mark = writer.begin(882);
    writeTaskRestart(writer, value.restart);
    writer.finish(mark);
  }
  if (value.output !== '') writer.string(2242, value.output);
  if (value.errorCode !== '') writer.string(2250, value.errorCode);
  if (value.notice !== '') writer.string(2258, value.notice);
  if (value.readiness !== undefined) {
    const mark = writer.begin(3922);
    writeTaskReadiness(writer, value.readiness);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskStatusFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 110, 280, 281, 282, 490];

export function readTaskStatus(reader: Reader): TaskStatus {
  const value: Draft<TaskStatus> = {
    state: TaskState.new,
    timestampMs: 0,
    message: '',
    error: '',
    containerId: '',
    pid: 0,
    exitCode: 0,
    ports: noItems,
    appliedAtMs: 0,
    localRestarts: 0,
    runningSinceMs: 0,
    restart: undefined,
    output: '',
    errorCode: '',
    notice: '',
    readiness: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.state = reader.int32('state') as TaskState;
        break;
      case 16:
        value.timestampMs = reader.uint64('timestampMs');
        break;
      case 26:
        value.message = reader.string('message');
        break;
      case 34:
        value.error = reader.string('error');
        break;
      case 42:
        value.containerId = reader.string('containerId');
        break;
      case 48:
        value.pid = reader.uint32('pid');
        break;
      case 56:
        value.exitCode = reader.int32('exitCode');
        break;
      case 66: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readPortConfig(reader));
        reader.leave(outerEnd);
        break;
      }
      case 72:
        value.appliedAtMs = reader.uint64('appliedAtMs');
        break;
      case 80:
        value.localRestarts = reader.uint32('localRestarts');
        break;
      case 88:
        value.runningSinceMs = reader.uint64('runningSinceMs');
        break;
      case 882: {
        const outerEnd = reader.enter('restart');
        value.restart = readTaskRestart(reader);
        reader.leave(outerEnd);
        break;
      }
      case 2242:
        value.output = reader.string('output');
        break;
      case 2250:
        value.errorCode = reader.string('errorCode');
        break;
      case 2258:
        value.notice = reader.string('notice');
        break;
      case 3922: {
        const outerEnd = reader.enter('readiness');
        value.readiness = readTaskReadiness(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, taskStatusFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a node has seen of a container's ports and of its health check's program. */
export interface TaskReadiness {
  /** Why the container is not ready: `port`, `route`, `check-program`, `hook` or `share`; otherwise empty. It stays on a task that is shut down meanwhile. */
  readonly obstacle: string;
  /** The obstacle as a clause about the task. */
  readonly detail: string;
  /** Waiting is unlikely to remove the obstacle. The task fails its update, but keeps waiting. */
  readonly isLasting: boolean;
  /** Those of `ReadinessChecks.watched_ports` on which the container has listened. */
  readonly openPorts: readonly TcpPort[];
  /** The `post_start` commands that have yet to succeed, and the engine's id for the first of them. Only the node's journal keeps them. */
  readonly pendingHooks: number;
  readonly hookExecId: string;
  /** How a `pre_stop` command failed before the container's last stop. */
  readonly stopFault: string;
  /** With the obstacle `route`, the `HttpRoute.name` whose probe fails. */
  readonly route: string;
  readonly earlyCheck: EarlyCheck;
  /** With `early_check`, the engine's failed checks before that one passed. Only the node's journal keeps them. */
  readonly excusedChecks: number;
  /** With `ReadinessChecks.awaits_listener`, a run of the task has listened on a TCP port. Needs the feature `databaseReturns`. */
  readonly hasListened: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskReadiness of `fields`, with defaults for the rest. */
export function newTaskReadiness(fields: Partial<TaskReadiness> = {}): TaskReadiness {
  const value: TaskReadiness = {
    obstacle: fields.obstacle ?? '',
    detail: fields.detail ?? '',
    isLasting: fields.isLasting ?? false,
    openPorts: fields.openPorts ?? noItems,
    pendingHooks: fields.pendingHooks ?? 0,
    hookExecId: fields.hookExecId ?? '',
    stopFault: fields.stopFault ?? '',
    route: fields.route ?? '',
    earlyCheck: fields.earlyCheck ?? EarlyCheck.earlyNone,
    excusedChecks: fields.excusedChecks ?? 0,
    hasListened: fields.hasListened ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskReadiness(value: TaskReadiness): Uint8Array {
  const writer = new Writer();
  writeTaskReadiness(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskReadiness(bytes: Uint8Array): TaskReadiness {
  return readTaskReadiness(new Reader(bytes, 'TaskReadiness'));
}

export function writeTaskReadiness(writer: Writer, value: TaskReadiness): void {
  if (value.obstacle !== '') writer.string(10, value.obstacle);
  if (value.detail !== '') writer.string(18, value.detail);
  if (value.isLasting) writer.bool(24, value.isLasting);
  for (const item of value.openPorts) {
    const mark = writer.begin(34);
    writeTcpPort(writer, item);
    writer.finish(mark);
  }
  if (value.pendingHooks !== 0) writer.uint32(40, value.pendingHooks, 'TaskReadiness.pendingHooks');
  if (value.hookExecId !== '') writer.string(50, value.hookExecId);
  if (value.stopFault !== '') writer.string(58, value.stopFault);
  if (value.route !== '') writer.string(66, value.route);
  if (value.earlyCheck !== EarlyCheck.earlyNone) writer.int32(72, value.earlyCheck, 'TaskReadiness.earlyCheck');
  if (value.excusedChecks !== 0) writer.uint32(80, value.excusedChecks, 'TaskReadiness.excusedChecks');
  if (value.hasListened) writer.bool(10080, value.hasListened);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskReadinessFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 1260];

export function readTaskReadiness(reader: Reader): TaskReadiness {
  const value: Draft<TaskReadiness> = {
    obstacle: '',
    detail: '',
    isLasting: false,
    openPorts: noItems,
    pendingHooks: 0,
    hookExecId: '',
    stopFault: '',
    route: '',
    earlyCheck: EarlyCheck.earlyNone,
    excusedChecks: 0,
    hasListened: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.obstacle = reader.string('obstacle');
        break;
      case 18:
        value.detail = reader.string('detail');
        break;
      case 24:
        value.isLasting = reader.bool('isLasting');
        break;
      case 34: {
        const outerEnd = reader.enter('openPorts');
        value.openPorts = reader.added('openPorts', value.openPorts, readTcpPort(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.pendingHooks = reader.uint32('pendingHooks');
        break;
      case 50:
        value.hookExecId = reader.string('hookExecId');
        break;
      case 58:
        value.stopFault = reader.string('stopFault');
        break;
      case 66:
        value.route = reader.string('route');
        break;
      case 72:
        value.earlyCheck = reader.int32('earlyCheck') as EarlyCheck;
        break;
      case 80:
        value.excusedChecks = reader.uint32('excusedChecks');
        break;
      case 10080:
        value.hasListened = reader.bool('hasListened');
        break;
      default:
        unknown = reader.skip(tag, taskReadinessFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A TCP port of a container. */
export interface TcpPort {
  readonly port: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TcpPort of `fields`, with defaults for the rest. */
export function newTcpPort(fields: Partial<TcpPort> = {}): TcpPort {
  const value: TcpPort = {
    port: fields.port ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTcpPort(value: TcpPort): Uint8Array {
  const writer = new Writer();
  writeTcpPort(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTcpPort(bytes: Uint8Array): TcpPort {
  return readTcpPort(new Reader(bytes, 'TcpPort'));
}

export function writeTcpPort(writer: Writer, value: TcpPort): void {
  if (value.port !== 0) writer.uint32(8, value.port, 'TcpPort.port');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const tcpPortFields: readonly number[] = [1];

export function readTcpPort(reader: Reader): TcpPort {
  const value: Draft<TcpPort> = {
    port: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.port = reader.uint32('port');
        break;
      default:
        unknown = reader.skip(tag, tcpPortFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The exits of a container that its node restarts in place. The exit that ends the task is not among them. */
export interface TaskRestart {
  readonly phase: RestartPhase;
  /** The last exit. `error` is empty if the container has not failed. */
  readonly exitCode: number;
  readonly error: string;
  /** The delay after the last exit, which a crash loop doubles. */
  readonly delayMs: number;
  /** All exits. A stop for a reboot is none. */
  readonly exits: number;
  /** The latest exits, oldest first. */
  readonly latest: readonly ContainerExit[];
  /** The failures since the last exit with 0. */
  readonly failures: number;
  /** The shortest time for which the container was up before an exit. A run that ended with the engine counts as 2^53 - 1. */
  readonly shortestRunMs: number;
  /** The time from the first exit of a crash loop to the last one. */
  readonly loopMs: number;
  /** The status message names an obstacle to the next start, which time alone may not remove. */
  readonly isBlocked: boolean;
  /** The task has its error because the container was stopped for a reboot of its node. */
  readonly isSuspended: boolean;
  /** The code of `error`, as in `TaskStatus`. */
  readonly errorCode: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TaskRestart of `fields`, with defaults for the rest. */
export function newTaskRestart(fields: Partial<TaskRestart> = {}): TaskRestart {
  const value: TaskRestart = {
    phase: fields.phase ?? RestartPhase.restartWaiting,
    exitCode: fields.exitCode ?? 0,
    error: fields.error ?? '',
    delayMs: fields.delayMs ?? 0,
    exits: fields.exits ?? 0,
    latest: fields.latest ?? noItems,
    failures: fields.failures ?? 0,
    shortestRunMs: fields.shortestRunMs ?? 0,
    loopMs: fields.loopMs ?? 0,
    isBlocked: fields.isBlocked ?? false,
    isSuspended: fields.isSuspended ?? false,
    errorCode: fields.errorCode ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTaskRestart(value: TaskRestart): Uint8Array {
  const writer = new Writer();
  writeTaskRestart(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTaskRestart(bytes: Uint8Array): TaskRestart {
  return readTaskRestart(new Reader(bytes, 'TaskRestart'));
}

export function writeTaskRestart(writer: Writer, value: TaskRestart): void {
  if (value.phase !== RestartPhase.restartWaiting) writer.int32(8, value.phase, 'TaskRestart.phase');
  if (value.exitCode !== 0) writer.int32(16, value.exitCode, 'TaskRestart.exitCode');
  if (value.error !== '') writer.string(26, value.error);
  if (value.delayMs !== 0) writer.uint64(32, value.delayMs, 'TaskRestart.delayMs');
  if (value.exits !== 0) writer.uint32(40, value.exits, 'TaskRestart.exits');
  for (const item of value.latest) {
    const mark = writer.begin(50);
    writeContainerExit(writer, item);
    writer.finish(mark);
  }
  if (value.failures !== 0) writer.uint32(56, value.failures, 'TaskRestart.failures');
  if (value.shortestRunMs !== 0) writer.uint64(64, value.shortestRunMs, 'TaskRestart.shortestRunMs');
  if (value.loopMs !== 0) writer.uint64(72, value.loopMs, 'TaskRestart.loopMs');
  if (value.isBlocked) writer.bool(2240, value.isBlocked);
  if (value.isSuspended) writer.bool(2248, value.isSuspended);
  if (value.errorCode !== '') writer.string(2258, value.errorCode);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const taskRestartFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 280, 281, 282];

export function readTaskRestart(reader: Reader): TaskRestart {
  const value: Draft<TaskRestart> = {
    phase: RestartPhase.restartWaiting,
    exitCode: 0,
    error: '',
    delayMs: 0,
    exits: 0,
    latest: noItems,
    failures: 0,
    shortestRunMs: 0,
    loopMs: 0,
    isBlocked: false,
    isSuspended: false,
    errorCode: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.phase = reader.int32('phase') as RestartPhase;
        break;
      case 16:
        value.exitCode = reader.int32('exitCode');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 32:
        value.delayMs = reader.uint64('delayMs');
        break;
      case 40:
        value.exits = reader.uint32('exits');
        break;
      case 50: {
        const outerEnd = reader.enter('latest');
        value.latest = reader.added('latest', value.latest, readContainerExit(reader));
        reader.leave(outerEnd);
        break;
      }
      case 56:
        value.failures = reader.uint32('failures');
        break;
      case 64:
        value.shortestRunMs = reader.uint64('shortestRunMs');
        break;
      case 72:
        value.loopMs = reader.uint64('loopMs');
        break;
      case 2240:
        value.isBlocked = reader.bool('isBlocked');
        break;
      case 2248:
        value.isSuspended = reader.bool('isSuspended');
        break;
      case 2258:
        value.errorCode = reader.string('errorCode');
        break;
      default:
        unknown = reader.skip(tag, taskRestartFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface ContainerExit {
  /** Wall time on the node. */
  readonly atMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ContainerExit of `fields`, with defaults for the rest. */
export function newContainerExit(fields: Partial<ContainerExit> = {}): ContainerExit {
  const value: ContainerExit = {
    atMs: fields.atMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeContainerExit(value: ContainerExit): Uint8Array {
  const writer = new Writer();
  writeContainerExit(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeContainerExit(bytes: Uint8Array): ContainerExit {
  return readContainerExit(new Reader(bytes, 'ContainerExit'));
}

export function writeContainerExit(writer: Writer, value: ContainerExit): void {
  if (value.atMs !== 0) writer.uint64(8, value.atMs, 'ContainerExit.atMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const containerExitFields: readonly number[] = [1];

export function readContainerExit(reader: Reader): ContainerExit {
  const value: Draft<ContainerExit> = {
    atMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.atMs = reader.uint64('atMs');
        break;
      default:
        unknown = reader.skip(tag, containerExitFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** An uploaded file tree (common/pure/stacks/file-tree.ts). Its content is on the managers' disks, not in the store. */
export interface FileTree {
  /** The SHA-256 of its archive, in hex. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: FileTreeSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FileTree of `fields`, with defaults for the rest. */
export function newFileTree(fields: Partial<FileTree> = {}): FileTree {
  const value: FileTree = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFileTree(value: FileTree): Uint8Array {
  const writer = new Writer();
  writeFileTree(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFileTree(bytes: Uint8Array): FileTree {
  return readFileTree(new Reader(bytes, 'FileTree'));
}

export function writeFileTree(writer: Writer, value: FileTree): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'FileTree.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeFileTreeSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fileTreeFields: readonly number[] = [1, 2, 3];

export function readFileTree(reader: Reader): FileTree {
  const value: Draft<FileTree> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readFileTreeSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, fileTreeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface FileTreeSpec {
  /** The managers that have the archive. */
  readonly holders: readonly string[];
  /** Cluster time at which a client last uploaded the tree or asked for it. 0 once it has expired and is about to be deleted. */
  readonly wantedAtMs: number;
  /** An entry has the setuid or setgid bit. */
  readonly hasSetId: boolean;
  /** The root is a file. */
  readonly isFile: boolean;
  readonly seeds: readonly Seed[];
  /** The stacks and patterns of the stack tokens that have uploaded it. */
  readonly uploaders: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A FileTreeSpec of `fields`, with defaults for the rest. */
export function newFileTreeSpec(fields: Partial<FileTreeSpec> = {}): FileTreeSpec {
  const value: FileTreeSpec = {
    holders: fields.holders ?? noItems,
    wantedAtMs: fields.wantedAtMs ?? 0,
    hasSetId: fields.hasSetId ?? false,
    isFile: fields.isFile ?? false,
    seeds: fields.seeds ?? noItems,
    uploaders: fields.uploaders ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeFileTreeSpec(value: FileTreeSpec): Uint8Array {
  const writer = new Writer();
  writeFileTreeSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeFileTreeSpec(bytes: Uint8Array): FileTreeSpec {
  return readFileTreeSpec(new Reader(bytes, 'FileTreeSpec'));
}

export function writeFileTreeSpec(writer: Writer, value: FileTreeSpec): void {
  for (const item of value.holders) writer.string(10, item);
  if (value.wantedAtMs !== 0) writer.uint64(16, value.wantedAtMs, 'FileTreeSpec.wantedAtMs');
  if (value.hasSetId) writer.bool(24, value.hasSetId);
  if (value.isFile) writer.bool(32, value.isFile);
  for (const item of value.seeds) {
    const mark = writer.begin(42);
    writeSeed(writer, item);
    writer.finish(mark);
  }
  for (const item of value.uploaders) writer.string(1042, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const fileTreeSpecFields: readonly number[] = [1, 2, 3, 4, 5, 130];

export function readFileTreeSpec(reader: Reader): FileTreeSpec {
  const value: Draft<FileTreeSpec> = {
    holders: noItems,
    wantedAtMs: 0,
    hasSetId: false,
    isFile: false,
    seeds: noItems,
    uploaders: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.holders = reader.added('holders', value.holders, reader.string('holders'));
        break;
      case 16:
        value.wantedAtMs = reader.uint64('wantedAtMs');
        break;
      case 24:
        value.hasSetId = reader.bool('hasSetId');
        break;
      case 32:
        value.isFile = reader.bool('isFile');
        break;
      case 42: {
        const outerEnd = reader.enter('seeds');
        value.seeds = reader.added('seeds', value.seeds, readSeed(reader));
        reader.leave(outerEnd);
        break;
      }
      case 1042:
        value.uploaders = reader.added('uploaders', value.uploaders, reader.string('uploaders'));
        break;
      default:
        unknown = reader.skip(tag, fileTreeSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A volume that is to get a tree as its first content. */
export interface Seed {
  readonly volume: string;
  /** See `TreeMount.keeps_set_id`. */
  readonly keepsSetId: boolean;
  /** The stacks and patterns of the stack token that has sent it. */
  readonly stacks: readonly string[];
  /** The stack whose deploy has sent it. */
  readonly stack: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Seed of `fields`, with defaults for the rest. */
export function newSeed(fields: Partial<Seed> = {}): Seed {
  const value: Seed = {
    volume: fields.volume ?? '',
    keepsSetId: fields.keepsSetId ?? false,
    stacks: fields.stacks ?? noItems,
    stack: fields.stack ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSeed(value: Seed): Uint8Array {
  const writer = new Writer();
  writeSeed(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSeed(bytes: Uint8Array): Seed {
  return readSeed(new Reader(bytes, 'Seed'));
}

export function writeSeed(writer: Writer, value: Seed): void {
  if (value.volume !== '') writer.string(10, value.volume);
  if (value.keepsSetId) writer.bool(16, value.keepsSetId);
  for (const item of value.stacks) writer.string(1042, item);
  if (value.stack !== '') writer.string(1050, value.stack);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const seedFields: readonly number[] = [1, 2, 130, 131];

export function readSeed(reader: Reader): Seed {
  const value: Draft<Seed> = {
    volume: '',
    keepsSetId: false,
    stacks: noItems,
    stack: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.volume = reader.string('volume');
        break;
      case 16:
        value.keepsSetId = reader.bool('keepsSetId');
        break;
      case 1042:
        value.stacks = reader.added('stacks', value.stacks, reader.string('stacks'));
        break;
      case 1050:
        value.stack = reader.string('stack');
        break;
      default:
        unknown = reader.skip(tag, seedFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A webhook that is told of problems and releases. Its id is its name. */
export interface Notifier {
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: NotifierSpec | undefined;
  /** The status facet. */
  readonly state: NotifierState | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Notifier of `fields`, with defaults for the rest. */
export function newNotifier(fields: Partial<Notifier> = {}): Notifier {
  const value: Notifier = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
    state: fields.state,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNotifier(value: Notifier): Uint8Array {
  const writer = new Writer();
  writeNotifier(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNotifier(bytes: Uint8Array): Notifier {
  return readNotifier(new Reader(bytes, 'Notifier'));
}

export function writeNotifier(writer: Writer, value: Notifier): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Notifier.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeNotifierSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.state !== undefined) {
    const mark = writer.begin(34);
    writeNotifierState(writer, value.state);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const notifierFields: readonly number[] = [1, 2, 3, 4];

export function readNotifier(reader: Reader): Notifier {
  const value: Draft<Notifier> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
    state: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readNotifierSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('state');
        value.state = readNotifierState(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, notifierFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NotifierSpec {
  /** `json`, `slack`, `ntfy`, `heartbeat` or `email`. */
  readonly type: string;
  /** No API returns more than its scheme and host. */
  readonly url: string;
  /** The HMAC key of the type `json`. Only the request that creates it returns it. */
  readonly signingKey: Uint8Array;
  /** How long a problem must last, or stay away, before a message says so. */
  readonly holdMs: number;
  /** The addresses of the type `email`. */
  readonly mailFrom: string;
  readonly mailTo: readonly string[];
  /** The kinds of events and the stacks to which the notifier is limited. Empty means all. */
  readonly events: readonly string[];
  readonly stacks: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NotifierSpec of `fields`, with defaults for the rest. */
export function newNotifierSpec(fields: Partial<NotifierSpec> = {}): NotifierSpec {
  const value: NotifierSpec = {
    type: fields.type ?? '',
    url: fields.url ?? '',
    signingKey: fields.signingKey ?? noBytes,
    holdMs: fields.holdMs ?? 0,
    mailFrom: fields.mailFrom ?? '',
    mailTo: fields.mailTo ?? noItems,
    events: fields.events ?? noItems,
    stacks: fields.stacks ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNotifierSpec(value: NotifierSpec): Uint8Array {
  const writer = new Writer();
  writeNotifierSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNotifierSpec(bytes: Uint8Array): NotifierSpec {
  return readNotifierSpec(new Reader(bytes, 'NotifierSpec'));
}

export function writeNotifierSpec(writer: Writer, value: NotifierSpec): void {
  if (value.type !== '') writer.string(10, value.type);
  if (value.url !== '') writer.string(18, value.url);
  if (value.signingKey.length > 0) writer.bytes(26, value.signingKey);
  if (value.holdMs !== 0) writer.uint64(32, value.holdMs, 'NotifierSpec.holdMs');
  if (value.mailFrom !== '') writer.string(42, value.mailFrom);
  for (const item of value.mailTo) writer.string(50, item);
  for (const item of value.events) writer.string(58, item);
  for (const item of value.stacks) writer.string(66, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const notifierSpecFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readNotifierSpec(reader: Reader): NotifierSpec {
  const value: Draft<NotifierSpec> = {
    type: '',
    url: '',
    signingKey: noBytes,
    holdMs: 0,
    mailFrom: '',
    mailTo: noItems,
    events: noItems,
    stacks: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.type = reader.string('type');
        break;
      case 18:
        value.url = reader.string('url');
        break;
      case 26:
        value.signingKey = reader.bytes('signingKey');
        break;
      case 32:
        value.holdMs = reader.uint64('holdMs');
        break;
      case 42:
        value.mailFrom = reader.string('mailFrom');
        break;
      case 50:
        value.mailTo = reader.added('mailTo', value.mailTo, reader.string('mailTo'));
        break;
      case 58:
        value.events = reader.added('events', value.events, reader.string('events'));
        break;
      case 66:
        value.stacks = reader.added('stacks', value.stacks, reader.string('stacks'));
        break;
      default:
        unknown = reader.skip(tag, notifierSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NotifierState {
  /** The problems whose beginning has been queued, and those that ended recently. */
  readonly problems: readonly AnnouncedProblem[];
  /** Releases that ended up to this cluster time need no message. */
  readonly releasesAfterMs: number;
  /** The later releases whose verdict has been queued. */
  readonly releases: readonly AnnouncedRelease[];
  /** The messages that wait for delivery, oldest first. */
  readonly queue: readonly QueuedNotification[];
  /** Messages that were given up, and that no later message has reported yet. */
  readonly lost: number;
  /** Why deliveries fail, without any part of the URL. Empty after a success. */
  readonly error: string;
  readonly failingSinceMs: number;
  /** The latest `shoal notify test`. */
  readonly test: NotifierTest | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NotifierState of `fields`, with defaults for the rest. */
export function newNotifierState(fields: Partial<NotifierState> = {}): NotifierState {
  const value: NotifierState = {
    problems: fields.problems ?? noItems,
    releasesAfterMs: fields.releasesAfterMs ?? 0,
    releases: fields.releases ?? noItems,
    queue: fields.queue ?? noItems,
    lost: fields.lost ?? 0,
    error: fields.error ?? '',
    failingSinceMs: fields.failingSinceMs ?? 0,
    test: fields.test,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNotifierState(value: NotifierState): Uint8Array {
  const writer = new Writer();
  writeNotifierState(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNotifierState(bytes: Uint8Array): NotifierState {
  return readNotifierState(new Reader(bytes, 'NotifierState'));
}

export function writeNotifierState(writer: Writer, value: NotifierState): void {
  for (const item of value.problems) {
    const mark = writer.begin(10);
    writeAnnouncedProblem(writer, item);
    writer.finish(mark);
  }
  if (value.releasesAfterMs !== 0) writer.uint64(16, value.releasesAfterMs, 'NotifierState.releasesAfterMs');
  for (const item of value.releases) {
    const mark = writer.begin(26);
    writeAnnouncedRelease(writer, item);
    writer.finish(mark);
  }
  for (const item of value.queue) {
    const mark = writer.begin(34);
    writeQueuedNotification(writer, item);
    writer.finish(mark);
  }
  if (value.lost !== 0) writer.uint32(40, value.lost, 'NotifierState.lost');
  if (value.error !== '') writer.string(50, value.error);
  if (value.failingSinceMs !== 0) writer.uint64(56, value.failingSinceMs, 'NotifierState.failingSinceMs');
  if (value.test !== undefined) {
    const mark = writer.begin(66);
    writeNotifierTest(writer, value.test);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const notifierStateFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8];

export function readNotifierState(reader: Reader): NotifierState {
  const value: Draft<NotifierState> = {
    problems: noItems,
    releasesAfterMs: 0,
    releases: noItems,
    queue: noItems,
    lost: 0,
    error: '',
    failingSinceMs: 0,
    test: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('problems');
        value.problems = reader.added('problems', value.problems, readAnnouncedProblem(reader));
        reader.leave(outerEnd);
        break;
      }
      case 16:
        value.releasesAfterMs = reader.uint64('releasesAfterMs');
        break;
      case 26: {
        const outerEnd = reader.enter('releases');
        value.releases = reader.added('releases', value.releases, readAnnouncedRelease(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34: {
        const outerEnd = reader.enter('queue');
        value.queue = reader.added('queue', value.queue, readQueuedNotification(reader));
        reader.leave(outerEnd);
        break;
      }
      case 40:
        value.lost = reader.uint32('lost');
        break;
      case 50:
        value.error = reader.string('error');
        break;
      case 56:
        value.failingSinceMs = reader.uint64('failingSinceMs');
        break;
      case 66: {
        const outerEnd = reader.enter('test');
        value.test = readNotifierTest(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, notifierStateFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AnnouncedProblem {
  readonly id: string;
  /** The name of its subject. */
  readonly name: string;
  /** The start of its cause. Empty if very many problems are announced. */
  readonly cause: string;
  readonly sinceMs: number;
  /** When its end was queued; 0 while it lasts. */
  readonly endedAtMs: number;
  /** How often it has returned soon after its end. */
  readonly returns: number;
  /** The id of the problem that caused it. */
  readonly causedBy: string;
  /** It was announced as maintenance. */
  readonly isMaintenance: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AnnouncedProblem of `fields`, with defaults for the rest. */
export function newAnnouncedProblem(fields: Partial<AnnouncedProblem> = {}): AnnouncedProblem {
  const value: AnnouncedProblem = {
    id: fields.id ?? '',
    name: fields.name ?? '',
    cause: fields.cause ?? '',
    sinceMs: fields.sinceMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
    returns: fields.returns ?? 0,
    causedBy: fields.causedBy ?? '',
    isMaintenance: fields.isMaintenance ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAnnouncedProblem(value: AnnouncedProblem): Uint8Array {
  const writer = new Writer();
  writeAnnouncedProblem(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAnnouncedProblem(bytes: Uint8Array): AnnouncedProblem {
  return readAnnouncedProblem(new Reader(bytes, 'AnnouncedProblem'));
}

export function writeAnnouncedProblem(writer: Writer, value: AnnouncedProblem): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.name !== '') writer.string(18, value.name);
  if (value.cause !== '') writer.string(26, value.cause);
  if (value.sinceMs !== 0) writer.uint64(32, value.sinceMs, 'AnnouncedProblem.sinceMs');
  if (value.endedAtMs !== 0) writer.uint64(40, value.endedAtMs, 'AnnouncedProblem.endedAtMs');
  if (value.returns !== 0) writer.uint32(48, value.returns, 'AnnouncedProblem.returns');
  if (value.causedBy !== '') writer.string(6882, value.causedBy);
  if (value.isMaintenance) writer.bool(6888, value.isMaintenance);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const announcedProblemFields: readonly number[] = [1, 2, 3, 4, 5, 6, 860, 861];

export function readAnnouncedProblem(reader: Reader): AnnouncedProblem {
  const value: Draft<AnnouncedProblem> = {
    id: '',
    name: '',
    cause: '',
    sinceMs: 0,
    endedAtMs: 0,
    returns: 0,
    causedBy: '',
    isMaintenance: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.name = reader.string('name');
        break;
      case 26:
        value.cause = reader.string('cause');
        break;
      case 32:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 40:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      case 48:
        value.returns = reader.uint32('returns');
        break;
      case 6882:
        value.causedBy = reader.string('causedBy');
        break;
      case 6888:
        value.isMaintenance = reader.bool('isMaintenance');
        break;
      default:
        unknown = reader.skip(tag, announcedProblemFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface AnnouncedRelease {
  readonly id: string;
  readonly endedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A AnnouncedRelease of `fields`, with defaults for the rest. */
export function newAnnouncedRelease(fields: Partial<AnnouncedRelease> = {}): AnnouncedRelease {
  const value: AnnouncedRelease = {
    id: fields.id ?? '',
    endedAtMs: fields.endedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeAnnouncedRelease(value: AnnouncedRelease): Uint8Array {
  const writer = new Writer();
  writeAnnouncedRelease(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeAnnouncedRelease(bytes: Uint8Array): AnnouncedRelease {
  return readAnnouncedRelease(new Reader(bytes, 'AnnouncedRelease'));
}

export function writeAnnouncedRelease(writer: Writer, value: AnnouncedRelease): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.endedAtMs !== 0) writer.uint64(16, value.endedAtMs, 'AnnouncedRelease.endedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const announcedReleaseFields: readonly number[] = [1, 2];

export function readAnnouncedRelease(reader: Reader): AnnouncedRelease {
  const value: Draft<AnnouncedRelease> = {
    id: '',
    endedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      default:
        unknown = reader.skip(tag, announcedReleaseFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface QueuedNotification {
  /** The delivery id, which every attempt repeats. */
  readonly id: string;
  readonly queuedAtMs: number;
  /** The body of the type `json`. The other types are rendered from it. */
  readonly json: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A QueuedNotification of `fields`, with defaults for the rest. */
export function newQueuedNotification(fields: Partial<QueuedNotification> = {}): QueuedNotification {
  const value: QueuedNotification = {
    id: fields.id ?? '',
    queuedAtMs: fields.queuedAtMs ?? 0,
    json: fields.json ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeQueuedNotification(value: QueuedNotification): Uint8Array {
  const writer = new Writer();
  writeQueuedNotification(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeQueuedNotification(bytes: Uint8Array): QueuedNotification {
  return readQueuedNotification(new Reader(bytes, 'QueuedNotification'));
}

export function writeQueuedNotification(writer: Writer, value: QueuedNotification): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.queuedAtMs !== 0) writer.uint64(16, value.queuedAtMs, 'QueuedNotification.queuedAtMs');
  if (value.json !== '') writer.string(26, value.json);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const queuedNotificationFields: readonly number[] = [1, 2, 3];

export function readQueuedNotification(reader: Reader): QueuedNotification {
  const value: Draft<QueuedNotification> = {
    id: '',
    queuedAtMs: 0,
    json: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.queuedAtMs = reader.uint64('queuedAtMs');
        break;
      case 26:
        value.json = reader.string('json');
        break;
      default:
        unknown = reader.skip(tag, queuedNotificationFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface NotifierTest {
  readonly id: string;
  readonly isDone: boolean;
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NotifierTest of `fields`, with defaults for the rest. */
export function newNotifierTest(fields: Partial<NotifierTest> = {}): NotifierTest {
  const value: NotifierTest = {
    id: fields.id ?? '',
    isDone: fields.isDone ?? false,
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNotifierTest(value: NotifierTest): Uint8Array {
  const writer = new Writer();
  writeNotifierTest(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNotifierTest(bytes: Uint8Array): NotifierTest {
  return readNotifierTest(new Reader(bytes, 'NotifierTest'));
}

export function writeNotifierTest(writer: Writer, value: NotifierTest): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.isDone) writer.bool(16, value.isDone);
  if (value.error !== '') writer.string(26, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const notifierTestFields: readonly number[] = [1, 2, 3];

export function readNotifierTest(reader: Reader): NotifierTest {
  const value: Draft<NotifierTest> = {
    id: '',
    isDone: false,
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.isDone = reader.bool('isDone');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, notifierTestFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The git checkout that a project was deployed from. */
export interface StackOrigin {
  /** Such as `github.com/acme/wiki`. Empty if the repository has no remote. */
  readonly remote: string;
  /** The project's directory within the repository. Empty for its root. */
  readonly path: string;
  readonly commit: string;
  /** The project had uncommitted changes. */
  readonly isDirty: boolean;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackOrigin of `fields`, with defaults for the rest. */
export function newStackOrigin(fields: Partial<StackOrigin> = {}): StackOrigin {
  const value: StackOrigin = {
    remote: fields.remote ?? '',
    path: fields.path ?? '',
    commit: fields.commit ?? '',
    isDirty: fields.isDirty ?? false,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackOrigin(value: StackOrigin): Uint8Array {
  const writer = new Writer();
  writeStackOrigin(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackOrigin(bytes: Uint8Array): StackOrigin {
  return readStackOrigin(new Reader(bytes, 'StackOrigin'));
}

export function writeStackOrigin(writer: Writer, value: StackOrigin): void {
  if (value.remote !== '') writer.string(10, value.remote);
  if (value.path !== '') writer.string(18, value.path);
  if (value.commit !== '') writer.string(26, value.commit);
  if (value.isDirty) writer.bool(6960, value.isDirty);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackOriginFields: readonly number[] = [1, 2, 3, 870];

export function readStackOrigin(reader: Reader): StackOrigin {
  const value: Draft<StackOrigin> = {
    remote: '',
    path: '',
    commit: '',
    isDirty: false,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.remote = reader.string('remote');
        break;
      case 18:
        value.path = reader.string('path');
        break;
      case 26:
        value.commit = reader.string('commit');
        break;
      case 6960:
        value.isDirty = reader.bool('isDirty');
        break;
      default:
        unknown = reader.skip(tag, stackOriginFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The ports on which programs listen in a host's network namespace, without those that services publish. */
export interface HostListeners {
  readonly ports: readonly HostListener[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HostListeners of `fields`, with defaults for the rest. */
export function newHostListeners(fields: Partial<HostListeners> = {}): HostListeners {
  const value: HostListeners = {
    ports: fields.ports ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHostListeners(value: HostListeners): Uint8Array {
  const writer = new Writer();
  writeHostListeners(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHostListeners(bytes: Uint8Array): HostListeners {
  return readHostListeners(new Reader(bytes, 'HostListeners'));
}

export function writeHostListeners(writer: Writer, value: HostListeners): void {
  for (const item of value.ports) {
    const mark = writer.begin(10);
    writeHostListener(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hostListenersFields: readonly number[] = [1];

export function readHostListeners(reader: Reader): HostListeners {
  const value: Draft<HostListeners> = {
    ports: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('ports');
        value.ports = reader.added('ports', value.ports, readHostListener(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, hostListenersFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface HostListener {
  readonly port: number;
  readonly protocol: PortProtocol;
  /** The service on the host network whose task listens; empty for any other program. */
  readonly serviceId: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A HostListener of `fields`, with defaults for the rest. */
export function newHostListener(fields: Partial<HostListener> = {}): HostListener {
  const value: HostListener = {
    port: fields.port ?? 0,
    protocol: fields.protocol ?? PortProtocol.tcp,
    serviceId: fields.serviceId ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeHostListener(value: HostListener): Uint8Array {
  const writer = new Writer();
  writeHostListener(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeHostListener(bytes: Uint8Array): HostListener {
  return readHostListener(new Reader(bytes, 'HostListener'));
}

export function writeHostListener(writer: Writer, value: HostListener): void {
  if (value.port !== 0) writer.uint32(8, value.port, 'HostListener.port');
  if (value.protocol !== PortProtocol.tcp) writer.int32(16, value.protocol, 'HostListener.protocol');
  if (value.serviceId !== '') writer.string(26, value.serviceId);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const hostListenerFields: readonly number[] = [1, 2, 3];

export function readHostListener(reader: Reader): HostListener {
  const value: Draft<HostListener> = {
    port: 0,
    protocol: PortProtocol.tcp,
    serviceId: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.port = reader.uint32('port');
        break;
      case 16:
        value.protocol = reader.int32('protocol') as PortProtocol;
        break;
      case 26:
        value.serviceId = reader.string('serviceId');
        break;
      default:
        unknown = reader.skip(tag, hostListenerFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The last time at which a service of a release waited for a grace period, or for a pull that advanced. */
export interface ReleaseExtension {
  /** The service's name in the Compose file. */
  readonly service: string;
  /** Cluster time. */
  readonly atMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ReleaseExtension of `fields`, with defaults for the rest. */
export function newReleaseExtension(fields: Partial<ReleaseExtension> = {}): ReleaseExtension {
  const value: ReleaseExtension = {
    service: fields.service ?? '',
    atMs: fields.atMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeReleaseExtension(value: ReleaseExtension): Uint8Array {
  const writer = new Writer();
  writeReleaseExtension(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeReleaseExtension(bytes: Uint8Array): ReleaseExtension {
  return readReleaseExtension(new Reader(bytes, 'ReleaseExtension'));
}

export function writeReleaseExtension(writer: Writer, value: ReleaseExtension): void {
  if (value.service !== '') writer.string(10, value.service);
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'ReleaseExtension.atMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const releaseExtensionFields: readonly number[] = [1, 2];

export function readReleaseExtension(reader: Reader): ReleaseExtension {
  const value: Draft<ReleaseExtension> = {
    service: '',
    atMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.service = reader.string('service');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      default:
        unknown = reader.skip(tag, releaseExtensionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A `compose stop`, `start`, `restart` or `down` that is in progress or has failed. */
export interface StackCommand {
  readonly id: string;
  /** See `CommandRequest` of the HTTP API. */
  readonly verb: string;
  /** What is left to do, in the order of the waves. */
  readonly steps: readonly CommandStep[];
  /** The seconds of `--timeout`, or empty. */
  readonly stopTimeout: string;
  readonly withVolumes: boolean;
  readonly error: string;
  /** Cluster time of the last step. */
  readonly changedAtMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackCommand of `fields`, with defaults for the rest. */
export function newStackCommand(fields: Partial<StackCommand> = {}): StackCommand {
  const value: StackCommand = {
    id: fields.id ?? '',
    verb: fields.verb ?? '',
    steps: fields.steps ?? noItems,
    stopTimeout: fields.stopTimeout ?? '',
    withVolumes: fields.withVolumes ?? false,
    error: fields.error ?? '',
    changedAtMs: fields.changedAtMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackCommand(value: StackCommand): Uint8Array {
  const writer = new Writer();
  writeStackCommand(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackCommand(bytes: Uint8Array): StackCommand {
  return readStackCommand(new Reader(bytes, 'StackCommand'));
}

export function writeStackCommand(writer: Writer, value: StackCommand): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.verb !== '') writer.string(18, value.verb);
  for (const item of value.steps) {
    const mark = writer.begin(26);
    writeCommandStep(writer, item);
    writer.finish(mark);
  }
  if (value.stopTimeout !== '') writer.string(34, value.stopTimeout);
  if (value.withVolumes) writer.bool(40, value.withVolumes);
  if (value.error !== '') writer.string(50, value.error);
  if (value.changedAtMs !== 0) writer.uint64(56, value.changedAtMs, 'StackCommand.changedAtMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackCommandFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readStackCommand(reader: Reader): StackCommand {
  const value: Draft<StackCommand> = {
    id: '',
    verb: '',
    steps: noItems,
    stopTimeout: '',
    withVolumes: false,
    error: '',
    changedAtMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 18:
        value.verb = reader.string('verb');
        break;
      case 26: {
        const outerEnd = reader.enter('steps');
        value.steps = reader.added('steps', value.steps, readCommandStep(reader));
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.stopTimeout = reader.string('stopTimeout');
        break;
      case 40:
        value.withVolumes = reader.bool('withVolumes');
        break;
      case 50:
        value.error = reader.string('error');
        break;
      case 56:
        value.changedAtMs = reader.uint64('changedAtMs');
        break;
      default:
        unknown = reader.skip(tag, stackCommandFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A step is due when the earlier waves and the earlier steps of its service are done. */
export interface CommandStep {
  readonly serviceId: string;
  /** A `CommandAction` of the HTTP API. */
  readonly action: string;
  readonly wave: number;
  /** The version of the service's spec when the command was accepted. */
  readonly specVersion: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A CommandStep of `fields`, with defaults for the rest. */
export function newCommandStep(fields: Partial<CommandStep> = {}): CommandStep {
  const value: CommandStep = {
    serviceId: fields.serviceId ?? '',
    action: fields.action ?? '',
    wave: fields.wave ?? 0,
    specVersion: fields.specVersion ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeCommandStep(value: CommandStep): Uint8Array {
  const writer = new Writer();
  writeCommandStep(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeCommandStep(bytes: Uint8Array): CommandStep {
  return readCommandStep(new Reader(bytes, 'CommandStep'));
}

export function writeCommandStep(writer: Writer, value: CommandStep): void {
  if (value.serviceId !== '') writer.string(10, value.serviceId);
  if (value.action !== '') writer.string(18, value.action);
  if (value.wave !== 0) writer.uint32(24, value.wave, 'CommandStep.wave');
  if (value.specVersion !== 0) writer.uint64(32, value.specVersion, 'CommandStep.specVersion');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const commandStepFields: readonly number[] = [1, 2, 3, 4];

export function readCommandStep(reader: Reader): CommandStep {
  const value: Draft<CommandStep> = {
    serviceId: '',
    action: '',
    wave: 0,
    specVersion: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.serviceId = reader.string('serviceId');
        break;
      case 18:
        value.action = reader.string('action');
        break;
      case 24:
        value.wave = reader.uint32('wave');
        break;
      case 32:
        value.specVersion = reader.uint64('specVersion');
        break;
      default:
        unknown = reader.skip(tag, commandStepFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** An image from a registry that a failover may need. */
export interface PulledImage {
  /** The reference that nodes get. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly status: PulledImageStatus | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PulledImage of `fields`, with defaults for the rest. */
export function newPulledImage(fields: Partial<PulledImage> = {}): PulledImage {
  const value: PulledImage = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    status: fields.status,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePulledImage(value: PulledImage): Uint8Array {
  const writer = new Writer();
  writePulledImage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePulledImage(bytes: Uint8Array): PulledImage {
  return readPulledImage(new Reader(bytes, 'PulledImage'));
}

export function writePulledImage(writer: Writer, value: PulledImage): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'PulledImage.createdAtMs');
  if (value.status !== undefined) {
    const mark = writer.begin(26);
    writePulledImageStatus(writer, value.status);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pulledImageFields: readonly number[] = [1, 2, 3];

export function readPulledImage(reader: Reader): PulledImage {
  const value: Draft<PulledImage> = {
    id: '',
    createdAtMs: 0,
    status: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('status');
        value.status = readPulledImageStatus(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, pulledImageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface PulledImageStatus {
  /** The nodes that are known to have the running image, in ascending order. Others may have it too. */
  readonly holders: readonly string[];
  /** Why a spare copy is missing. Empty while it is on its way. */
  readonly obstacle: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A PulledImageStatus of `fields`, with defaults for the rest. */
export function newPulledImageStatus(fields: Partial<PulledImageStatus> = {}): PulledImageStatus {
  const value: PulledImageStatus = {
    holders: fields.holders ?? noItems,
    obstacle: fields.obstacle ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodePulledImageStatus(value: PulledImageStatus): Uint8Array {
  const writer = new Writer();
  writePulledImageStatus(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodePulledImageStatus(bytes: Uint8Array): PulledImageStatus {
  return readPulledImageStatus(new Reader(bytes, 'PulledImageStatus'));
}

export function writePulledImageStatus(writer: Writer, value: PulledImageStatus): void {
  for (const item of value.holders) writer.string(10, item);
  if (value.obstacle !== '') writer.string(18, value.obstacle);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const pulledImageStatusFields: readonly number[] = [1, 2];

export function readPulledImageStatus(reader: Reader): PulledImageStatus {
  const value: Draft<PulledImageStatus> = {
    holders: noItems,
    obstacle: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.holders = reader.added('holders', value.holders, reader.string('holders'));
        break;
      case 18:
        value.obstacle = reader.string('obstacle');
        break;
      default:
        unknown = reader.skip(tag, pulledImageStatusFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A crash, a restart, a kill or a problem, as the timeline keeps it. It outlasts its task and its service. */
export interface Incident {
  readonly id: string;
  readonly createdAtMs: number;
  readonly record: IncidentRecord | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A Incident of `fields`, with defaults for the rest. */
export function newIncident(fields: Partial<Incident> = {}): Incident {
  const value: Incident = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    record: fields.record,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeIncident(value: Incident): Uint8Array {
  const writer = new Writer();
  writeIncident(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeIncident(bytes: Uint8Array): Incident {
  return readIncident(new Reader(bytes, 'Incident'));
}

export function writeIncident(writer: Writer, value: Incident): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'Incident.createdAtMs');
  if (value.record !== undefined) {
    const mark = writer.begin(26);
    writeIncidentRecord(writer, value.record);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const incidentFields: readonly number[] = [1, 2, 3];

export function readIncident(reader: Reader): Incident {
  const value: Draft<Incident> = {
    id: '',
    createdAtMs: 0,
    record: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('record');
        value.record = readIncidentRecord(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, incidentFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface IncidentRecord {
  readonly kind: IncidentKind;
  /** When it happened, or began. */
  readonly atMs: number;
  /** The end of a problem, which is 0 while it lasts. Otherwise the time of the last occurrence. */
  readonly endedAtMs: number;
  readonly cause: string;
  /** The name of the task, or of the problem's subject. */
  readonly name: string;
  /** Each of these is empty if the incident concerns none. */
  readonly stack: string;
  readonly serviceId: string;
  readonly serviceName: string;
  readonly nodeId: string;
  readonly nodeName: string;
  readonly problemId: string;
  /** Absent if the container has not exited. */
  readonly exitCode: number | undefined;
  /** The limit at which a process was killed; 0 if the host ran out of memory. */
  readonly memoryLimitBytes: number;
  /** The occurrences that the record stands for. */
  readonly count: number;
  /** How many records of the same loop precede this one. */
  readonly position: number;
  /** Makes reports idempotent: the newest `TaskIncident` of each task that the record includes. */
  readonly sources: readonly IncidentSource[];
  /** For a loss: the moment after which writes may be lost, or 0 if that is unknown. */
  readonly sinceMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A IncidentRecord of `fields`, with defaults for the rest. */
export function newIncidentRecord(fields: Partial<IncidentRecord> = {}): IncidentRecord {
  const value: IncidentRecord = {
    kind: fields.kind ?? IncidentKind.incidentCrash,
    atMs: fields.atMs ?? 0,
    endedAtMs: fields.endedAtMs ?? 0,
    cause: fields.cause ?? '',
    name: fields.name ?? '',
    stack: fields.stack ?? '',
    serviceId: fields.serviceId ?? '',
    serviceName: fields.serviceName ?? '',
    nodeId: fields.nodeId ?? '',
    nodeName: fields.nodeName ?? '',
    problemId: fields.problemId ?? '',
    exitCode: fields.exitCode,
    memoryLimitBytes: fields.memoryLimitBytes ?? 0,
    count: fields.count ?? 0,
    position: fields.position ?? 0,
    sources: fields.sources ?? noItems,
    sinceMs: fields.sinceMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeIncidentRecord(value: IncidentRecord): Uint8Array {
  const writer = new Writer();
  writeIncidentRecord(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeIncidentRecord(bytes: Uint8Array): IncidentRecord {
  return readIncidentRecord(new Reader(bytes, 'IncidentRecord'));
}

export function writeIncidentRecord(writer: Writer, value: IncidentRecord): void {
  if (value.kind !== IncidentKind.incidentCrash) writer.int32(8, value.kind, 'IncidentRecord.kind');
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'IncidentRecord.atMs');
  if (value.endedAtMs !== 0) writer.uint64(24, value.endedAtMs, 'IncidentRecord.endedAtMs');
  if (value.cause !== '') writer.string(34, value.cause);
  if (value.name !== '') writer.string(42, value.name);
  if (value.stack !== '') writer.string(50, value.stack);
  if (value.serviceId !== '') writer.string(58, value.serviceId);
  if (value.serviceName !== '') writer.string(66, value.serviceName);
  if (value.nodeId !== '') writer.string(74, value.nodeId);
  if (value.nodeName !== '') writer.string(82, value.nodeName);
  if (value.problemId !== '') writer.string(90, value.problemId);
  if (value.exitCode !== undefined) writer.int32(96, value.exitCode, 'IncidentRecord.exitCode');
  if (value.memoryLimitBytes !== 0) writer.uint64(104, value.memoryLimitBytes, 'IncidentRecord.memoryLimitBytes');
  if (value.count !== 0) writer.uint32(112, value.count, 'IncidentRecord.count');
  if (value.position !== 0) writer.uint32(120, value.position, 'IncidentRecord.position');
  for (const item of value.sources) {
    const mark = writer.begin(130);
    writeIncidentSource(writer, item);
    writer.finish(mark);
  }
  if (value.sinceMs !== 0) writer.uint64(7520, value.sinceMs, 'IncidentRecord.sinceMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const incidentRecordFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 940];

export function readIncidentRecord(reader: Reader): IncidentRecord {
  const value: Draft<IncidentRecord> = {
    kind: IncidentKind.incidentCrash,
    atMs: 0,
    endedAtMs: 0,
    cause: '',
    name: '',
    stack: '',
    serviceId: '',
    serviceName: '',
    nodeId: '',
    nodeName: '',
    problemId: '',
    exitCode: undefined,
    memoryLimitBytes: 0,
    count: 0,
    position: 0,
    sources: noItems,
    sinceMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.kind = reader.int32('kind') as IncidentKind;
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 24:
        value.endedAtMs = reader.uint64('endedAtMs');
        break;
      case 34:
        value.cause = reader.string('cause');
        break;
      case 42:
        value.name = reader.string('name');
        break;
      case 50:
        value.stack = reader.string('stack');
        break;
      case 58:
        value.serviceId = reader.string('serviceId');
        break;
      case 66:
        value.serviceName = reader.string('serviceName');
        break;
      case 74:
        value.nodeId = reader.string('nodeId');
        break;
      case 82:
        value.nodeName = reader.string('nodeName');
        break;
      case 90:
        value.problemId = reader.string('problemId');
        break;
      case 96:
        value.exitCode = reader.int32('exitCode');
        break;
      case 104:
        value.memoryLimitBytes = reader.uint64('memoryLimitBytes');
        break;
      case 112:
        value.count = reader.uint32('count');
        break;
      case 120:
        value.position = reader.uint32('position');
        break;
      case 130: {
        const outerEnd = reader.enter('sources');
        value.sources = reader.added('sources', value.sources, readIncidentSource(reader));
        reader.leave(outerEnd);
        break;
      }
      case 7520:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      default:
        unknown = reader.skip(tag, incidentRecordFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface IncidentSource {
  readonly taskId: string;
  readonly number: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A IncidentSource of `fields`, with defaults for the rest. */
export function newIncidentSource(fields: Partial<IncidentSource> = {}): IncidentSource {
  const value: IncidentSource = {
    taskId: fields.taskId ?? '',
    number: fields.number ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeIncidentSource(value: IncidentSource): Uint8Array {
  const writer = new Writer();
  writeIncidentSource(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeIncidentSource(bytes: Uint8Array): IncidentSource {
  return readIncidentSource(new Reader(bytes, 'IncidentSource'));
}

export function writeIncidentSource(writer: Writer, value: IncidentSource): void {
  if (value.taskId !== '') writer.string(10, value.taskId);
  if (value.number !== 0) writer.uint64(16, value.number, 'IncidentSource.number');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const incidentSourceFields: readonly number[] = [1, 2];

export function readIncidentSource(reader: Reader): IncidentSource {
  const value: Draft<IncidentSource> = {
    taskId: '',
    number: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.taskId = reader.string('taskId');
        break;
      case 16:
        value.number = reader.uint64('number');
        break;
      default:
        unknown = reader.skip(tag, incidentSourceFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What a tag without a digest means for one service of a stack. */
export interface ImagePin {
  /** `<service name> <image>` */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: ImagePinSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImagePin of `fields`, with defaults for the rest. */
export function newImagePin(fields: Partial<ImagePin> = {}): ImagePin {
  const value: ImagePin = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImagePin(value: ImagePin): Uint8Array {
  const writer = new Writer();
  writeImagePin(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImagePin(bytes: Uint8Array): ImagePin {
  return readImagePin(new Reader(bytes, 'ImagePin'));
}

export function writeImagePin(writer: Writer, value: ImagePin): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'ImagePin.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeImagePinSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imagePinFields: readonly number[] = [1, 2, 3];

export function readImagePin(reader: Reader): ImagePin {
  const value: Draft<ImagePin> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readImagePinSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, imagePinFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Exactly one field is set. */
export interface ImagePinSpec {
  readonly digest: string;
  /** Why the image cannot be pinned yet. */
  readonly obstacle: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A ImagePinSpec of `fields`, with defaults for the rest. */
export function newImagePinSpec(fields: Partial<ImagePinSpec> = {}): ImagePinSpec {
  const value: ImagePinSpec = {
    digest: fields.digest ?? '',
    obstacle: fields.obstacle ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeImagePinSpec(value: ImagePinSpec): Uint8Array {
  const writer = new Writer();
  writeImagePinSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeImagePinSpec(bytes: Uint8Array): ImagePinSpec {
  return readImagePinSpec(new Reader(bytes, 'ImagePinSpec'));
}

export function writeImagePinSpec(writer: Writer, value: ImagePinSpec): void {
  if (value.digest !== '') writer.string(10, value.digest);
  if (value.obstacle !== '') writer.string(18, value.obstacle);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const imagePinSpecFields: readonly number[] = [1, 2];

export function readImagePinSpec(reader: Reader): ImagePinSpec {
  const value: Draft<ImagePinSpec> = {
    digest: '',
    obstacle: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.digest = reader.string('digest');
        break;
      case 18:
        value.obstacle = reader.string('obstacle');
        break;
      default:
        unknown = reader.skip(tag, imagePinSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A copy of a network, secret or config, from which a data rollback creates it again. No API returns it. */
export interface KeptObject {
  /** `<stack>/<id of the original>` */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: KeptObjectSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptObject of `fields`, with defaults for the rest. */
export function newKeptObject(fields: Partial<KeptObject> = {}): KeptObject {
  const value: KeptObject = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptObject(value: KeptObject): Uint8Array {
  const writer = new Writer();
  writeKeptObject(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptObject(bytes: Uint8Array): KeptObject {
  return readKeptObject(new Reader(bytes, 'KeptObject'));
}

export function writeKeptObject(writer: Writer, value: KeptObject): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'KeptObject.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeKeptObjectSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptObjectFields: readonly number[] = [1, 2, 3];

export function readKeptObject(reader: Reader): KeptObject {
  const value: Draft<KeptObject> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readKeptObjectSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, keptObjectFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface KeptObjectSpec {
  readonly stack: string;
  readonly network: NetworkSpec | undefined;
  /** A secret or config. */
  readonly file: SecretSpec | undefined;
  readonly data: Uint8Array;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A KeptObjectSpec of `fields`, with defaults for the rest. */
export function newKeptObjectSpec(fields: Partial<KeptObjectSpec> = {}): KeptObjectSpec {
  const value: KeptObjectSpec = {
    stack: fields.stack ?? '',
    network: fields.network,
    file: fields.file,
    data: fields.data ?? noBytes,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeKeptObjectSpec(value: KeptObjectSpec): Uint8Array {
  const writer = new Writer();
  writeKeptObjectSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeKeptObjectSpec(bytes: Uint8Array): KeptObjectSpec {
  return readKeptObjectSpec(new Reader(bytes, 'KeptObjectSpec'));
}

export function writeKeptObjectSpec(writer: Writer, value: KeptObjectSpec): void {
  if (value.stack !== '') writer.string(10, value.stack);
  if (value.network !== undefined) {
    const mark = writer.begin(18);
    writeNetworkSpec(writer, value.network);
    writer.finish(mark);
  }
  if (value.file !== undefined) {
    const mark = writer.begin(26);
    writeSecretSpec(writer, value.file);
    writer.finish(mark);
  }
  if (value.data.length > 0) writer.bytes(34, value.data);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const keptObjectSpecFields: readonly number[] = [1, 2, 3, 4];

export function readKeptObjectSpec(reader: Reader): KeptObjectSpec {
  const value: Draft<KeptObjectSpec> = {
    stack: '',
    network: undefined,
    file: undefined,
    data: noBytes,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.stack = reader.string('stack');
        break;
      case 18: {
        const outerEnd = reader.enter('network');
        value.network = readNetworkSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 26: {
        const outerEnd = reader.enter('file');
        value.file = readSecretSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      case 34:
        value.data = reader.bytes('data');
        break;
      default:
        unknown = reader.skip(tag, keptObjectSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** Records that the kept logs of a stack are deleted, for the nodes that have yet to learn it. */
export interface LogPurge {
  /** The stack's name. */
  readonly id: string;
  readonly createdAtMs: number;
  readonly spec: LogPurgeSpec | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogPurge of `fields`, with defaults for the rest. */
export function newLogPurge(fields: Partial<LogPurge> = {}): LogPurge {
  const value: LogPurge = {
    id: fields.id ?? '',
    createdAtMs: fields.createdAtMs ?? 0,
    spec: fields.spec,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogPurge(value: LogPurge): Uint8Array {
  const writer = new Writer();
  writeLogPurge(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogPurge(bytes: Uint8Array): LogPurge {
  return readLogPurge(new Reader(bytes, 'LogPurge'));
}

export function writeLogPurge(writer: Writer, value: LogPurge): void {
  if (value.id !== '') writer.string(10, value.id);
  if (value.createdAtMs !== 0) writer.uint64(16, value.createdAtMs, 'LogPurge.createdAtMs');
  if (value.spec !== undefined) {
    const mark = writer.begin(26);
    writeLogPurgeSpec(writer, value.spec);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logPurgeFields: readonly number[] = [1, 2, 3];

export function readLogPurge(reader: Reader): LogPurge {
  const value: Draft<LogPurge> = {
    id: '',
    createdAtMs: 0,
    spec: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.id = reader.string('id');
        break;
      case 16:
        value.createdAtMs = reader.uint64('createdAtMs');
        break;
      case 26: {
        const outerEnd = reader.enter('spec');
        value.spec = readLogPurgeSpec(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, logPurgeFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface LogPurgeSpec {
  /** It covers the tasks whose spec version is at most this revision of the store, and so none of a later stack with the same name. */
  readonly revision: number;
  /** Cluster time. */
  readonly atMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A LogPurgeSpec of `fields`, with defaults for the rest. */
export function newLogPurgeSpec(fields: Partial<LogPurgeSpec> = {}): LogPurgeSpec {
  const value: LogPurgeSpec = {
    revision: fields.revision ?? 0,
    atMs: fields.atMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeLogPurgeSpec(value: LogPurgeSpec): Uint8Array {
  const writer = new Writer();
  writeLogPurgeSpec(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeLogPurgeSpec(bytes: Uint8Array): LogPurgeSpec {
  return readLogPurgeSpec(new Reader(bytes, 'LogPurgeSpec'));
}

export function writeLogPurgeSpec(writer: Writer, value: LogPurgeSpec): void {
  if (value.revision !== 0) writer.uint64(8, value.revision, 'LogPurgeSpec.revision');
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'LogPurgeSpec.atMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const logPurgeSpecFields: readonly number[] = [1, 2];

export function readLogPurgeSpec(reader: Reader): LogPurgeSpec {
  const value: Draft<LogPurgeSpec> = {
    revision: 0,
    atMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        value.revision = reader.uint64('revision');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      default:
        unknown = reader.skip(tag, logPurgeSpecFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** What an image update needs of the project's files. */
export interface UpdateSettings {
  /** The value of `x-shoal.updates`, by the service's name in the Compose file. */
  readonly schedules: ReadonlyMap<string, string>;
  /** The token with whose rights the schedules run. Both are empty for a caller on the Unix socket. */
  readonly tokenName: string;
  readonly tokenId: string;
  /** The keys of `x-shoal` for checkpoints. */
  readonly checkpoint: string;
  readonly copyLimitMs: number;
  readonly pauseLimitMs: number;
  /** The names of the project's services. Empty in some rows that were stored before 0.7.0. */
  readonly services: readonly string[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A UpdateSettings of `fields`, with defaults for the rest. */
export function newUpdateSettings(fields: Partial<UpdateSettings> = {}): UpdateSettings {
  const value: UpdateSettings = {
    schedules: fields.schedules ?? noEntries,
    tokenName: fields.tokenName ?? '',
    tokenId: fields.tokenId ?? '',
    checkpoint: fields.checkpoint ?? '',
    copyLimitMs: fields.copyLimitMs ?? 0,
    pauseLimitMs: fields.pauseLimitMs ?? 0,
    services: fields.services ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeUpdateSettings(value: UpdateSettings): Uint8Array {
  const writer = new Writer();
  writeUpdateSettings(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeUpdateSettings(bytes: Uint8Array): UpdateSettings {
  return readUpdateSettings(new Reader(bytes, 'UpdateSettings'));
}

export function writeUpdateSettings(writer: Writer, value: UpdateSettings): void {
  writer.stringMap(10, value.schedules);
  if (value.tokenName !== '') writer.string(18, value.tokenName);
  if (value.tokenId !== '') writer.string(26, value.tokenId);
  if (value.checkpoint !== '') writer.string(34, value.checkpoint);
  if (value.copyLimitMs !== 0) writer.uint64(40, value.copyLimitMs, 'UpdateSettings.copyLimitMs');
  if (value.pauseLimitMs !== 0) writer.uint64(48, value.pauseLimitMs, 'UpdateSettings.pauseLimitMs');
  for (const item of value.services) writer.string(58, item);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const updateSettingsFields: readonly number[] = [1, 2, 3, 4, 5, 6, 7];

export function readUpdateSettings(reader: Reader): UpdateSettings {
  const value: Draft<UpdateSettings> = {
    schedules: noEntries,
    tokenName: '',
    tokenId: '',
    checkpoint: '',
    copyLimitMs: 0,
    pauseLimitMs: 0,
    services: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.schedules = reader.stringEntry('schedules', value.schedules);
        break;
      case 18:
        value.tokenName = reader.string('tokenName');
        break;
      case 26:
        value.tokenId = reader.string('tokenId');
        break;
      case 34:
        value.checkpoint = reader.string('checkpoint');
        break;
      case 40:
        value.copyLimitMs = reader.uint64('copyLimitMs');
        break;
      case 48:
        value.pauseLimitMs = reader.uint64('pauseLimitMs');
        break;
      case 58:
        value.services = reader.added('services', value.services, reader.string('services'));
        break;
      default:
        unknown = reader.skip(tag, updateSettingsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface StackTags {
  readonly checks: readonly TagCheck[];
  /** The digests from or to which a release has moved a tag, and their known fingerprints, oldest first. A schedule applies none of them. */
  readonly tried: readonly string[];
  /** The running images that were set outside a release, and that later releases have kept. A schedule replaces none of them. */
  readonly setByHand: readonly string[];
  /** Oldest first. */
  readonly mentions: readonly TagMention[];
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A StackTags of `fields`, with defaults for the rest. */
export function newStackTags(fields: Partial<StackTags> = {}): StackTags {
  const value: StackTags = {
    checks: fields.checks ?? noItems,
    tried: fields.tried ?? noItems,
    setByHand: fields.setByHand ?? noItems,
    mentions: fields.mentions ?? noItems,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeStackTags(value: StackTags): Uint8Array {
  const writer = new Writer();
  writeStackTags(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeStackTags(bytes: Uint8Array): StackTags {
  return readStackTags(new Reader(bytes, 'StackTags'));
}

export function writeStackTags(writer: Writer, value: StackTags): void {
  for (const item of value.checks) {
    const mark = writer.begin(10);
    writeTagCheck(writer, item);
    writer.finish(mark);
  }
  for (const item of value.tried) writer.string(18, item);
  for (const item of value.setByHand) writer.string(26, item);
  for (const item of value.mentions) {
    const mark = writer.begin(322);
    writeTagMention(writer, item);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const stackTagsFields: readonly number[] = [1, 2, 3, 40];

export function readStackTags(reader: Reader): StackTags {
  const value: Draft<StackTags> = {
    checks: noItems,
    tried: noItems,
    setByHand: noItems,
    mentions: noItems,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10: {
        const outerEnd = reader.enter('checks');
        value.checks = reader.added('checks', value.checks, readTagCheck(reader));
        reader.leave(outerEnd);
        break;
      }
      case 18:
        value.tried = reader.added('tried', value.tried, reader.string('tried'));
        break;
      case 26:
        value.setByHand = reader.added('setByHand', value.setByHand, reader.string('setByHand'));
        break;
      case 322: {
        const outerEnd = reader.enter('mentions');
        value.mentions = reader.added('mentions', value.mentions, readTagMention(reader));
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, stackTagsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** A schedule's notification of a newer tag. */
export interface TagMention {
  /** The running tag and the newer one, each with its repository. */
  readonly tag: string;
  readonly newer: string;
  /** Cluster time. */
  readonly atMs: number;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TagMention of `fields`, with defaults for the rest. */
export function newTagMention(fields: Partial<TagMention> = {}): TagMention {
  const value: TagMention = {
    tag: fields.tag ?? '',
    newer: fields.newer ?? '',
    atMs: fields.atMs ?? 0,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTagMention(value: TagMention): Uint8Array {
  const writer = new Writer();
  writeTagMention(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTagMention(bytes: Uint8Array): TagMention {
  return readTagMention(new Reader(bytes, 'TagMention'));
}

export function writeTagMention(writer: Writer, value: TagMention): void {
  if (value.tag !== '') writer.string(10, value.tag);
  if (value.newer !== '') writer.string(18, value.newer);
  if (value.atMs !== 0) writer.uint64(24, value.atMs, 'TagMention.atMs');
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const tagMentionFields: readonly number[] = [1, 2, 3];

export function readTagMention(reader: Reader): TagMention {
  const value: Draft<TagMention> = {
    tag: '',
    newer: '',
    atMs: 0,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.tag = reader.string('tag');
        break;
      case 18:
        value.newer = reader.string('newer');
        break;
      case 24:
        value.atMs = reader.uint64('atMs');
        break;
      default:
        unknown = reader.skip(tag, tagMentionFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The newest tags of the same form as a running one, without their repository. Each may be empty. */
export interface NewerTags {
  readonly sameMajor: string;
  readonly laterMajor: string;
  /** Why the registry's list is not known. */
  readonly error: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A NewerTags of `fields`, with defaults for the rest. */
export function newNewerTags(fields: Partial<NewerTags> = {}): NewerTags {
  const value: NewerTags = {
    sameMajor: fields.sameMajor ?? '',
    laterMajor: fields.laterMajor ?? '',
    error: fields.error ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeNewerTags(value: NewerTags): Uint8Array {
  const writer = new Writer();
  writeNewerTags(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeNewerTags(bytes: Uint8Array): NewerTags {
  return readNewerTags(new Reader(bytes, 'NewerTags'));
}

export function writeNewerTags(writer: Writer, value: NewerTags): void {
  if (value.sameMajor !== '') writer.string(10, value.sameMajor);
  if (value.laterMajor !== '') writer.string(18, value.laterMajor);
  if (value.error !== '') writer.string(26, value.error);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const newerTagsFields: readonly number[] = [1, 2, 3];

export function readNewerTags(reader: Reader): NewerTags {
  const value: Draft<NewerTags> = {
    sameMajor: '',
    laterMajor: '',
    error: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.sameMajor = reader.string('sameMajor');
        break;
      case 18:
        value.laterMajor = reader.string('laterMajor');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      default:
        unknown = reader.skip(tag, newerTagsFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

/** The results of the lookups of one tag. */
export interface TagCheck {
  readonly tag: string;
  /** Cluster time of the last lookup. */
  readonly atMs: number;
  readonly error: string;
  readonly failingSinceMs: number;
  /** The running images, then those that the tag has named since. The last is its present one. */
  readonly images: readonly SeenImage[];
  /** Absent for a tag without a version, and before the first listing. */
  readonly newer: NewerTags | undefined;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A TagCheck of `fields`, with defaults for the rest. */
export function newTagCheck(fields: Partial<TagCheck> = {}): TagCheck {
  const value: TagCheck = {
    tag: fields.tag ?? '',
    atMs: fields.atMs ?? 0,
    error: fields.error ?? '',
    failingSinceMs: fields.failingSinceMs ?? 0,
    images: fields.images ?? noItems,
    newer: fields.newer,
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeTagCheck(value: TagCheck): Uint8Array {
  const writer = new Writer();
  writeTagCheck(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeTagCheck(bytes: Uint8Array): TagCheck {
  return readTagCheck(new Reader(bytes, 'TagCheck'));
}

export function writeTagCheck(writer: Writer, value: TagCheck): void {
  if (value.tag !== '') writer.string(10, value.tag);
  if (value.atMs !== 0) writer.uint64(16, value.atMs, 'TagCheck.atMs');
  if (value.error !== '') writer.string(26, value.error);
  if (value.failingSinceMs !== 0) writer.uint64(32, value.failingSinceMs, 'TagCheck.failingSinceMs');
  for (const item of value.images) {
    const mark = writer.begin(42);
    writeSeenImage(writer, item);
    writer.finish(mark);
  }
  if (value.newer !== undefined) {
    const mark = writer.begin(322);
    writeNewerTags(writer, value.newer);
    writer.finish(mark);
  }
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const tagCheckFields: readonly number[] = [1, 2, 3, 4, 5, 40];

export function readTagCheck(reader: Reader): TagCheck {
  const value: Draft<TagCheck> = {
    tag: '',
    atMs: 0,
    error: '',
    failingSinceMs: 0,
    images: noItems,
    newer: undefined,
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.tag = reader.string('tag');
        break;
      case 16:
        value.atMs = reader.uint64('atMs');
        break;
      case 26:
        value.error = reader.string('error');
        break;
      case 32:
        value.failingSinceMs = reader.uint64('failingSinceMs');
        break;
      case 42: {
        const outerEnd = reader.enter('images');
        value.images = reader.added('images', value.images, readSeenImage(reader));
        reader.leave(outerEnd);
        break;
      }
      case 322: {
        const outerEnd = reader.enter('newer');
        value.newer = readNewerTags(reader);
        reader.leave(outerEnd);
        break;
      }
      default:
        unknown = reader.skip(tag, tagCheckFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}

export interface SeenImage {
  readonly digest: string;
  /** Cluster time of the first lookup that returned it. */
  readonly sinceMs: number;
  /** Why the schedule has not applied it. */
  readonly obstacle: string;
  /** Cluster time of its notification; 0 before. */
  readonly changedAtMs: number;
  /** A digest from which it differs only for other platforms. */
  readonly sameAs: string;
  /** See `ImageBuild`. Empty until a schedule has pulled it. */
  readonly fingerprint: string;
  /** Unknown fields, preserved as encoded bytes. */
  readonly unknown?: Uint8Array;
}

/** A SeenImage of `fields`, with defaults for the rest. */
export function newSeenImage(fields: Partial<SeenImage> = {}): SeenImage {
  const value: SeenImage = {
    digest: fields.digest ?? '',
    sinceMs: fields.sinceMs ?? 0,
    obstacle: fields.obstacle ?? '',
    changedAtMs: fields.changedAtMs ?? 0,
    sameAs: fields.sameAs ?? '',
    fingerprint: fields.fingerprint ?? '',
  };
  return fields.unknown === undefined ? value : { ...value, unknown: fields.unknown };
}

/** @throws ShoalError `invalidArgument` naming the field whose number does not fit. */
export function encodeSeenImage(value: SeenImage): Uint8Array {
  const writer = new Writer();
  writeSeenImage(writer, value);
  return writer.take();
}

/** @throws ShoalError `corrupt` with the path of the field that is malformed. */
export function decodeSeenImage(bytes: Uint8Array): SeenImage {
  return readSeenImage(new Reader(bytes, 'SeenImage'));
}

export function writeSeenImage(writer: Writer, value: SeenImage): void {
  if (value.digest !== '') writer.string(10, value.digest);
  if (value.sinceMs !== 0) writer.uint64(16, value.sinceMs, 'SeenImage.sinceMs');
  if (value.obstacle !== '') writer.string(26, value.obstacle);
  if (value.changedAtMs !== 0) writer.uint64(32, value.changedAtMs, 'SeenImage.changedAtMs');
  if (value.sameAs !== '') writer.string(42, value.sameAs);
  if (value.fingerprint !== '') writer.string(50, value.fingerprint);
  if (value.unknown !== undefined) writer.raw(value.unknown);
}

const seenImageFields: readonly number[] = [1, 2, 3, 4, 5, 6];

export function readSeenImage(reader: Reader): SeenImage {
  const value: Draft<SeenImage> = {
    digest: '',
    sinceMs: 0,
    obstacle: '',
    changedAtMs: 0,
    sameAs: '',
    fingerprint: '',
  };
  let unknown: number[] | undefined;
  while (reader.pos < reader.end) {
    const tag = reader.tag();
    switch (tag) {
      case 10:
        value.digest = reader.string('digest');
        break;
      case 16:
        value.sinceMs = reader.uint64('sinceMs');
        break;
      case 26:
        value.obstacle = reader.string('obstacle');
        break;
      case 32:
        value.changedAtMs = reader.uint64('changedAtMs');
        break;
      case 42:
        value.sameAs = reader.string('sameAs');
        break;
      case 50:
        value.fingerprint = reader.string('fingerprint');
        break;
      default:
        unknown = reader.skip(tag, seenImageFields, unknown);
    }
  }
  if (unknown !== undefined) value.unknown = reader.collect(unknown);
  return value;
}
