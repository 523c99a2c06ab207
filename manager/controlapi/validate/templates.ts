import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import { expandFiles, type SourceFile } from '../../../common/pure/template/file-templates.ts';
import { SpecTemplates, templatesOf } from '../../../common/pure/template/spec-templates.ts';
import type { TemplateNode, TemplateTask } from '../../../common/pure/template/task-context.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';

/** A task and a node that stand in for those that the scheduler will choose. */
interface Sample {
  readonly task: TemplateTask;
  readonly node: TemplateNode;
}

/**
 * Builds a sample task and node for test-expanding templates. Ids have their real length, and the
 * `short` and `long` samples differ in every value that the spec does not fix.
 */
export function sampleOf(spec: ServiceSpec, size: 'short' | 'long'): Sample {
  const isLong = size === 'long';
  const id = (isLong ? 'b' : 'a').repeat(25);
  const kind = spec.mode?.mode?.kind;
  const slot = kind === 'global' || kind === 'globalJob' ? 0 : isLong ? 2 : 1;
  return {
    task: { taskId: id, slot, serviceId: id, serviceName: spec.name, serviceLabels: spec.labels },
    node: {
      nodeId: id,
      hostname: isLong ? 'b'.repeat(63) : 'a',
      platform: { os: 'linux', architecture: isLong ? 'aarch64' : 'x86_64' },
    },
  };
}

/**
 * Returns an error for each template in the container spec that fails to expand for both samples.
 * One that expands for either sample may work for a real task.
 */
export function specTemplateProblems(spec: ServiceSpec): readonly string[] {
  const templates = templatesOf(spec.task?.container);
  if (templates.length === 0) return [];
  const failuresOn = ({ task, node }: Sample): (string | undefined)[] => {
    const expander = new SpecTemplates(task, node);
    return templates.map(([text, place]) =>
      expander.isSpent ? undefined : failureOf(() => expander.expand(text, place)),
    );
  };
  const short = failuresOn(sampleOf(spec, 'short'));
  if (short.every((failure) => failure === undefined)) return [];
  const long = failuresOn(sampleOf(spec, 'long'));
  return short.flatMap((failure, index) => (long[index] === undefined ? [] : (failure ?? [])));
}

/**
 * Returns the expansion errors of a service's templated secrets and configs. A failure that differs
 * between the samples depends on the task, as in `{{secret (print "key-" .Node.Hostname)}}`, and is
 * not reported.
 */
export function fileTemplateProblems(
  spec: ServiceSpec,
  files: readonly SourceFile[],
): readonly string[] {
  const env = spec.task?.container?.env ?? [];
  const failureOn = (sample: Sample): string | undefined =>
    failureOf(() => expandFiles({ ...sample, env, files }));
  const failure = failureOn(sampleOf(spec, 'short'));
  return failure !== undefined && failure === failureOn(sampleOf(spec, 'long')) ? [failure] : [];
}

function failureOf(expand: () => unknown): string | undefined {
  const outcome = attempt(expand);
  return isShoalError(outcome) ? outcome.message : undefined;
}
