import { createHash } from 'node:crypto';
import { naturalOrder } from '../../../src/core/text/order.ts';
import { inSlices } from '../../../src/core/waiting/slices.ts';
import { type RecoveryPlan, recoveryGuestLabel } from './page.ts';
import { systemRecoveryNotes } from './systems-section.ts';

/**
 * What a plan says of each guest, node, system and backup storage. It is stored, to find what is new in the next
 * plan. `mark` is a hash of the entry's lines.
 */
export type RecoveryEntries = Readonly<Record<string, { readonly says: string; readonly mark: string }>>;

const hashLines = (lines: readonly string[]): string =>
  createHash('sha256').update(lines.join('\n')).digest('base64url').slice(0, 12);

/** Times are left out, since they differ in every plan. */
export async function recoveryEntries({ state, nodes }: RecoveryPlan): Promise<RecoveryEntries> {
  const fates = nodes.flatMap(({ byHa, byHand, stuck }) => [
    ...byHa.map(({ member, to }) => ({ member, says: `HA starts it on ${to.join(' or ')}`, lines: [] })),
    ...byHand.map(({ member, to, lines }) => ({ member, says: `started by hand on ${to}`, lines })),
    ...stuck.map(({ member, why, lines = [] }) => ({ member, says: `must wait, since ${why}`, lines })),
  ]);
  return Object.fromEntries([
    ...(await inSlices(fates, (slice) =>
      slice.map(({ member, says, lines }) => [
        recoveryGuestLabel(member),
        {
          says: `on ${member.detail.node}${nodes.length > 1 ? `; if that fails, ${says}` : ''}`,
          mark: hashLines(lines),
        },
      ]),
    )),
    ...state.membership.members.map(({ name, address = '' }) => [`Node ${name}`, { says: address, mark: '' }]),
    ...state.places.map(({ id, settings }) => [
      `Backup storage ${id}`,
      { says: Object.values(settings).join(' '), mark: '' },
    ]),
    ...(state.spares ?? []).map((spare) => [
      `Spare ${spare.cluster}`,
      {
        says: spare.stuck ? `it takes all but ${spare.stuck.length} of the running guests` : 'not checked',
        mark: hashLines([
          ...(spare.stuck ?? []).map(({ guest }) => String(guest.vmid)),
          ...(spare.copies ?? []).map(({ way }) => JSON.stringify(way)),
        ]),
      },
    ]),
    ...systemRecoveryNotes(state.systems).map(({ title, recovery }) => [
      title,
      { says: 'it has a part on the page', mark: hashLines(recovery) },
    ]),
  ]);
}

export const vmidsOfEntries = (entries: RecoveryEntries): readonly number[] =>
  Object.keys(entries)
    .flatMap((key) => /^(?:CT|VM) (\d+) /.exec(key)?.[1] ?? [])
    .map(Number);

export function describeRecoveryChanges(before: RecoveryEntries, now: RecoveryEntries): readonly string[] {
  const names = [...new Set([...Object.keys(before), ...Object.keys(now)])].sort((a, b) => naturalOrder(a, b));
  return names.flatMap((name) => {
    const [old, current] = [before[name], now[name]];
    if (!current) return [`${name} is gone`];
    if (!old) return [`${name} is new: ${current.says}`];
    if (old.says !== current.says) return [`${name}: now ${current.says}`];
    if (old.mark !== current.mark) return [`${name}: its lines are different`];
    return [];
  });
}
