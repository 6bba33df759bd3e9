import type { Difference } from '../differences.ts';
import { type CommandRow, ROLES } from './row.ts';

type Found = Pick<Difference, 'what' | 'detail'>;

/** Lists where a line now does something else, hides something from policies or scripts, or needs less approval. */
export function compareRows(before: CommandRow, now: CommandRow): Found[] {
  if (before.command === undefined) return [];
  if (before.command !== now.command) return [{ what: `means ${now.command ?? 'nothing'}`, detail: before.command }];
  const [was, is] = [before, now].map(({ outcome }) => outcome.split(' ')[0]);
  if (was !== is) return [{ what: `is ${is}`, detail: `${before.outcome}, now ${now.outcome}` }];
  // A line that is now refused before any policy is asked hides nothing from them.
  if (is === 'refused' && !now.seen) return [];
  return [
    ...otherCalls(before.calls ?? [], now.calls ?? []),
    ...missing(before.audited, now.audited).map((option) => ({ what: `the audit lacks ${option}` })),
    ...Object.entries(before.seen ?? {}).flatMap(([about, facts]) => {
      if (!now.seen?.[about]) return [{ what: `policies are not asked about ${about}` }];
      return missing(facts, now.seen[about]).map((fact) => ({ what: `policies do not see ${fact}`, detail: about }));
    }),
    ...Object.entries(before.needs ?? {}).flatMap(([preset, byRole]) =>
      byRole.flatMap((needed, index) => {
        const needs = now.needs?.[preset]?.[index] ?? 'allowed';
        const detail = `${needed}, now ${needs}`;
        if (needs === 'denied')
          return needed === needs ? [] : [{ what: `${preset} denies the ${ROLES[index]}`, detail }];
        return asksAsMuch(needed, needs) ? [] : [{ what: `${preset} asks less of the ${ROLES[index]}`, detail }];
      }),
    ),
  ];
}

/** What is in `before` twice must be in `now` twice. */
function missing(before: readonly string[] = [], now: readonly string[] = []): string[] {
  const left = [...now];
  return before.filter((one) => !left.includes(one) || left.splice(left.indexOf(one), 1).length === 0);
}

function otherCalls(before: readonly string[], now: readonly string[]): Found[] {
  const [dropped, added] = [missing(before, now), missing(now, before)];
  const common = (calls: readonly string[]) => [
    ...new Set(calls.filter((one) => before.includes(one) && now.includes(one))),
  ];
  // A call may be made several times. Its repeats can be matched only if none was added or dropped.
  const [was, is] = dropped.length + added.length === 0 ? [before, now] : [common(before), common(now)];
  const isInOrder = was.join('\n') === is.join('\n');
  return [
    ...dropped.map((call) => ({ what: `drops ${call}` })),
    ...added.map((call) => ({ what: `adds ${call}` })),
    ...(isInOrder ? [] : [{ what: 'calls in another order' }]),
  ];
}

function asksAsMuch(before: string, now: string): boolean {
  if (before === 'allowed') return true;
  return before.split(' ').every((needed) => now.split(' ').some((need) => covers(need, needed)));
}

function covers(need: string, needed: string): boolean {
  if (need === needed || (need === 'typed-confirmation' && needed === 'confirmation')) return true;
  const [kind, role, count, orProof] = need.split(':');
  const [kindBefore, roleBefore, countBefore, orProofBefore] = needed.split(':');
  if (kind !== 'approvals' || kindBefore !== kind || (orProof && !orProofBefore)) return false;
  return (role === roleBefore || role === 'admin') && Number(count) >= Number(countBefore);
}
