import { worded } from '../../core/alerts/advice.ts';
import type { Incident } from '../../core/alerts/incident.ts';
import { type News, PROVEN_WELL } from '../../core/alerts/news.ts';
import { toMs } from '../../core/basics/time-units.ts';
import { isNodeCall } from '../../core/plans/effects.ts';
import type { Store } from '../../core/store/store.ts';
import { cardText } from '../../core/text/card-text.ts';

/** Monitoring sees only that an unfinished receive is gone. A run's journal can prove that it was ended in time. */
export async function withProofOfEndedReceive(news: News, known: readonly Incident[], store: Store): Promise<News> {
  if (news.kind !== 'unfinished-receive' || news.phase !== 'ends') return news;
  const { cluster, incident, node, guest } = news;
  const alert = known.find(({ key }) => key === incident);
  if (!alert) return news;
  const foundAt = alert.news.findLast(({ phase }) => phase === 'opens')?.at;
  const endedSince = foundAt === undefined ? alert.openedAt : toMs(foundAt);
  const running = await store.requests({ cluster, states: ['running'] });
  for (const { id, plan } of [...running, ...(await store.requests({ cluster, endedSince }))]) {
    const step = plan.steps.find(
      ({ call }) =>
        isNodeCall(call) && call.verb === 'receive.end' && call.node === node && call.args.vmid === guest?.vmid,
    );
    const row = step && (await store.steps(id)).find(({ name }) => name === step.name);
    if (row?.state !== 'done' || !row.ours || (row.endedAt ?? 0) < endedSince) continue;
    const lines = [`Request ${id} ended it before it could roll back the disk.`];
    return { ...news, ...PROVEN_WELL, ...worded(cardText`${news.title} was ended`, lines) };
  }
  return news;
}
