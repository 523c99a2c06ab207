import { withBases } from '../../compose/build/recipes.ts';
import type { PreparedProject } from './project.ts';

/**
 * Reduces a project to some of its services and to what they refer to. It is translated whole first,
 * so that a service gets the same spec as in a release of all.
 */
export function onlyServices(
  project: PreparedProject,
  names: ReadonlySet<string>,
): PreparedProject {
  const { request } = project;
  const Services = request.Services.filter(({ Name }) => names.has(Name)).map((service) => ({
    ...service,
    DependsOn: service.DependsOn.filter(({ Service }) => names.has(Service)),
  }));
  // Specs refer to objects by name, in fields and in labels. A match by chance only keeps too much.
  const specs = JSON.stringify(Services.map(({ Spec }) => Spec));
  const isUsed = (name: string | undefined): boolean => name !== undefined && specs.includes(name);
  const paths = project.paths.filter(({ volume, tree }) => isUsed(volume) || isUsed(tree?.hash));
  const left = new Set(project.paths.filter((one) => !paths.includes(one)).map(({ path }) => path));
  return {
    ...project,
    request: {
      ...request,
      Services,
      Networks: request.Networks.filter(({ Name }) => isUsed(Name)),
      Secrets: request.Secrets.filter(({ Name }) => isUsed(Name)),
      Configs: request.Configs.filter(({ Name }) => isUsed(Name)),
      ExternalVolumes: request.ExternalVolumes.filter(isUsed),
    },
    recipes: withBases(
      project.recipes.filter(({ tags }) => tags.some((tag) => isUsed(JSON.stringify(tag)))),
      project.recipes,
    ),
    paths,
    states:
      project.states &&
      Object.fromEntries(Object.entries(project.states).filter(([path]) => !left.has(path))),
    // A data path whose class the stack remembers is never uploaded again.
    classes: Object.fromEntries(
      Object.entries(project.classes).filter(([path]) => !left.has(path)),
    ),
  };
}
