import type { SecretInput, SecretView } from '../../../proto/ports/secret-api.ts';
import { decodeBase64 } from '../../../common/pure/text/base64.ts';
import { ShoalError } from '../../../common/pure/errors.ts';
import { newSecretSpec } from '../../../proto/gen/specs.ts';
import type * as Docker from '../../../proto/http/docker-objects.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import { writeMeta } from '../../../proto/http/meta.ts';
import { textRecord } from '../../../proto/http/omit.ts';
import type { SparseFields } from '../../../proto/http/sparse.ts';
import { notSupportedYet } from '../../../proto/http/unsupported.ts';

/** Reads a SecretSpec or a ConfigSpec of the Docker API. @throws ShoalError `invalidArgument {field}`, `notImplemented {field}` */
export function readSecretInput(fields: JsonFields): SecretInput {
  const driver = fields.child('Driver');
  if (driver !== undefined && (driver.text('Name') !== '' || driver.textMap('Options').size > 0))
    throw notSupportedYet('Driver');
  const templating = fields.child('Templating');
  if ((templating?.textMap('Options').size ?? 0) > 0) throw notSupportedYet('Templating.Options');
  const data = decodeBase64(fields.text('Data'));
  if (data === undefined) {
    throw new ShoalError('invalidArgument', 'value is of the wrong type', {
      fields: { field: 'Data', expected: 'base64', found: 'other text' },
    });
  }
  const spec = newSecretSpec({
    name: fields.text('Name'),
    labels: fields.textMap('Labels'),
    templating: templating?.text('Name') ?? '',
  });
  return { spec, data };
}

/** Formats a secret or config as the Docker API's Secret or Config. */
export function writeSecret({ meta, spec, data }: SecretView): SparseFields<Docker.DataObject> {
  return {
    ...writeMeta(meta),
    Spec: {
      Name: spec.name,
      Labels: textRecord(spec.labels),
      Data: data?.toBase64(),
      Templating: spec.templating === '' ? undefined : { Name: spec.templating },
    },
  };
}
