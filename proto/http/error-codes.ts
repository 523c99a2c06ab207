import type { ErrorCodeName } from '../../common/pure/errors.ts';

/** The response header with the code of an error, because the body must be swarm mode's. A daemon before 0.4.0 does not send it. */
export const errorCodeHeader = 'shoal-error';

export type RefusalCode = ErrorCodeName | 'unknownRoute';
