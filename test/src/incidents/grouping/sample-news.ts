import type { Incident } from '../../../../src/core/alerts/incident.ts';
import type { News } from '../../../../src/core/alerts/news.ts';
import { groupNews } from '../../../../src/incidents/grouping/grouping.ts';
import { withWording } from '../../../support/fakes/wording.ts';

export const MINUTE = 60_000;
export const T0 = Date.UTC(2026, 10, 21, 1);
export const backup = (n: number, more: Partial<News> = {}): News =>
  withWording({
    kind: 'backup-failed',
    severity: 'error',
    cluster: 'off',
    incident: `backup/${n}`,
    phase: 'opens',
    guest: { vmid: n },
    text: `${n}: No space left on device`,
    ...more,
  });
export const node = (more: Partial<News> = {}): News =>
  withWording({
    kind: 'node-lost',
    severity: 'critical',
    cluster: 'off',
    incident: 'node/ovh2',
    phase: 'opens',
    node: 'ovh2',
    text: 'ovh2 LOST',
    ...more,
  });

/** Folds step by step, as one process or many would. */
export function lived(...steps: (readonly [number, ...News[]])[]): { all: Incident[]; notes: News[] } {
  const all = new Map<string, Incident>();
  const notes: News[] = [];
  for (const [minute, ...news] of steps) {
    const folded = groupNews([...all.values()], news, T0 + minute * MINUTE);
    for (const incident of folded.changed) all.set(incident.id, incident);
    notes.push(...folded.notes);
  }
  return { all: [...all.values()], notes };
}
