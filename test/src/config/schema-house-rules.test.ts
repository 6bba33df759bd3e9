import { expect, test } from 'vitest';
import { clusterSchema } from '../../../src/config/schema-cluster.ts';

test.each<[string, object | undefined, string]>([
  ['says nothing has no rule', undefined, ''],
  [
    'gives a swap has that rule, but none for naming nodes to replicate to',
    { ct: { swap: 0, replicateTo: ['b'], memory: 512 } },
    'swap',
  ],
  ['gives only an address has that rule', { ct: { address: 'dhcp' } }, 'address'],
  ['lists its rules gets none for DHCP', { ct: { address: 'dhcp' }, rules: { sudo: true } }, 'sudo'],
  ['lists its rules gets one for addresses by vmid', { ct: { address: '10.1.0.{vmid}/24' }, rules: {} }, 'address'],
  ['gives an age for snapshots has that rule', { maxSnapshotAge: '2w' }, 'snapshots'],
  ['switches off only the rule for snapshots has chosen no other by that', { rules: { snapshots: false } }, ''],
  ['names a rule has that one', { rules: { backup: true, swap: false } }, 'backup'],
  ['switches a rule off wins over its value', { ct: { swap: 0 }, rules: { swap: false, sudo: true } }, 'sudo'],
  [
    'only switches rules off keeps those that need no value',
    { rules: { onboot: false } },
    'backup protection replication rootLogin sudo',
  ],
])('a config that %s', (_, house, chosen) => {
  const { rules } = clusterSchema.parse({ urls: ['https://a:8006'], token: 'a@pve!b=c', house }).house;
  const names = Object.entries(rules).flatMap(([rule, isOn]) => (isOn ? rule : []));
  expect(names.sort().join(' ')).toBe(chosen);
});
