import type { ChangeOf, PlanChange } from '../../../src/core/changes/change.ts';
import { changesOfStep } from '../../../src/core/changes/step-changes.ts';
import { deleted } from '../../../src/core/chat/sole-copies.ts';
import type { GuestDetail } from '../../../src/core/cluster/guests.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import type { Plan } from '../../../src/core/plans/plan.ts';
import { guestIdentityOf } from '../../../src/core/pve/guest-config.ts';
import { formatDayNear } from '../../../src/core/text/format.ts';

/** Schedules make many runs, and a disk may lie unused for weeks. What lies further back counts as unknown. */
const MOST_RUNS = 2000;

/** Says whether the data of an unused disk is anywhere else. Proxmox does not record that, so the bot's runs decide. */
export async function describeLastUse(
  guest: GuestDetail,
  volid: string,
  context: PlanContext,
): Promise<Pick<Plan, 'observations' | 'risks'>> {
  const last = await findLastChange(guest, volid, context);
  const claims = [deleted({ vmid: guest.vmid, disk: volid, isWhole: true })];
  if (last) {
    const { at, change, run } = last;
    const when = `${formatDayNear(at, context.clock.now(), context.zone)} (run ${run})`;
    if (change.kind === 'attach-disk' && change.replaces === volid) {
      const says = `This disk was in use until ${when}, when another took its place as ${change.disk}. Apart from backups, it has the only copy of what was written until then.`;
      return { observations: [], risks: [{ code: 'newer-disk', says, claims }] };
    }
    if (change.kind === 'move-disk' && usesCopy(guest, change))
      return { observations: [{ label: `Copied to ${change.storage}`, value: when }], risks: [] };
  }
  const says = 'The bot knows of no copy of this disk. Its data may be nowhere else.';
  return { observations: [], risks: [{ code: 'no-known-copy', says, claims }] };
}

const usesCopy = ({ volumes }: GuestDetail, move: ChangeOf<'move-disk'>): boolean =>
  volumes.some(({ key, storage }) => key === move.disk && storage === move.storage);

const isAboutVolume = (change: PlanChange, volid: string): boolean =>
  ('volid' in change && change.volid === volid) || ('replaces' in change && change.replaces === volid);

/** A run that failed counts too, if it got that far. A step whose result is unknown ends the search. */
async function findLastChange(guest: GuestDetail, volid: string, { reader, records }: PlanContext) {
  const ended = await records.requests({ states: ['done', 'failed', 'in-doubt'], limit: MOST_RUNS });
  const newestFirst = ended
    .filter(({ cluster, plan }) => cluster === reader.name && plan.target.vmid === guest.vmid)
    .filter(({ plan }) => plan.guests?.some(({ identity }) => identity === guestIdentityOf(guest)))
    .toSorted((a, b) => (b.startedAt ?? 0) - (a.startedAt ?? 0));
  for (const { id, plan } of newestFirst) {
    for (const [index, step] of plan.steps.entries()) {
      const change = changesOfStep(step).find((candidate) => isAboutVolume(candidate, volid));
      if (!change) continue;
      const record = (await records.run(id)).steps[index];
      if (record?.state === 'done' && record.endedAt) return { change, run: id, at: record.endedAt };
      if (record?.state === 'in-doubt') return undefined;
    }
  }
  return undefined;
}
