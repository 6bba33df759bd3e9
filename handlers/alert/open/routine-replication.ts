import { worded } from '../../../src/core/alerts/advice.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { vmidsIn } from '../../../src/core/text/parts.ts';

/** In an outage, every replication job is reversed or waits. Line by line, that would bury what else has happened. */

/** It is undefined for what needs a line of its own, such as a disabled job or the state of lost changes. */
function routineOf({ kind, guest, to, facts }: News): string | undefined {
  if (kind === 'replication-followup-of-failover' && guest && to) return `Replication waits for ${to}`;
  if (kind !== 'replication-direction-switched' || facts?.cause !== 'failover') return undefined;
  return facts.isDisabled ? undefined : 'Replication was reversed';
}

/** `news` holds only what the reader may see, and so does the line that stands for several. */
export function foldRoutineReplication(news: readonly News[]): readonly News[] {
  const byRoutine = Map.groupBy(news, routineOf);
  return news.flatMap((item) => {
    const routine = routineOf(item);
    const alike = byRoutine.get(routine) ?? [];
    if (routine === undefined || alike.length < 2) return item;
    if (item !== alike.at(-1)) return [];
    const vmids = new Set(alike.flatMap(({ guest, title }) => guest?.vmid ?? vmidsIn(title)));
    const guests = [...vmids].sort((a, b) => a - b).join(', ');
    return { ...item, ...worded(guests === '' ? routine : `${routine}: ${guests}`) };
  });
}
