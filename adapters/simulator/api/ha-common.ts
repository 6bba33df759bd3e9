import { digestOf } from '../cluster/world.ts';
import { privilegeCheck } from './call.ts';
import { formatParam, optionalParam, textParam } from './param-rules.ts';

/** What HA's resources, groups and rules share. */

export const haConfigDigest = (items: Iterable<unknown>) => digestOf([...items]);

export const withoutUndefinedValues = (row: object) =>
  Object.fromEntries(Object.entries(row).filter(([, value]) => value !== undefined));

export const haNoQuorumMessage = (action: string) => `${action} failed: cfs-lock 'domain-ha' error: no quorum!`;

export const requireSysConsole = privilegeCheck(() => '/', 'Sys.Console');
export const sidRule = formatParam('pve-ha-resource-or-vm-id');
export const haCommentRule = optionalParam(textParam({ maxLength: 4096 }));
