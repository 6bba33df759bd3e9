import { describe, expect, test } from 'vitest';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, answerOf } from '../../support/commands/call-command.ts';
import { fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { report, seeing, trouble } from '../../support/commands/fake-systems.ts';
import { show, vpn } from './sample-reports.ts';

const list = (around: Around) => answerOf('system list', {}, fourNodes(), around);

describe('system list', () => {
  test('has a line for each, the worst first, and a button for what is not well', async () => {
    expect(await list(seeing([report(), vpn]))).toMatchObject({
      title: 'VPN NOT OK: cluster off',
      tone: 'bad',
      lines: [
        ['VPN: ', { says: '1 tunnel down', isBold: true }],
        'Ceph: OK, 6 disks',
        'Next: /pve system show system:vpn',
      ],
      offers: [{ command: 'system show', options: { system: 'vpn' } }],
    });
    expect(await list(seeing([report()]))).toMatchObject({ title: '1 system OK: cluster off', tone: 'good' });
  });

  test('begins with what explains the rest: a cut site link, then unreachable nodes', async () => {
    const of = (key: string) => [trouble({ key, severity: 'error' })];
    const nodes = report({ system: 'nodes', title: 'Nodes', troubles: of('nodes/unreachable') });
    const network = report({ system: 'network', title: 'Network', troubles: of('network/sites') });
    expect((await list(seeing([vpn, nodes, network]))).title).toBe('Network, Nodes, VPN NOT OK: cluster off');
  });

  test('does not call a system OK that lacks its backups, and system show says what to do about it', async () => {
    const around = seeing([report({ advice: [{ key: 'ceph/x', says: 'No backup found.', next: 'make one.' }] })]);
    expect(await list(around)).toMatchObject({
      title: 'Nothing broken, 1 system to improve: cluster off',
      tone: 'plain',
    });
    expect((await show('ceph', around)).lines?.map(cardTextAsString)).toEqual([
      'To improve: No backup found. To fix: make one.',
    ]);
  });

  test('and system show are neither green nor a warning while a drive is not checked', async () => {
    const drives = report({
      system: 'storage',
      title: 'Drives',
      state: '1 of 2 drives not checked',
      isPartlyChecked: true,
    });
    const around = seeing([report({ system: 'storage', title: 'ZFS' }), drives]);
    expect(await list(around)).toMatchObject({
      title: 'No fault seen, but not all is checked: cluster off',
      tone: 'plain',
    });
    expect(await show('storage', around)).toMatchObject({
      title: 'Drives, 1 of 2 drives not checked: cluster off',
      tone: 'plain',
    });
  });

  test.each([
    ['partly UNKNOWN', seeing([report({ unknown: ['Pools: no answer'] })])],
    ['3 of 4 online, partly UNKNOWN', seeing([report({ state: '3 of 4 online', unknown: ['ovh2: no answer'] })])],
    ['UNKNOWN for 2 h', seeing([report({ seenAt: NOW / 1000 - 7200 })])],
    ['not checked yet', seeing(undefined)],
    ['monitoring is off', {}],
  ])('and system show are not green where they must say "%s"', async (words, around) => {
    for (const card of [await list(around), await show('ceph', around)]) {
      expect(card.tone).toBe('warning');
      expect(JSON.stringify(card).toLowerCase()).toContain(words.toLowerCase());
      expect(JSON.stringify(card)).not.toContain('OK');
    }
  });
});
