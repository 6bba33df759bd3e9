import type { DataLoss, GuestName, News, Severity } from '../../../core/news.ts';
import { duration, sentence } from '../../../core/text/format.ts';
import { guestName } from '../guest-names.ts';
import { byOurClock } from '../nodes/evidence.ts';
import { noteEndangered } from './aftermath.ts';
import type { Task } from './answers.ts';
import { type MissingDisks, missingDisks, whereDisksAre } from './copies.ts';
import { lossByDisk, lossText, noReplica } from './data-loss.ts';
import { guestOf, type HaMemory, type Move, type NodeMemory, type Saying } from './memory.ts';

/** What a guest lost and where it went, as news. */

/** A guest died within one round of its node's last sign of life … */
const ROUND = 10;
/** … or ran on, cut off, until the watchdog reset the node. */
const WATCHDOG = 70;

/** Between which two times the guest stopped writing. */
function diedBetween(node: NodeMemory, alive: number): readonly [number, number] {
  if (node.open?.kind === 'node-shutdown') return [Math.min(node.open.startedAt, alive), alive + ROUND];
  if (node.cutSince === undefined) return [alive, alive + ROUND];
  const refused = node.refusedAt !== undefined && node.refusedAt > node.cutSince ? node.refusedAt : Infinity;
  return [alive, Math.min(alive + WATCHDOG, Math.max(refused, alive + ROUND))];
}

/** When the guest last wrote, against when the replica on `to` was last synced; null seconds: nobody can tell. */
export function dataLossOf(memory: HaMemory, vmid: number, from: string, to: string, alive: number): DataLoss {
  const node = memory.nodes[from] ?? {};
  const cutOff = node.cutSince !== undefined && node.answeredAt !== undefined;
  const lastAlive = cutOff ? Math.max(alive, node.answeredAt!) : alive;
  const job = jobTo(memory, vmid, to);
  if (!job) {
    const others = Object.values(memory.jobs).some((one) => one.guest === vmid);
    const basis = others ? noReplica(to) : 'no replication job, and its disks are not known';
    return { basis, lastAlive, seconds: null };
  }
  const basis = `replication job ${job} -> ${to}`;
  const replica = memory.replicas[job];
  if (replica?.target !== to) return { basis, lastAlive, seconds: null };
  const lastSync = byOurClock(memory, from, replica.lastSync);
  const [low, high] = diedBetween(node, alive);
  const most = Math.max(0, high - lastSync);
  // Nobody saw whether that run came to its end; it may have begun late, as jobs of a node wait for each other.
  // A node that is up again before HA takes the guest replicates what that last wrote.
  const ranUntil = node.open?.up === undefined ? alive + ROUND : memory.currentAt!;
  if (replica.due !== undefined && byOurClock(memory, from, replica.due) <= ranUntil)
    return { basis, lastSync, orNewer: true, lastAlive, seconds: [0, most] };
  return { basis, lastSync, lastAlive, seconds: [Math.max(0, low - lastSync), most] };
}

/** The job whose replica lies on that node; a guest may have several, one per target. */
function jobTo(memory: HaMemory, vmid: number, target: string): string | undefined {
  const lies = ([, job]: readonly [string, { readonly guest: number; readonly target: string }]) =>
    job.guest === vmid && job.target === target;
  return (Object.entries(memory.replicas).find(lies) ?? Object.entries(memory.jobs).find(lies))?.[0];
}

/** A fresh move after the guest's node went away. */
export function failoverMove(saying: Saying, sid: string, from: string, to: string): Move {
  const { memory, at } = saying;
  const node = memory.nodes[from] ?? {};
  const seen = node.alive ?? node.lastOnline ?? node.open?.startedAt ?? memory.currentAt ?? at;
  const alive = node.open?.diedAt ?? seen;
  const { vmid } = guestOf(sid, saying.world);
  const dataLoss = dataLossOf(memory, vmid, from, to, alive);
  const ordered = node.open?.kind === 'node-shutdown' || node.mode === 'shutdown';
  return {
    kind: 'failover',
    from,
    to,
    tried: [to],
    startedAt: ordered ? Math.min(node.open?.startedAt ?? alive, alive) : alive,
    movedAt: at,
    ...(ordered ? {} : { fencedAt: memory.master?.wroteAt ?? at }),
    ordered,
    cause: causeOf(node, ordered),
    dataLoss,
    rescue: rescueOf(memory, vmid, from, to, dataLoss),
  };
}

/** The job that overwrites on the old node what the new one never got. */
function rescueOf(
  memory: HaMemory,
  vmid: number,
  from: string,
  to: string,
  loss: DataLoss,
): NonNullable<Move['rescue']> {
  const job = jobTo(memory, vmid, to);
  return job && loss.seconds?.[1] !== 0 ? [{ job, returns: from }] : [];
}

