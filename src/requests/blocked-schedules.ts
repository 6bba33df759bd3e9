import type { BasicParts } from '../config/basic-parts.ts';
import { worded } from '../core/alerts/advice.ts';
import { openMembers } from '../core/alerts/members.ts';
import { type News, PROVEN_WELL } from '../core/alerts/news.ts';
import { MINUTE, toMs, toSeconds } from '../core/basics/time-units.ts';
import type { RequestRecord } from '../core/plans/request.ts';
import { cardText, commandText } from '../core/text/card-text.ts';
import { quoted } from '../core/text/parts.ts';
import { Rounds } from './rounds.ts';

interface Parts extends Pick<BasicParts, 'config' | 'store' | 'clock' | 'onBroken'> {
  readonly report: (cluster: string, news: readonly News[]) => Promise<unknown>;
}

/** Backup tests and closings of access settle their own requests, and have this long to do so. */
const SETTLES_WITHIN_MS = toMs(5 * MINUTE);

/**
 * A request whose result is unknown holds its locks until somebody closes it. One that a person has made is theirs to
 * close. One of a schedule has no owner, so it is an alert.
 */
export class BlockedSchedules extends Rounds<Parts> {
  protected override readonly everyMs = toMs(15);
  #hadNone = false;

  protected async checkAll(): Promise<void> {
    const { clock, config, report, store } = this.parts;
    const inDoubt = await store.requests({ states: ['in-doubt'] });
    // Most rounds find none, and then need not read the alerts.
    if (inDoubt.length === 0 && this.#hadNone) return;
    for (const cluster of Object.keys(config.clusters)) {
      const shown = (await store.incidents({ cluster, states: ['open'] })).flatMap(openMembers);
      const own = inDoubt.filter((request) => request.cluster === cluster);
      const news = blockedScheduleNews(own, shown, clock.now());
      if (news.length > 0) await report(cluster, news);
    }
    this.#hadNone = inDoubt.length === 0;
  }
}

type InDoubt = Pick<RequestRecord, 'id' | 'cluster' | 'actor' | 'createdAt' | 'endedAt'> & {
  readonly plan: Pick<RequestRecord['plan'], 'title' | 'guests'>;
};

const keyOf = ({ id }: InDoubt): string => `request/${id}`;

/** Compares the requests in doubt of one cluster with what its open alerts say. `now` is in epoch milliseconds. */
export function blockedScheduleNews(inDoubt: readonly InDoubt[], shown: readonly News[], now: number): News[] {
  const at = Math.floor(toSeconds(now));
  const told = shown.filter(({ kind }) => kind === 'schedule-blocked');
  const toldKeys = new Set(told.map(({ incident }) => incident));
  const keys = new Set(inDoubt.map(keyOf));
  const due = inDoubt.filter(
    ({ actor, createdAt, endedAt = createdAt }) => actor.platform === 'bot' && now - endedAt >= SETTLES_WITHIN_MS,
  );
  return [
    ...due.filter((request) => !toldKeys.has(keyOf(request))).map((request) => openingNews(request, at)),
    ...told.filter(({ incident }) => !keys.has(incident)).map((news) => endingNews(news, at)),
  ];
}

function openingNews(request: InDoubt, at: number): News {
  const { id, cluster, actor, plan, createdAt, endedAt = createdAt } = request;
  const lines = [
    cardText`The result of request ${id} is unknown: ${quoted(plan.title)}`,
    'Until it is closed, the schedule and other changes of the same guests wait for it.',
  ];
  const says = cardText`check what it has done, then close it: ${commandText('run cancel', { id })}`;
  return {
    kind: 'schedule-blocked',
    // It costs the tick of every summary, but can wait for the morning.
    severity: 'error',
    isQuiet: true,
    cluster,
    incident: keyOf(request),
    phase: 'opens',
    at,
    startedAt: Math.floor(toSeconds(endedAt)),
    guests: plan.guests?.map(({ vmid, name }) => ({ vmid, name })),
    offers: [{ label: `Show request ${id}`, command: 'run show', options: { id } }],
    ...worded(`Schedule BLOCKED: ${actor.id}, by request ${id}`, lines, { id: 'close-request', says, needs: [] }),
  };
}

function endingNews({ cluster, incident, guests, startedAt }: News, at: number): News {
  const words = worded(`${incident.replace('/', ' ')} is closed, and blocks nothing any more`);
  return {
    kind: 'schedule-unblocked',
    severity: 'info',
    ...PROVEN_WELL,
    cluster,
    incident,
    guests,
    startedAt,
    at,
    ...words,
  };
}
