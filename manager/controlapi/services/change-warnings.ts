// Warnings about an update or a rollback that does less, or more, than its author may expect.
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { undoneGuardsText } from '../../specs/lost-guards.ts';

export function changeWarnings(
  before: ServiceSpec,
  spec: ServiceSpec,
  isRollback: boolean,
): readonly string[] {
  const undone = isRollback ? undoneGuardsText(before, spec) : undefined;
  return [...openedPorts(before, spec), ...(undone ? [undone] : [])];
}

/** `docker stack deploy` drops the address of a port such as `127.0.0.1:5432:5432`. */
function openedPorts(before: ServiceSpec, { endpoint }: ServiceSpec): readonly string[] {
  const bound = before.endpoint?.ports.filter(({ addresses }) => addresses.length > 0) ?? [];
  return bound
    .filter((old) =>
      endpoint?.ports.some(
        ({ publishedPort, targetPort, protocol, addresses }) =>
          addresses.length === 0 &&
          protocol === old.protocol &&
          publishedPort === old.publishedPort &&
          (publishedPort !== 0 || targetPort === old.targetPort),
      ),
    )
    .map(
      ({ publishedPort, targetPort, addresses }) =>
        `port ${publishedPort || targetPort} was open only on ${addresses.join(', ')}, and this change opens it on every address`,
    );
}