/** HA, or after a failure a person, sent it on before it ran: still the same outage. */
export function moveOn(saying: Saying, sid: string, move: Move, to: string): void {
  const { memory } = saying;
  const { from, startedAt, rescue = [] } = move;
  const alive = (move.ordered ? move.dataLoss?.lastAlive : undefined) ?? startedAt;
  const vmid = Number(sid.slice(3));
  move.to = to;
  move.tried.push(to);
  // HA itself takes the disks along, from the copy that it started from.
  if (!move.failed && move.dataLoss?.seconds) {
    sayFailover(saying, sid, move);
    return;
  }
  if (to === from)
    move.dataLoss =
      rescue.length > 0
        ? { basis: `replication may have overwritten ${from}`, seconds: null }
        : { basis: 'its own disks', seconds: [0, 0] };
  else {
    move.dataLoss = dataLossOf(memory, vmid, from, to, alive);
    move.rescue = [...rescue, ...rescueOf(memory, vmid, from, to, move.dataLoss)];
    weighDisks(saying, sid, move);
    noteEndangered(saying, from, move.rescue);
  }
  if (!move.failed) sayFailover(saying, sid, move);
}

export const ORDERED = 'node was shut down in order';

export function causeOf(node: NodeMemory, ordered = false): string {
  if (ordered) return ORDERED;
  if (node.cutSince !== undefined) return 'network partition, node reset by its watchdog';
  return 'node lost';
}

/** Where its disks lie is known now, or it was sent on; true when that tells something new. */
export function weighDisks(saying: Saying, sid: string, move: Move): boolean {
  const { disks, to, dataLoss } = move;
  if (!disks || !dataLoss) return false;
  const vmid = Number(sid.slice(3));
  const replica = jobTo(saying.memory, vmid, to) !== undefined;
  const weighed = lossByDisk(dataLoss, disks, to, replica);
  if (weighed === dataLoss) return false;
  move.dataLoss = weighed;
  return true;
}

/** The failover as it stands: moved, running again, or failed. */
export function sayFailover(saying: Saying, sid: string, move: Move): void {
  const guest = guestOf(sid, saying.world);
  const { from, to, startedAt, endedAt, dataLoss } = move;
  const failed = move.failed === true && endedAt === undefined;
  const rescue = move.rescue?.length ? move.rescue : undefined;
  const { used, total } = saying.world.memory[to] ?? {};
  const missing = disksToSay(saying, sid);
  const { failback } = saying.memory.services[sid] ?? {};
  saying.say({
    kind: failed ? 'ha-failover-failed' : 'ha-failover',
    severity: move.ordered && !failed ? 'warning' : 'critical',
    incident: `node/${from}`,
    phase: 'goes-on',
    guest,
    from,
    to: failed || to === from ? move.tried[0]! : to,
    at: failed ? saying.at : move.movedAt,
    startedAt,
    ...(failed ? { node: to } : {}),
    ...(endedAt === undefined ? {} : { endedAt }),
    ...(dataLoss ? { dataLoss } : {}),
    text: failoverText(guest, move, failed, missing),
    facts: {
      cause: move.cause ?? 'node lost',
      state: failed ? 'failed' : endedAt === undefined ? 'starting' : 'running',
      ...(move.fencedAt === undefined ? {} : { fencedAt: move.fencedAt }),
      ...(move.tried.length > 1 || failed ? { tried: move.tried } : {}),
      ...(endedAt === undefined ? {} : { downtime: Math.max(0, endedAt - startedAt) }),
      ...(rescue ? { rescue } : {}),
      ...(missing ? { missingDisks: missing } : {}),
      ...(used === undefined || total === undefined ? {} : { memory: { node: to, used, total } }),
      ...(failback ? { failback } : {}),
      ...(failed ? { instead: ['ha-failover'], needsManual: NEEDS_MANUAL } : {}),
      ...(move.failed && !failed ? { instead: ['ha-failover-failed'] } : {}),
      ...(saying.memory.nodes[from]?.cutSince === undefined && dataLoss?.seconds && !move.ordered
        ? { note: 'if the node was only cut off, its guests wrote up to 60 s longer' }
        : {}),
    },
  });
}

/** Where the disks of a service are that has none; that this is said now is remembered. */
export function disksToSay({ memory }: Saying, sid: string): MissingDisks | undefined {
  const service = memory.services[sid];
  const missing = service && missingDisks(memory, Number(sid.slice(3)), service);
  if (missing) service.saidDisks = JSON.stringify(missing);
  else delete service?.saidDisks;
  return missing;
}

export const NEEDS_MANUAL = 'set state disabled, fix, set state started';

