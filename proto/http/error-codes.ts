import type { ErrorCodeName } from '../../common/pure/errors.ts';

/** The response header with the code of an error, because the body must be swarm mode's. */
export const errorCodeHeader = 'shoal-error';

export type RefusalCode = ErrorCodeName | 'unknownRoute';
