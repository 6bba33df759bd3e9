import type { Detector, DetectorWorld, News, Observation, Step } from '../../core/news.ts';
import { GuestConfigAnswer, startsAtBoot } from '../../core/pve/answers/guest-config.ts';
import { readUpid } from '../../core/pve/upid.ts';
import { guestName } from './guest-names.ts';
import { pathOf } from './read.ts';
import { GUEST_CONFIG, type GuestRow, guestRows } from './resources.ts';
import { stepped } from './step.ts';
import { tasksWithUpid } from './task-rows.ts';

/**
 * A guest that should run and does not: it starts with its node (`onboot`), its node is well, no backup, move or
 * person stopped it. What HA manages HA's own news tell.
 */

interface Down {
  /** Last seen running, and first seen stopped. */
  ranAt: number;
  since: number;
  looks: number;
  node: string;
  type: 'lxc' | 'qemu';
  onboot?: boolean;
  told?: true;
  /** When its own tasks were last read. */
  askedAt?: number;
  /** Looks in a row without it. */
  missed?: number;
}

export interface GuestsMemory {
  /** By vmid: last seen running. */
  ran: Record<number, number>;
  down: Record<number, Down>;
  /** By vmid: when somebody last stopped, removed or moved it. */
  stops: Record<number, number>;
  /** Running backups, by UPID, and when the last of each node ended. */
  backups: Record<string, number>;
  backedUp: Record<string, number>;
}

/** Seconds and looks that it must be down; and how long after a backup nothing is said. */
const DOWN_FOR = 90;
const LOOKS = 3;
const AFTER_BACKUP = 600;
/** A stop asked before it was last seen running still counts. */
const STOP_BEFORE = 900;
const BACKUP_AT_MOST = 2 * 86_400;

const TASKS = /^(\/cluster\/tasks|\/nodes\/[^/]+\/tasks)$/;
const STOPS =
  /^(vz|qm)(stop|shutdown|destroy|migrate|suspend|reboot|restore|rollback|template)$|^(qmigrate|hastop|hamigrate|stopall|suspendall|migrateall|pbs-restore)$/;

export const guestsDetector: Detector<GuestsMemory> = {
  name: 'guests',
  blank: { ran: {}, down: {}, stops: {}, backups: {}, backedUp: {} },
  wants(endpoint) {
    const path = pathOf(endpoint);
    return path === '/cluster/resources' || TASKS.test(path) || GUEST_CONFIG.test(path);
  },
  see(before, observation, world): Step<GuestsMemory> {
    const { endpoint, status, data } = observation;
    const path = pathOf(endpoint);
    const config = GUEST_CONFIG.exec(path);
    const refused = config && status >= 400 && status < 595;
    if (status !== 200 && !refused) return { memory: before, news: [] };
    return stepped(before, world, (memory) => {
      if (config) {
        const down = memory.down[Number(config[2])];
        // Nobody can know whether it should run.
        if (down && refused) down.onboot = false;
        const settings = GuestConfigAnswer.safeParse(data).data;
        if (down && settings) down.onboot = startsAtBoot(settings) ?? false;
        return [];
      }
      if (TASKS.test(path)) {
        const asked = memory.down[Number(/[?&]vmid=(\d+)/.exec(endpoint)?.[1])];
        if (asked) asked.askedAt = observation.at;
        tasks(memory, data, observation.at);
        return [];
      }
      const told = guestRows(data);
      const news = told.flatMap((row) => looked(memory, row, observation, world));
      if (told.length > 0) news.push(...vanished(memory, told, observation.at));
      return news;
    });
  },
};

function tasks(memory: GuestsMemory, data: unknown, at: number): void {
  for (const row of tasksWithUpid(data)) {
    const upid = readUpid(row.upid);
    if (!upid) continue;
    if (upid.type === 'vzdump') {
      const ended = row.endtime !== undefined || (row.status !== undefined && row.status !== 'RUNNING');
      if (ended) {
        delete memory.backups[row.upid];
        memory.backedUp[upid.node] = Math.max(memory.backedUp[upid.node] ?? 0, row.endtime ?? at);
      } else memory.backups[row.upid] = upid.start;
    } else if (STOPS.test(upid.type)) {
      // `stopall` names no guest: it is for all of its node.
      const vmids = /^\d+$/.test(upid.id)
        ? [Number(upid.id)]
        : Object.entries(memory.down).flatMap(([vmid, { node }]) => (node === upid.node ? [Number(vmid)] : []));
      for (const vmid of vmids) memory.stops[vmid] = Math.max(memory.stops[vmid] ?? 0, upid.start);
    }
  }
}

