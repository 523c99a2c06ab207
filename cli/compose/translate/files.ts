import { renameRouteSecrets } from '../../../common/pure/routes/route-secret-name.ts';
import { readUtf8 } from '../../../common/pure/text/utf8.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import type { ReleaseFile } from '../../../proto/http/release-request.ts';
import type { ComposeFile, ComposeModel } from '../model.ts';
import type { Place } from './findings.ts';
import type { ProjectFacts, ServiceScope } from './scope.ts';
import { limits } from '../../../common/pure/limits.ts';
import { RuleLabel } from '../../../common/pure/labels/labels.ts';
import { plainLabel } from '../../../common/pure/routes/route-names.ts';

export type FileKind = 'secrets' | 'configs';

/** Translates a top-level secret or config. */
export function translateFile(file: ComposeFile, facts: ProjectFacts, place: Place): ReleaseFile {
  if (file.external === true) return { Name: file.name };
  if ('driver' in file) place.at('driver').refused('drivers of secrets are not supported');
  return {
    Name: file.name,
    Data: contentOf(file, facts, place).toBase64(),
    ...(file.labels && { Labels: file.labels }),
    ...(file.template_driver !== undefined && { Templating: file.template_driver }),
  };
}

function contentOf(file: ComposeFile, facts: ProjectFacts, place: Place): Uint8Array {
  if (file.file !== undefined) {
    const read = facts.readFile(file.file);
    if (read instanceof Uint8Array) return read;
    place.at('file').refused(read.error);
  } else if (file.environment !== undefined) {
    const value = facts.variable(file.environment);
    if (value !== undefined) return new TextEncoder().encode(value);
    place.at('environment').refused(`the variable ${file.environment} is not set`);
  }
  return new TextEncoder().encode(file.content ?? '');
}

/** Gives a secret of the project that a route names the name that it has in the request. */
export function withRouteSecret(
  { secrets = {} }: ComposeModel,
  labels: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  return renameRouteSecrets(labels, (key) =>
    Object.hasOwn(secrets, key) ? secrets[key]?.name : undefined,
  );
}

/** Replaces the path in each `error_page` of `x-shoal` with the file's text. */
export function withErrorPages(
  { facts, place }: ServiceScope,
  labels: ReadonlyMap<string, string>,
): ReadonlyMap<string, string> {
  const textOf = (path: string): string => {
    const read = facts.readFile(path);
    const key = place.at('x-shoal', 'route', 'error_page');
    if ('error' in read) key.refused(read.error);
    else if (read.length > limits.errorPageBytes)
      key.refused(
        `${path} has ${read.length} bytes, but a page may have at most ${limits.errorPageBytes}`,
      );
    else {
      const text = readUtf8(read);
      if (text?.includes('<')) return text;
      key.refused(`${path} must be HTML in UTF-8`);
    }
    return '';
  };
  return new Map(
    [...labels].map(([label, value]) => [
      label,
      plainLabel(label) === RuleLabel.errorPage ? textOf(value) : value,
    ]),
  );
}

/** Translates a service's `secrets` or `configs`. */
export function translateFileUses({ model, service }: ServiceScope, kind: FileKind): JsonRecord[] {
  return (service[kind] ?? []).map(({ source, target, uid = '0', gid = '0', mode = 0o444 }) => ({
    [kind === 'secrets' ? 'SecretName' : 'ConfigName']: model[kind]?.[source]?.name ?? source,
    File: {
      Name: target ?? (kind === 'secrets' ? source : `/${source}`),
      UID: uid,
      GID: gid,
      Mode: typeof mode === 'string' ? Number.parseInt(mode, 8) : mode,
    },
  }));
}
