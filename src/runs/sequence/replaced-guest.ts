import type { GuestLookup } from '../../core/cluster/guest-lookup.ts';
import { configAtNextStart } from '../../core/cluster/guest-settings.ts';
import { unlessFailed } from '../../core/failure.ts';
import type { Plan } from '../../core/plans/plan.ts';
import type { GuestAtEnd } from '../../core/plans/request.ts';
import { parseGuestSetup } from '../../core/pve/guest-config.ts';
import { isAttachedDisk } from '../../core/pve/volumes.ts';
import type { RunJournal } from '../steps/journal.ts';

/**
 * Looks at the guest of an overwrite that has ended early. The journal cannot tell its state: people may have started
 * it meanwhile, and a failed restore may have left anything from all of it to nothing.
 */
export async function lookAtReplacedGuest(
  { steps }: Plan,
  journal: RunJournal,
  lookup: GuestLookup,
): Promise<GuestAtEnd | undefined> {
  const n = steps.findIndex(({ probe }) => probe.kind === 'guest-replaced');
  const probe = steps[n]?.probe;
  if (probe?.kind !== 'guest-replaced' || !journal.hasBegun(0)) return undefined;
  return unlessFailed(async () => {
    const guest = await lookup.find(probe);
    if (!guest) return 'gone';
    // A restore gives the guest the network card of its backup.
    if (!journal.row(n)?.sent && (guest.identity ?? '') !== probe.identity) return 'another';
    if (guest.status === 'running' || guest.status === 'paused') return 'running';
    if (guest.lock !== undefined) return 'locked';
    if (!parseGuestSetup(configAtNextStart(guest.settings)).volumes.some(isAttachedDisk)) return 'no-disks';
    return guest.status === 'stopped' ? 'stopped' : undefined;
  });
}
