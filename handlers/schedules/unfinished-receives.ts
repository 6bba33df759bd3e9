import { toMs } from '../../src/core/basics/time-units.ts';
import { defineSchedule, type LostNode, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import { unlessFailed } from '../../src/core/failure.ts';
import { isHaDisarmed } from '../../src/core/ha/ha.ts';
import { vmidOfService } from '../../src/core/ha/ha-moves.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { type AbortIntent, hasReceiveToEnd, readLiveTargets } from '../replication/receives/receive.ts';
import { ReceiveAttempts } from '../replication/receives/receive-attempts.ts';

/** A watchdog has reset its node at most so long after HA's last report. HA takes the guests after two minutes. */
const RESET_BY_MS = toMs(80);

/**
 * A failed node often boots by itself while everybody sleeps, and about as fast as HA moves its guests. So a receive is
 * ended before the move if possible. Whatever is missed or refused then, the alert after the move still calls people.
 */
export const unfinishedReceives = defineSchedule({
  name: 'unfinished-receives',
  summary: 'Ends a failed node’s unfinished replication, before it rolls back a disk',
  schedule: '* * * * *',
  budget: 50,
  onAlert: 'unfinished-receive',
  async run(context) {
    const { alerts = [], lostNodes = [] } = context;
    const isCurrent = (key: string) =>
      alerts.some(({ id }) => id === key) || lostNodes.some((lost) => key.startsWith(keyOf(lost)));
    const attempts = await ReceiveAttempts.recall(context, isCurrent);

    for (const { id, news, openedAt } of alerts) {
      const { guest, facts } = news.at(-1) ?? {};
      // With that fact, the bot cannot end the receive, or is ending it already.
      if (!guest || facts?.receive) continue;
      if (attempts.isDue(id, guest.vmid, openedAt)) await attempts.end(id, guest.vmid);
    }
    for (const lost of lostNodes) await endBeforeHaMoves(lost, attempts, context);
    await attempts.remember();
  },
});

async function endBeforeHaMoves(lost: LostNode, attempts: ReceiveAttempts, context: ScheduleContext): Promise<void> {
  const resetAt = toMs(lost.aliveAt) + RESET_BY_MS;
  if (context.clock.now() < resetAt || attempts.isSettled(keyOf(lost))) return;
  await postEndedReceives(lost, (vmid) => attempts.wasTried(keyOf(lost, vmid)), context);
  // What cannot be read now is tried again in a few seconds, and monitoring reports it.
  const vmids = await unlessFailed(() => readGuestsOfResetNode(lost.node, context));
  if (!vmids) return;
  await mapWithLimit(vmids, async (vmid) => {
    const key = keyOf(lost, vmid);
    if (!attempts.isDue(key, vmid, resetAt)) return;
    const receive = await findWaitingReceive(vmid, context);
    // HA's move changes the plan, so an approval that was asked for before it would be asked for again.
    if (receive === 'waits') await attempts.end(key, vmid, { nowOrNever: true });
    // A node without quorum begins no replication, so none can come later.
    if (receive === 'none') attempts.settle(key);
  });
  if (vmids.every((vmid) => attempts.isSettled(keyOf(lost, vmid)))) attempts.settle(keyOf(lost));
}

const keyOf = ({ node, aliveAt }: LostNode, vmid?: number): string => `${node}/${aliveAt}/${vmid ?? ''}`;

/** The request of a schedule has no card unless it needs people. */
async function postEndedReceives(lost: LostNode, wasTried: (vmid: number) => boolean, context: ScheduleContext) {
  for (const { id, command, actor, createdAt, plan } of await context.requests(['done'])) {
    const isOwn = command === 'replication abort' && actor.platform === 'bot' && createdAt > toMs(lost.aliveAt);
    if (!isOwn || !wasTried(Number(plan.target.id))) continue;
    const { label, node } = plan.intent as AbortIntent;
    const line = `Ended the unfinished replication of ${label} on ${node} before it could roll back the disk (request ${id})`;
    await context.postBelow?.(lost.alert, id, line);
  }
}

/** Returns the guests that HA will take from a node, if it had a watchdog. It is undefined while the node is back. */
async function readGuestsOfResetNode(node: string, { reader }: ScheduleContext) {
  const [nodes, services, ha] = await Promise.all([reader.nodes(), reader.haServices(), reader.haManager()]);
  const own = services.filter(
    (one) => one.node === node && one.requested !== 'ignored' && !/^(freeze|error)$/.test(one.crmState ?? ''),
  );
  // HA arms the watchdog of a node only for guests that should run.
  if (isHaDisarmed(ha) || !own.some(({ requested = '' }) => /^(started|enabled)$/.test(requested))) return [];
  // The node may have returned since monitoring last looked.
  const isAway = nodes.some(({ name, online }) => name === node && !online);
  return isAway ? own.map(({ sid }) => vmidOfService(sid)) : undefined;
}

/** It is unknown if a node that could have one gave no answer. */
async function findWaitingReceive(vmid: number, context: ScheduleContext): Promise<'waits' | 'none' | 'unknown'> {
  const targets = await unlessFailed(() => readLiveTargets(vmid, context.reader));
  if (!targets) return 'unknown';
  const answers = await Promise.all(targets.map((to) => unlessFailed(() => hasReceiveToEnd(vmid, to, context))));
  if (answers.includes(true)) return 'waits';
  return answers.includes(undefined) ? 'unknown' : 'none';
}
