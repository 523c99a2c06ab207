import type { VNode } from 'preact';

import type { BackupVerification } from '../../proto/http/volume-backups.ts';
import { Badge } from './badge.tsx';
import { TimeAgo } from './time-ago.tsx';

/** When the latest backup was last verified. */
export function Verified({
  verification,
}: {
  readonly verification: BackupVerification | undefined;
}): VNode {
  if (verification?.State === 'damaged')
    return <Badge health={{ tone: 'bad', label: 'Damaged' }} />;
  if (verification?.Time === undefined) return <>never</>;
  const time = <TimeAgo time={verification.Time} />;
  return verification.State === 'verified' ? time : <>not yet (an earlier backup {time})</>;
}
