import { digestOf } from '../cluster/world.ts';
import { needs } from './call.ts';
import { format, optional, text } from './verify.ts';

/** What HA's resources, groups and rules share. */

export const digest = (items: Iterable<unknown>) => digestOf([...items]);

export const defined = (row: object) =>
  Object.fromEntries(Object.entries(row).filter(([, value]) => value !== undefined));

export const domainLock = (action: string) => `${action} failed: cfs-lock 'domain-ha' error: no quorum!`;

export const console = needs(() => '/', 'Sys.Console');
export const sid = format('pve-ha-resource-or-vm-id');
export const comment = optional(text({ maxLength: 4096 }));
