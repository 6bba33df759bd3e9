import type { z } from 'zod';
import type { LoadSample } from '../../src/core/cluster/load-history.ts';
import type * as schema from '../../src/core/pve/answers/for-commands.ts';

/** Guests and nodes have different names for the same values. */
export function historySamplesFrom(rows: z.output<typeof schema.RrdAnswer>): readonly LoadSample[] {
  const samples = rows.map((row) => ({
    at: row.time,
    cpu: row.cpu,
    cores: row.maxcpu,
    ioDelay: row.iowait,
    memoryUsed: row.mem ?? row.memused,
    memoryTotal: row.maxmem ?? row.memtotal,
    // Proxmox writes 0 where it cannot look into the disk, and no file system is that empty.
    diskUsed: (row.disk ?? row.rootused) || undefined,
    diskTotal: row.maxdisk ?? row.roottotal,
    diskRead: row.diskread,
    diskWritten: row.diskwrite,
    networkIn: row.netin,
    networkOut: row.netout,
  }));
  // After an upgrade from 8 the rows of the old file and of the new one overlap.
  return samples.sort((a, b) => a.at - b.at);
}
