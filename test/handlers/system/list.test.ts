import { describe, expect, test } from 'vitest';
import { rulesWeekly } from '../../../handlers/schedules/rules-weekly.ts';
import { translateShellHabit } from '../../../handlers/shell-habits.ts';
import type { Card } from '../../../src/core/chat/card.ts';
import type { Notice, ScheduleContext } from '../../../src/core/commands/schedule.ts';
import { cardTextAsString } from '../../../src/core/text/card-text.ts';
import { type Around, answerOf, commandNamed, defaults, parse } from '../../support/commands/call-command.ts';
import { fakeView, fourNodes, NOW } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { report, seeing, trouble } from '../../support/commands/fake-systems.ts';

const list = (around: Around) => answerOf('system list', {}, fourNodes(), around);
const show = (system: string, around: Around) => answerOf('system show', { system }, fourNodes(), around);
const linesOf = ({ lines = [] }: Card) => lines.map(cardTextAsString);
const vpn = report({ system: 'vpn', title: 'VPN', state: '1 tunnel DOWN', troubles: [trouble({ severity: 'error' })] });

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

describe('system show', () => {
  test('says what is wrong, since when, what that means and what to do, and how old that is', async () => {
    const card = await show(
      'ceph',
      seeing([
        report({
          troubles: [trouble({ next: { id: 'look', says: 'check the disk.', needs: [], shell: ['ceph osd tree'] } })],
        }),
      ]),
    );
    expect(linesOf(card).join('\n')).toMatch(/^Ceph disk DOWN: osd.1, since \d\d:\d\d CET\nSome data.*\nNext: check/);
    expect(card).toMatchObject({ code: ['ceph osd tree'], footer: 'Ceph checked 20 s ago' });
    expect(card.details?.at(-1)).toMatch(/systems.ignore.*ceph\/osd.1$/);
  });

  test('takes the words that people have for a system, and refuses others', () => {
    const read = (system: string) => parse(commandNamed('system show'), { system });
    expect(['ZFS', 'k8s', 'iSCSI', 'bond', 'WireGuard'].map(read)).toEqual(
      ['storage', 'kubernetes', 'san', 'network', 'vpn'].map((system) => ({ system })),
    );
    expect(() => read('constructor')).toThrow('system is one of ceph');
    expect(translateShellHabit(['sudo', 'ceph', '-s'])).toEqual({ text: 'system show system:ceph' });
  });

  test('neither names nor counts guests that the asker may not see', async () => {
    const guests = {
      says: 'Disks on it',
      all: [
        { vmid: 103, name: 'nutrition' },
        { vmid: 117, name: 'wiki' },
      ],
    };
    const around = seeing([report({ troubles: [trouble({ guests }), trouble({ guests })] })]);
    const card = await show('ceph', { ...around, sees: (vmid) => vmid === 117 });
    expect(card.lines).toContain('Disks on it: 117 wiki.');
    expect(JSON.stringify(card)).not.toContain('nutrition');
  });

  test('stays short with 500 troubles, the gravest on top', async () => {
    const troubles = [
      ...Array.from({ length: 499 }, () => trouble()),
      trouble({ severity: 'critical', title: 'LOST' }),
    ];
    const card = await show('ceph', seeing([report({ troubles })]));
    expect(linesOf(card)[0]).toMatch(/^LOST/);
    expect(linesOf(card).at(-1)).toContain('494 more problems');
    expect(JSON.stringify(card).length).toBeLessThan(2000);
  });

  test('shows pools and shares together, each with its rows', async () => {
    const of = (title: string, row: string) =>
      report({ system: 'storage', title, table: { columns: ['Name'], rows: [[row]] } });
    const card = await show('nfs', seeing([of('Shares', 'nas'), of('ZFS', 'tank')]));
    expect(card.table?.rows).toEqual([['nas']]);
    expect(card.lines).toContain('Name tank');
  });

  test('says what it takes to find a system, unless the config ignores it', async () => {
    expect(linesOf(await show('k8s', seeing([])))[0]).toContain('read-only token');
    expect(linesOf(await show('vpn', seeing([], ['vpn'])))).toEqual(['The config has vpn in systems.ignore.']);
  });
});

describe('elsewhere', () => {
  const advice = [{ key: 'vpn/keepalive', says: '10.8.0.2 has no keepalive', next: 'set one.' }];
  const systems = [
    report({ advice: Array(30).fill({ key: 'ceph/x', says: 'x', next: 'y.' }) }),
    { ...vpn, advice, recovery: ['Hub: 10.8.0.2'] },
  ];
  const noGuests = () => ({ ...fourNodes(), guests: [] });

  test('rules check gives each system its line, however much another has to say', async () => {
    const card = await answerOf('rules check', {}, noGuests(), seeing(systems));
    expect(card).toMatchObject({ title: 'House rules followed, 2 systems to improve: cluster off', tone: 'warning' });
    expect(card.lines?.map(cardTextAsString)).toContain('VPN: 10.8.0.2 has no keepalive. To fix: set one.');
    expect(card.lines).toContain('And 23 more: /pve system show system:ceph');
  });

  test('the weekly list counts advice, and posts no address', async () => {
    const told: Notice[] = [];
    const context: Partial<ScheduleContext> = {
      ...{ cluster: 'off', zone: 'UTC', root: '/pve ', clock: { now: () => NOW, wait: async () => {} } },
      ...{ reader: fakeView(noGuests()), nodes: fakeNodes([]), defaults, systems },
      kept: { entries: async () => [], entry: async () => undefined },
      postNotice: async (notice) => void told.push(notice),
    };
    await rulesWeekly.run(context as ScheduleContext);
    expect(told, 'advice alone is no reason to post').toEqual([]);
    await rulesWeekly.run({ ...context, reader: fakeView(fourNodes()) } as ScheduleContext);
    expect(told[0]?.card.lines).toContain('VPN: 1 thing to improve');
    expect(JSON.stringify(told)).not.toContain('10.8.0.2');
  });

  test('the recovery plan says how a system is built, and what is broken now', async () => {
    const card = await answerOf('recovery plan', {}, fourNodes(), seeing(systems));
    expect(card.lines?.[0]).toBe('Not OK now: VPN, 1 tunnel DOWN');
    expect(card.files?.[1]?.text).toMatch(/### VPN\n\n- Hub: 10.8.0.2\n- \*\*Not OK when this plan was made/);
  });

  test.each(['rules check', 'recovery plan'])(
    '%s shows nothing of them where system show is forbidden',
    async (name) => {
      const card = await answerOf(name, {}, fourNodes(), {
        ...seeing(systems),
        may: (action) => action !== 'system.show',
      });
      expect(JSON.stringify(card)).not.toContain('VPN');
    },
  );
});
