import { z } from 'zod';
import { MINUTE, toMs } from '../../src/core/basics/time-units.ts';
import { hasElapsed } from '../../src/core/clock.ts';
import { defineSchedule } from '../../src/core/commands/schedule.ts';
import { receiveLock } from '../../src/core/plans/lock-names.ts';
import { OPEN_REQUEST_STATES } from '../../src/core/plans/request.ts';

/** By the id of each alert, when the bot last asked for the end of its receive. */
const memorySchema = z.record(z.string(), z.number());

/** A failed node often boots by itself while everybody sleeps. Whatever is refused here, the alert still calls people. */
export const unfinishedReceives = defineSchedule({
  name: 'unfinished-receives',
  summary: 'Ends an unfinished replication after a failover, before it rolls back a disk',
  schedule: '* * * * *',
  budget: 50,
  onAlert: 'unfinished-receive',
  async run({ alerts = [], clock, cluster, recall, remember, requestCommand, requests }) {
    const triedAt = memorySchema.safeParse(await recall()).data ?? {};
    const locks = (await requests(OPEN_REQUEST_STATES))
      // A person may have pressed the button and never confirmed.
      .filter(({ actor, state }) => state !== 'waiting' || actor.platform === 'bot')
      .flatMap(({ plan }) => plan.locks);
    for (const { id, news, openedAt } of alerts) {
      const { guest, facts } = news.at(-1) ?? {};
      if (!guest || facts?.receive || locks.includes(receiveLock(cluster, guest.vmid))) continue;
      // The pauses double, so that a lasting refusal does not fill the audit log.
      const last = triedAt[id];
      if (last && !hasElapsed(Math.min(last - openedAt, toMs(5 * MINUTE)), last, clock.now())) continue;
      await requestCommand('replication abort', { vmid: String(guest.vmid) });
      triedAt[id] = clock.now();
    }
    await remember(Object.fromEntries(alerts.map(({ id }) => [id, triedAt[id] ?? 0])));
  },
});
