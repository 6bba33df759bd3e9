import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { ClusterReader, Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { fillPlaceholders, RUN_MARKER } from '../../../src/core/plans/plan.ts';
import { readOriginalOfCopy } from '../../../src/core/pve/copy-notes.ts';
import { mapWithLimit } from '../../../src/core/waiting/slices.ts';
import { answerOf, attempt } from '../../cluster/reading/attempt.ts';
import { vmidOfBackup } from '../../guest/used-vmids.ts';
import type { GrantPeriod } from '../grants/history.ts';

/** A copy has the keys of its original. The bot's requests say what it has copied, and the copy's notes say it too. */

const CREATING_COMMANDS = ['clone', 'ct restore', 'vm restore', 'ct create', 'vm create'];
/** Each guest's notes cost a call, and stopped guests come first. Beyond this number, the requests alone tell. */
const MOST_NOTES_READ = 200;

type Named = Pick<Guest, 'vmid' | 'name'>;

/**
 * Finds the guests whose disks may descend from one that had these grants. Proxmox does not record the original of a
 * copy that was made by hand. So with `byName`, a guest that the bot did not make counts if its name holds a granted one.
 */
export async function findCopies(
  guests: readonly Guest[],
  grants: readonly GrantPeriod[],
  { reader, records, byName }: Pick<PlanContext, 'records'> & { reader: ClusterReader; byName: boolean },
): Promise<ReadonlySet<Guest>> {
  const candidates = guests.filter(({ type }) => grants.some(({ grant }) => (grant.type ?? 'lxc') === type));
  if (candidates.length === 0) return new Set();
  const reachable = candidates.filter(({ status }) => status !== 'unknown');
  const readable = reachable.toSorted((a, b) => (a.uptime ?? 0) - (b.uptime ?? 0)).slice(0, MOST_NOTES_READ);
  const details = await mapWithLimit(readable, (guest) => attempt(() => reader.guestDetailFromConfig(guest)));
  const notes = new Map(details.map(answerOf).map((detail) => [detail?.vmid, detail?.description]));
  const all = await readCreations(reader.name, records);
  const grantsOf = (vmid: number) => grants.filter(({ grant }) => grant.cluster === reader.name && grant.vmid === vmid);

  function isCopy({ vmid, name }: Named, creations: typeof all, seen: readonly number[]): boolean {
    const index = creations.findLastIndex((creation) => creation.vmid === vmid);
    const made = creations[index];
    const passedKeysOn = (original: Named, earlier: typeof all, atMs = Number.POSITIVE_INFINITY) =>
      // Imported keys are older than their record.
      grantsOf(original.vmid).some(({ grant, fromMs }) => grant.adopted || fromMs <= atMs) ||
      isCopy(original, earlier, [...seen, vmid]);
    if (made?.original && passedKeysOn(made.original, creations.slice(0, index), made.atMs)) return true;
    // Without the marker of that run, another guest may have the number now.
    if (made && notes.get(vmid)?.includes(made.marker)) return false;
    const noted = readOriginalOfCopy(notes.get(vmid));
    if (noted && !seen.includes(vmid) && passedKeysOn(noted, creations)) return true;
    const ofOthers = byName ? grants.filter((period) => !grantsOf(vmid).includes(period)) : [];
    return ofOthers.some(({ grant }) => `-${name}-`.includes(`-${grant.guest}-`));
  }
  return new Set(candidates.filter((guest) => isCopy(guest, all, [])));
}

/** Lists the guests that the bot has made, oldest first. */
async function readCreations(cluster: string, records: PlanContext['records']) {
  const requests = await records.requests({ cluster, commands: CREATING_COMMANDS, states: ['done'], limit: 1000 });
  const found = await mapWithLimit(requests.toReversed(), async ({ id, plan, endedAt }) => {
    // A plan of a newer version may not be understood. Then the notes of its guest tell.
    const change = answerOf(await attempt(async () => changesOfPlan(plan)))?.find((one) => one.kind === 'create');
    if (!change) return [];
    const source = change.backup === undefined ? change.original : vmidOfBackup(change.backup);
    const original = source === undefined ? undefined : { vmid: source, name: plan.target.name };
    return [{ vmid: change.vmid, original, atMs: endedAt, marker: fillPlaceholders(RUN_MARKER, { run: id }) }];
  });
  return found.flat();
}
