// What each kind of fault breaks. An excuse asks for an effect on an object at a time, never for just any fault.

/** A fault that has begun. */
export interface StruckFault {
  readonly kind: string;
  readonly nodes: readonly string[];
  /** The services whose containers it has hit, if it hits single containers. */
  readonly services?: readonly string[];
  readonly hasHitManager: boolean;
  readonly beganMs: number;
  /** Infinity while it lasts. */
  readonly endedMs: number;
}

const removal = ['workerLeaves', 'workerRemoved', 'managerLeaves', 'managerReplaced'];
const host = ['powerCut', 'managerPowerCut', 'diskPowerCut', 'hostPause', ...removal];
const kills = ['daemonKill', 'managerKill', 'killAtCall', 'exitWhileAway', 'gracefulStop'];
const stalls = ['pause', 'managerPause', 'mainStall'];
const cuts = ['cut', 'cutOneWay', 'partition', 'partitionOneWay'];
const hangs = ['engineLiveRestart', 'engineHang', 'hungEngine'];

const kindsOf = {
  /** One container ends or turns unhealthy, which Shoal cannot tell from a program that fails. */
  crash: ['containerExit', 'containerRemoved', 'unhealthy', 'exitWhileAway', 'startRefused'],
  /** All containers of the node end or stand still. */
  containers: [...host, 'engineRestart', 'engineStopped'],
  /** The node does not answer the managers. */
  silence: [...host, ...kills, ...stalls, ...cuts, 'logLost', 'diskCrash', 'diskFailure'],
  removal,
  cut: cuts,
  engine: ['engineRestart', 'engineStopped', ...hangs],
  freeze: ['unpauseHangs'],
  disk: ['hungDisk'],
  full: ['fullDisk', 'diskFills'],
  slow: ['starved', 'slowSyncs', 'slowDisk', 'engineSlow', 'consensusLate', 'peerNoise'],
  registry: ['registryDown', 'imageWithdrawn'],
  /** The managers may have no leader, and the nodes open new sessions. */
  consensus: ['consensusStall', 'peerCut', 'demote', 'promote', 'clockJump'],
  proxy: ['proxyKill', ...host],
  clock: ['clockJump'],
};

export type Effect = keyof typeof kindsOf;

/** With one of these, a node starts and stops no task. */
export const disabling: readonly Effect[] = ['silence', 'engine', 'disk', 'full'];

export function has({ kind }: StruckFault, ...effects: readonly Effect[]): boolean {
  return effects.some((effect) => kindsOf[effect].includes(kind));
}

export function isOn(fault: StruckFault, nodes: readonly string[]): boolean {
  return fault.nodes.some((node) => nodes.includes(node));
}

export function hindersManagers(fault: StruckFault): boolean {
  const isHit = fault.hasHitManager && fault.nodes.length > 0;
  return has(fault, 'consensus') || (isHit && has(fault, 'silence', 'disk', 'full'));
}
