import { expect, test } from 'vitest';
import { configSchema } from '../../../src/config/schema.ts';
import { parseSite, shell, siteProblems } from './sample-configs.ts';

const clusterWith = (more: object) =>
  configSchema.parse({ clusters: { off: { urls: ['https://a:8006'], token: 't', ...more } } }).clusters['off']!;
const read = (alerts: unknown) => clusterWith({ alerts }).alerts;

test.each([
  [{}, undefined],
  [{ lease: '8h' }, true],
])('with ssh: %j, whether the site has chosen its lease is %s', (ssh, isWritten) =>
  expect(clusterWith({ house: { ssh } }).house.ssh.isLeaseWritten).toBe(isWritten),
);

test('by default, a request gets a reminder after 10 minutes and is posted again after 30', () => {
  expect(clusterWith({}).approvals).toMatchObject({ remind: 600, escalate: 1800 });
});

test('by default, SSH access ends after 8 hours, and replication runs every five minutes', () => {
  expect(clusterWith({}).house).toMatchObject({ ssh: { lease: 8 * 3600 }, ct: { replicateSchedule: '*/5' } });
});

test('the setting alerts keeps the simple list, and takes rules', () => {
  expect(read([{ slack: 'C1' }])[0]).toMatchObject({ slack: 'C1', severity: 'warning', kinds: [], digest: true });
  const quiet = { from: '22:00', to: '07:00', breakThrough: true };
  const filters = { severity: 'critical', kinds: ['backup-*'], tags: ['prod'] };
  expect(read([{ discord: '1', ...filters, mentions: ['role:123456789012345678'], quiet }])).toMatchObject([{ quiet }]);
});

test('the daily report comes at 08:00, and full means 90 %, or what is set from 50 to 99', () => {
  const defaults = { digest: { at: '08:00' }, watch: { storageFull: 90, diskFull: 90 } };
  expect(parseSite().clusters['home']).toMatchObject(defaults);
  expect(siteProblems('    watch: {storageFull: 49, diskFull: 100}').join()).toMatch(/50 or more.*99 or less/);
});

test.each([
  ['a time that is none', { quiet: { from: '24:00', to: '07:00' } }, 'must be a time of day such as 22:00'],
  ['quiet hours without length', { quiet: { from: '07:00', to: '07:00' } }, 'must not begin and end at the same time'],
  ['a mention that is a name', { mentions: ['@oncall'] }, 'must be a platform id'],
  ['a kind that cannot be', { kinds: ['*backup'] }, 'must be a kind such as backup-failed, or backup-*'],
  ['a severity that is none', { severity: 'fatal' }, 'Invalid'],
])('the setting alerts refuses %s', (_name, rule, says) => {
  expect(() => read([{ slack: 'C1', ...rule }])).toThrow(says);
});

const alerts = '    alerts: [{slack: C0OPS}]';

test('durations are seconds, and a first one has sound defaults', () => {
  const { home } = parseSite(...shell).clusters;
  expect(home?.shell).toMatchObject({ user: 'bascule', nodes: { ovh1: { host: '10.0.0.1', port: 22 } } });
  expect(home?.shell?.key).toContain('never shown');
  expect(home?.house.ssh).toEqual({ lease: 28_800, longest: 7_776_000, sudo: true, removedKeys: 'apply' });
  expect(home?.house.ct.replicateSchedule).toBe('*/5');
  expect(home?.house.snapshots).toEqual([]);
});

test('snapshot classes, a jump node, alerts on both platforms and schedules', () => {
  const config = parseSite(
    ...shell,
    alerts,
    '    house:',
    '      ssh: {lease: 1d, removedKeys: ask, jump: {node: ovh1, host: gate.example}}',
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

test('a key and an agent, or neither; a host key that is no fingerprint; a duration that is none', () => {
  expect(siteProblems('    shell: {nodes: {}}').join()).toContain('give key or agent');
  expect(siteProblems(...shell, '      agent: /run/agent').join()).toContain('give key or agent');
  expect(siteProblems('    shell: {agent: /a, nodes: {ovh1: {host: h, hostKeys: [abc]}}}').join()).toContain(
    'SHA256:…',
  );
  expect(siteProblems('    house: {ssh: {lease: 8 moons}}').join()).toContain(
    'must be a number with its unit: min, h, d, w, mo',
  );
});

test('a snapshot counts as forgotten after 30 days', () => {
  const { clusters } = configSchema.parse({ clusters: { off: { urls: ['https://a:8006'], token: 't' } } });
  expect(clusters['off']?.house.maxSnapshotAge).toBe(30 * 86_400);
});
