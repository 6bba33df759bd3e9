import { z } from 'zod';
import type { Incident } from '../core/alerts/incident.ts';
import type { DetectorWorld } from '../core/alerts/news.ts';
import { toSeconds } from '../core/basics/time-units.ts';
import type { Clock } from '../core/clock.ts';
import { APPROVED_OPEN_STATES, type RequestState } from '../core/plans/request.ts';
import type { Store, StoreCounts } from '../core/store/store.ts';
import type { OutboxCounts } from '../messages/outbox.ts';
import type { PollCounts } from '../monitoring/polling/poller-types.ts';
import type { WebhookCounts } from '../monitoring/webhooks.ts';
import { formatPrometheus, type MetricFamily, type MetricSample } from './exposition-format.ts';

/** The answer of `/metrics` is counted at each request, from the store and from what monitoring knows now. */

export interface MetricParts {
  readonly store: Pick<Store, 'counts' | 'incidents'>;
  readonly outbox: { readonly counts: OutboxCounts };
  readonly clock: Pick<Clock, 'now'>;
  readonly leading: () => boolean;
  readonly watch?: MonitoringFigures;
  readonly commands?: ReadonlyMap<string, number>;
  /** It is undefined without `hooks:` in the config. */
  readonly hooks?: Readonly<WebhookCounts>;
}

/** The part of the poller that metrics read. */
export interface MonitoringFigures {
  counts(): ReadonlyMap<string, PollCounts>;
  /** Returns undefined before the first check of the cluster. */
  memory(cluster: string): MemoryForMetrics | undefined;
}

export interface MemoryForMetrics {
  readonly world: Pick<DetectorWorld, 'syncs' | 'guests'>;
  readonly parts: Readonly<Record<string, unknown>>;
}

export async function metricsText(parts: MetricParts): Promise<string> {
  const { store, outbox, clock, leading, watch, hooks, commands = new Map() } = parts;
  const now = toSeconds(clock.now());
  const [figures, open] = await Promise.all([store.counts(), store.incidents({ states: ['open'] })]);
  const { delivered, failed, elsewhere } = outbox.counts;
  const families = [
    family('leading', '1: this process is the active one. 0: it stands by.', [{ value: leading() ? 1 : 0 }]),
    family(
      'requests',
      'Requests to change a cluster, by command and state.',
      figures.requests.map(({ count, ...labels }) => ({ labels, value: count })),
    ),
    family(
      'runs',
      'Approved requests, by state. in-doubt: the result is unknown and somebody must check.',
      runSamples(figures),
    ),
    family(
      'commands_total',
      'Commands that people sent since the start, also those that only read.',
      [...commands].map(([command, value]) => ({ labels: { command }, value })),
    ),
    family(
      'votes',
      'Approvals, denials, confirmations and second factors.',
      figures.votes.map(({ kind, count }) => ({ labels: { kind }, value: count })),
    ),
    family('incidents_open', 'Open incidents.', incidentSamples(open)),
    family('outbox_backlog', 'Messages that are not posted yet, or not up to date.', [{ value: figures.backlog }]),
    family('outbox_oldest_seconds', 'Age of the oldest message that is not posted yet. 0: there is none.', [
      { value: oldestMessageAge(figures, now) },
    ]),
    family('deliveries_total', 'Messages posted or edited since the start.', platformSamples(delivered)),
    family(
      'delivery_failures_total',
      'Failed attempts to post or edit a message since the start.',
      platformSamples(failed),
    ),
    family(
      'deliveries_elsewhere_total',
      'Alerts posted on the other platform since the start.',
      platformSamples(elsewhere),
    ),
    family('webhooks_total', 'Webhooks of PVE and PBS since the start, by result.', webhookSamples(hooks)),
  ];
  if (watch) families.push(...monitoringFamilies(watch, now));
  return formatPrometheus(families);
}

const yesOrNo = (value: unknown): string => (value ? 'yes' : 'no');

