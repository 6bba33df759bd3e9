import { expect, test } from 'vitest';
import { planOf, refusalOf } from '../../../support/commands/call-command.ts';
import { fourNodes, GIB } from '../../../support/commands/fake-cluster-reader.ts';
import { places, possible, risks, why } from '../migration/judged-targets.ts';
import { CT, having, says, VM } from './configured-guests.ts';

test('a VM with hardware of its node stays; with a mapped device it goes only while it is off', async () => {
  expect(why(await places(200, { devices: [{ key: 'hostpci0' }] }), 'ovh1')).toEqual([
    expect.stringContaining('only root can move the VM'),
  ]);
  const devices = [{ key: 'hostpci0', mapping: 'gpu' }];
  expect(why(await places(200, { devices }), 'ovh1')).toEqual(['With hostpci0 the VM cannot move while it runs']);
  expect(possible(await places(200, { devices, status: 'stopped' }))).toHaveLength(3);
});

test('a node without enough free memory is refused, one that may run short is named', async () => {
  const world = fourNodes();
  world.nodes = world.nodes.map((node) => ({ ...node, memoryUsed: node.memoryTotal! - 4 * GIB }));
  expect(why(await places(200, { memoryTotal: 8 * GIB }, world), 'ovh1')).toEqual([
    'The guest needs 8 GiB of memory, and ovh1 has 4 GiB free',
  ]);
  expect(risks(await places(103, { memoryTotal: 8 * GIB, memoryUsed: GIB }, world), 'ovh2')).toEqual([
    'ovh2 has 4 GiB of memory free, and it may use up to 8 GiB.',
  ]);
  expect(possible(await places(200, { memoryTotal: 8 * GIB, status: 'stopped' }, world))).toHaveLength(3);
});

test('a VM goes to no node with fewer cores than its sockets have together; a container does', async () => {
  const many = { sockets: '4', cores: '16' };
  expect((await refusalOf('vm migrate', VM, having(200, many))).why).toMatch(
    /^The guest has 64 cores, and ovh2 has only \d+/,
  );
  expect(says(await planOf('ct migrate', CT, having(103, { cores: '64' })))).toBe('');
});
