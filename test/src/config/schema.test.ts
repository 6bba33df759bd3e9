import { expect, test } from 'vitest';
import { cluster, parse, slack, text, wrong } from './sample-configs.ts';

test('a short config gets the defaults, such as the preset team and no open port', () => {
  const config = parse(text(...slack, ...cluster));
  expect(config).toMatchObject({
    slack: { command: '/pve', apiUrl: 'https://slack.com/api/' },
    people: {},
    everyone: 'none',
    policy: { preset: 'team' },
    readonly: false,
    store: { file: '/etc/bascule/var/bascule.sqlite' },
    log: 'info',
  });
  expect([config.slack?.listen, config.hooks, config.health].filter(Boolean)).toEqual([]);
  expect(config.clusters['home']).toMatchObject({ zone: 'UTC', channels: [], sites: {} });
  expect(config.clusters['home']?.house.ct).toMatchObject({
    address: '10.1.0.{vmid}/24',
    swap: 256,
    unprivileged: true,
    onboot: true,
    protection: true,
    replicateTo: [],
    replicateSchedule: '*/5',
  });
});

test('keys and tokens go over plain HTTP only within this machine', () => {
  const far = 'http://github.example/api/v3';
  expect(wrong('clusters: {}', `github: { apiUrl: '${far}', webUrl: '${far}' }`)).toEqual([
    '2:11: github.apiUrl: must be https://, since keys and tokens go there',
    expect.stringContaining('github.webUrl: must be https://'),
  ]);
  expect(wrong(...slack, `  apiUrl: '${far}'`, 'clusters: {}').join()).toContain('slack.apiUrl: must be https://');
  const near = 'http://127.0.0.1:8080/api/v3';
  expect(parse(text('clusters: {}', `github: { apiUrl: '${near}' }`)).github.apiUrl).toBe(near);
});
