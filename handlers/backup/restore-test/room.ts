import { isAccepted } from '../../../src/core/alerts/accepted.ts';
import { ALERT_KEYS } from '../../../src/core/alerts/alert-keys.ts';
import { openMembers } from '../../../src/core/alerts/members.ts';
import type { News } from '../../../src/core/alerts/news.ts';
import { isKind, kindHasTrait, kindInfo } from '../../../src/core/alerts/news-kinds.ts';
import { exceeds } from '../../../src/core/alerts/severity.ts';
import { RESTORE_FILL_LIMIT } from '../../../src/core/backups/restore-room.ts';
import type { TestDeadline } from '../../../src/core/backups/restore-tests/verdict.ts';
import { MIB } from '../../../src/core/basics/byte-units.ts';
import { HOUR } from '../../../src/core/basics/time-units.ts';
import { changesOfPlan } from '../../../src/core/changes/step-changes.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';
import type { PlanContext } from '../../../src/core/commands/command.ts';
import { throwRefusal } from '../../../src/core/failure.ts';
import { isNodeMaintenance } from '../../../src/core/plans/locks.ts';
import { formatBytes, formatPercent } from '../../../src/core/text/format.ts';
import { freeMemoryOf } from '../../guest/placement/hardware.ts';
import type { ResolvedCopy } from '../../guest/restore/plan-copy.ts';
import { readEmptiedNodes } from '../../node/drain/emptied-nodes.ts';
import { deadlineOfTest, SHORTEST_TEST_MS } from './deadline.ts';

/** A test must take nothing that the guests of its node need. Nobody watches a scheduled one, so it keeps a margin. */

const MEMORY_KEPT_FREE = 0.1;
/** This is what Proxmox gives a guest whose config names no memory. */
const DEFAULT_MEMORY_MIB = 512;
const DEFAULT_STORAGE_FULL = 0.9;

/** Says why the copy must not boot on its node. QEMU takes all of its memory, a container about what its original uses. */
export async function whyMemoryLacks(
  original: Guest,
  { archived, copy }: ResolvedCopy,
  { asker, everything }: PlanContext,
): Promise<string | undefined> {
  const node = (await everything.nodes()).find(({ name }) => name === copy.node);
  if (!node?.memoryTotal) return asker.schedule ? `It is unknown how much memory ${copy.node} has free` : undefined;
  const limit = (archived.setup.memory ?? DEFAULT_MEMORY_MIB) * MIB;
  const needs = original.type === 'lxc' && original.memoryUsed ? Math.min(limit, original.memoryUsed) : limit;
  const free = freeMemoryOf(node);
  const reserve = asker.schedule ? node.memoryTotal * MEMORY_KEPT_FREE : 0;
  if (needs + reserve <= free) return undefined;
  const kept = reserve > 0 ? `, of which ${formatBytes(reserve)} must stay free` : '';
  return `The copy needs ${formatBytes(needs)} of memory, and ${copy.node} has ${formatBytes(free)} free${kept}`;
}

/** A job that begins while the copy is there would back it up, and lock it meanwhile. */
export function planDeadline(
  { jobs }: ResolvedCopy,
  { clock, previous, zone }: PlanContext<{ readonly deadline?: TestDeadline }>,
): TestDeadline {
  if (previous?.intent.deadline) return previous.intent.deadline;
  const deadline = deadlineOfTest(jobs, clock.now(), zone);
  if (deadline.job !== undefined && deadline.at - clock.now() < SHORTEST_TEST_MS)
    refuseForNow(`Backup job ${deadline.job} begins within minutes, and would back up the copy as well`);
  return deadline;
}

/** The schedule tries again in the same night. */
const refuseForNow = (why: string): never =>
  throwRefusal('conflict', { why, next: 'try again later', passesWithin: HOUR });

export async function assertScheduledTestFits(chosen: ResolvedCopy, context: PlanContext) {
  const tooFull = whyStorageGetsTooFull(chosen, context);
  if (tooFull) throwRefusal('conflict', { why: tooFull, next: 'free space there' });
  const busy = (await whyNodeIsBusy(chosen, context)) ?? (await whyNodeIsInTrouble(chosen.copy.node, context));
  if (busy) refuseForNow(busy);
}

/** Proxmox says how full the disks are only for running containers. Any other disk may be written in full. */
function whyStorageGetsTooFull({ archived, backup, copy, detail, room }: ResolvedCopy, { defaults }: PlanContext) {
  const { free, id, total } = room.storage;
  if (free === undefined || !total) return `It is unknown how much space ${id} of ${copy.node} has free`;
  const sizes = archived.disks
    .filter(({ held, storage }) => held && storage)
    .map(({ key, size }) => (key === 'rootfs' && room.storage.type !== 'lvm' && detail?.disk) || size);
  const needs = Math.max(
    backup.size,
    sizes.reduce((sum, size) => sum + size, 0),
  );
  const level = Math.min(defaults.storageFull ?? DEFAULT_STORAGE_FULL, RESTORE_FILL_LIMIT);
  if ((total - free + needs) / total < level) return undefined;
  return `The copy needs up to ${formatBytes(needs)} of space, which would fill ${id} of ${copy.node} beyond its warning level of ${formatPercent(level)}`;
}

async function whyNodeIsBusy(chosen: ResolvedCopy, context: PlanContext): Promise<string | undefined> {
  const { everything } = context;
  const { node } = chosen.copy;
  const [emptied, plans, running] = await Promise.all([
    readEmptiedNodes(context),
    context.underWay(),
    everything.runningBackups(node),
  ]);
  if (emptied.has(node)) return emptied.get(node)?.why;
  if (plans.some(isNodeMaintenance)) return 'A node is being drained, updated or rebooted';
  if (plans.flatMap(changesOfPlan).some(({ kind }) => kind === 'recover')) return 'A guest is being recovered';
  return running.length > 0 ? `A backup is running on ${node}` : undefined;
}

async function whyNodeIsInTrouble(node: string, { monitored, reader }: PlanContext): Promise<string | undefined> {
  if (!monitored) return undefined;
  const [open, exceptions] = await Promise.all([
    monitored.alerts.list({ cluster: reader.name, states: ['open'] }),
    monitored.alerts.exceptions(reader.name),
  ]);
  const problems = open.filter((alert) => !isAccepted(exceptions, alert)).flatMap(openMembers);
  const trouble = problems.find((news) => troublesNode(news, node));
  return trouble && `An alert about ${node} is open: ${kindInfo(trouble.kind).label}`;
}

/** A warning of a worn drive or a wrong clock can stand for months, and a test makes it no worse. */
function troublesNode({ incident, kind, node: about, nodes = [], severity }: News, node: string): boolean {
  const isError = exceeds(severity, 'warning');
  if (kind === 'ceph-health') return isError;
  if (about !== node && !nodes.includes(node)) return false;
  // The alert about a crash stays for a day, although the node is back.
  if (kindHasTrait(kind, 'oneOff')) return false;
  if (kind === 'host-trouble') return isError || incident === ALERT_KEYS.ofNode.of({ node, matter: 'load' });
  if (kind === 'drive-trouble') return isError;
  return kindInfo(kind).topic === 'node' || isKind(kind, 'zfs-degraded', 'san-trouble');
}
