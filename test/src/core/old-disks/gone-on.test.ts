import { expect, test } from 'vitest';
import type { KeptContents } from '../../../../src/core/old-disks/contents.ts';
import { type GoneOn, readGoneOn, wasNeverUsed } from '../../../../src/core/old-disks/gone-on.ts';
import { failure } from '../../../support/commands/scenario.ts';
import { judgedKept } from '../../../support/commands/set-aside.ts';

interface Case {
  /** By node, its tasks with the time at which each began. One that ends in `!` has failed. */
  readonly a?: string | 'unread';
  readonly b?: string | 'off';
  readonly listed?: string;
  readonly detail?: object;
  readonly contents?: KeptContents;
  readonly mayGoHome?: boolean;
  /** A line in the log of its restore. */
  readonly log?: string | 'unread';
}

function parse(word: string) {
  const [, type, start, failed] = /(\w+)@(\d+)(!?)/.exec(word) ?? [];
  return { type: type === 'vzdump' ? type : `qm${type}`, start: Number(start), exit: failed ? 'error' : 'OK' };
}

/** The guest left its old disks on b at the time 100, and is on a. */
function judge({ listed = 'stopped', detail, contents = { since: 50, unsaved: [] }, mayGoHome = true, ...on }: Case) {
  const reader = {
    nodes: async () => (['a', 'b'] as const).map((name) => ({ name, online: on[name] !== 'off' })),
    tasks: async (node: 'a' | 'b') =>
      on[node] === 'unread' ? failure() : { tasks: on[node]?.split(' ').map(parse) ?? [] },
    taskWithLog: async () => (on.log === 'unread' ? { lines: [], gap: 'no answer' } : { lines: [on.log ?? ''] }),
    guestDetail: async () => detail ?? failure(),
  };
  const guest = { ...judgedKept().guest, node: 'a', status: listed };
  return readGoneOn({ until: 100, mayGoHome }, contents, guest as never, reader as never);
}

// biome-ignore format: this is a table
test.each<[string, GoneOn, Case]>([
  ['no start has followed its restore', 'no', { a: 'restore@200' }],
  ['its start has failed, and its old node is off', 'no', { a: 'restore@200 start@210!', b: 'off' }],
  ['it was started, and stopped again', 'yes', { a: 'restore@200 start@210 shutdown@300' }],
  ['its restore has started it', 'yes', { a: 'restore@200 shutdown@300', log: 'starting VM for live-restore' }],
  ['the log of its restore cannot be read', 'unknown', { a: 'restore@200', log: 'unread' }],
  ['it was overwritten after that', 'yes', { a: 'restore@200 start@210 restore@300' }],
  ['it ran on another node', 'yes', { b: 'restore@200 start@210 migrate@300' }],
  ['it was moved without a start', 'no', { b: 'restore@200 migrate@300' }],
  ['it was started only from its old disks', 'no', { a: 'restore@200 migrate@300', b: 'start@110' }],
  ['it has been on a node that is off', 'unknown', { a: 'restore@200 migrate@300', b: 'off' }],
  ['Proxmox has forgotten its restore', 'unknown', {}],
  ['its tasks cannot be read', 'unknown', { a: 'unread' }],
  ['that is on record', 'yes', { a: 'unread', contents: { unsaved: [], hasGoneOn: true } }],
  ['it runs, and no task is left', 'yes', { listed: 'running', detail: { status: 'running' } }],
  ['only a stale list shows it running', 'no', { a: 'restore@200', listed: 'running', detail: { status: 'stopped' } }],
  ['it runs only for its backup', 'no', { a: 'restore@200', listed: 'running', detail: { status: 'running', lock: 'backup' } }],
  ['its node is lost in turn', 'unknown', { listed: 'unknown' }],
  ['it was backed up after its shutdown, and so has lost nothing', 'yes', { a: 'restore@200', contents: { since: 100, unsaved: [] } }],
  ['it may have come back with the work of another cluster', 'unknown', { a: 'restore@200', mayGoHome: false, contents: { unsaved: [] } }],
])('if %s, whether a restored guest has gone on is: %s', async (_, expected, given) => {
  expect(await judge(given)).toBe(expected);
});

// biome-ignore format: this is a table
test.each<[string, boolean, string, string?]>([
  ['only a backup has followed its restore', true, 'start@10 stop@20 restore@50 vzdump@60'],
  ['it was started from a later restore', true, 'restore@50 restore@200 start@210'],
  ['it was started', false, 'restore@50 start@60'],
  ['it was shut down after the plan', false, 'restore@50 shutdown@110'],
  ['it was started before a restore that failed', false, 'restore@50 start@60 restore@70!'],
  ['the restore itself has started it', false, 'restore@50', 'starting VM for live-restore'],
  ['only its present disks are from a restore', false, 'restore@200'],
  ['its tasks cannot be read', false, 'unread'],
])('if %s, a guest never ran on the disks that it had until 100: %s', async (_, expected, tasks, line = '') => {
  const reader = {
    tasks: async () => (tasks === 'unread' ? failure() : { tasks: tasks.split(' ').map(parse) }),
    taskWithLog: async () => ({ lines: [line] }),
  };
  expect(await wasNeverUsed({ node: 'a', vmid: 103, until: 100 }, reader as never)).toBe(expected);
});
