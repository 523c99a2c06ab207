import { newNodeDescription, NodeState } from '../../../proto/gen/objects.ts';
import {
  newEndpointSpec,
  newPlacement,
  newResourceReservations,
  newTaskSpec,
  NodeAvailability,
  portProtocolName,
  type Placement,
  type PortConfig,
  type ResourceReservations,
  type ServiceSpec,
} from '../../../proto/gen/specs.ts';
import type { Constraint } from '../../specs/nodes/constraint.ts';
import { nodeName } from '../../specs/nodes/names.ts';
import type { NodeRow } from '../../store/rows.ts';
import { offerOf, type Trial } from './trial.ts';

/** A change to the service or to one node that solves one placement problem. */
export interface Remedy {
  /** Remedies of one kind differ only in their numbers or their node. */
  readonly kind: string;
  readonly description: string;
  /** How much the change gives up, from 0 to 1. It orders the suggestions. */
  readonly cost: number;
  /** The arguments for `shoal service update` or `shoal node update`. Empty for manual work. */
  readonly flags: readonly string[];
  /** Exactly one of the two edits is present. */
  readonly editSpec?: (spec: ServiceSpec) => ServiceSpec;
  readonly editNode?: (node: NodeRow) => NodeRow;
}

interface Shortage {
  readonly wanted: number;
  readonly free: number;
}

const mebibyte = 1024 * 1024;
/** The API refuses a smaller memory reservation. */
const mebibytesMin = 4;
const portMax = 65_535;
const nodeLabelPrefix = 'node.labels.';

export function reviveNode(row: NodeRow): Remedy {
  const isConnected = row.status.state === NodeState.nodeReady;
  return {
    kind: 'revive',
    description: `${isConnected ? 'start the Docker Engine on' : 'bring back'} ${nodeName(row)}`,
    cost: 0.6,
    flags: [],
    editNode: (node) => {
      const description = newNodeDescription({ ...node.status.description, engineAvailable: true });
      return { ...node, status: { ...node.status, state: NodeState.nodeReady, description } };
    },
  };
}

export function activateNode(row: NodeRow): Remedy {
  return {
    kind: 'activate',
    description: `activate ${nodeName(row)}`,
    cost: 0.3,
    flags: ['--availability', 'active'],
    editNode: (node) => ({
      ...node,
      spec: { ...node.spec, availability: NodeAvailability.active },
    }),
  };
}

/** Returns no remedy unless the constraint asks for a node label. */
export function addNodeLabel(row: NodeRow, { key, operator, value }: Constraint): Remedy[] {
  if (operator !== '==' || !key.toLowerCase().startsWith(nodeLabelPrefix)) return [];
  const name = key.slice(nodeLabelPrefix.length);
  const editNode = (node: NodeRow): NodeRow => ({
    ...node,
    spec: { ...node.spec, labels: new Map([...node.spec.labels, [name, value]]) },
  });
  const description = `label ${nodeName(row)} with ${name}=${value}`;
  const flags = ['--label-add', `${name}=${value}`];
  return [{ kind: 'label', description, cost: 0.4, flags, editNode }];
}

export function removeConstraint(text: string): Remedy {
  return {
    kind: `constraint ${text}`,
    description: `remove the constraint ${text}`,
    cost: 0.9,
    flags: ['--constraint-rm', text],
    editSpec: (spec) => {
      const constraints = spec.task?.placement?.constraints.filter((other) => other !== text);
      return withPlacement(spec, { constraints: constraints ?? [] });
    },
  };
}

export function raiseMaxReplicas(maxReplicas: number): Remedy {
  return {
    kind: 'max-replicas',
    description: `allow ${maxReplicas} replicas per node`,
    cost: 1 - 1 / maxReplicas,
    flags: ['--replicas-max-per-node', String(maxReplicas)],
    editSpec: (spec) => withPlacement(spec, { maxReplicas }),
  };
}

/** Lowers the reservation to the free CPU, rounded down to a hundredth. */
export function lowerCpu({ wanted, free }: Shortage): Remedy {
  const hundredths = Math.floor(free / 1e7);
  const nanoCpus = hundredths * 1e7;
  const text = String(hundredths / 100);
  return {
    kind: 'cpu',
    description:
      nanoCpus === 0 ? 'remove the CPU reservation' : `lower the CPU reservation to ${text}`,
    cost: 1 - nanoCpus / wanted,
    flags: ['--reserve-cpu', text],
    editSpec: (spec) => withReservations(spec, { nanoCpus }),
  };
}

/** Lowers the reservation to the free memory, rounded down to a mebibyte. */
export function lowerMemory({ wanted, free }: Shortage): Remedy {
  const mebibytes = free < mebibytesMin * mebibyte ? 0 : Math.floor(free / mebibyte);
  const memoryBytes = mebibytes * mebibyte;
  return {
    kind: 'memory',
    description:
      mebibytes === 0
        ? 'remove the memory reservation'
        : `lower the memory reservation to ${mebibytes}MiB`,
    cost: 1 - memoryBytes / wanted,
    flags: ['--reserve-memory', mebibytes === 0 ? '0' : `${mebibytes}M`],
    editSpec: (spec) => withReservations(spec, { memoryBytes }),
  };
}

/**
 * Publishes on the next free port. Returns no remedy if the service has several host ports or
 * publishes the target twice, because `--publish-rm` removes by target.
 */
export function movePort(trial: Trial, port: PortConfig): Remedy[] {
  const { targetPort, protocol } = port;
  const ports = trial.spec.endpoint?.ports ?? [];
  const others = ports.filter((one) => one.targetPort !== targetPort || one.protocol !== protocol);
  if (trial.demand.hostPorts.length > 1 || others.length < ports.length - 1) return [];
  const name = portProtocolName(protocol);
  const offer = offerOf(trial);
  const isTaken = (publishedPort: number): boolean =>
    offer.usesHostPort({ ...port, publishedPort }) ||
    trial.view.claimOwner(`port/${name}`, String(publishedPort)) !== undefined;
  let publishedPort = port.publishedPort + 1;
  while (isTaken(publishedPort)) publishedPort += 1;
  if (publishedPort > portMax) return [];
  const added = `published=${publishedPort},target=${targetPort},protocol=${name},mode=host`;
  const editSpec = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    endpoint: newEndpointSpec({ ...spec.endpoint, ports: [...others, { ...port, publishedPort }] }),
  });
  const description = `publish on host port ${publishedPort} instead of ${port.publishedPort}`;
  const flags = ['--publish-rm', `${targetPort}/${name}`, '--publish-add', added];
  return [{ kind: 'port', description, cost: 0.8, flags, editSpec }];
}

function withPlacement(spec: ServiceSpec, change: Partial<Placement>): ServiceSpec {
  const placement = newPlacement({ ...spec.task?.placement, ...change });
  return { ...spec, task: newTaskSpec({ ...spec.task, placement }) };
}

function withReservations(spec: ServiceSpec, change: Partial<ResourceReservations>): ServiceSpec {
  const reservations = newResourceReservations({ ...spec.task?.reservations, ...change });
  return { ...spec, task: newTaskSpec({ ...spec.task, reservations }) };
}
