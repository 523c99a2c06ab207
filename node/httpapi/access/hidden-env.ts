// Keeps the values of environment variables, and the output of tasks, from the `monitor` role.
import { type ApiRole, hasRole } from '../../../common/pure/api-roles.ts';
import type { ServiceView } from '../../../proto/ports/cluster-api.ts';
import { withoutOutput } from '../../../common/pure/private-text.ts';
import type { ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import type { Response } from '../http.ts';
import { encodeText } from '../reply.ts';

export function seesEnv(role: ApiRole): boolean {
  return hasRole(role, 'read-only');
}

/** `spec` with only the names of its variables. */
export function taskWithoutEnv(spec: TaskSpec): TaskSpec {
  if (spec.container === undefined) return spec;
  const env = spec.container.env.map((line) => line.replace(/=.*/s, ''));
  return { ...spec, container: { ...spec.container, env } };
}

/** The service as `role` may see it. */
export function serviceFor(role: ApiRole, service: ServiceView): ServiceView {
  if (seesEnv(role)) return service;
  const hide = (spec: ServiceSpec): ServiceSpec => ({
    ...spec,
    task: spec.task && taskWithoutEnv(spec.task),
  });
  const { spec, previousSpec } = service;
  return { ...service, spec: hide(spec), previousSpec: previousSpec && hide(previousSpec) };
}

/**
 * Cuts the details from errors that may quote a variable or a task's output. A task's error appears in problems, explanations, the timeline and more, so this
 * applies to every response. A streamed body must not split a JSON string.
 */
export function responseFor(role: ApiRole, response: Response): Response {
  if (seesEnv(role)) return response;
  const { body } = response;
  if (typeof body === 'string') return { ...response, body: withoutOutput(body) };
  return { ...response, body: body instanceof Uint8Array ? cutBytes(body) : cutStream(body) };
}

function cutBytes(bytes: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  const cut = withoutOutput(text);
  return cut === text ? bytes : encodeText(cut);
}

async function* cutStream(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) yield cutBytes(chunk);
}
