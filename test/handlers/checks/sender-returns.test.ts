import { test } from 'vitest';
import { senderReturnsCheck } from '../../../handlers/checks/sender-returns.ts';
import { startStep } from '../../../src/core/operations/guest/power.ts';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { standbyReport } from '../../support/commands/fake-copies.ts';
import { all, answering, guest, plan, world } from '../../support/commands/scenario.ts';
import { expectFindings, fact, NOTHING, type Row, risk } from './findings.ts';
import { start } from './sample-changes.ts';

const vmid = 103;
const withRoot = (name: string) =>
  guest(vmid, { node: 'ovh2', status: 'stopped', volumes: parseGuestSetup({ rootfs: `local-zfs:${name}` }).volumes });
const standby = all(withRoot('subvol-103-disk-0'), world({ foreignCopies: standbyReport(vmid, 'ovh2') }));
const seesHome = answering({ foreignCopies: async () => [{ cluster: 'off', report: standbyReport(vmid, 'ovh2') }] });
const pool = (dataset: string) => answering({ zfsPools: async () => new Map([['local-zfs', dataset]]) });
const starts = plan({ steps: [startStep({ vmid, type: 'lxc', name: 'wiki', node: 'ovh2' })] });
const found = (...words: string[]) => [
  risk('sender-returns', vmid, 'Stop the sender first', 'ovh2'),
  fact('as root on ovh2', ...words, 'zfs hold against-sender rpool/data/subvol-103-disk-0@'),
];

// biome-ignore format: one case on each line
test.each<Row>([
  ['the start of a standby has root’s lines for both ways of sending', start(), found('If virt1 pushes', 'If this machine pulls'), standby, seesHome],
  ['they do not name a host that the asker may not see', start(), found('If the other host pushes'), standby],
  ['a config that names a clone by now is no standby', start(), NOTHING, standby, withRoot('subvol-103-disk-100')],
  ['nor is one on another node than the copy', start(), NOTHING, standby, guest(vmid, { node: 'ovh3' })],
  ['nor one that no copy is known to be used by', start(), NOTHING, standby, world({ foreignCopies: standbyReport(vmid, 'ovh2', { usedBy: [], dataset: 'tank/subvol-103-disk-0' }) })],
  ['a config that root has written since monitoring looked is one, by the data set of its storage', start(), found(), standby, world({ foreignCopies: standbyReport(vmid, 'ovh2', { usedBy: undefined }) }), pool('rpool/data')],
  ['a disk of that name in another data set is none', start(), NOTHING, standby, world({ foreignCopies: standbyReport(vmid, 'ovh2', { usedBy: undefined }) }), pool('tank')],
  ['a site with one cluster has no standbys', start(), NOTHING, standby, answering({ foreignCopies: undefined })],
])('%s', (_, ...row) => expectFindings(senderReturnsCheck, ...row, starts));
