import { attempt, isShoalError } from '../../../common/pure/errors.ts';
import type { FileKind } from '../../../common/pure/docker/file-references.ts';
import { limits } from '../../../common/pure/limits.ts';
import { checkFileSyntax, templateDriver } from '../../../common/pure/template/file-templates.ts';
import { encodeSecretSpec, type SecretSpec } from '../../../proto/gen/specs.ts';
import { refuse } from './refuse.ts';

const dataBytes = { secret: limits.secretBytes, config: limits.configBytes } as const;

/** Checks a new secret or config. Texts are the Docker API's. @throws ShoalError `invalidSpec {field}` */
export function checkSecret(
  kind: FileKind,
  spec: SecretSpec,
  data: Uint8Array,
  mayBeEmpty = false,
): void {
  if (spec.name === '') refuse('Name', 'name must be provided');
  if (!/^[a-zA-Z0-9](?:[\w.-]{0,62}[a-zA-Z0-9])?$/.test(spec.name)) {
    refuse(
      'Name',
      'invalid name, only 64 [a-zA-Z0-9-_.] characters allowed, and the start and end character must be [a-zA-Z0-9]',
    );
  }
  if ((data.length === 0 && !mayBeEmpty) || data.length >= dataBytes[kind])
    refuse('Data', `${kind} data must be larger than 0 and less than ${dataBytes[kind]} bytes`);
  checkSecretSize(kind, spec);
  if (spec.templating !== '') checkTemplate(kind, spec.templating, data);
}

function checkTemplate(kind: FileKind, driver: string, data: Uint8Array): void {
  if (driver !== templateDriver) {
    const shown = JSON.stringify(driver.slice(0, 64));
    refuse('Templating', `unknown template driver ${shown}: the only one is ${templateDriver}`);
  }
  const error = attempt(() => checkFileSyntax(kind, data));
  if (isShoalError(error)) refuse('Data', `invalid templated ${kind}: ${error.message}`);
}

/**
 * Checks that the spec is small enough to fit in one message with data of the maximum size.
 *
 * @throws ShoalError `invalidSpec {field}`
 */
export function checkSecretSize(kind: FileKind, spec: SecretSpec): void {
  const bytes = encodeSecretSpec(spec).length;
  if (bytes <= limits.secretSpecBytes) return;
  refuse(
    'Labels',
    `${kind} spec is too large: ${bytes} bytes, at most ${limits.secretSpecBytes}: shorten Labels`,
  );
}
