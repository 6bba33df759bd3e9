import { DAY, MINUTE, toSeconds, WEEK } from '../../../src/core/basics/time-units.ts';
import type { CommandOffer } from '../../../src/core/chat/card.ts';
import type { ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { parseStamp } from '../../../src/core/plans/plan.ts';
import type { Grant } from '../../../src/core/store/kept-records.ts';
import type { AccessFinding } from './compare.ts';
import { findPerhapsRevoked } from './perhaps-revoked.ts';

/** The buttons that bring a guest back to what was granted. Those that remove access come first. */
export async function offersToMend(
  findings: readonly AccessFinding[],
  context: ScheduleContext,
): Promise<readonly CommandOffer[]> {
  const people = await context.people();
  const nameOf = (person: string) => people.find(({ id }) => id === person)?.name ?? person;
  const removals: CommandOffer[] = [];
  const grants: CommandOffer[] = [];
  const perhapsRevoked = new Set(await findPerhapsRevoked(findings, context));
  for (const found of findings) {
    const { kind, grant, holder, place } = found;
    const person = grant?.person ?? holder;
    if (person === undefined) continue;
    const options = { person, vmid: String(place) };
    if (kind === 'open') {
      const [verb, account] = found.isBeyondLock ? ['Delete account of', 'remove'] : ['Close', 'keep'];
      removals.push({
        label: `${verb} ${nameOf(person)} in ${place}`,
        command: 'ssh revoke',
        options: { ...options, account },
      });
    }
    if (['unknown', 'gone', 'ended', 'wrong'].includes(kind) || perhapsRevoked.has(found))
      removals.push({ label: `Remove ${nameOf(person)} from ${place}`, command: 'ssh revoke', options });
    if (grant && (kind === 'lost' || kind === 'wrong') && !perhapsRevoked.has(found))
      grants.push({
        label: `Grant ${nameOf(person)} ${place} again`,
        command: 'ssh grant',
        options: { ...options, ...termsOf(grant, context) },
      });
  }
  const keyOf = ({ command, options }: CommandOffer) => JSON.stringify([command, options]);
  return [...new Map([...removals, ...grants].map((offer) => [keyOf(offer), offer])).values()];
}

/** The new grant is for the time that the old one had left, as far as the config allows that now. */
function termsOf({ until, sudo, jump }: Grant, { clock, defaults }: ScheduleContext): Record<string, string> {
  const left = until === undefined ? Number.POSITIVE_INFINITY : toSeconds(parseStamp(until) - clock.now());
  const seconds = Math.min(left, defaults.ssh.longest);
  return { for: roundedExpiry(seconds), sudo: sudo ? 'yes' : 'no', jump: jump ? 'yes' : 'no' };
}

function roundedExpiry(seconds: number): string {
  if (!Number.isFinite(seconds)) return 'never';
  if (seconds > WEEK) return `${Math.floor(seconds / DAY)}d`;
  return `${Math.max(1, Math.floor(seconds / MINUTE))}min`;
}
