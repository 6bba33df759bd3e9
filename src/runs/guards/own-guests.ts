import { LEFT_ALONE, mayBeOwnWork, wasLeftAlone } from '../../core/plans/own-work.ts';
import type { Plan, PlannedStep } from '../../core/plans/plan.ts';
import { mapWithLimit } from '../../core/waiting/slices.ts';
import type { RunJournal } from '../steps/journal.ts';
import type { SameGuestCheck } from './same-guest.ts';

/** Node maintenance moves back and starts only the guests that it has itself moved and stopped. */

/** Says why step `n` is left out, if so. The card shows that after what the step says. */
export async function whyLeftAlone(
  n: number,
  plan: Plan,
  journal: RunJournal,
  sameGuest: SameGuestCheck,
): Promise<string | undefined> {
  const row = journal.row(n);
  if (row && wasLeftAlone(row)) return 'somebody else had stopped it before the reboot, so this run did not start it';
  const { probe, stage } = plan.steps[n] ?? {};
  if (probe?.kind === 'guest-running') {
    const rebootedAt = probe.want ? rebootThatStarts(probe.vmid, n, plan, journal) : undefined;
    if (rebootedAt !== undefined && (await sameGuest.hasStoppedAgain(n, rebootedAt)))
      return 'it ran after the reboot and is stopped now, perhaps on purpose, so this run did not start it';
    return whyOutOfReach(await sameGuest.locateGuestOfStep(n), probe.node);
  }
  if (probe?.kind !== 'guest-moved') return undefined;
  const away = [...plan.steps.slice(0, n).entries()].findLast(
    ([, step]) => step.stage === stage && step.probe.kind === 'guest-moved' && step.probe.vmid === probe.vmid,
  );
  const place = await sameGuest.locateGuestOfStep(n);
  if (away && place !== null) {
    const [awayNumber, awayStep] = away;
    if (!mayBeOwnWork(awayStep, journal.row(awayNumber)))
      return 'this run did not move it away, so it stays where it is';
  }
  if (place !== probe.target) return whyOutOfReach(place, probe.node);
  return away ? undefined : 'it was there already, and this run did not move it';
}

/** When the reboot began, before step `n`, after which the node starts this guest by itself. */
function rebootThatStarts(vmid: number, n: number, { steps }: Plan, journal: RunJournal): number | undefined {
  const reboot = steps
    .slice(0, n)
    .findLastIndex(({ probe }) => probe.kind === 'node-power' && probe.starts.includes(vmid));
  const row = journal.row(reboot);
  return row && row.sent > 0 ? row.startedAt : undefined;
}

export const startsAfterBoot = ({ steps }: Plan, { probe: start }: PlannedStep): boolean =>
  start.kind === 'guest-running' &&
  steps.some(({ probe }) => probe.kind === 'node-power' && probe.goes?.includes(start.vmid));

function whyOutOfReach(place: string | null | undefined, expected: string): string | undefined {
  if (place === null) return 'it does not exist any more';
  if (place === undefined || place === expected) return undefined;
  return `it was moved to ${place} meanwhile, and stays there`;
}

/** If step `n` is a reboot, this writes down which guests are off before it. Afterwards nothing would show that. */
export async function noteStoppedGuests(
  n: number,
  plan: Plan,
  journal: RunJournal,
  sameGuest: SameGuestCheck,
): Promise<void> {
  const reboot = plan.steps[n]?.probe;
  if (reboot?.kind !== 'node-power') return;
  const starts = [...plan.steps.entries()].filter(
    ([later, { probe }]) => later > n && probe.kind === 'guest-running' && reboot.goes?.includes(probe.vmid),
  );
  await mapWithLimit(starts, async ([later, start]) => {
    await sameGuest.noteStartBeforeReboot(later);
    const found = await sameGuest.readGuestOfStep(later);
    if (found?.status === 'stopped') await journal.noteAhead(later, start, LEFT_ALONE);
    // Somebody has started it again while the bot was restarted.
    else if (found && journal.row(later)) await journal.noteAhead(later, start, {});
  });
}
