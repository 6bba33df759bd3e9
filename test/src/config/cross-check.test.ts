import { expect, test } from 'vitest';
import { shell, siteProblems, wrong } from './sample-configs.ts';

const unknownRoles = ['clusters: {}', 'people: {a: {roles: [boss]}}', 'roles: {x: {includes: [y]}}'];
const sharedChannel = [
  'clusters:',
  '  a: {urls: [https://a], token: x, channels: [C1]}',
  '  b: {urls: [https://b], token: x, channels: [C1]}',
];

// biome-ignore format: this is a table
test.each<[string, string[], string[]]>([
  ['an unknown role', unknownRoles, ['2:14: people.a.roles: there is no role boss', '3:13: roles.x.includes: there is no role y']],
  ['one account of two people', ['clusters: {}', 'people: {a: {slack: U1}, b: {slack: U1}}'], ['2:30: people.b.slack: U1 already belongs to a']],
  ['a channel of two clusters', sharedChannel, ['3:36: clusters.b.channels: C1 is already bound to a']],
  ['clusters spread over bots on a file', ['spread: true', 'clusters: {}'], ['1:1: spread: it needs PostgreSQL, as store.url in the config']],
])('the line and the mistake are named for %s', (_, lines, says) => {
  expect(wrong(...lines)).toEqual(says);
});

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
    'snapshots of nothing, of no class, told nowhere',
    ['    house: {snapshots: [{keep: {}}]}'],
    [
      'clusters.home.house.snapshots: it needs alerts:, where the bot posts when one fails',
      'clusters.home.house.snapshots.0: it names no guests: add vmids or tags',
      'clusters.home.house.snapshots.0.keep: it is empty: write for example daily: 5d',
    ],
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
])('%s is refused', (_what, lines, says) => {
  expect(siteProblems(...lines)).toEqual(says);
});
