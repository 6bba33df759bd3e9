import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { readDefaults } from '../../../src/config/load-site-files.ts';
import { parseConfig } from '../../../src/config/read.ts';
import { Failed } from '../../../src/core/failure.ts';

/** What the config says of nodes, keys, scripts, snapshots and schedules. */
const folder = mkdtempSync(join(tmpdir(), 'bascule-hands-'));
afterAll(() => rmSync(folder, { recursive: true }));
const FILE = join(folder, 'bascule.yaml');
writeFileSync(
  join(folder, 'id'),
  '-----BEGIN OPENSSH PRIVATE KEY-----\nnever shown\n-----END OPENSSH PRIVATE KEY-----\n',
);
writeFileSync(join(folder, 'docker.sh'), '#!/bin/sh\napt-get install -y docker.io\n');
writeFileSync(join(folder, 'large.sh'), '#'.repeat(128 * 1024 + 1));
writeFileSync(join(folder, 'latin.sh'), Buffer.from([0x23, 0xe9, 0x0a]));
writeFileSync(join(folder, 'nul.sh'), 'a\0b');
writeFileSync(join(folder, 'none.sh'), '');

const PRINT = `SHA256:${'A'.repeat(43)}`;
const first = [
  'slack: {botToken: x, appToken: y}',
  'clusters:',
  '  home:',
  '    urls: [https://pve.example:8006]',
  '    token: x',
];
const shell = ['    shell:', `      key: \${file:id}`, `      nodes: {ovh1: {host: 10.0.0.1, hostKeys: ['${PRINT}']}}`];
const alerts = '    alerts: [{slack: C0OPS}]';

const parse = (...lines: readonly string[]) => parseConfig(`${[...first, ...lines].join('\n')}\n`, FILE, {});

function wrong(...lines: readonly string[]): string[] {
  try {
    parse(...lines);
  } catch (error) {
    if (!(error instanceof Failed)) throw error;
    expect(error.why).not.toContain('never shown');
    return error.why.split('\n').map((line) => line.replace(/^\S+:\d+:\d+: /, '').replaceAll(`${folder}/`, ''));
  }
  throw new Error('the config was taken');
}

describe('a config with nodes, keys and schedules that is right', () => {
  test('durations are seconds, and a first one has sound defaults', () => {
    const { home } = parse(...shell).clusters;
    expect(home?.shell).toMatchObject({ user: 'bascule', nodes: { ovh1: { host: '10.0.0.1', port: 22 } } });
    expect(home?.shell?.key).toContain('never shown');
    expect(home?.house.ssh).toEqual({ lease: 28_800, longest: 7_776_000, sudo: true, removedKeys: 'ask' });
    expect(home?.house.snapshots).toEqual([]);
  });

  test('snapshot classes, a jump node, alerts on both platforms and schedules', () => {
    const config = parse(
      ...shell,
      alerts,
      '    house:',
      '      ssh: {lease: 1d, removedKeys: apply, jump: {node: ovh1, host: gate.example}}',
      '      snapshots: [{tags: [prod], keep: {hourly: 36h, daily: 5d, monthly: 2m}}]',
      'automations: {key-drift: {schedule: "*/30 * * * *", budget: 5}, snapshots: {enabled: false}}',
    );
    expect(config.clusters['home']?.house.snapshots[0]?.keep).toEqual({
      hourly: 129_600,
      daily: 432_000,
      monthly: 5_184_000,
    });
    expect(config.clusters['home']?.house.ssh.jump).toMatchObject({ node: 'ovh1', account: 'bascule-jump', port: 22 });
    expect(config.automations['key-drift']).toEqual({ enabled: true, schedule: '*/30 * * * *', budget: 5 });
  });

  test('scripts are found beside the file, and read once with their SHA-256', () => {
    const config = parse('    house: {scripts: {docker: docker.sh}}');
    const script = readDefaults(config).get('home')?.scripts['docker'];
    expect(script?.text).toBe('#!/bin/sh\napt-get install -y docker.io\n');
    expect(script?.sha256).toBe(createHash('sha256').update(script!.text).digest('hex'));
  });
});

