import type { ChangeOf } from '../../src/core/changes/change.ts';
import { type CheckContext, type CheckFindings, defineCheck } from '../../src/core/changes/check.ts';
import type { Fact } from '../../src/core/chat/card.ts';
import type { BackupJob, Guest } from '../../src/core/cluster/cluster.ts';
import type { PlanDangerCode } from '../../src/core/plans/danger-codes.ts';
import type { PlanDanger } from '../../src/core/plans/plan.ts';
import { jobsWorkingFor } from '../backup/losses/ended-jobs.ts';
import { readGuestsOfBackupJob } from '../backup/losses/lost-backups.ts';
import { type GuestNamer, visibleGuestNamer } from '../cards/guest-names.ts';
import { askEachNode } from '../cluster/reading/per-node.ts';

/** Proxmox removes a backup job without a word about the guests that had no other. */
export const removedJobCheck = defineCheck({
  name: 'removed-job',
  kinds: ['remove-backup-job'],
  inspect: findGuestsLeftWithoutJob,
});

/** A card names this many, and counts the rest. */
const MOST_NAMED = 40;

async function findGuestsLeftWithoutJob(
  changes: readonly ChangeOf<'remove-backup-job'>[],
  { everything, reader }: CheckContext,
): Promise<CheckFindings> {
  const [jobs, nodes, nameGuests] = await Promise.all([
    everything.backupJobs(),
    everything.nodes(),
    visibleGuestNamer({ guests: async () => [...(await reader.guests()), ...(await reader.guestTemplates())] }),
  ]);
  const removed = jobs.filter(({ id }) => changes.some(({ job }) => job === id));
  const remaining = jobs.filter((job) => !removed.includes(job));
  const guests = (await Promise.all(removed.map((job) => readGuestsOfBackupJob(job, everything)))).flat();
  const online = nodes.filter(({ name, online }) => online && guests.some(({ node }) => node === name));
  const storages = await askEachNode(
    online.map(({ name }) => name),
    (node) => everything.storages(node),
  );
  const jobsOf = (guest: Guest) => jobsWorkingFor(guest, remaining, storages);
  const jobless = guests.filter((guest) => jobsOf(guest).length === 0);
  const covered = guests.filter((guest) => jobsOf(guest).length > 0);
  const unsure = covered.filter(({ node }) => !storages.has(node));
  return {
    risks: [
      ...dangerForEach(jobless, 'backups-end', `No backup job is left for ${nameGuests(jobless, MOST_NAMED)}.`),
      ...dangerForEach(
        unsure,
        'backups-unknown',
        `Whether another job can back up ${nameGuests(unsure, MOST_NAMED)} is unknown: the storages there cannot be read.`,
      ),
    ],
    observations: otherJobFacts(remaining, covered, jobsOf, nameGuests),
    actions: guests.map((guest) => ({ guest, action: 'backup.remove', risk: 'disruptive' })),
  };
}

/** Each guest has a danger of its own, so that one more needs a new approval. A card shows their common words once. */
const dangerForEach = (guests: readonly Guest[], code: PlanDangerCode, says: string): readonly PlanDanger[] =>
  guests.map(({ vmid }) => ({ code, vmid, says }));

function otherJobFacts(
  jobs: readonly BackupJob[],
  guests: readonly Guest[],
  jobsOf: (guest: Guest) => readonly BackupJob[],
  nameGuests: GuestNamer,
): readonly Fact[] {
  return jobs.flatMap((job) => {
    const taken = guests.filter((guest) => jobsOf(guest).includes(job));
    return taken.length > 0 ? [{ label: `Still in job ${job.id}`, value: nameGuests(taken, MOST_NAMED) }] : [];
  });
}
