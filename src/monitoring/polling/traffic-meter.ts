import type { GuestTraffic } from '../../core/cluster/guest-traffic.ts';
import type { GuestRow } from '../detection/resources.ts';

interface Reading {
  readonly node: string;
  readonly uptime: number;
  readonly disk: number | undefined;
  readonly network: number | undefined;
  readonly traffic: GuestTraffic | undefined;
}

/**
 * Proxmox lists only the bytes that a guest has moved since its start, so a rate takes two lists. They are not stored,
 * since they are outdated by the time that the bot has restarted.
 */
export class TrafficMeter {
  #readings = new Map<number, Reading>();

  see(rows: readonly GuestRow[], at: number): void {
    const readings = new Map<number, Reading>();
    for (const row of rows) {
      if (row.status !== 'running' || !row.uptime) continue;
      readings.set(row.vmid, nextReading(this.#readings.get(row.vmid), row, row.uptime, at));
    }
    this.#readings = readings;
  }

  get traffic(): readonly GuestTraffic[] {
    return [...this.#readings.values()].flatMap(({ traffic }) => traffic ?? []);
  }
}

/** A list may be older than the poll. The uptime in it is as old as the totals, so it serves as the clock. */
function nextReading(before: Reading | undefined, row: GuestRow, uptime: number, at: number): Reading {
  const { vmid, node } = row;
  if (before?.node === node && before.uptime === uptime) return before;
  // Proxmox lists 0 where it has no total: for a container on ZFS, and for a VM that has missed one status query.
  const written = row.diskwrite === 0 ? undefined : row.diskwrite;
  const totals = { disk: sum(row.diskread, written), network: sum(row.netin, row.netout) };
  // The totals begin anew with a restart, and on another node.
  if (before?.node !== node || uptime < before.uptime) return { node, uptime, ...totals, traffic: undefined };
  const seconds = uptime - before.uptime;
  const rate = (earlier: number | undefined, later: number | undefined) =>
    earlier === undefined || later === undefined || later < earlier ? undefined : (later - earlier) / seconds;
  const rates = { disk: rate(before.disk, totals.disk), network: rate(before.network, totals.network) };
  return { node, uptime, ...totals, traffic: { vmid, ...rates, seconds, at } };
}

const sum = (one: number | undefined, other: number | undefined) =>
  one === undefined || other === undefined ? undefined : one + other;