function incidentSamples(open: readonly Incident[]): readonly MetricSample[] {
  const byLabels = Map.groupBy(open, ({ cluster, severity, acknowledged, held }) =>
    JSON.stringify({ cluster, severity, acknowledged: yesOrNo(acknowledged), held: yesOrNo(held) }),
  );
  return [...byLabels].map(([labels, incidents]) => ({ labels: JSON.parse(labels), value: incidents.length }));
}

function oldestMessageAge({ waitingSince }: StoreCounts, now: number): number {
  if (waitingSince === undefined) return 0;
  return Math.max(0, now - toSeconds(waitingSince));
}

const RUN_STATES: readonly RequestState[] = [...APPROVED_OPEN_STATES, 'done', 'failed'];

/** States without any run are included, since an alarm needs the zero before the one. */
function runSamples({ requests }: StoreCounts): readonly MetricSample[] {
  const clusters = new Set(requests.map(({ cluster }) => cluster));
  return [...clusters].flatMap((cluster) =>
    RUN_STATES.map((state) => {
      const rows = requests.filter((row) => row.cluster === cluster && row.state === state);
      return { labels: { cluster, state }, value: rows.reduce((sum, { count }) => sum + count, 0) };
    }),
  );
}

/** Webhooks are never counted by address: a stranger could make up any number of those. */
const webhookSamples = (counts: MetricParts['hooks']): readonly MetricSample[] =>
  Object.entries(counts ?? {}).map(([name, value]) => ({
    labels: { result: name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`) },
    value,
  }));

const family = (name: string, help: string, samples: readonly MetricSample[]): MetricFamily => ({
  name: `bascule_${name}`,
  help,
  samples,
});

const platformSamples = (counts: ReadonlyMap<string, number>): readonly MetricSample[] =>
  [...counts].map(([platform, value]) => ({ labels: { platform }, value }));

function monitoringFamilies(monitoring: MonitoringFigures, now: number): readonly MetricFamily[] {
  const counts = [...monitoring.counts()];
  const memories: ClusterMemory[] = [];
  for (const [cluster] of counts) {
    const memory = monitoring.memory(cluster);
    if (memory) memories.push({ cluster, memory });
  }
  const perCluster = (pick: (figures: PollCounts) => number) =>
    counts.map(([cluster, figures]) => ({ labels: { cluster }, value: pick(figures) }));
  return [
    family(
      'polls_total',
      'Checks of a cluster since the start.',
      perCluster(({ looks }) => looks),
    ),
    family(
      'polls_missed_total',
      'Checks without any answer since the start.',
      perCluster(({ missed }) => missed),
    ),
    family(
      'poll_lag_seconds',
      'How late the last check began.',
      perCluster(({ lag }) => toSeconds(lag)),
    ),
    family(
      'watch_defects_total',
      'Answers of Proxmox that Bascule could not process. Please report them.',
      perCluster(({ broken }) => broken),
    ),
    family(
      'news_total',
      'News that monitoring found since the start.',
      perCluster(({ news }) => news),
    ),
    family(
      'poll_age_seconds',
      'Time since the cluster last answered, or since its first check if it never has.',
      counts.flatMap(([cluster, figures]) => {
        const since = silentSince(figures, monitoring.memory(cluster));
        return since === undefined ? [] : { labels: { cluster }, value: Math.max(0, now - since) };
      }),
    ),
    family(
      'replication_age_seconds',
      'Time since the last successful run of a replication job.',
      memories.flatMap((memory) => replicationAgeSamples(memory, now)),
    ),
    family(
      'backup_last_good_timestamp_seconds',
      'Time of the last successful backup of a guest.',
      memories.flatMap(lastBackupSamples),
    ),
    family(
      'quorum_margin_votes',
      'Votes that the cluster can still lose without losing quorum. Negative: it has no quorum.',
      memories.flatMap(quorumMarginSamples),
    ),
  ];
}

interface ClusterMemory {
  readonly cluster: string;
  readonly memory: MemoryForMetrics;
}

/** These schemas read the little that is needed of the detectors' memory. Any other shape counts as unknown. */
const replicationMemory = z.object({ jobs: z.record(z.string(), z.unknown()) });
const coverageMemory = z.object({ good: z.record(z.string(), z.number()) });
const haMemory = z.object({ nodes: z.record(z.string(), z.object({ online: z.boolean().optional() })) });
const quorumMemory = z.object({
  qdevice: z.object({ qdevice: z.object({}).optional(), open: z.record(z.string(), z.unknown()) }).optional(),
  votes: z.object({ expected: z.record(z.string(), z.number()) }),
});
const answersMemory = z.object({ quorateAt: z.number().optional(), deniedAt: z.number().optional() });
const lostQuorumMemory = z.object({ lost: z.object({ missing: z.array(z.string()).default([]) }) });

/** In epoch seconds. If a cluster is still silent after a restart of the bot, its age goes on from the stored answer. */
function silentSince({ seenAt, firstPollAt, missed }: PollCounts, memory?: MemoryForMetrics): number | undefined {
  if (seenAt > 0) return toSeconds(seenAt);
  const stored = missed > 0 ? answersMemory.safeParse(memory?.parts['quorum']).data : undefined;
  return stored?.deniedAt ?? stored?.quorateAt ?? (firstPollAt && toSeconds(firstPollAt));
}

/** A smaller epoch is not the time of a sync: jobs that fail or never ran have 0, 1 or 300 there. */
const EARLIEST_REAL_SYNC = 1_000_000_000;

/** Only existing jobs count. The last sync of a removed one is remembered, and would grow old for ever. */
function replicationAgeSamples({ cluster, memory }: ClusterMemory, now: number): readonly MetricSample[] {
  const jobs = replicationMemory.safeParse(memory.parts['replication']).data?.jobs;
  return Object.entries(memory.world.syncs)
    .filter(([job, { lastSync }]) => lastSync >= EARLIEST_REAL_SYNC && (!jobs || job in jobs))
    .map(([job, { guest, lastSync, target }]) => ({
      labels: { cluster, job, vmid: String(guest), target },
      value: Math.max(0, now - lastSync),
    }));
}

function lastBackupSamples({ cluster, memory }: ClusterMemory): readonly MetricSample[] {
  const lastBackups = coverageMemory.safeParse(memory.parts['backup coverage']).data?.good ?? {};
  return Object.entries(lastBackups)
    .filter(([vmid]) => Number(vmid) in memory.world.guests)
    .map(([vmid, value]) => ({ labels: { cluster, vmid }, value }));
}

/** Without quorum the margin is -1 at best, however the votes are split. Otherwise unknown votes give no sample. */
function quorumMarginSamples({ cluster, memory }: ClusterMemory): readonly MetricSample[] {
  const nodes = haMemory.safeParse(memory.parts['ha']).data?.nodes;
  const quorum = quorumMemory.safeParse(memory.parts).data;
  const lost = lostQuorumMemory.safeParse(memory.parts['quorum']).data?.lost;
  if (!nodes && !lost) return [];

  let expected = 0;
  let present = 0;
  for (const [node, votes] of Object.entries(quorum?.votes.expected ?? {})) {
    expected += votes;
    // HA's list of members stands still while no node has quorum.
    if (lost ? !lost.missing.includes(node) : nodes?.[node]?.online) present += votes;
  }
  if (expected === 0 && !lost) return [];
  // A QDevice counts as one vote, which it has with an even number of nodes (ffsplit).
  if (quorum?.qdevice?.qdevice) expected += 1;
  if (quorum?.qdevice?.qdevice && Object.keys(quorum.qdevice.open).length === 0) present += 1;
  const needed = Math.floor(expected / 2) + 1;
  return [{ labels: { cluster }, value: lost ? Math.min(-1, present - needed) : present - needed }];
}
