import type { Fact } from '../../src/core/card.ts';
import type { Guest, HaService, Node, ReplicationJob, ReplicationState } from '../../src/core/cluster.ts';
import { defineCommand } from '../../src/core/command.ts';
import { count, timeOfDay, usedOf } from '../../src/core/text/format.ts';
import { attempt, describe } from '../parts/guests.ts';
import { cluster } from '../parts/options.ts';
import { spareNodes } from '../parts/quorum.ts';
import { jobState, replicationStates, type States } from '../parts/replication-state.ts';

/** Replication jobs named one by one. */
const MOST = 5;

export const clusterStatus = defineCommand({
  name: 'cluster status',
  summary: 'Quorum, nodes, guests, HA and replication at a glance',
  examples: ['cluster status', 'cluster status off'],
  options: { cluster },
  positional: ['cluster'],
  action: 'cluster.status',
  aliases: ['status', 'cluster', 'pveversion …', 'ha-manager', 'ha-manager status …', 'ha-manager config …'],
  risk: 'read',
  everyCluster: true,
  async answer(_options, context) {
    const { reader, clock, zone, root } = context;
    const [membership, nodes, guests, version, services, jobs] = await Promise.all([
      reader.membership(),
      reader.nodes(),
      reader.guests(),
      attempt(() => reader.version()),
      attempt(() => reader.haServices()),
      attempt(() => reader.replicationJobs()),
    ]);
    const states = await replicationStates(nodes, context);
    const down = nodes.filter((node) => !node.online);
    const dead = new Set(down.map((node) => node.name));
    const known = 'value' in jobs ? judged(jobs.value, states) : [];
    const unwell = notWell(known, states, clock.now() / 1000);
    const troubles = [...haTrouble('value' in services ? services.value : []), ...failing([...states.byJob.values()])];
    return {
      title: `${membership.quorate ? 'Quorum OK' : 'NO quorum'}, ${nodes.length - down.length} of ${count(nodes.length, 'node')} up: cluster ${reader.name}`,
      tone: !membership.quorate
        ? 'bad'
        : down.length > 0 || troubles.length > 0 || unwell.length > 0
          ? 'warning'
          : 'good',
      lines: troubles,
      facts: [
        ...(membership.quorate ? [{ label: 'Can lose', value: count(spareNodes(membership), 'more node') }] : []),
        ...nodes.map(nodeFact),
        { label: 'Guests', value: guestsText(guests, dead) },
        { label: 'HA', value: describe(services, (all) => haText(all, dead)) },
        { label: 'Replication', value: describe(jobs, () => replicationText(known.length, unwell, states)) },
        { label: 'Version', value: describe(version, ({ text }) => text) },
      ],
      details: [`Asked ${membership.asked} at ${timeOfDay(membership.at, zone)}`],
      footer: `${root}quorum shows what happens if a node or link fails`,
    };
  },
});

function nodeFact(node: Node): Fact {
  return {
    label: node.name,
    value: node.online ? `up, memory ${usedOf(node.memoryUsed, node.memoryTotal)}` : 'UNREACHABLE',
  };
}

function guestsText(guests: readonly Guest[], down: ReadonlySet<string>): string {
  const unknown = guests.filter((guest) => down.has(guest.node) || guest.status === 'unknown');
  const known = guests.filter((guest) => !unknown.includes(guest));
  const running = known.filter((guest) => guest.status === 'running').length;
  const off = known.length - running;
  return `${running} running, ${off} stopped${unknown.length > 0 ? `, ${unknown.length} unknown (node unreachable)` : ''}`;
}

/** Until it has fenced an unreachable node, HA goes on listing its guests as `started`. */
function haText(services: readonly HaService[], dead: ReadonlySet<string>): string {
  if (services.length === 0) return 'manages no guest that you may see';
  const lost = services.filter((service) => dead.has(service.node)).length;
  const started = services.filter((service) => service.state === 'started' && !dead.has(service.node)).length;
  return `${started} of ${services.length} started${lost > 0 ? `, ${lost} unknown (node unreachable)` : ''}`;
}

/** States in which HA needs a person or some patience. */
function haTrouble(services: readonly HaService[]): readonly string[] {
  const bad = new Set(['error', 'fence', 'recovery']);
  return services
    .filter((service) => bad.has(service.crmState ?? '') || service.state === 'error')
    .map((service) => `HA ${service.sid} on ${service.node}: ${service.crmState ?? service.state ?? 'error'}`);
}

function failing(states: readonly ReplicationState[]): readonly string[] {
  return states
    .filter((state) => state.failCount > 0)
    .map(
      (state) =>
        `Replication FAILED ${count(state.failCount, 'time')}: ${state.id} to ${state.target}. ${state.error ?? 'No reason given'}`,
    );
}

/** Those whose node answered, or is unreachable: of the others nothing is known. */
function judged(jobs: readonly ReplicationJob[], { byJob, silent }: States): readonly ReplicationJob[] {
  return jobs.filter(({ id, source }) => byJob.has(id) || silent.length === 0 || (source && !silent.includes(source)));
}

/** As `replication list` judges them: `104-0 DISABLED`. */
function notWell(jobs: readonly ReplicationJob[], { byJob }: States, now: number): readonly string[] {
  return jobs
    .map((job) => ({ id: job.id, ...jobState(job, byJob.get(job.id), now) }))
    .filter(({ well }) => !well)
    .map(({ id, text }) => `${id} ${text.split(':')[0]!}`);
}

function replicationText(total: number, unwell: readonly string[], { silent }: States): string {
  const more = unwell.length > MOST ? [`${unwell.length - MOST} more`] : [];
  const text =
    total === 0
      ? 'no job'
      : [`${total - unwell.length} of ${count(total, 'job')} OK`, ...unwell.slice(0, MOST), ...more].join('; ');
  return silent.length > 0 ? `${text}; no answer from ${silent.join(', ')}` : text;
}
