import type { BackupJob, Guest } from '../../src/core/cluster.ts';
import { defineCommand, type ReadContext } from '../../src/core/command.ts';
import { covers } from '../../src/core/pve/backup-jobs.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { keepText } from '../../src/core/pve/retention.ts';
import { count, dayNear } from '../../src/core/text/format.ts';
import { readOutside } from '../parts/outside.ts';

export const backupJobs = defineCommand({
  name: 'backup jobs',
  summary: 'Backup jobs: which guests they take, when they run next, what they keep, and which guests have none',
  examples: ['backup jobs'],
  options: {},
  action: 'backup.jobs',
  aliases: ['pvesh get /cluster/backup', 'cat /etc/pve/jobs.cfg'],
  risk: 'read',
  async answer(_options, context) {
    const { reader, root } = context;
    const [jobs, guests] = await Promise.all([reader.backupJobs(), reader.guests()]);
    const without = guests.filter((guest) => !jobs.some((job) => job.enabled && covers(job, guest)));
    const outside = await readOutside(guests, 'backup', reader);
    const of = `of ${count(guests.length, 'guest')}`;
    return {
      title:
        without.length > 0
          ? `${without.length} ${of} ${without.length === 1 ? 'has' : 'have'} NO backup job: cluster ${reader.name}`
          : `${jobs.length === 0 ? 'There is no backup job' : `${count(jobs.length, 'backup job')}, every guest is in one`}: cluster ${reader.name}`,
      tone: without.length > 0 ? 'warning' : jobs.length === 0 ? 'plain' : 'good',
      lines:
        without.length > 0
          ? [
              `Nothing backs up ${named(without)}.`,
              ...outside,
              ...(jobs.some(({ enabled }) => enabled) ? [`Next: ${root}backup cover`] : []),
            ]
          : outside,
      ...(jobs.length > 0
        ? {
            table: {
              columns: ['Job', 'Next run', 'Guests', 'Storage', 'Keeps of each'],
              rows: jobs.map((job) => [
                job.comment ? `${job.id} (${job.comment})` : job.id,
                nextText(job, context),
                guestsText(job, guests),
                job.storage ?? 'local',
                job.keep ? keepText(job.keep) : 'as its storage says',
              ]),
            },
          }
        : {}),
    };
  },
});

const SHOWN = 12;

const named = (guests: readonly Guest[]): string =>
  [
    ...guests.slice(0, SHOWN).map(({ vmid, name }) => `${vmid} ${name}`),
    ...(guests.length > SHOWN ? [`${guests.length - SHOWN} more`] : []),
  ].join(', ');

/** Of a list only guests that the asker may see, and numbers that no guest has: the job fails over those. */
function guestsText(job: BackupJob, guests: readonly Guest[]): string {
  const taken = guests.filter((guest) => covers(job, guest));
  const where = job.node ? ` on ${job.node}` : '';
  if (job.all) {
    const left = guests.filter(({ vmid }) => job.exclude.includes(vmid));
    return `all${where}${left.length > 0 ? ` but ${named(left)}` : ''}`;
  }
  if (job.pool) return `pool ${job.pool}${where}: ${named(taken) || 'nobody'}`;
  return `${named(taken) || 'none that you may see'}${where}`;
}

function nextText({ enabled, nextRun, schedule }: BackupJob, { clock, zone }: ReadContext): string {
  if (!enabled) return 'DISABLED';
  return nextRun === undefined ? scheduleText(schedule) : dayNear(nextRun * 1000, clock.now(), zone);
}
