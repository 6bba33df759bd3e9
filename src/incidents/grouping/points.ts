import type { Escalation, Incident } from '../../core/alerts/incident.ts';
import { guestsWithProblem } from '../../core/alerts/members.ts';
import type { News, Severity } from '../../core/alerts/news.ts';
import { kindHasTrait, kindInfo } from '../../core/alerts/news-kinds.ts';
import { SEVERITIES } from '../../core/alerts/severity.ts';
import { hasSeverityAtLeast } from '../kinds.ts';
import { isDataAtRisk, isSystemNews } from './system-groups.ts';

/** A point is one statement of a news item: a severity, an affected thing, or a next step. */
export interface Point {
  readonly why: Escalation['why'];
  /** The same statement always has the same name. */
  readonly name: string;
  readonly news: News;
}

/** That a node must stay off matters more than all that came with it, and no storm explains it away. */
const KEEP_OFF = 'keep-off';
export const isKeepOff = ({ name }: Pick<Point, 'name'>): boolean => name.endsWith(` asks ${KEEP_OFF}`);

export const namesOf = (points: readonly Point[]): string[] => points.map(({ name }) => name);
export const currentPoints = ({ news }: Incident): Point[] => currentProblems(news).flatMap(pointsOf);

/**
 * Returns, for each open member, the newest news of each kind, guest, node and job since that member last ended.
 * A system says everything in each of its news, so only the kind counts there.
 */
export function currentProblems(history: readonly News[]): News[] {
  const byMember = new Map<string, Map<string, News>>();
  for (const news of history) {
    const { incident, phase, kind, guest, node, jobId } = news;
    if (phase === 'ends') byMember.delete(incident);
    if (phase === 'ends' || phase === 'note') continue;
    const topic = isSystemNews(news) ? kind : [kind, guest?.vmid, node, jobId].join();
    const byTopic = byMember.get(incident) ?? new Map<string, News>();
    byMember.set(incident, byTopic.set(topic, news));
  }
  return [...byMember.values()].flatMap((byTopic) => [...byTopic.values()]);
}

/** An alert keeps the highest severity that it has had. This says whether it is still that severe. */
export const isAtLeastNow = ({ news }: Incident, minimum: Severity): boolean =>
  currentProblems(news).some(({ severity }) => hasSeverityAtLeast(severity, minimum));

export function pointsOf(news: News): Point[] {
  const point = (why: Point['why'], name: string): Point => ({ why, name: `${news.incident} ${why} ${name}`, news });
  const severities = SEVERITIES.filter((severity) => hasSeverityAtLeast(news.severity, severity));
  const partReason = kindHasTrait(news.kind, 'levels') ? 'worse' : 'new';
  return [
    ...severities.map((severity) => point('worse', severity)),
    ...(isDataAtRisk(news) ? [point('worse', 'data at risk')] : []),
    ...problemNames(news).map((name) => point('new', name)),
    ...(news.parts ?? []).map((part) => point(partReason, part)),
    ...stepNames(news).map((name) => point('asks', name)),
  ];
}

function problemNames(news: News): string[] {
  const { kind, guest } = news;
  if (kindHasTrait(kind, 'followUp')) return [];
  // Guests that merely suffer from a pool or a node are not problems of their own.
  const isAboutGuests = guest !== undefined || kindInfo(kind).topic === 'backup' || kindInfo(kind).topic === 'guest';
  if (!isAboutGuests) return [kind];
  return [kind, ...guestsWithProblem(news).map(({ vmid }) => `${kind} ${vmid}`)];
}

function stepNames(news: News): string[] {
  const { id = 'wait' } = news.advice ?? {};
  const names = id === 'wait' ? [] : [id];
  if (news.facts?.rescue?.length) names.push(KEEP_OFF);
  return names;
}
