import type { DetectorWorld } from '../../../../core/news.ts';
import { span } from '../../../../core/text/format.ts';
import type { BackupJob } from '../../backups/jobs.ts';
import { someOf } from '../../guest-names.ts';
import { isHabit } from '../habit.ts';
import type { Scene, Trouble } from '../system.ts';
import type { Share, SharesMemory, View } from './memory.ts';

/** A share that does not work: is it the server or the node, and who needs it. */

export const shareKey = (name: string): string => `storage/share/${name.replace(/^\//, '')}`;

/** Whether a share's own alert tells of this storage, sooner and better than the list of storages could. */
export const isToldAsShare = (storage: string, { systems }: DetectorWorld): boolean =>
  systems.some(
    ({ title, troubles }) =>
      title === 'Shares' && troubles.some(({ key }) => `${key}/`.startsWith(`${shareKey(storage)}/`)),
  );

const WORDS = { hangs: 'HANGS', stale: 'STALE', failed: 'FAILS', unmounted: 'NOT MOUNTED', away: 'NOT AVAILABLE' };
type State = keyof typeof WORDS;

const worstOf = (views: readonly View[]): State =>
  (Object.keys(WORDS) as State[]).find((state) => views.some(({ mount }) => mount?.state === state)) ?? 'away';

export function wordOf({ views }: Share): string {
  if (views.length === 0) return 'unknown';
  return views.every(({ isOk }) => isOk) ? 'OK' : WORDS[worstOf(views)];
}

/** Those that write to it within a day, the next first. */
export const jobsTonight = ({ storages }: Share, jobs: readonly BackupJob[], at: number): BackupJob[] =>
  jobs
    .filter(({ storage, nextRun }) => storages.includes(storage) && nextRun !== undefined && nextRun - at <= 86_400)
    .sort((a, b) => a.nextRun! - b.nextRun!);

export const dueIn = ({ nextRun = 0 }: BackupJob, at: number): string =>
  nextRun > at ? `in ${span(nextRun - at)}` : 'now';

function needs(share: Share, bad: readonly View[], jobs: readonly BackupJob[], { at, world }: Scene) {
  const nodes = new Set(bad.map(({ node }) => node));
  const there = Object.values(world.guests).filter(({ node }) => nodes.has(node));
  const withDisks = new Set(bad.flatMap(({ mount }) => mount?.guests ?? []));
  const due = jobsTonight(share, jobs, at).flatMap((job) => {
    const named = new Set(job.all ? job.exclude : job.vmids);
    const guests = there
      .filter(({ node }) => !job.node || job.node === node)
      .filter(({ vmid, pool }) => (job.pool ? job.pool === pool : named.has(vmid) !== job.all));
    return guests.length > 0 ? [{ job, guests }] : [];
  });
  return {
    // A mount that hangs stops pvestatd too, and the state of the guests is then unknown.
    running: there.filter(({ vmid, status }) => withDisks.has(vmid) && status !== 'stopped'),
    job: due[0]?.job,
    saved: [...new Set(due.flatMap(({ guests }) => guests))],
  };
}

function cause({ source, views }: Share, state: State, where: string): { says: string; next: string } {
  const server = /^\/\/([^/]+)|^(.+?):\//.exec(source ?? '');
  const named = server ? `server ${server[1] ?? server[2]!}` : 'its server';
  if (state === 'stale')
    return { says: `The export on ${named} has changed.`, next: `unmount it on ${where}, and mount it again.` };
  const works = views.filter(({ isOk }) => isOk).map(({ node }) => node);
  if (works.length > 0)
    return {
      says: `It works on ${someOf(works, 3)}, so the server runs.`,
      next: `check the network and the access from ${where} to ${named}.`,
    };
  const says =
    views.length > 1 ? 'No node can use it: most likely it is the server.' : 'No other node tells if the server runs.';
  return { says, next: `check ${named} and the network to it.` };
}

export function troubleOf(share: Share, { jobs, troubled, absences }: SharesMemory, scene: Scene): Trouble[] {
  const { name, views } = share;
  const bad = views.filter(({ isOk }) => !isOk);
  if (bad.length === 0) return [];
  const state = worstOf(bad);
  const nodes = bad.map(({ node }) => node);
  const isEverywhere = bad.length > 1 && bad.length === views.length;
  const where = isEverywhere ? 'every node' : someOf(nodes, 3);
  // That Proxmox still lists it for a node proves nothing: its figures are up to five minutes old.
  const witnesses = views.filter(({ isOk, mount }) => !isOk || mount || state === 'away');
  const { says, next } = cause({ ...share, views: witnesses }, state, where);
  const { running, job, saved } = needs(share, bad, jobs, scene);
  const stands = running.length > 0;
  const absence = absences[shareKey(name)];
  const sleeps = !stands && absence && isHabit(absence, troubled[shareKey(name)]!.since, scene.at);
  const why = bad.find(({ mount }) => mount?.why)?.mount?.why;
  return [
    {
      key: state === 'away' ? `storage/${name}` : `${shareKey(name)}${stands ? '/disks' : ''}`,
      severity: stands ? 'critical' : isEverywhere ? 'error' : 'warning',
      nature: stands ? 'data' : 'wire',
      title: `Share “${name}” ${WORDS[state]} on ${where}`,
      means: [
        ...(stands ? ['Running guests cannot read or write their disks on it.'] : []),
        why ? `${why}. ${says}` : says,
        ...(sleeps ? ['It was away at this hour before, and came back.'] : []),
        ...(job ? [`Backup job ${job.id} needs it ${dueIn(job, scene.at)}.`] : []),
      ],
      guests: stands ? { says: 'Disks on it', all: running } : job && { says: 'Backups at risk', all: saved },
      next,
      nodes,
      parts: nodes,
      seenAt: Math.max(...bad.map(({ at }) => at)),
      after: sleeps ? 'shown' : patience(state, job, scene),
      subject: `Share ${name}`,
      over: `Share ${name} works again`,
      facts: { storage: name, nodes, everywhere: isEverywhere },
    },
  ];
}

function patience(state: State, job: BackupJob | undefined, { at, world }: Scene): Trouble['after'] {
  if (state === 'away') return 'shown';
  const isUrgent = job !== undefined && job.nextRun! - at <= 3600;
  const secondMiss = world.limits.pace.systems * 0.75;
  // A node that has just started mounts its shares a little later.
  if (state === 'unmounted') return isUrgent ? secondMiss : 180;
  return isUrgent ? 0 : secondMiss;
}
