import { healthNote } from '../../../common/pure/docker/health-note.ts';
import type { ContainerDetails, PortBinding } from '../../../common/ports/engine-api.ts';
import { parseRfc3339 } from '../../../common/pure/time/rfc3339.ts';
import {
  newPortConfig,
  PortProtocol,
  PublishMode,
  type PortConfig,
} from '../../../proto/gen/specs.ts';
import type { ContainerView } from '../contract.ts';
import { taskLabels } from '../../../common/pure/docker/task-labels.ts';

/** Converts the engine's inspect result to the container state that the agent uses. */
export function containerView(details: ContainerDetails): ContainerView {
  const { State: state } = details;
  const check = state.FailedCheck;
  return {
    taskId: details.Labels[taskLabels.taskId] ?? '',
    containerId: details.Id,
    state: stateOf(details),
    // Health checks do not run while a container is paused, and unpausing emits an event, so there
    // is no need to poll.
    health: state.Status === 'paused' && state.Health === 'unknown' ? 'starting' : state.Health,
    failedCheck: check && healthNote(check.ExitCode, check.Output),
    ...(state.Checks && { checks: state.Checks }),
    ...(state.Status === 'paused' && { isPaused: true }),
    pid: state.Pid,
    exitCode: state.ExitCode,
    error: errorOf(details),
    // `OOMKilled` is also set when the kernel killed only a child process, so exit code 0 still means success.
    exitCause:
      state.OOMKilled && state.ExitCode !== 0 ? 'the container ran out of memory' : undefined,
    startedAtMs: timeOf(state.StartedAt),
    finishedAtMs: timeOf(state.FinishedAt),
    addresses: Object.values(details.Networks)
      .map(({ IPAddress: address }) => address)
      .filter((address) => address !== ''),
    ports: boundPorts(details.Ports),
    hostname: details.Hostname,
    ...(details.Joined && { joined: details.Joined }),
    ...(details.Volumes && {
      imageVolumes: details.Volumes,
      volumeNames: details.VolumeNames ?? {},
    }),
  };
}

function errorOf(details: ContainerDetails): string {
  const { Error: error, ExitCode: exitCode, StartedAt } = details.State;
  if (error !== '' || stateOf(details) !== 'exited' || exitCode !== 0) return error;
  return timeOf(StartedAt) === 0 ? 'the container was removed before it started' : '';
}

/**
 * Maps the engine's container status. A container that failed to start stays `created` in the
 * engine, with an exit code and an error; it counts as exited here.
 */
function stateOf(details: ContainerDetails): ContainerView['state'] {
  const { Status: status, Error: error, ExitCode: exitCode } = details.State;
  switch (status) {
    case 'created':
      return error === '' && exitCode === 0 ? 'created' : 'exited';
    case 'running':
    case 'paused':
    case 'restarting':
      return 'running';
    case 'removing':
    case 'exited':
    case 'dead':
      return 'exited';
  }
}

/** Parses an engine timestamp. Returns 0 for "never", which the engine writes as the year 1. */
function timeOf(text: string): number {
  return Math.max(0, parseRfc3339(text) ?? 0);
}

const protocols: ReadonlyMap<string, PortProtocol> = new Map([
  ['tcp', PortProtocol.tcp],
  ['udp', PortProtocol.udp],
  ['sctp', PortProtocol.sctp],
]);

/** Returns each bound host port once; the engine lists IPv4 and IPv6 bindings separately. */
function boundPorts(ports: ContainerDetails['Ports']): readonly PortConfig[] {
  return Object.entries(ports).flatMap(([key, bindings]) => {
    const [target, protocol] = key.split('/');
    const published = new Set(bindings.map(hostPortOf).filter((port) => port > 0));
    return [...published].map((publishedPort) =>
      newPortConfig({
        protocol: protocols.get(protocol ?? '') ?? PortProtocol.tcp,
        targetPort: Number(target),
        publishedPort,
        publishMode: PublishMode.host,
      }),
    );
  });
}

function hostPortOf(binding: PortBinding): number {
  return /^\d{1,5}$/.test(binding.HostPort) ? Number(binding.HostPort) : 0;
}
