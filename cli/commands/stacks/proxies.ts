import { shortList } from '../../../common/pure/text/phrases.ts';
import type { ComposeModel } from '../../compose/model.ts';
import { printable } from '../../render/text.ts';
import type { DockerHost } from '../images/build/host.ts';
import type { PreparedProject } from './project.ts';

/** Adds a note if Docker Compose would give some container a proxy variable that its service does not set. */
export function withProxyNote(
  prepared: PreparedProject,
  { services }: ComposeModel,
  docker: DockerHost,
): PreparedProject {
  const variables = docker.proxyVariables?.() ?? [];
  const names = prepared.request.Services.map(({ Name }) => Name).filter((name) => {
    const own = Object.keys(services[name]?.environment ?? {}).map((key) => key.toUpperCase());
    return variables.some((variable) => !own.includes(variable));
  });
  if (names.length === 0) return prepared;
  const builds =
    prepared.recipes.length === 0 ? '' : '; a build gets them only if the docker program runs it';
  const text = printable(
    `unlike Compose, Shoal does not give containers the proxies of Docker's config.json: if needed, set ${variables.join(', ')} in the environment of ${shortList(names)}${builds}`,
  );
  return {
    ...prepared,
    notes: [...prepared.notes, text],
    foldedNotes: [...prepared.foldedNotes, { text, topic: text }],
  };
}
