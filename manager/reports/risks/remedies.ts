import { shellQuote } from '../../../common/pure/text/shell-quote.ts';
import type { ServiceSpec } from '../../../proto/gen/specs.ts';
import { backupRepository } from '../../backups/rules/backups.ts';
import type { StoreView } from '../../store/view.ts';
import { deployedStack } from '../../stacks/rules/deployed.ts';

export const nightly = '0 3 * * *';
export const setLocation = 'shoal volume repository set s3:HOST/BUCKET --env-file s3.env';
export const yourStorage = 'with your bucket and its keys';

/** Says how to give the volumes and the cluster a schedule. */
export function scheduleRemedy(view: StoreView): string {
  return backupRepository(view) === undefined
    ? `run "${setLocation} --schedule '${nightly}' --keep 7d,4w,6m" ${yourStorage}`
    : `run "shoal volume repository set --schedule '${nightly}'"`;
}

/** Names the service in its project. Undefined unless `shoal deploy` made it, which would undo a `service update`. */
export function inComposeFile(view: StoreView, spec: ServiceSpec): string | undefined {
  const stack = deployedStack(view, spec)?.id;
  if (stack === undefined) return undefined;
  return `service ${spec.name.replace(`${stack}_`, '')} in the Compose file of ${stack}`;
}

/** Says how to set `shoal.*` labels on a service. */
export function labelRemedy(
  view: StoreView,
  spec: ServiceSpec,
  labels: Readonly<Record<string, string>>,
): string {
  const entries = Object.entries(labels);
  const place = inComposeFile(view, spec);
  if (place === undefined) {
    const flags = entries.map((entry) => `--label-add ${shellQuote(entry.join('='))}`);
    return `run "shoal service update ${flags.join(' ')} ${spec.name}"`;
  }
  const keys = entries.map(
    ([name, value]) => `${name.slice('shoal.'.length)}: '${value.replaceAll(/['$]/g, '$&$&')}'`,
  );
  return `set "x-shoal: { ${keys.join(', ')} }" for ${place}, and deploy it`;
}
