import type { ChangedGuest } from '../../../src/core/changes/change.ts';
import { describeChangedGuest, readGuestsWithDetail } from '../../../src/core/changes/changed-guests.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { askBriefly, type Cover } from './cover.ts';

/** Describes the guests of a silence for the policies. Where a cluster does not answer, they count as last seen. */
export async function concernedGuests({ guests = [] }: Cover, context: PlanContext): Promise<ChangedGuest[]> {
  const { clusters, everything, monitored, previous } = context;
  const ofClusters = clusters.map(async ({ name, reader }) => {
    const vmids = new Set(guests.filter(({ cluster }) => cluster === name).map(({ vmid }) => vmid));
    const read = await askBriefly(() => readGuestsWithDetail(vmids, name === everything.name ? everything : reader));
    if (read) return [...read.values()].map((guest) => describeChangedGuest(name, guest, [], []));
    if (previous?.guests) return previous.guests.filter(({ cluster }) => cluster === name);
    const seen = (await monitored?.lastSeen(name))?.guests ?? (await reader.guests());
    return seen
      .filter(({ vmid }) => vmids.has(vmid))
      .map((guest) => describeChangedGuest(name, { guest, detail: undefined }, [], []));
  });
  const all = (await Promise.all(ofClusters)).flat().sort((a, b) => a.vmid - b.vmid);
  return all.map((guest) => ({ ...guest, isUnchanged: true }));
}
