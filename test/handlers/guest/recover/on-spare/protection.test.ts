import { expect, test } from 'vitest';
import { dangersOnSpare, type SpareSurroundings } from '../../../../../handlers/guest/recover/on-spare/protection.ts';
import type { ArchivedGuest, Backup } from '../../../../../src/core/backups/backups.ts';

const job = { id: 'nightly', enabled: true, schedule: '03:00', storage: 'pbs', all: true, vmids: [], exclude: [] };
const pbs = { id: 'pbs', type: 'pbs', settings: {}, shared: true, encrypted: true };
const bridge = (cidr: string) => [{ name: 'vmbr0', subnets: [{ cidr }] }];
const SAME: SpareSurroundings = {
  jobs: [job],
  storages: [pbs],
  isFirewallOn: true,
  interfaces: bridge('10.1.0.15/24'),
};
const source = {
  backup: { isEncrypted: true } as Backup,
  archived: {
    cards: [{ key: 'net0', rest: 'bridge=vmbr0,firewall=1' }],
    setup: { networks: [{ name: 'eth0', bridge: 'vmbr0', ip: '10.1.0.21/24' }] },
  } as unknown as ArchivedGuest,
};

test.each<[string, Partial<SpareSurroundings>, string[]]>([
  ['is set up like the host', {}, []],
  ['has only a disabled job', { jobs: [{ ...job, enabled: false }] }, ['backups-end']],
  ['does not show its jobs', { jobs: undefined }, ['backup-jobs-unknown']],
  ['has no key', { storages: [{ ...pbs, encrypted: false }] }, ['backups-unencrypted']],
  ['has its firewall off', { isFirewallOn: false }, ['firewall-off']],
  ['does not show its firewall', { isFirewallOn: undefined }, ['firewall-off']],
  ['is in another network', { interfaces: bridge('10.3.0.15/24') }, ['address-fits-no-network']],
  ['has no address on that bridge', { interfaces: [{ name: 'vmbr0', subnets: [] }] }, []],
])('the dangers on a spare that %s', (_, spare, codes) => {
  const dangers = dangersOnSpare({ vmid: 101, node: 'virt2' }, source, { ...SAME, ...spare });
  expect(dangers.map(({ code }) => code)).toEqual(codes);
});
