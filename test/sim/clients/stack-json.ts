// The JSON of stack services and their resources, as the docker CLI sends it.
import { fileData, serialLabel } from './confidential.ts';
import { askedSubnets, type Resource, type StackService } from './stack-plan.ts';

/** A secret, config or network whose id the client has looked up. */
export interface FoundResource extends Resource {
  readonly id: string;
}

/** The file mode of every mounted secret and config. */
export const fileMode = 0o440;

const secondNs = 1_000_000_000;

/**
 * Builds the request body that creates a secret, config or network.
 * @param serial makes the data differ from that of an earlier secret or config with this name
 */
export function resourceBody({ kind, name }: Resource, serial: string): object {
  if (kind !== 'network')
    return { Name: name, Labels: { [serialLabel]: serial }, Data: btoa(fileData(name, serial)) };
  const subnet = askedSubnets[name];
  const ipam = subnet === undefined ? {} : { IPAM: { Config: [{ Subnet: subnet }] } };
  return { Name: name, Driver: 'overlay', Attachable: true, Internal: name === 'back', ...ipam };
}

export function stackServiceBody(
  name: string,
  { image, replicas, endpointMode, order, failureAction, dependsOn }: StackService,
  uses: readonly FoundResource[],
): object {
  const ofKind = (wanted: Resource['kind']): FoundResource[] =>
    uses.filter(({ kind }) => kind === wanted);
  return {
    Name: name,
    Labels: dependsOn === undefined ? {} : { 'shoal.depends-on': dependsOn },
    TaskTemplate: {
      ContainerSpec: {
        Image: image,
        StopGracePeriod: 5 * secondNs,
        Secrets: ofKind('secret').map((file) => fileReference('Secret', file)),
        Configs: ofKind('config').map((file) => fileReference('Config', file)),
      },
      Networks: ofKind('network').map(({ id }) => ({ Target: id, Aliases: [aliasOf(name)] })),
      RestartPolicy: { Condition: 'any', Delay: 2 * secondNs },
    },
    Mode: replicas === undefined ? { Global: {} } : { Replicated: { Replicas: replicas } },
    UpdateConfig: { Parallelism: 2, Monitor: secondNs, FailureAction: failureAction, Order: order },
    RollbackConfig: { Parallelism: 2, Monitor: secondNs, FailureAction: 'pause' },
    EndpointSpec: { Mode: endpointMode },
  };
}

function aliasOf(service: string): string {
  return `${service}-alias`;
}

function fileReference(noun: 'Secret' | 'Config', { id, name }: FoundResource): object {
  const file = { Name: name, UID: '0', GID: '0', Mode: fileMode };
  return { File: file, [`${noun}ID`]: id, [`${noun}Name`]: name };
}
