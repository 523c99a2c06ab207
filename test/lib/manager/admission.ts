import { systemCalendar } from '../../../common/platform/calendar.ts';
import { admitService } from '../../../manager/controlapi/services/admission.ts';

/** Returns the change for an admin's create, update or rollback, without submitting it. */
export function admit(view, request) {
  return admitService(view, request, { calendar: systemCalendar, role: 'admin' });
}
