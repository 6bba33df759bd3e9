import { join } from 'node:path';
import { MIB } from '../../src/core/basics/byte-units.ts';
import { usedDiskBytes } from './api/guest-rows.ts';
import type { World } from './cluster/world.ts';
import { simulatedScriptsOf } from './node-program/site-scripts.ts';
import { fillDisk } from './systems/space.ts';

/** The recipe of the demo's site: its entry under `scripts:` in the config, and what it does to a simulated guest. */

export const DEMO_SCRIPTS = {
  'prune-logs': {
    summary: 'Delete old compressed logs',
    file: join(import.meta.dirname, 'demo-prune-logs.sh'),
    guests: [102, 103, 104],
    options: { days: { summary: 'Keep this many days', min: 1, max: 365, default: 14 } },
    timeout: '2min',
    alerts: ['disk-full'],
    output: 'card',
  },
};

export function simulateDemoScripts(world: World): void {
  simulatedScriptsOf(world).set('prune-logs', ({ guest, values: [days = ''] }) => {
    if (!guest) throw new Error('prune-logs runs only in guests');
    const before = usedDiskBytes(guest, 'rootfs');
    fillDisk(guest, 'rootfs');
    const freedMib = Math.max(0, Math.round((before - usedDiskBytes(guest, 'rootfs')) / MIB));
    return { output: `Deleting compressed logs that are older than ${days} days\nFreed ${freedMib} MiB\n` };
  });
}
