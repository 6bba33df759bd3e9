import { createHash } from 'node:crypto';
import { inSlices } from '../../../src/core/slices.ts';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { label, type Plan } from './page.ts';
import { builtOf } from './systems-part.ts';

/** What a plan says of each guest, node, system and storage for backups, to tell what is new in the next one. */
export type Entries = Readonly<Record<string, { readonly says: string /** Of its lines. */; readonly mark: string }>>;

const markOf = (lines: readonly string[]): string =>
  createHash('sha256').update(lines.join('\n')).digest('base64url').slice(0, 12);

const withoutTimes = (text: string): string => text.replace(/, made \w+ \d+ \w+ \d\d:\d\d/g, '');

/** Times are left out: they differ with every look. */
export async function entriesOf({ state, nodes }: Plan): Promise<Entries> {
  const fates = nodes.flatMap(({ byHa, byHand, stuck }) => [
    ...byHa.map(({ member, to }) => ({ member, says: `HA starts it on ${to.join(' or ')}`, lines: [] })),
    ...byHand.map(({ member, to, lines }) => ({ member, says: `started by hand on ${to}`, lines })),
    ...stuck.map(({ member, why, lines = [] }) => ({ member, says: `must wait, since ${withoutTimes(why)}`, lines })),
  ]);
  return Object.fromEntries([
    ...(await inSlices(fates, (some) =>
      some.map(({ member, says, lines }) => [
        label(member),
        { says: `on ${member.detail.node}; if that fails, ${says}`, mark: markOf(lines) },
      ]),
    )),
    ...state.membership.members.map(({ name, address = '' }) => [`Node ${name}`, { says: address, mark: '' }]),
    ...state.places.map(({ id, settings }) => [
      `Backup storage ${id}`,
      { says: Object.values(settings).join(' '), mark: '' },
    ]),
    ...builtOf(state.systems).map(({ title, recovery }) => [
      title,
      { says: 'it has a part on the page', mark: markOf(recovery) },
    ]),
  ]);
}

export function changesBetween(before: Entries, now: Entries): readonly string[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(now)])].sort((a, b) => naturalOrder(a, b));
  return names.flatMap((name) => {
    const [old, current] = [before[name], now[name]];
    if (!current) return [`${name} is gone`];
    if (!old) return [`${name} is new: ${current.says}`];
    if (old.says !== current.says) return [`${name}: now ${current.says}`];
    return old.mark === current.mark ? [] : [`${name}: its lines are different`];
  });
}
