import { ALERT_KEYS } from '../alerts/alert-keys.ts';
import type { Incident } from '../alerts/incident.ts';
import { openMembers } from '../alerts/members.ts';

/** Only monitoring knows that a folder once had a disk of its own, so cards and plans go by its open alerts. */
export const storagesOnRootDisk = (open: readonly Pick<Incident, 'news'>[]) =>
  open.flatMap(openMembers).flatMap(({ incident }) => ALERT_KEYS.backupsOnRoot.read(incident) ?? []);
