import { ShoalError } from '../../../common/pure/errors.ts';
import { newFileReference, type FileReference } from '../../../proto/gen/specs.ts';
import type { JsonFields } from '../../../common/pure/text/json-fields.ts';
import type { JsonRecord } from '../../../common/pure/text/json.ts';
import { omit } from '../../../proto/http/omit.ts';

/** The kind of file, spelled as in the Docker API's field names. */
type Noun = 'Secret' | 'Config';

/** Reads `Secrets` or `Configs` of a ContainerSpec. @throws ShoalError `invalidArgument {field}`, `invalidSpec {field}` */
export function readFileReferences(container: JsonFields, noun: Noun): FileReference[] {
  return container.children(`${noun}s`).map((reference) => {
    const file = reference.child('File');
    if (file === undefined) {
      const message = `malformed ${noun.toLowerCase()} reference, no target provided`;
      throw new ShoalError('invalidSpec', message, { fields: { field: `${reference.path}.File` } });
    }
    return newFileReference({
      id: reference.text(`${noun}ID`),
      name: reference.text(`${noun}Name`),
      target: file.text('Name'),
      uid: file.text('UID'),
      gid: file.text('GID'),
      mode: file.count32('Mode'),
    });
  });
}

export function writeFileReferences(
  references: readonly FileReference[],
  noun: Noun,
): readonly JsonRecord[] | undefined {
  return omit.empty(
    references.map(({ id, name, target, uid, gid, mode }) => ({
      File: { Name: target, UID: uid, GID: gid, Mode: mode },
      [`${noun}ID`]: id,
      [`${noun}Name`]: name,
    })),
  );
}
