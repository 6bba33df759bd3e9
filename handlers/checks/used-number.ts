import { defineCheck } from '../../src/core/changes/check.ts';
import { count, dateWithYear } from '../../src/core/text/format.ts';
import { comesBack, type Trace, tracesOfNumbers } from '../parts/used-numbers.ts';

/** Commands avoid the number of a destroyed guest. Where it is asked for, or no other is free, people are told what it has. */
export const usedNumber = defineCheck({
  name: 'used-number',
  kinds: ['create'],
  concerns: (change) => !comesBack(change),
  async look(changes, context) {
    const replicas = context.changes.flatMap((change) => (change.kind === 'replication' && change.target) || []);
    const used = await tracesOfNumbers(context, [...changes.map(({ node }) => node), ...replicas]);
    const risks = changes.flatMap(({ vmid }) => {
      const traces = used.get(vmid);
      if (!traces) return [];
      const left = [...Map.groupBy(traces, placeOf).values()].map((same) => textOf(same, context.zone));
      const says = `The number ${vmid} was another guest's, and the new one inherits what is left: ${left.join('; ')}.`;
      const brief = `The number ${vmid} was another guest's. Ask without it, and an unused one is chosen.`;
      return [{ code: 'used-number', vmid, says, brief }];
    });
    return { risks };
  },
});

function placeOf(trace: Trace): string {
  switch (trace.kind) {
    case 'backup':
      return `on ${trace.storage}`;
    case 'disk':
      return `on ${trace.storage} of ${trace.node}`;
    case 'backup-job':
      return `its place in backup job ${trace.id}`;
    case 'excluded':
      return `backup job ${trace.id} leaves it out`;
    case 'replication':
      return `replication job ${trace.id}`;
    case 'ha':
      return `HA manages ${trace.id}`;
  }
}

/** Of traces that have one place. */
function textOf(same: readonly Trace[], zone: string): string {
  const first = same[0]!;
  if (first.kind === 'disk') return `${count(same.length, 'disk')} ${placeOf(first)}`;
  if (first.kind !== 'backup') return placeOf(first);
  const newest = Math.max(...same.map((trace) => (trace.kind === 'backup' ? trace.at : 0)));
  return `${count(same.length, 'backup')} ${placeOf(first)}, the last of ${dateWithYear(newest * 1000, zone)}`;
}
