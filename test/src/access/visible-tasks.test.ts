import { expect, test } from 'vitest';
import { visibleTaskReads } from '../../../src/access/visible-tasks.ts';
import type { Guest } from '../../../src/core/cluster/cluster.ts';

/** The viewer sees CT 103 and the node ovh1, but not CT 110. CT 120 was destroyed. */

const LOG = [
  'INFO: starting new backup job: vzdump 110 103',
  'INFO: Starting Backup of VM 110 (lxc)',
  'INFO: CT Name: payroll',
  'INFO: Finished Backup of VM 110 (00:00:01)',
  'INFO: Starting Backup of VM 103 (lxc)',
  'INFO: CT Name: web',
  'INFO: Finished Backup of VM 103 (00:00:01)',
  'INFO: payroll is skipped next time',
];

const taskOf = (type: string, id: string, node = 'ovh1') => ({
  ...{ type, id, node, exit: 'payroll is locked', lines: LOG },
  upid: `UPID:${node}:00001A2B:00000001:6B000000:${type}:${id}:root@pam:`,
});

function readsOf(tasks: readonly ReturnType<typeof taskOf>[], seesGuest = ({ vmid }: Guest) => vmid === 103) {
  const reader = {
    guests: async () => [
      { vmid: 103, name: 'web' },
      { vmid: 110, name: 'payroll' },
    ],
    guestTemplates: async () => [],
    tasks: async () => ({ tasks }),
    taskWithLog: async (upid: string) => tasks.find((task) => task.upid === upid),
  };
  const filterGuests = async (all: readonly Guest[]) => all.filter(seesGuest);
  return visibleTaskReads(reader as never, { filterGuests, seesGuest, seesNode: (node) => node === 'ovh1' });
}

test.each([
  ['of a visible guest', taskOf('vzstart', '103'), true],
  ['of a hidden guest', taskOf('vzstart', '110'), false],
  ['of a destroyed guest', taskOf('vzdestroy', '120'), false],
  ['that gives a disk to a hidden guest', taskOf('move_volume', '103-mp0>110-mp0'), false],
  ['of a visible node', taskOf('aptupdate', ''), true],
  ['of a hidden node', taskOf('aptupdate', '', 'ovh2'), false],
])('whether a task %s is listed and shown', async (_, task, isVisible) => {
  const reads = readsOf([task]);
  const shown = await reads.taskWithLog(task.upid).then(
    ({ upid }) => upid,
    ({ failure }) => failure.kind,
  );
  expect((await reads.tasks(task.node, {} as never)).tasks).toHaveLength(isVisible ? 1 : 0);
  expect(shown).toBe(isVisible ? task.upid : 'not-found');
});

test('a backup of several guests shows only the lines of the visible ones, and not its error', async () => {
  const task = taskOf('vzdump', '');
  const { lines, exit } = await readsOf([task]).taskWithLog(task.upid);
  expect([lines, exit]).toEqual([LOG.slice(4, 7), expect.not.stringContaining('payroll')]);
});

test('another task of the node shows no log, except to somebody who sees every guest', async () => {
  const task = taskOf('startall', '');
  expect((await readsOf([task]).taskWithLog(task.upid)).lines).toEqual([]);
  expect(await readsOf([task], () => true).taskWithLog(task.upid)).toEqual(task);
});
