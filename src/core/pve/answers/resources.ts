import { z } from 'zod';
import { withGenericTypes } from '../content-types.ts';
import { flag, maybe, name, num, orElse, text } from './fields.ts';

/** `/cluster/resources` mixes rows of guests, nodes, storages and more. Their `type` tells them apart. */

export const GuestResource = z.object({
  type: z.enum(['lxc', 'qemu']),
  vmid: num,
  node: name,
  status: orElse(text, 'unknown'),
  name: maybe(name),
  template: orElse(flag, false),
  lock: maybe(name),
  hastate: maybe(name),
  pool: maybe(name),
  tags: maybe(text),
  uid: maybe(text),
  rtime: maybe(num),
  uptime: maybe(num),
  cpu: maybe(num),
  maxcpu: maybe(num),
  mem: maybe(num),
  memhost: maybe(num),
  maxmem: maybe(num),
  disk: maybe(num),
  maxdisk: maybe(num),
  diskread: maybe(num),
  diskwrite: maybe(num),
  netin: maybe(num),
  netout: maybe(num),
});
export type GuestResource = z.output<typeof GuestResource>;

export const NodeResource = z.object({
  type: z.literal('node'),
  node: name,
  status: orElse(z.enum(['online', 'offline', 'unknown']), 'unknown'),
  hastate: maybe(name),
  'host-arch': maybe(name),
  uptime: maybe(num),
  cpu: maybe(num),
  maxcpu: maybe(num),
  mem: maybe(num),
  maxmem: maybe(num),
  disk: maybe(num),
  maxdisk: maybe(num),
});
export type NodeResource = z.output<typeof NodeResource>;

/** A shared storage has one row for each node. */
export const StorageResource = z.object({
  type: z.literal('storage'),
  storage: name,
  node: name,
  status: orElse(text, 'unknown'),
  shared: orElse(flag, false),
  plugintype: maybe(name),
  content: orElse(text.transform(withGenericTypes), ''),
  disk: maybe(num),
  maxdisk: maybe(num),
});
export type StorageResource = z.output<typeof StorageResource>;
