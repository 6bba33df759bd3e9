import { test } from 'vitest';
import { guest } from '../../../../support/commands/scenario.ts';
import {
  byTask,
  CT,
  config,
  expectProbeAnswer,
  FAILED,
  gone,
  is,
  KILLED,
  OK,
  type Row,
  RUNS,
  task,
} from '../probe-answers.ts';
import { arrived, halfMade, hiddenFromToken, marked } from './guest-states.ts';

const MAC = 'BC:24:11:00:01:03';
const destroyed = { kind: 'guest-gone', ...CT, identity: MAC.toLowerCase() } as const;
const same = config(103, { net0: `name=eth0,hwaddr=${MAC}` });
const destruction = (exit: string | undefined) => task('vzdestroy', exit);
const REFUSALS = ['protection mode enabled', 'CT is locked (backup)', 'container is running', "can't lock file 'a'"];

// biome-ignore format: this is a table
test.each<Row>([
  ['is done once nobody has the number', destroyed, byTask('done'), destruction(OK), gone(103)],
  ['is unknown where a hidden guest has it', destroyed, is('unknown'), gone(103), hiddenFromToken],
  ['waits for its task', destroyed, byTask('running'), destruction(RUNS), gone(103)],
  ['is absent while the guest is there', destroyed, is('absent'), same],
  ['is absent where it has moved', destroyed, is('absent', 'on ovh2'), same, arrived],
  ...REFUSALS.map((exit): Row => [`is absent after "${exit}"`, destroyed, byTask('absent'), destruction(exit), same]),
  ['is partial after any other failure', destroyed, byTask('partial', 'may be deleted'), destruction(FAILED), same],
  ['is absent where a task that ended well has left it', destroyed, byTask('absent'), destruction(OK), same],
  ['takes a VM with the number for another', destroyed, is('already', 'VM 103'), guest(103, { type: 'qemu' })],
  ['names that VM', destroyed, is('already', /ovh1 erp$/), guest(103, { type: 'qemu' }), config(103, { name: 'erp' })],
  ['takes a stranger without a name, under another lock, for another', destroyed, is('already', /ovh1$/), config(103, { lock: 'backup' })],
  ['takes a guest with another card for another', destroyed, is('already', 'shop'), config(103, { hostname: 'shop', net0: 'name=eth0,hwaddr=BC:24:11:00:01:04' })],
  ['knows the guest of this run by its mark', { ...destroyed, identity: 'bascule:{run}' }, is('absent'), marked()],
  ['knows that of an earlier run by its mark', { ...destroyed, identity: 'bascule:r-0' }, is('absent'), config(103, { description: 'bascule:r-0' })],
  ['takes one with another mark for another', { ...destroyed, identity: 'bascule:r-0' }, is('already'), marked()],
  ['is partial where our task has left a locked rest', destroyed, byTask('partial'), destruction(KILLED), config(103, { lock: 'destroyed' })],
  ['is unknown for a half-made guest without a task', destroyed, is('unknown'), halfMade()],
])('the probe guest-gone %s', (_name, ...row) => expectProbeAnswer(...row));
