import { z } from 'zod';
import { maybe, num } from './fields.ts';

/** `rrddata` of a guest or of a node has a row for each moment. Proxmox leaves out what it did not record. */
export const RrdRow = z.object({
  time: num,
  cpu: maybe(num),
  maxcpu: maybe(num),
  mem: maybe(num),
  maxmem: maybe(num),
  memused: maybe(num),
  memtotal: maybe(num),
  arcsize: maybe(num),
  disk: maybe(num),
  maxdisk: maybe(num),
  rootused: maybe(num),
  roottotal: maybe(num),
  diskread: maybe(num),
  diskwrite: maybe(num),
  netin: maybe(num),
  netout: maybe(num),
  iowait: maybe(num),
  pressureiofull: maybe(num),
});
export type RrdRow = z.output<typeof RrdRow>;