describe('a config that is wrong says so at once', () => {
  test.each<readonly [string, readonly string[], readonly string[]]>([
    [
      'a jump node that the bot cannot reach',
      [...shell, '    house: {ssh: {jump: {node: ovh9, host: h}}}'],
      ['clusters.home.house.ssh.jump.node: ovh9 is not in shell.nodes, so the bot cannot give anybody access there'],
    ],
    [
      'a jump node without any shell',
      ['    house: {ssh: {jump: {node: ovh1, host: h}}}'],
      ['clusters.home.house.ssh.jump.node: ovh1 is not in shell.nodes, so the bot cannot give anybody access there'],
    ],
    [
      'alerts where the bot cannot speak',
      ['    alerts: [{discord: "123456789012345678"}, {web: ops}]'],
      ['clusters.home.alerts: it needs discord: in the config', 'clusters.home.alerts: web works only in the demo'],
    ],
    [
      'a lease longer than the longest',
      ['    house: {ssh: {lease: 2d, longest: 1d}}'],
      ['clusters.home.house.ssh.lease: it is longer than house.ssh.longest'],
    ],
    [
      'a script that is not there',
      ['    house: {scripts: {docker: no.sh}}'],
      ['clusters.home.house.scripts.docker: no.sh does not exist'],
    ],
    [
      'a script that is too large',
      ['    house: {scripts: {docker: large.sh}}'],
      ['clusters.home.house.scripts.docker: large.sh has 131073 bytes; a script may have 65000'],
    ],
    [
      'a script that is not UTF-8',
      ['    house: {scripts: {docker: latin.sh}}'],
      ['clusters.home.house.scripts.docker: latin.sh is not UTF-8, see line 1: save it as UTF-8, not as "ANSI"'],
    ],
    [
      'a script with a NUL',
      ['    house: {scripts: {docker: nul.sh}}'],
      ['clusters.home.house.scripts.docker: nul.sh is not a script: it has a NUL byte'],
    ],
    [
      'an empty script',
      ['    house: {scripts: {docker: none.sh}}'],
      ['clusters.home.house.scripts.docker: none.sh is empty'],
    ],
    [
      'a script that is a folder',
      ['    house: {scripts: {docker: .}}'],
      [`clusters.home.house.scripts.docker: ${folder} is not a file`],
    ],
    [
      'snapshots of nothing, of no class, told nowhere',
      ['    house: {snapshots: [{keep: {}}]}'],
      [
        'clusters.home.house.snapshots: it needs alerts:, where the bot posts when one fails',
        'clusters.home.house.snapshots.0: it names no guests: add vmids or tags',
        'clusters.home.house.snapshots.0.keep: it is empty: write for example daily: 5d',
      ],
    ],
    [
      'keys removed at once, told nowhere',
      ['    house: {ssh: {removedKeys: apply}}'],
      ['clusters.home.house.ssh.removedKeys: apply needs alerts:, where the bot posts what it removed'],
    ],
    [
      'a schedule that is none',
      ['automations: {key-drift: {schedule: "hourly"}}'],
      [
        `automations.key-drift.schedule: "hourly" is not a cron pattern of five fields (CronPattern: ` +
          "invalid configuration format ('hourly'), exactly five, six, or seven space separated parts are required.)",
      ],
    ],
    [
      'a schedule that never comes',
      ['automations: {key-drift: {schedule: "0 0 31 2 *"}}'],
      ['automations.key-drift.schedule: "0 0 31 2 *" is not a cron pattern of five fields (it is never due)'],
    ],
  ])('%s', (_what, lines, says) => {
    expect(wrong(...lines)).toEqual(says);
  });

  test('a key and an agent, or neither; a host key that is no fingerprint; a duration that is none', () => {
    expect(wrong('    shell: {nodes: {}}').join()).toContain('give key or agent');
    expect(wrong(...shell, '      agent: /run/agent').join()).toContain('give key or agent');
    expect(wrong('    shell: {agent: /a, nodes: {ovh1: {host: h, hostKeys: [abc]}}}').join()).toContain('SHA256:…');
    expect(wrong('    house: {ssh: {lease: 8 moons}}').join()).toContain(
      'must be a number with its unit: min, h, d, w, mo',
    );
  });
});
