import { labelWord, VerbLabel } from '../../../common/pure/labels/labels.ts';
import type { Project, ProjectService } from '../../../proto/ports/stack-api.ts';
import { isJobSpec } from '../../store/job.ts';
import type { StoreView } from '../../store/view.ts';
import { serviceNamed } from '../../controlapi/services/service.ts';

/**
 * Looks up again the tags that `shoal compose pull` has marked. A job cannot carry the mark, because
 * a new spec runs it, so it follows a marked service with the same image.
 */
export function withPulls(view: StoreView, project: Project): Project {
  const imageOf = ({ spec }: ProjectService): string | undefined => spec.task?.container?.image;
  const marked = project.services.filter(({ spec }) => {
    const labels = serviceNamed(view, spec.name)?.current.spec.labels;
    return labels !== undefined && labelWord(labels, VerbLabel.pull) === 'true';
  });
  const images = new Set(marked.map(imageOf));
  const services = project.services.map((one) =>
    marked.includes(one) || (isJobSpec(one.spec) && images.has(imageOf(one)))
      ? { ...one, pull: true }
      : one,
  );
  return { ...project, services };
}
