import { expect, test } from 'vitest';
import { parseGuestSetup } from '../../../src/core/pve/guest-config.ts';
import { planOf, refusalOf } from '../../support/commands/call-command.ts';
import { expectPlan, type Row, typed } from '../../support/commands/command-cases.ts';
import { fourNodes, job } from '../../support/commands/fake-cluster-reader.ts';
import { guest, itsJob, off, underHa, world } from '../../support/commands/scenario.ts';
import { conflict, gone, LAST_COPY, needs, theJob } from './job-scenario.ts';

test.each([false, true])('a job to a removed node is removed by force (already marked: %s)', async (removing) => {
  const cluster = fourNodes();
  cluster.nodes = cluster.nodes.filter(({ name }) => name !== 'ovh3');
  cluster.jobs = [{ ...job('103-0', 'ovh1', 'ovh3'), removing }];
  const { steps } = await planOf('replication remove', { job: '103-0' }, cluster);
  expect(steps).toMatchObject([{ call: { method: 'DELETE', params: { force: 1 } } }]);
  expect((await refusalOf('replication renew', { job: '103-0' }, cluster)).why).toContain('no longer a member');
});

test.each(['remove', 'renew'])(
  'replication %s keeps the copy of a running guest whose disks are not listed',
  async (verb) => {
    const refusal = await refusalOf(
      `replication ${verb}`,
      { job: '103-0' },
      { ...fourNodes(), disksOn: { 103: ['ovh3'] } },
    );
    expect(refusal.why).toContain('is not on ovh1. The replica may be the only copy');
  },
);

test('the only copy stays also on a storage that is named after cloud-init', async () => {
  const cluster = { ...fourNodes(), disksOn: { 103: ['ovh3'] } };
  const volumes = parseGuestSetup({ rootfs: 'zfs-cloudinit:subvol-103-disk-0' }).volumes;
  cluster.guests = cluster.guests.map((one) => (one.vmid === 103 ? { ...one, volumes } : one));
  for (const [node, storages] of Object.entries(cluster.storages))
    cluster.storages[node] = storages.map((one) => (one.id === 'local-zfs' ? { ...one, id: 'zfs-cloudinit' } : one));
  expect((await refusalOf('replication remove', { job: '103-0' }, cluster)).why).toContain('may be the only copy');
});

test('the copy stays if the storage of the guest’s disk is no longer listed', async () => {
  const cluster = fourNodes();
  const volumes = [{ key: 'rootfs', storage: 'lost', volid: 'lost:subvol-103-disk-0', replicate: true }];
  cluster.guests = cluster.guests.map((one) => (one.vmid === 103 ? { ...one, volumes } : one));
  expect((await refusalOf('replication remove', { job: '103-0' }, cluster)).why).toContain('does not see the storage');
});

for (const [verb, title, refusal] of [
  ['remove', /^Remove/, /removed$/],
  ['renew', /^Renew/, /renewed$/],
] as const) {
  test.each<Row>([
    ['warns that HA needs the copy', { dangers: ['ha-managed'] }, underHa(103)],
    ['keeps the copy while the original is unreachable', needs('ovh2'), guest(103, { node: 'ovh2' }), off('ovh2')],
    ['keeps it if the node of the original has left', needs('ovh1'), gone('ovh1')],
    ['does without the state of the job', { facts: [/unknown/] }, world({ states: [] })],
  ])(`replication ${verb} %s`, (_name, expected, ...given) =>
    expectPlan(`replication ${verb}`, expected, theJob, ...given),
  );

  test(`replication ${verb} says that the only copy is deleted`, () =>
    expectPlan(
      `replication ${verb}`,
      {
        title,
        refusal,
        dangers: [],
        facts: [LAST_COPY],
        preview: { lines: [], dangers: [{ code: 'no-undo', says: /ovh3/ }] },
        result: { tone: 'warning', lines: [/./, /on ovh3 were not checked/] },
      },
      theJob,
    ));
}

test.each<Row>([
  ['deletes the job', { steps: [{ call: { method: 'DELETE', path: '/cluster/replication/103-0' } }] }],
  ['deletes the copy too', { sent: [expect.toSatisfy((params) => !params.keep && !params.force)] }],
  ['needs one', { refused: 'not-found', why: /No such replication job was found/, next: /./ }, typed({ job: '104-0' })],
  ['does not remove it twice', conflict(/already being removed/), itsJob({ removing: true })],
])('replication remove %s', (_name, expected, ...given) =>
  expectPlan('replication remove', expected, theJob, ...given),
);

test('the plan says that Proxmox deletes the copy on an unreachable node later, unchecked', async () => {
  const cluster = fourNodes();
  cluster.nodes = cluster.nodes.map((node) => ({ ...node, online: node.name !== 'ovh3' }));
  const { risks } = await planOf('replication remove', { job: '103-0' }, cluster);
  expect(risks[0]?.says).toMatch(/ovh3 is unreachable.*deletes the copy unchecked/);
});