function looked(
  memory: GuestsMemory,
  row: GuestRow,
  { at }: Observation,
  world: DetectorWorld,
): Omit<News, 'cluster'>[] {
  const { vmid, node, type } = row;
  const down = memory.down[vmid];
  if (row.template || row.status === 'unknown') return [];
  // Proxmox starts a VM that is off only to back it up, and stops it again.
  const forBackup = row.lock === 'backup' || (memory.ran[vmid] === undefined && backupWindow(memory, node, at));
  if (row.status !== 'stopped' && forBackup && (down || memory.ran[vmid] === undefined)) return [];
  // One that is paused or halted does not run again.
  if (down?.told && row.status !== 'stopped' && row.status !== 'running') return [];
  if (row.status !== 'stopped') {
    memory.ran[vmid] = at;
    if (down) delete memory.down[vmid];
    return down?.told ? [up(row, down, at)] : [];
  }
  const ranAt = memory.ran[vmid];
  // Never seen running: nobody knows that it should.
  if (ranAt === undefined) return [];
  const excused =
    row.lock !== undefined ||
    row.hastate !== undefined ||
    node in world.trouble ||
    world.nodes[node]?.online === false ||
    (down !== undefined && down.node !== node) ||
    backupWindow(memory, node, at) ||
    (memory.stops[vmid] ?? 0) >= ranAt - STOP_BEFORE;
  if (excused) {
    if (down && !down.told) delete memory.down[vmid];
    if ((memory.stops[vmid] ?? 0) >= ranAt - STOP_BEFORE && !down?.told) delete memory.ran[vmid];
    return [];
  }
  const now: Down = { ...(down ?? { ranAt, since: at, looks: 0, node, type }), looks: (down?.looks ?? 0) + 1 };
  memory.down[vmid] = now;
  if (now.told || now.onboot !== true || at - now.since < DOWN_FOR || now.looks < LOOKS) return [];
  now.told = true;
  const guest = { vmid, type, ...(row.name ? { name: row.name } : {}) };
  return [
    {
      kind: 'guest-down',
      severity: 'warning',
      incident: `guest/${vmid}`,
      phase: 'opens',
      guest,
      node,
      startedAt: ranAt,
      at,
      text: [
        `Guest DOWN: ${guestName(guest)} on ${node}`,
        'It has “Start at boot”, and no task in Proxmox stopped it.',
        'Next: check its log in Proxmox, then start it.',
      ].join('\n'),
    },
  ];
}

/** Down, and then removed or made into a template: nobody waits for it. */
function vanished(memory: GuestsMemory, listed: readonly GuestRow[], at: number): Omit<News, 'cluster'>[] {
  const news: Omit<News, 'cluster'>[] = [];
  const rowsOfDown = new Map(listed.filter(({ vmid }) => vmid in memory.down).map((row) => [row.vmid, row]));
  for (const [key, down] of Object.entries(memory.down)) {
    const vmid = Number(key);
    const row = rowsOfDown.get(vmid);
    down.missed = row && !row.template ? 0 : (down.missed ?? 0) + 1;
    if (down.missed < LOOKS) continue;
    delete memory.down[vmid];
    delete memory.ran[vmid];
    if (down.told)
      news.push({
        kind: 'guest-up',
        severity: 'info',
        incident: `guest/${vmid}`,
        phase: 'ends',
        guest: { vmid, type: down.type },
        node: down.node,
        startedAt: down.ranAt,
        endedAt: at,
        at,
        unseen: true,
        text: row ? `${guestName(row)}, which is a template now` : `${vmid}, which was removed from ${down.node}`,
        facts: { removed: true },
      });
  }
  return news;
}

function up(row: GuestRow, down: Down, at: number): Omit<News, 'cluster'> {
  const guest = { vmid: row.vmid, type: row.type, ...(row.name ? { name: row.name } : {}) };
  return {
    kind: 'guest-up',
    severity: 'info',
    incident: `guest/${row.vmid}`,
    phase: 'ends',
    guest,
    node: row.node,
    startedAt: down.ranAt,
    endedAt: at,
    at,
    text: `${guestName(guest)} runs again on ${row.node}`,
  };
}

/** Stop and suspend mode take guests down for their backup, and start them again. */
function backupWindow(memory: GuestsMemory, node: string, at: number): boolean {
  if (at - (memory.backedUp[node] ?? Number.NEGATIVE_INFINITY) < AFTER_BACKUP) return true;
  return Object.entries(memory.backups).some(
    ([upid, start]) => readUpid(upid)?.node === node && at - start < BACKUP_AT_MOST,
  );
}

/** Whether it should run, and who stopped it, of guests that seem down. */
export function guestsToAsk(memory: GuestsMemory, at: number): string[] {
  return Object.entries(memory.down).flatMap(([vmid, { node, type, onboot, looks, askedAt }]) => {
    if (onboot === false || looks > 5) return [];
    return [
      ...(onboot === undefined ? [`/nodes/${node}/${type}/${vmid}/config`] : []),
      ...(looks <= LOOKS && at - (askedAt ?? 0) >= 20 ? [`/nodes/${node}/tasks?vmid=${vmid}&source=all&limit=20`] : []),
    ];
  });
}
