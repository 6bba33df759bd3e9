import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, test } from 'vitest';
import { finalNews, readRecording, replay } from '../../../../../src/cli/replay.ts';
import type { News } from '../../../../../src/core/alerts/news.ts';
import { DetectorDriver } from '../../detector-driver.ts';

/** Nodes, HA and quorum as people met them: built after public reports, each also with other names and numbers. */

const folder = fileURLToPath(new URL('../../../../fixtures/cases/watch', import.meta.url));

function said(number: string, names: Readonly<Record<string, string | undefined>>, pick = finalNews): News[] {
  const name = readdirSync(folder).find((one) => one.startsWith(`${number}-`))!;
  let text = readFileSync(`${folder}/${name}/input.json`, 'utf8');
  for (const [from, to] of Object.entries(names)) text = text.replaceAll(from, to ?? from);
  return pick(replay(readRecording(text, name)));
}

const worst = (news: readonly News[]) => news.filter(({ severity }) => !/^(info|notice)$/.test(severity));

describe('from the field', () => {
  test.each([
    { names: {}, vmid: 140, from: 'pve2', to: 'pve1' },
    {
      names: { pve1: 'hv-north', pve2: 'hv-east', gateway: 'mailgate', '140': '7140' },
      vmid: 7140,
      from: 'hv-east',
      to: 'hv-north',
    },
  ])('HA that fails to move $vmid to $to again and again says so once', ({ names, vmid, from, to }) => {
    const [only, ...more] = worst(said('15', names));
    expect(more).toEqual([]);
    expect(only).toMatchObject({ kind: 'ha-move-failing', from, to, guest: { vmid } });
    expect(only!.text).toContain('does not stop by itself');
    expect(only!.text).toContain(`stays on ${from}`);
  });

  test('an HA manager that starts on no node is told as HA that does not work', () => {
    expect(worst(said('16', {})).map(({ text }) => text.split('\n')[0])).toEqual([
      expect.stringMatching(/^HA state UNKNOWN on cluster home/),
    ]);
  });

  test.each([
    { names: {}, off: 'n5' },
    { names: { n3: 'rack3', n5: 'rack5' }, off: 'rack5' },
  ])('a cluster that reset itself says which guests were down, and which node is still off', ({ names, off }) => {
    const news = said('17', names);
    const restarted = news.filter(({ kind }) => kind === 'guest-restarted');
    expect(restarted).toHaveLength(1);
    expect(restarted[0]!.guests).toHaveLength(3);
    expect(restarted[0]!.text).toMatch(/db, .* shop, .* dns were DOWN for about 5 min/);
    expect(news.filter(({ kind }) => kind === 'node-lost').map(({ node }) => node)).toEqual([off]);
  });

  test.each([{}, { bak1: 'vault9' }])('a node that stops its guests and leaves was shut down in order', (names) => {
    const news = said('25', names, (all) => [...all]);
    // It stays off with its guest, which is posted once the time for a reboot has passed.
    expect(new Set(worst(news).map(({ title }) => title))).toEqual(
      new Set([`Node NOT BACK after its shutdown: ${news[0]!.node}`]),
    );
    expect(news.map(({ kind }) => kind)).toContain('node-shutdown');
    expect(news[0]!.text).toMatch(/^Node shut down in order: (bak1|vault9)/);
  });

  test('a node that was taken out of the cluster is no longer missed', () => {
    const news = said('30', {});
    expect(news.map(({ kind, phase }) => `${kind} ${phase}`)).toEqual(['node-lost goes-on', 'node-back ends']);
    expect(news[1]!.text).toBe('old3 is no longer a member of the cluster');
  });

  test('a VM that Proxmox started only to back it up did not go down', () => {
    expect(worst(said('10', {}))).toEqual([]);
  });

  test('an empty answer now and then is no news', () => {
    expect(said('31', {})).toEqual([]);
  });
});

describe('guests that were down while nobody could look', () => {
  const T = 1_795_000_000;
  const status = (quorate: number) => [
    { type: 'cluster', name: 'off', quorate },
    { type: 'node', name: 'ovh1', online: 1 },
    { type: 'node', name: 'ovh2', online: quorate },
  ];
  const resources = (node: number, guest: number) => [
    { type: 'node', node: 'ovh1', status: 'online', uptime: node },
    { type: 'lxc', vmid: 103, name: 'wiki', node: 'ovh1', status: 'running', uptime: guest },
  ];
  function afterSilence(node: number, guest: number, tasks: readonly object[] = []): string[] {
    const driver = new DetectorDriver();
    driver.sees('/cluster/status', status(1), T);
    driver.sees('/cluster/resources', resources(9000, 9000), T);
    for (let at = T + 10; at < T + 200; at += 10)
      driver.sees('/cluster/status', undefined, at, { status: 0, error: 'connect ETIMEDOUT' });
    driver.sees('/cluster/status', status(1), T + 200);
    driver.sees('/cluster/resources', resources(node, guest), T + 200);
    driver.sees('/cluster/tasks', tasks, T + 200);
    driver.waits(T + 260);
    return driver.news.filter(({ kind }) => kind === 'guest-restarted').map(({ text }) => text);
  }

  test('are told when their node has started anew', () => {
    const [text] = afterSilence(100, 60);
    expect(text).toMatch(/^103 wiki was DOWN for about 2 min 10 s\nNo node answered, and ovh1 started anew\./);
  });

  test('are not made up: the network of the bot was cut, or somebody restarted one meanwhile, or the node in order', () => {
    expect(afterSilence(9200, 9200)).toEqual([]);
    expect(afterSilence(9200, 60)).toEqual([]);
    const stopall = { node: 'ovh1', type: 'stopall', id: '', user: 'root@pam', starttime: T + 5, endtime: T + 9 };
    expect(afterSilence(100, 60, [stopall])).toEqual([]);
  });
});

test('a node that died is unreachable from the first look on, though what it last wrote is read a second later', () => {
  const driver = new DetectorDriver();
  const look = (at: number, online: number, stamp: number) => {
    const members = ['ovh1', 'ovh2', 'ovh3'].map((name) => ({
      type: 'node',
      name,
      online: name === 'ovh2' ? online : 1,
    }));
    driver.sees('/cluster/status', [{ type: 'cluster', name: 'off', quorate: 1 }, ...members], at);
    const lrms = members.map(({ name }) => ({
      type: 'lrm',
      id: `lrm:${name}`,
      node: name,
      status: `${name} (active, ${new Date(stamp * 1000).toUTCString()})`,
      timestamp: stamp,
    }));
    driver.sees('/cluster/ha/status/current', [{ type: 'quorum', id: 'quorum', quorate: 1 }, ...lrms], at + 1);
  };
  const T = 1_795_000_000;
  for (let at = T; at < T + 60; at += 10) look(at, 1, at - 4);
  look(T + 60, 0, T + 56);
  expect(driver.news.map(({ kind, phase, node }) => `${kind} ${phase} ${node}`)).toEqual(['node-lost opens ovh2']);
});
