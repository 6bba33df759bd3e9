import type { ReplicationState } from '../../src/core/cluster.ts';
import { defineCommand } from '../../src/core/command.ts';
import { scheduleText } from '../../src/core/pve/calendar-event.ts';
import { count, span } from '../../src/core/text/format.ts';
import { guest, optional } from '../parts/options.ts';
import { readOutside } from '../parts/outside.ts';
import { jobState, replicationStates } from '../parts/replication-state.ts';

export const replicationList = defineCommand({
  name: 'replication list',
  summary: 'Replication jobs, and how old each copy is',
  examples: ['replication list', 'replication list 103'],
  options: { vmid: optional(guest, 'Only the jobs of this guest') },
  positional: ['vmid'],
  action: 'replication.list',
  aliases: ['pvesr', 'pvesr list', 'pvesr status'],
  risk: 'read',
  async answer({ vmid }, context) {
    const { reader, clock, root } = context;
    const only = vmid === undefined ? undefined : await reader.findGuest(vmid);
    const jobs = (await reader.replicationJobs()).filter((job) => !only || job.guest === only.vmid);
    if (jobs.length === 0) {
      return {
        title: `${only ? `${only.vmid} ${only.name} is not replicated` : 'No replication jobs that you may see'}: cluster ${reader.name}`,
        tone: 'plain',
        footer: `${root}replication add vmid:${only?.vmid ?? '…'} target:…`,
      };
    }
    const [guests, nodes] = await Promise.all([reader.guests(), reader.nodes()]);
    const replicated = new Set(jobs.map((job) => job.guest));
    const [{ byJob: states }, outside] = await Promise.all([
      replicationStates(nodes, context),
      readOutside(
        guests.filter((each) => replicated.has(each.vmid)),
        'replication',
        reader,
      ),
    ]);
    const names = new Map(guests.map((each) => [each.vmid, each.name]));
    const now = clock.now() / 1000;
    const rows = jobs.map((job) => ({ job, state: jobState(job, states.get(job.id), now) }));
    const bad = rows.filter(({ state }) => !state.well).length;
    return {
      title: `${bad === 0 ? `${count(jobs.length, 'replication job')} OK` : `${bad} of ${count(jobs.length, 'replication job')} NOT OK`}: cluster ${reader.name}`,
      tone: bad === 0 ? 'good' : 'warning',
      ...(outside.length > 0 ? { lines: outside } : {}),
      table: {
        columns: ['Guest', 'State', 'Copy', 'Nodes', 'Schedule', 'Job'],
        rows: rows.map(({ job, state }) => [
          `${job.guest} ${names.get(job.guest) ?? '?'}`,
          state.text,
          ageText(states.get(job.id), now),
          `${states.get(job.id)?.source ?? job.source ?? '?'} → ${job.target}`,
          scheduleText(job.schedule),
          job.id,
        ]),
      },
    };
  },
});

function ageText(state: ReplicationState | undefined, now: number): string {
  if (!state) return 'unknown';
  return state.lastSync > 0 ? `${span(now - state.lastSync)} old` : 'never';
}