/** HA leaves `error` only when the guest was disabled once. */
export const AFTER_ERROR = 'under Datacenter → HA set it to disabled, fix the cause, then set it to started';

function failoverText(guest: GuestName, move: Move, failed: boolean, missing: MissingDisks | undefined): string {
  const { from, to, startedAt, endedAt, dataLoss } = move;
  const disks = missing ? [whereDisksAre(guest, missing), ...(missing.fromIsUp ? [`${from} is up again.`] : [])] : [];
  if (failed) {
    const next = missing ? 'give it to a node that has its disks, as the card of this alert says' : AFTER_ERROR;
    return [`Failover FAILED: ${guestName(guest)} from ${from}, in error on ${to}`, ...disks, `Next: ${next}.`].join(
      '\n',
    );
  }
  const where = to === from ? `back on ${from}` : `from ${from} to ${to}`;
  const how = endedAt === undefined ? 'starting' : `was down ${duration(endedAt - startedAt)}`;
  return [
    `Failover: ${guestName(guest)} ${where}, ${how}`,
    ...(dataLoss && !missing ? [sentence(`${lossText(dataLoss)}.`)] : []),
    ...disks,
  ].join('\n');
}

const CLEAN = 'clean shutdown and final replication run (container) / live migration (VM)';

const quiet: Record<'planned' | 'failback' | 'relocated', [News['kind'], Severity]> = {
  planned: ['planned-migration', 'info'],
  failback: ['ha-failback', 'info'],
  relocated: ['service-relocated-after-start-failure', 'warning'],
};

/** A move that nobody has to get up for. */
export function sayMove(saying: Saying, sid: string, move: Move): void {
  if (move.kind !== 'planned' && move.kind !== 'failback' && move.kind !== 'relocated') return;
  const guest = guestOf(sid, saying.world);
  const [kind, severity] = quiet[move.kind];
  const { from, to, startedAt, endedAt, by, live } = move;
  const off = /^(stopped|disabled)$/.test(saying.memory.services[sid]?.request ?? '');
  const done = off ? ', stopped as before' : endedAt === undefined ? '' : live ? ', live' : ', runs again';
  const missing = move.kind === 'relocated' ? disksToSay(saying, sid) : undefined;
  const disks = missing ? `\n${whereDisksAre(guest, missing)}` : '';
  const asked = by ? ` by ${by}` : '';
  saying.say({
    kind,
    severity,
    incident: move.kind === 'failback' ? `node/${to}` : `ha/${sid}`,
    phase: move.kind !== 'relocated' ? 'note' : endedAt === undefined ? 'opens' : 'goes-on',
    guest,
    from,
    to,
    startedAt,
    at: move.at ?? move.movedAt,
    ...(endedAt === undefined || move.kind === 'relocated' ? {} : { endedAt }),
    ...(move.kind === 'relocated' ? {} : { dataLoss: { basis: CLEAN, seconds: [0, 0] as const } }),
    text:
      move.kind === 'relocated'
        ? `Start FAILED: ${guestName(guest)} on ${from}, ${endedAt === undefined ? 'HA tries' : 'now runs on'} ${to}${disks}`
        : `${guestName(guest)} moved ${move.kind === 'failback' ? 'back ' : ''}from ${from} to ${to}${asked}${done}`,
    facts: {
      ...(by ? { by } : {}),
      ...(move.kind === 'relocated' && endedAt !== undefined ? { runningAgain: endedAt } : {}),
    },
  });
}

/** Finer times from the tasks of the new node: HA itself shows them up to 10 s late; true when something changed. */
export function refine(vmid: number, move: Move, tasks: readonly Task[]): boolean {
  const mine = tasks.filter((task) => task.id === String(vmid));
  let changed = false;
  const asked = mine.find(
    ({ type, starttime }) =>
      type === 'hamigrate' && starttime >= move.startedAt - 30 && starttime <= move.movedAt && move.by === undefined,
  );
  if (move.kind === 'planned' && asked) {
    move.startedAt = Math.min(move.startedAt, asked.starttime);
    move.by = asked.user;
    changed = true;
  }
  if (move.endedAt === undefined || move.endedAtTask || move.live) return changed;
  const starts = mine
    .filter(({ type, node }) => (type === 'vzstart' || type === 'qmstart') && node === move.to)
    .filter(({ starttime }) => starttime >= move.movedAt - 30 && starttime <= move.endedAt!)
    .filter(({ status }) => status === undefined || /^(OK|RUNNING|WARNINGS: \d+)$/.test(status))
    .map(({ starttime }) => starttime);
  if (starts.length === 0) return changed;
  move.endedAt = Math.min(...starts);
  move.endedAtTask = true;
  return true;
}
