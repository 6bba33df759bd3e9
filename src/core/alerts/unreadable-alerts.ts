import { z } from 'zod';
import { toSeconds } from '../basics/time-units.ts';
import { worded } from './advice.ts';
import { EXPECTED_LABEL } from './expected-offer.ts';
import type { Incident } from './incident.ts';
import type { News } from './news.ts';
import { SEVERITIES } from './severity.ts';

/** All open alerts are read for each piece of news, so a single one that is damaged would stop monitoring. */

const text = z.union([z.string(), z.array(z.unknown())]);
const names = z.array(z.string());
const objects = z.array(z.object({}));

const newsSchema = z
  .object({
    kind: z.string(),
    severity: z.enum(SEVERITIES),
    incident: z.string(),
    phase: z.enum(['opens', 'goes-on', 'ends', 'note']),
    text: z.string(),
    title: text.optional(),
    lines: z.array(text).optional(),
    guests: objects.optional(),
    offers: objects.optional(),
    nodes: names.optional(),
    parts: names.optional(),
    facts: z.object({}).optional(),
  })
  .refine(({ title, lines }) => title === undefined || lines !== undefined);

const alertSchema = z.object({
  id: z.string(),
  cluster: z.string(),
  key: z.string(),
  kind: z.string(),
  severity: z.enum(SEVERITIES),
  state: z.enum(['open', 'resolved']),
  openedAt: z.number(),
  changedAt: z.number(),
  news: z.array(newsSchema).min(1),
  held: z.string().optional(),
  muted: z.array(z.object({ points: names })).optional(),
  escalations: z.array(z.object({ points: names.optional() })).optional(),
  absences: objects.optional(),
  advising: z.array(z.object({ text: z.string() })).optional(),
});

export const isReadableNews = (value: unknown): value is News => newsSchema.safeParse(value).success;
export const isReadableAlert = (value: unknown): value is Incident => alertSchema.safeParse(value).success;

/** Nobody knows what the alert said, so it stays open until a person closes it. */
export function standInForAlert(
  known: Pick<Incident, 'id' | 'cluster' | 'state' | 'openedAt' | 'changedAt'>,
): Incident {
  const { id, cluster, openedAt } = known;
  const key = `unreadable/${id}`;
  const rated = { kind: 'bot-trouble', severity: 'warning' } as const;
  const words = worded(`Alert ${id} cannot be read`, ['Its record in the store is damaged, or from a later version.'], {
    id: 'check-unreadable',
    says: `check the problem that its first card named, then close it with “${EXPECTED_LABEL}”.`,
    needs: [],
  });
  const at = Math.floor(toSeconds(openedAt));
  const news: News = { ...rated, ...words, cluster, incident: key, phase: 'opens', at, facts: { isUncheckable: true } };
  return { ...known, ...rated, key, news: [news], reminders: 0, flaps: 0 };
}
