import { expect, test } from 'vitest';
import { unexplainedPart, writesOfPlan } from '../../../../handlers/task/history/authors.ts';
import type { ValueChange } from '../../../../handlers/task/history/recorded-values.ts';
import { GIB } from '../../../../src/core/basics/byte-units.ts';
import { addDiskStep } from '../../../../src/core/operations/disk/add.ts';
import { attachDiskStep } from '../../../../src/core/operations/disk/attach.ts';
import { growDiskStep } from '../../../../src/core/operations/disk/grow.ts';
import { moveDiskStep } from '../../../../src/core/operations/disk/move.ts';
import { removeDiskStep } from '../../../../src/core/operations/disk/remove.ts';
import { renameStep } from '../../../../src/core/operations/guest/config.ts';
import type { PlannedStep } from '../../../../src/core/plans/plan.ts';

const wrote = (from: string | undefined, to: string, at = 15) => ({
  startedAt: at,
  endedAt: at,
  lines: [{ key: 'cores', from, to, isFromUnknown: from === undefined }],
  disks: [],
});

// biome-ignore format: this is a table
test.each([
  ['no request', [], '2 → 8'],
  ['a request that wrote it', [wrote('2', '8')], undefined],
  ['one that does not know the old value', [wrote(undefined, '8')], undefined],
  ['two requests', [wrote('4', '8', 16), wrote('2', '4')], undefined],
  ['a request after somebody else', [wrote('4', '8')], '2 → 4'],
  ['a request before somebody else', [wrote('2', '4')], '4 → 8'],
  ['a request before and one after somebody else', [wrote('2', '3'), wrote('6', '8', 16)], '3 → 6'],
  ['a request that wrote other values', [wrote('3', '4')], '2 → 8'],
  ['one that wrote another value over an unknown one', [wrote(undefined, '4')], '2 → 8'],
  ['a request that wrote another key', [{ ...wrote('2', '8'), lines: [{ key: 'sockets', from: '2', to: '8', isFromUnknown: false }] }], '2 → 8'],
  ['a request before the span', [wrote('2', '8', 9)], '2 → 8'],
  ['a request after the span', [wrote('2', '8', 21)], '2 → 8'],
])('of a change from 2 to 8 cores, %s leaves this without an author', (_, requests, left) => {
  const part = unexplainedPart({ key: 'cores', from: '2', to: '8', after: 10, before: 20 }, requests);
  expect(part && `${part.from} → ${part.to}`).toBe(left);
});

const VM = { node: 'ovh1', type: 'qemu', vmid: 200, name: 'erp' } as const;
const rename = (from: string, to: string) => renameStep({ ...VM, name: from }, to);

// biome-ignore format: this is a table
test.each<[string, PlannedStep[], object[]]>([
  ['knows the old value from its undo', [rename('a', 'b')], [{ key: 'name', from: 'a', to: 'b', isFromUnknown: false }]],
  ['does not know it without one', [{ ...rename('a', 'b'), undo: undefined }], [{ to: 'b', isFromUnknown: true }]],
  ['that writes a line twice goes from the first value to the last', [rename('a', 'b'), rename('b', 'c')], [{ from: 'a', to: 'c' }]],
  ['that puts a line back has written nothing', [rename('a', 'b'), rename('b', 'a')], []],
  ['for another guest has written nothing here', [renameStep({ ...VM, vmid: 201 }, 'b')], []],
])('a plan %s', (_, steps, lines) => {
  expect(writesOfPlan({ steps }, VM).lines).toMatchObject(lines);
});

const DISK = { key: 'scsi1', volid: 'a:vm-200-disk-1', storage: 'a', replicate: true };
const grow = growDiskStep(VM, DISK.key, DISK.volid, 9 * GIB);
const move = moveDiskStep(VM, DISK, { id: 'b', type: 'zfspool' } as never);
const remove = removeDiskStep(VM, DISK);
const add = addDiskStep(VM, { key: 'scsi1', storage: 'b', gib: 8, backup: true, replicate: true });
const attach = attachDiskStep(VM, { key: 'scsi1', settings: [], unused: { ...DISK, key: 'unused0' } });

// biome-ignore format: this is a table
test.each<[string, PlannedStep, ValueChange, boolean]>([
  ['a resize explains its size', grow, { key: 'scsi1', from: 'a 8G', to: 'a 9G' }, true],
  ['but no other size', grow, { key: 'scsi1', from: 'a 8G', to: 'a 10G' }, false],
  ['nor that of another disk', grow, { key: 'scsi2', from: 'a 8G', to: 'a 9G' }, false],
  ['nor that of another guest', growDiskStep({ ...VM, vmid: 201 }, DISK.key, DISK.volid, 9 * GIB), { key: 'scsi1', to: 'a 9G' }, false],
  ['a removal explains that its disk is gone', remove, { key: 'scsi1', from: 'a 8G' }, true],
  ['but not that another is', remove, { key: 'scsi2', from: 'a 8G' }, false],
  ['nor a new disk under its key', remove, { key: 'scsi1', from: 'a 8G', to: 'b 8G' }, false],
  ['a move explains the new storage', move, { key: 'scsi1', from: 'a 8G', to: 'b 8G' }, true],
  ['but not a third one', move, { key: 'scsi1', from: 'a 8G', to: 'c 8G' }, false],
  ['it explains the unused disk that it leaves', move, { key: 'unused0', to: 'a' }, true],
  ['but none on its target', move, { key: 'unused0', to: 'b' }, false],
  ['nor one that was there before', move, { key: 'unused0', from: 'c', to: 'a' }, false],
  ['nor a new disk in use', move, { key: 'scsi2', to: 'a 8G' }, false],
  ['an attachment explains the disk', attach, { key: 'scsi1', to: 'a 8G' }, true],
  ['but none on another storage', attach, { key: 'scsi1', to: 'b 8G' }, false],
  ['it explains that the unused disk is gone', attach, { key: 'unused0', from: 'a' }, true],
  ['but not that another one is', attach, { key: 'unused1', from: 'a' }, false],
  ['nor a new one under that key', attach, { key: 'unused0', from: 'a', to: 'b' }, false],
  ['a new disk is explained on its storage', add, { key: 'scsi1', to: 'b 8G' }, true],
  ['but not on another', add, { key: 'scsi1', to: 'a 8G' }, false],
  ['nor under another key', add, { key: 'scsi2', to: 'b 8G' }, false],
])('of the changes of disks, %s', (_, step, change, isExplained) => {
  const request = { startedAt: 15, endedAt: 15, ...writesOfPlan({ steps: [step] }, VM) };
  expect(unexplainedPart({ ...change, after: 10, before: 20 }, [request]) === undefined).toBe(isExplained);
});
