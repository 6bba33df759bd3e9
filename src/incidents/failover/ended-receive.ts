import { worded } from '../../core/alerts/advice.ts';
import { closingNews } from '../../core/alerts/closing.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { openMembers } from '../../core/alerts/members.ts';
import { type News, PROVEN_WELL } from '../../core/alerts/news.ts';
import { toMs, toSeconds } from '../../core/basics/time-units.ts';
import { isNodeCall } from '../../core/plans/effects.ts';
import { showRollbacksLine } from '../../core/pve/unfinished-receive.ts';
import type { Store } from '../../core/store/store.ts';
import { asCode, cardText } from '../../core/text/card-text.ts';
import { guestPart } from '../../core/text/parts.ts';

/**
 * Monitoring sees only that an unfinished receive is gone. Unless a run's journal proves that it was ended in time, the
 * disk may have been rolled back, and the alert stays open until somebody acknowledges that.
 */

export const openReceives = (open: readonly Incident[]) =>
  open
    .filter(({ kind }) => kind === 'unfinished-receive')
    .flatMap((alert) => openMembers(alert).map((news) => ({ alert, news, state: news.facts?.receive })));

export async function withVerdictOnReceive(news: News, open: readonly Incident[], store: Store): Promise<News> {
  if (news.kind !== 'unfinished-receive' || !news.unseen || news.facts?.closedFor) return news;
  const alert = open.find(({ key }) => key === news.incident);
  return alert ? judgeGoneReceive(news, alert, store) : news;
}

/** Returns what follows from an acknowledgement, or from the end of a run that was still at work. */
export async function dueReceiveNews(open: readonly Incident[], store: Store, now: number): Promise<News[]> {
  const due: News[] = [];
  for (const { alert, news, state } of openReceives(open)) {
    if (state === 'ending') due.push(await judgeGoneReceive(news, alert, store));
    if (state === 'vanished' && alert.acknowledged)
      due.push(closingNews(news, 'by-hand', cardText`Unless that is done, ${howToCheck(news)}`, toSeconds(now)));
  }
  return due;
}

const howToCheck = ({ node = '', guest }: News) =>
  cardText`check as root on ${node}: ${asCode(showRollbacksLine(guest?.vmid))}. If it shows a rollback or a receive while the guest ran there, stop the guest at once. Then check its file systems, or restore a backup.`;

async function judgeGoneReceive({ unseen: _, ...news }: News, alert: Incident, store: Store): Promise<News> {
  const subject = cardText`${news.guest ? guestPart(news.guest) : 'a guest'} on ${news.node ?? ''}`;
  const { request, isDone } = (await findEndingRun(news, alert, store)) ?? {};
  if (request && isDone) {
    const who = request.actor.platform === 'bot' ? `Bascule itself (request ${request.id})` : `Request ${request.id}`;
    const title = cardText`the unfinished replication of ${subject} was ended`;
    return { ...news, ...PROVEN_WELL, ...worded(title, [`${who} ended it before it could roll back the disk.`]) };
  }
  const stillOpen = { ...news, phase: 'goes-on', severity: 'critical' } as const;
  const ending = cardText`Ending the unfinished replication of ${subject}`;
  if (request) return { ...stillOpen, ...worded(ending), facts: { receive: 'ending' } };
  const lines = ['Its unfinished replication is gone, and Bascule did not end it.', ...news.lines];
  const further = [
    'The failed node may have the only undamaged copy. Returning that node to normal skips this guest until you acknowledge this alert.',
  ];
  const advice = { id: 'check-rollback', says: howToCheck(news), needs: [], further };
  const title = cardText`Disk may have been ROLLED BACK: ${subject}`;
  return { ...stillOpen, ...worded(title, lines, advice), facts: { receive: 'vanished' } };
}

async function findEndingRun({ cluster, node, guest }: News, alert: Incident, store: Store) {
  // The end of a later receive says nothing about the one that vanished.
  if (alert.news.some(({ facts }) => facts?.receive === 'vanished')) return undefined;
  const foundAt = alert.news.findLast(({ phase }) => phase === 'opens')?.at;
  const endedSince = foundAt === undefined ? alert.openedAt : toMs(foundAt);
  const running = await store.requests({ cluster, states: ['running'] });
  for (const request of [...(await store.requests({ cluster, endedSince })), ...running]) {
    const step = request.plan.steps.find(
      ({ call }) =>
        isNodeCall(call) && call.verb === 'receive.end' && call.node === node && call.args.vmid === guest?.vmid,
    );
    const row = step && (await store.steps(request.id)).find(({ name }) => name === step.name);
    if (row?.state === 'done' && row.ours && (row.endedAt ?? 0) >= endedSince) return { request, isDone: true };
    // The process is gone before the node answers, since that waits for ZFS.
    if (row?.state === 'intent' && request.state === 'running') return { request, isDone: false };
  }
  return undefined;
}
