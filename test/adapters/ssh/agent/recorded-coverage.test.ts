import { expect, test } from 'vitest';
import { nodeProgram, nodeVerbs } from '../../../../adapters/ssh/agent/program.ts';
import { recording, recordingNames, subjectsOf } from './recordings.ts';

/** By the program of Proxmox that it needs, what cannot run on a plain Debian. */
const NEEDS_PROXMOX: Readonly<Record<string, readonly string[]>> = {
  pct: ['ct.features', 'ct.unlock', 'ct.detach', 'ct.mount', 'guest.unlock'],
  pvesh: [
    'guest.free',
    'guest.rehome',
    'task.stop',
    'ceph.noout',
    'backup.cover',
    'backup.retention',
    'backup.add',
    'backup.remove',
    'backup.schedule',
    'backups',
  ],
  'ha-manager': ['node.maintenance', 'ha.add', 'ha.set', 'ha.remove', 'ha.rule', 'ha.group'],
  pvedaemon: ['workers'],
  qm: ['vm.discard', 'filesystems', 'vmaddresses'],
};
/** test/system/systems runs this question against a real Ceph, whose daemons are too heavy to emulate. */
const RUNS_ELSEWHERE = ['ceph'];

test('every verb and question has run on the real node, or needs a program that is not there', () => {
  const questions = [...nodeProgram().matchAll(/^\$QUESTION\{(\w+)\}/gm)].map(([, name = '']) => name);
  const recorded = new Set(recordingNames().flatMap((name) => subjectsOf(recording(name).request)));
  const notRun = [...nodeVerbs(), ...questions].filter((name) => !recorded.has(name));
  expect(notRun.sort()).toEqual([...Object.values(NEEDS_PROXMOX).flat(), ...RUNS_ELSEWHERE].sort());
});
