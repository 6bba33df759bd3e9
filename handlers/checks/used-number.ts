import { toMs } from '../../src/core/basics/time-units.ts';
import { defineCheck } from '../../src/core/changes/check.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import { countOf, formatDateWithYear, listAtMost } from '../../src/core/text/format.ts';
import { readVmidTraces, restoresOwnVmid, type VmidTrace } from '../guest/used-vmids.ts';

const MOST_PLACES_NAMED = 4;

/** Commands avoid the vmid of a destroyed guest. Where it is asked for, or no other is free, the card says what is left of that guest. */
export const usedNumberCheck = defineCheck({
  name: 'used-number',
  kinds: ['create'],
  concerns: (change) => !restoresOwnVmid(change),
  async inspect(changes, context) {
    const replicas = context.changes
      .filter((change) => change.kind === 'replication')
      .flatMap(({ target }) => target ?? []);
    const { byVmid, unread } = await readVmidTraces(context, [...changes.map(({ node }) => node), ...replicas]);
    const shared = await context.everything.sharedVmids?.();
    const risks = changes.flatMap(({ vmid }) => {
      const traces = byVmid.get(vmid);
      // The check shared-number speaks of a number that another cluster still uses.
      if (!traces || (shared?.storageByVmid.has(vmid) && traces.every(({ kind }) => kind === 'backup'))) return [];
      const left = [...Map.groupBy(traces, describePlace)].map(([place, group]) =>
        describeTraces(place, group, context.zone),
      );
      const says = `The number ${vmid} was another guest's, and the new one inherits what is left: ${left.join('; ')}.`;
      const brief = `The number ${vmid} was another guest's. Ask without it, and an unused one is chosen.`;
      return [{ code: 'used-number' as const, vmid, says, brief }];
    });
    // Not a danger, since a storage that answers only now and then would void approvals.
    const observations = unread.length > 0 ? changes.map(({ vmid }) => describeUnread(vmid, unread)) : [];
    return { risks, observations };
  },
});

const describeUnread = (vmid: number, places: readonly string[]): Fact => ({
  label: 'Not readable',
  value: `${listAtMost(places, MOST_PLACES_NAMED)}. If an earlier guest left something there under the number ${vmid}, the new one inherits it, and its jobs may delete those backups or disks.`,
  stands: 'among-dangers',
  isInResult: true,
});

function describePlace(trace: VmidTrace): string {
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

/** The traces of one place are all of one kind. */
function describeTraces(place: string, traces: readonly VmidTrace[], zone: string): string {
  if (traces.some(({ kind }) => kind === 'disk')) return `${countOf(traces.length, 'disk')} ${place}`;
  const backups = traces.filter((trace) => trace.kind === 'backup');
  if (backups.length === 0) return place;
  const newest = Math.max(...backups.map(({ at }) => at));
  return `${countOf(backups.length, 'backup')} ${place}, the last of ${formatDateWithYear(toMs(newest), zone)}`;
}
