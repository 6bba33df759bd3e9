import type { Guest } from '../../src/core/cluster/cluster.ts';
import { defineSchedule, type ScheduleContext } from '../../src/core/commands/schedule.ts';
import type { Json } from '../../src/core/plans/plan.ts';
import { withDeadline } from '../../src/core/waiting/bystanders.ts';
import { giveWay } from '../../src/core/waiting/give-way.ts';
import { mapWithLimit } from '../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../cluster/reading/attempt.ts';
import {
  HISTORY_SCHEDULE,
  recordsWithinLimits,
  recordWithReading,
  settingsHistorySchema,
} from '../task/history/record.ts';

/** Each guest costs its node one call. Beyond so many, they take turns. */
const GUESTS_PER_ROUND = 500;

/** It does not run again after a command, since that would read every guest each time. A request knows its own values. */
export const settingsHistory = defineSchedule({
  name: HISTORY_SCHEDULE,
  summary: 'Records changed settings for the history of each guest, and posts nothing',
  schedule: '*/10 * * * *',
  budget: 0,
  runsWithoutChannel: true,
  async run(context) {
    // As for a command, a node that hangs is given up after two seconds.
    await withDeadline(() => compareSettings(context));
  },
});

async function compareSettings({ reader, clock, recall, remember }: ScheduleContext): Promise<void> {
  // Monitoring reports a cluster that does not answer. Here it only makes the span of the next changes longer.
  const listed = answerOf(await attempt(() => Promise.all([reader.guests(), reader.nodes()])));
  if (!listed) return;
  const [guests, nodes] = listed;
  const offline = new Set(nodes.flatMap(({ name, online }) => (online ? [] : name)));
  const memory = await recall(settingsHistorySchema);
  const records = { ...memory?.guests };
  const reachable = guests.filter(({ node }) => !offline.has(node));
  const due = guestsInTurn(reachable, memory?.lastTurn);
  await mapWithLimit(due, async (guest) => {
    const settings = answerOf(await attempt(() => reader.settings(guest)));
    const record = settings && recordWithReading(records[guest.vmid], { settings, type: guest.type, at: clock.now() });
    if (record) records[guest.vmid] = record;
  });
  await giveWay();
  const kept = recordsWithinLimits(records, new Set(guests.map(({ vmid }) => vmid)), clock.now());
  // The store leaves out what is undefined.
  await remember({ guests: kept, lastTurn: due.at(-1)?.vmid } as unknown as Json);
}

function guestsInTurn(guests: readonly Guest[], lastTurn = 0): readonly Guest[] {
  const sorted = guests.toSorted((a, b) => a.vmid - b.vmid);
  const waiting = sorted.filter(({ vmid }) => vmid > lastTurn);
  return [...waiting, ...sorted.filter(({ vmid }) => vmid <= lastTurn)].slice(0, GUESTS_PER_ROUND);
}
