import { type Plan, stampTime } from '../../../src/core/plan.ts';
import { guestLabel } from '../../../src/core/pve/operations.ts';
import type { Grant } from '../../../src/core/records-kept.ts';
import { stampText } from '../../parts/time-limits.ts';
import { type Ending, type Held, onlyQueued } from './revoke-plan.ts';

/** What becomes of each grant that ends, one line each. */

export const nameOf = ({ vmid, user }: Pick<Grant, 'vmid' | 'user'>): string => `${vmid} ${user}`;

export const labelOf = ({ guest, grant }: Pick<Ending, 'guest' | 'grant'>): string =>
  guest ? guestLabel(guest) : `CT ${grant.vmid} ${grant.guest}`;

export function endLines(endings: readonly Ending[], held: Held, now: number, zone: string): readonly string[] {
  return [
    ...endings.map((ending) => endLine(ending, now, zone)),
    ...onlyQueued(held).map(
      ({ grant }) => `CT ${grant.vmid} ${grant.guest}: the approved access that waits for it is dropped`,
    ),
  ];
}

function endLine(ending: Ending, now: number, zone: string): string {
  const { wayStays } = ending;
  const line = insideLine(ending, now, zone);
  return wayStays === undefined ? line : `${line}; jump host access ends once ${wayStays} can be reached`;
}

function insideLine(ending: Ending, now: number, zone: string): string {
  const { when, why, remove, rootGroup } = ending;
  const { jump, ...grant } = ending.grant;
  const way = jump !== undefined && ending.wayStays === undefined;
  const label = labelOf(ending);
  if (when === 'gone') return `${label}: ${why ?? 'it is out of reach'}${way ? '; jump host access ends' : ''}`;
  if (when === 'later') {
    const latest = grant.until !== undefined && stampTime(grant.until) > now;
    const end = latest ? `, at the latest ${stampText(grant.until!, zone)}` : '';
    return `${label}: ${why ?? 'it is out of reach'}. ${way ? 'Jump host access ends now, the' : 'The'} keys of ${grant.user} end once it runs${end}`;
  }
  if (ending.absent)
    return `${label}: the account ${grant.user} no longer exists${way ? '; jump host access ends' : ''}`;
  const account = remove ? `the account ${grant.user} is removed` : `the account ${grant.user} stays`;
  const sudo = grant.sudo && !remove ? ', sudo too' : '';
  const root = rootGroup === undefined ? '' : `, and stays in the group ${rootGroup}`;
  return `${label}: keys${way ? ' and jump host access' : ''} end${rootGroup === undefined ? sudo : ''}; ${account}${root}`;
}

/** Begins each line about what a plan cannot remove, so that somebody does. */
export const NOT_REMOVED = 'NOT removed: ';
export function leftLines(endings: readonly Ending[], hidden: number, cluster: string): readonly string[] {
  return [
    ...endings.flatMap(({ left }) => (left === undefined ? [] : [`${NOT_REMOVED}${left}`])),
    ...(hidden > 0 ? [`${NOT_REMOVED}access on cluster ${cluster} that you may not see`] : []),
  ];
}

/** Whether a part of it could not be done yet. */
export const someWaits = ({ risks }: Plan): boolean => risks.some(({ code }) => code === 'stopped');

export const laterRisk = (ending: Ending) => ({
  code: 'stopped',
  says: `The keys in ${labelOf(ending)} stay until the bot can reach it (${ending.why ?? 'it is out of reach'}).`,
});
