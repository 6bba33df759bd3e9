import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { unlessFailed } from '../../../src/core/failure.ts';
import { otherNodeOfJob } from '../../../src/core/ha/old-copies.ts';
import { findKeptDisks, type KeptDisks } from '../../../src/core/old-disks/find-kept.ts';
import { setAsideRecord } from '../../../src/core/operations/guest/set-aside.ts';
import { recordStep } from '../../../src/core/operations/record.ts';
import { guestLock } from '../../../src/core/plans/lock-names.ts';
import type { PlannedStep } from '../../../src/core/plans/plan.ts';
import { guestLabel } from '../../../src/core/pve/guest-label.ts';
import { readSetAside, type SetAside } from '../../../src/core/store/set-aside.ts';
import { cardTextAsString, commandText } from '../../../src/core/text/card-text.ts';
import { nameGuests } from '../../../src/core/text/say-once.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { HIDDEN_GUESTS_STAY, planMoveHome, standing, type WayHome } from './move-home.ts';

/**
 * A guest that was restored from a backup during the outage moves home beside its old disks, which Proxmox leaves alone:
 * the arriving ones get other names. The old ones hold its newest data, so no replication to that node is enabled.
 */

type Way = WayHome & { readonly leftOut: readonly number[] };

export async function planRestoredGuests(node: string, way: Way, context: PlanContext) {
  const { everything, kept, reader } = context;
  const records = (await readSetAside(kept, reader.name)).filter((record) => record.node === node);
  const found = await findKeptDisks(records, everything);
  const ofGuests = await mapWithLimit([...Map.groupBy(found, ({ aside }) => aside.vmid)], async ([vmid, own]) => {
    const guest = way.guests.find((listed) => listed.vmid === vmid);
    return guest && (await isStillThatGuest(guest, own, context)) ? [{ guest, own }] : [];
  });
  const restored = ofGuests.flat().sort((a, b) => a.guest.vmid - b.guest.vmid);
  const visible = new Set((await reader.guests()).map(({ vmid }) => vmid));
  const waiting = restored.filter(
    ({ guest, own }) => guest.node !== node && own[0]?.aside.mayGoHome && !way.leftOut.includes(guest.vmid),
  );
  const { shown = [], hidden = [] } = Object.groupBy(waiting, ({ guest }) =>
    visible.has(guest.vmid) ? 'shown' : 'hidden',
  );
  const all = await mapWithLimit(shown, ({ guest, own }) => planGuest(guest, own, node, way, context));
  const withOldDisks = restored.filter(({ own }) => own.some(({ volids }) => volids.length > 0));
  const moving = shown.filter((one, n) => all[n]?.steps.length && withOldDisks.includes(one)).map(({ guest }) => guest);
  return {
    /** Nothing else of the outage's clean-up may touch these guests. */
    vmids: [...new Set([...withOldDisks, ...waiting].map(({ guest }) => guest.vmid))],
    steps: all.flatMap(({ steps }) => steps),
    observations: [
      ...(moving.length > 0 ? [standing(`Kept on ${node}`, `the old disks of ${nameGuests(moving)}`)] : []),
      ...all.flatMap(({ facts }) => facts),
    ],
    left: [...all.flatMap(({ left }) => left), ...(hidden.length > 0 ? [HIDDEN_GUESTS_STAY] : [])],
    locks: shown.map(({ guest }) => guestLock(reader.name, guest.vmid)),
  };
}

/** The guest may have been destroyed since, and another may have got its number. */
async function isStillThatGuest(guest: Guest, own: readonly KeptDisks[], { everything }: PlanContext) {
  const detail = await unlessFailed(() => everything.guestDetail(guest));
  return own.some(
    ({ aside }) => aside.type === guest.type && (!detail || aside.mac === detail.mac || aside.name === guest.name),
  );
}

async function planGuest(guest: Guest, own: readonly KeptDisks[], node: string, way: WayHome, context: PlanContext) {
  const { vmid } = guest;
  const stays = (why: string) => ({ steps: [], facts: [], left: [standing(nameGuests([guest]), why)] });
  const jobs = (await context.everything.replicationJobs()).filter((job) => job.guest === vmid);
  const homeward = jobs.find((job) => otherNodeOfJob(job, guest) === node);
  const hasOldDisks = own.some(({ volids }) => volids.length > 0);
  // A move to the target of a job runs that job first, even a disabled one (Proxmox VE 9.2).
  if (homeward && hasOldDisks)
    return stays(
      `stays on ${guest.node}: a move would run replication ${homeward.id} over its old disks on ${node}, so that stays disabled. Delete them first, or go back to them: ${cardTextAsString(commandText('recover', { vmid, target: node }))}`,
    );
  const { step, fact, removal } = await planMoveHome({ vmid, to: guest.node }, node, way, context);
  if (!step) return stays(fact.value);
  const move: PlannedStep = { ...step, alone: true, needs: removal ? [removal.name] : [] };
  const notes = own.map((one, index) => noteStep(one, `home-${vmid}-${index}`, move.name));
  const paused = jobs.filter(({ disabled }) => disabled).map(({ id }) => `replication ${id} stays disabled`);
  return {
    steps: [...(removal ? [removal] : []), move, ...notes],
    facts: [fact],
    left: paused.map((value) => standing(nameGuests([guest]), value)),
  };
}

/** A record whose disks are gone goes too, since the arriving disks may get their names. */
function noteStep({ aside, volids }: KeptDisks, name: string, move: string): PlannedStep {
  const value: SetAside | null = volids.length > 0 ? { ...aside, mayGoHome: false, isNumberHeld: false } : null;
  const says = `Noting that ${guestLabel(aside)} is back on ${aside.node}`;
  const { undo: _, ...step } = recordStep(setAsideRecord(aside, value), aside, { name, says });
  return { ...step, alone: true, needs: [move] };
}
