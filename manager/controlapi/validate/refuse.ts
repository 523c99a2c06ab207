import { ShoalError } from '../../../common/pure/errors.ts';

/** @throws ShoalError `invalidSpec {field}` */
export function refuse(field: string, message: string): never {
  throw new ShoalError('invalidSpec', message, { fields: { field } });
}
