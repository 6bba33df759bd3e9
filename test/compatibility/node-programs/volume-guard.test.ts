import { expect, test } from 'vitest';
import type { NodeWriter } from '../../../src/core/node-program/nodes.ts';
import { volumeFindings } from '../../../src/core/old-programs/volume-findings.ts';
import { withOldProgramGuard } from '../../../src/core/old-programs/volume-guard.ts';
import { fakeView, fourNodes } from '../../support/commands/fake-cluster-reader.ts';
import { fakeNodes } from '../../support/commands/fake-nodes.ts';
import { looseCall } from '../../support/commands/node-run.ts';

const DISK = 'rpool/data/subvol-103-disk-0';
const COPY = 'rpool/backup/subvol-103-disk-0';

/** ovh1 has a program from before 1.5.0, which lists these data sets for CT 103. */
function oldNode(datasets: readonly string[]) {
  const volumes = datasets.map((dataset) => ({ dataset, volume: 'subvol-103-disk-0', role: 'rootfs', used: 1 }));
  const nodes = fakeNodes(['ovh1'], {
    knowsStorages: async () => false,
    zfsSnapshots: async (_node, vmid) => ({ vmid, here: true, volumes: vmid === 103 ? volumes : [], snapshots: [] }),
  });
  const sent: string[] = [];
  const writer: NodeWriter = {
    stopScript: async () => undefined,
    send: async ({ verb }) => {
      sent.push(verb);
      return {};
    },
    probe: async () => ({ state: 'absent', evidence: 'nothing of it is there' }),
  };
  const reader = fakeView(fourNodes());
  const ssh = { cluster: 'off', reader: nodes, writer, close: async () => undefined };
  return { sent, reader, nodes, writer: withOldProgramGuard(ssh, { reader: () => reader }).writer };
}

const call = (verb: string) => looseCall({ cluster: 'off', node: 'ovh1', verb, args: { vmid: 103 } });

test.for(['file.restore', 'file.unpack', 'file.undo', 'ct.quota'])(
  'a step %s that was approved earlier is not sent to a program that could take another disk',
  async (verb) => {
    for (const datasets of [[COPY, DISK], [COPY]]) {
      const { writer, sent } = oldNode(datasets);
      await expect(writer.send(call(verb), 'run-1')).rejects.toMatchObject({ failure: { sent: 'no' } });
      expect(await writer.probe(call(verb), 'run-1')).toMatchObject({ state: 'unknown' });
      expect(sent).toEqual([]);
    }
    const { writer, sent } = oldNode([DISK]);
    await writer.send(call(verb), 'run-1');
    expect(sent).toEqual([verb]);
  },
);

test('a guest is not given back while the program cannot see whether one of its disks was written to', async () => {
  await expect(oldNode([COPY]).writer.send(call('guest.return'), 'run-1')).rejects.toMatchObject({
    failure: { why: expect.stringContaining(`does not list ${DISK}`) },
  });
});

test('doctor names the containers for which file commands are refused, and no others', async () => {
  const findings = (datasets: readonly string[]) => {
    const { reader, nodes } = oldNode(datasets);
    return volumeFindings('ovh1', reader, nodes);
  };
  expect(await findings([DISK])).toEqual([]);
  expect(await findings([COPY, DISK])).toMatchObject([
    { state: 'warning', says: expect.stringContaining(`refused for CT 103 robotoff: ${COPY} and ${DISK}`) },
  ]);
});
