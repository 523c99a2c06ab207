// Keeps the values of environment variables, and the output of health checks, from the `monitor` role.
import { type ApiRole, hasRole } from '../../../common/pure/api-roles.ts';
import type { ServiceView } from '../../../common/ports/cluster-api.ts';
import { envErrorStarts } from '../../../common/pure/env-errors.ts';
import { healthNoteStart } from '../../../common/pure/health-note.ts';
import type { ServiceSpec, TaskSpec } from '../../../proto/gen/specs.ts';
import type { Response } from '../http.ts';
import { encodeText } from '../reply.ts';

/** The errors of a node or its engine that may quote a variable, and a check's output, each with the rest of its JSON string. */
const quotingErrors = new RegExp(
  String.raw`(${envErrorStarts}|${healthNoteStart})(?:[^"\\]|\\.)*`,
  'g',
);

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
 * Cuts the details from errors that may quote a variable. A task's error appears in problems, explanations, the timeline and more, so this
 * applies to every response. A streamed body must not split a JSON string.
 */
export function responseFor(role: ApiRole, response: Response): Response {
  if (seesEnv(role)) return response;
  const { body } = response;
  if (typeof body === 'string') return { ...response, body: cutText(body) };
  return { ...response, body: body instanceof Uint8Array ? cutBytes(body) : cutStream(body) };
}

function cutText(json: string): string {
  return json.replaceAll(quotingErrors, '$1 (the details need the read-only role)');
}

function cutBytes(bytes: Uint8Array): Uint8Array {
  const text = new TextDecoder().decode(bytes);
  const cut = cutText(text);
  return cut === text ? bytes : encodeText(cut);
}

async function* cutStream(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  for await (const chunk of body) yield cutBytes(chunk);
}
