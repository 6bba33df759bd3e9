import { asLeftOut } from '../../../src/core/changes/joint-text.ts';
import type { GuestDetail } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { Failed, failure } from '../../../src/core/failure.ts';
import { cardText, commandText } from '../../../src/core/text/card-text.ts';
import { networkMarksOf } from '../../../src/core/twins/history.ts';
import { findNewerTwin } from '../../../src/core/twins/twin.ts';

/**
 * Proxmox lists the backups of twins as those of one guest, so that of a stale twin would pass for the newest, and
 * push the good ones out. A list posts this refusal with its plan, so it does not name the other cluster.
 */
export async function assertNotStaleTwin(guest: GuestDetail, what: string, context: PlanContext): Promise<void> {
  const { everything, joint, reader } = context;
  const twins = (await everything.twinsOf?.({ ...guest, network: networkMarksOf(guest) })) ?? [];
  if (!findNewerTwin(twins, guest.status !== 'stopped')) return;
  const setAside = commandText('shutdown', { vmid: guest.vmid, aside: 'yes', cluster: reader.name });
  const why = 'Its copy in another cluster has newer data, and a backup of this stale one would pass for the newest';
  const next = cardText`set this one aside, which keeps its disks: ${setAside}. If it is the one to keep, set the other aside, and ask again`;
  const refused = new Failed(failure('conflict', { what, why, next }));
  throw joint ? asLeftOut(refused) : refused;
}
