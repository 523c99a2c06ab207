import type { Problem } from './definitions.ts';

/** An accepted mismatch between Docker's published API definition and real responses. */
export interface KnownProblem {
  readonly route: RegExp;
  /** The HTTP status of the response; undefined matches any status. */
  readonly status?: number;
  /** A pattern for the JSON pointer to the mismatched field. */
  readonly at: RegExp;
  readonly text: string;
  readonly reason: string;
}

const notDefined = 'field is not defined';
const noStatus = 'status is not defined';
const nowhere = /^$/;
const services = /^GET \/services/;
const tasks = /^GET \/tasks/;

/** Accepted mismatches in responses that Shoal builds itself. */
export const knownProblems: readonly KnownProblem[] = [
  {
    route: /./,
    status: 501,
    at: nowhere,
    text: noStatus,
    reason: 'what is not there yet, by its name',
  },
  ...['field is not defined', "must have required property 'Id'"].map((text) => ({
    route: /^POST \/(?:secrets|configs)\/create/,
    status: 201,
    at: /^(?:\/ID)?$/,
    text,
    reason: 'swarm mode answers with `ID`, where the definitions have `Id`',
  })),
  {
    route: /^GET \/(?:nodes|services|tasks|secrets|configs|networks)/,
    status: 400,
    at: nowhere,
    text: noStatus,
    reason: 'swarm mode refuses filters, flags and streams of logs that it does not know like this',
  },
  {
    route: /^DELETE \/nodes\/\{id\}$/,
    status: 400,
    at: nowhere,
    text: noStatus,
    reason: 'swarm mode refuses to remove managers, and nodes that are not down, like this',
  },
  {
    route: /^DELETE \/networks\/\{id\}$/,
    status: 400,
    at: nowhere,
    text: noStatus,
    reason: 'swarm mode refuses to remove a network that is in use like this',
  },
  {
    route: /^POST \/swarm\/unlock$/,
    status: 409,
    at: nowhere,
    text: noStatus,
    reason: 'so swarm mode says that nothing is locked',
  },
  {
    route: /^GET \/events$/,
    at: /^\/Type$/,
    text: 'must be equal to one of the allowed values',
    reason: 'only Shoal has task events, so that clients need not poll',
  },
  {
    route: services,
    at: /PreviousSpec$/,
    text: notDefined,
    reason: 'swarm mode has it, the definitions have not',
  },
  {
    route: services,
    at: /UpdateStatus\/State$/,
    text: 'must be equal to one of the allowed values',
    reason: 'the definitions lack the states of a rollback',
  },
  {
    route: /^GET \/(?:services|tasks)/,
    at: /ContainerSpec\/Healthcheck$/,
    text: notDefined,
    reason: 'the definitions write HealthCheck, swarm mode and all clients Healthcheck',
  },
  {
    route: tasks,
    at: /NetworksAttachments\/\*\/Network\/(?:ID|Version|CreatedAt|UpdatedAt|Spec|DriverState|IPAMOptions)$/,
    text: notDefined,
    reason: "the definitions' example has the network, their schema only its name",
  },
  {
    route: /^POST \/services\/\{id\}\/update$/,
    at: /Warnings$/,
    text: 'must be array',
    reason: 'no warnings are null, as in swarm mode',
  },
  {
    route: /^GET \/networks/,
    at: /\/Containers$/,
    text: notDefined,
    reason: 'swarm mode shows it in the list, too',
  },
  {
    route: /^GET \/networks/,
    at: /IPAM\/Options$/,
    text: 'must be object',
    reason: 'no options are null, as in swarm mode',
  },
  {
    route: /^GET \/info$/,
    at: /^\/(?:Plugins\/Authorization|GenericResources|Warnings)$/,
    text: 'must be array',
    reason: 'an empty list is null, as the engine has it',
  },
  {
    route: /^GET \/info$/,
    at: /^\/(?:BridgeNfIptables|BridgeNfIp6tables)$/,
    text: notDefined,
    reason: 'gone from the definitions; clients up to 28 read it',
  },
];

/**
 * Accepted mismatches in engine responses that Shoal forwards, and in its responses for an
 * unreachable engine.
 */
export const knownOfEngines: readonly KnownProblem[] = [
  {
    route: /^GET \/distribution/,
    status: 503,
    at: nowhere,
    text: noStatus,
    reason: 'a registry that does not answer in time',
  },
  {
    route: /^GET \/events$/,
    at: /^\/(?:status|id|from)$/,
    text: notDefined,
    reason: 'in events of containers until API 1.51',
  },
  {
    route: /^GET \/info$/,
    at: /^\/(?:KernelMemory|KernelMemoryTCP|(?:Containerd|Runc|Init)Commit\/Expected|RegistryConfig\/AllowNondistributable\w+)$/,
    text: notDefined,
    reason: 'engines up to 27 have it',
  },
  {
    route: /^GET \/info$/,
    at: /^\/RegistryConfig\/Mirrors$/,
    text: 'must be array',
    reason: 'Engine 28 sends null when it has no mirrors',
  },
  {
    route: /^GET \/networks/,
    at: /^(?:\/\*)?\/IPAM\/Config$/,
    text: 'must be array',
    reason: 'Engine 28 sends null for the networks host and none',
  },
];

/** Returns the API schema mismatches that are not in the accepted list, as unique strings. */
export function unknownProblems(
  problems: readonly Problem[],
  known: readonly KnownProblem[],
): readonly string[] {
  const unknown = problems.filter((problem) => !known.some((one) => isKnown(problem, one)));
  return [
    ...new Set(unknown.map(({ route, status, at, text }) => `${route} ${status} ${at}: ${text}`)),
  ].sort();
}

/**
 * Returns the accepted API schema mismatches that did not occur, so their entries can be deleted.
 */
export function unusedKnown(
  problems: readonly Problem[],
  known: readonly KnownProblem[],
): readonly KnownProblem[] {
  return known.filter((one) => !problems.some((problem) => isKnown(problem, one)));
}

function isKnown({ route, status, at, text }: Problem, known: KnownProblem): boolean {
  const isStatus = known.status === undefined || known.status === status;
  return isStatus && known.route.test(route) && known.at.test(at) && known.text === text;
}
