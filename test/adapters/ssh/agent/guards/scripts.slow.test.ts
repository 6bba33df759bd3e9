import { hash } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import {
  allowing,
  breaking,
  type Call,
  eachTestHasNode,
  expectFailure,
  expectRefusal,
  FOLDER,
  failing,
  type Given,
  GONE,
  give,
  holdLock,
  link,
  type Row,
  resultOf,
  withMode,
} from '../scenario.ts';

/** Scripts and units: root's lists, and the record that lets each run once. No script runs here, a stand-in answers. */

const [vmid, run, script] = [103, 'run-1', '#!/bin/sh\ntrue\n'];
const TIDY = { name: 'tidy', sha256: hash('sha256', script), guests: ['103'], seconds: 60 };
const UNITS = { guests: ['103'], restart: ['nginx'], log: ['nginx'] };
const listing = (...entries: object[]): Given =>
  allowing({ siteScripts: entries.map((entry) => ({ ...TIDY, ...entry })) });
const exitingWith = (code: number): Given => ({ 'tools/lxc-attach': `echo 'bascule exit ${code} 0'` });

eachTestHasNode({
  ...allowing({ siteScripts: [TIDY], units: [UNITS], vms: [102] }),
  'tools/lxc-attach': ': > $NODE/script-ran; echo "bascule exit 0 0"',
  'nodestate/runs': FOLDER,
});

const onNode = { run, name: 'tidy', script, values: [], seconds: 60 };
const RUN: Call = ['script.run', { ...onNode, vmid }];
const LOG: Call = ['unit.log', { vmid, unit: 'nginx', lines: 10 }];
const RESTART: Call = ['unit.restart', { vmid, run, unit: 'nginx' }];
const RECORD = 'nodestate/runs/run-1+103+script+tidy+run';

test('a listed script runs, and only once for its id', async () => {
  expect(await resultOf(...RUN)).toMatchObject({ exit: 0 });
  await give({ 'script-ran': GONE });
  await expectRefusal(RUN, 'conflict: already started under this id');
});

const OTHER = `${script}id\n`;

// biome-ignore format: this is a table
test.each<Row>([
  ['a script that differs from the listed one by a line is not run', {}, ['script.run', { ...RUN[1], script: OTHER }], 'forbidden: has changed since this node listed it'],
  ['a second entry of the same name does not open the node', listing({}, { node: true }), ['script.run', onNode], 'forbidden: on the node itself'],
  ['the text "false" does not open the node', listing({ node: 'false' }), ['script.run', onNode], 'forbidden: (tidy) has no valid node'],
  ['guests that are no list allow none', listing({ guests: '103' }), RUN, 'forbidden: (tidy) has no valid guests'],
  ['one range that is not valid closes the whole entry', listing({ guests: ['103', '199-100'] }), RUN, 'forbidden: (tidy) has no valid guests'],
  ['an argument that is no object closes the entry', listing({ args: ['days'] }), RUN, 'forbidden: (tidy) has no valid args'],
  ['an entry has at most 20 arguments', listing({ args: Array(21).fill({ name: 'n', min: 0, max: 1 }) }), RUN, 'forbidden: (tidy) has no valid args'],
  ['a bare name in units allows nothing', allowing({ units: ['nginx'] }), RESTART, 'forbidden: units[0] is not an object'],
  ['no script runs whose record others could remove', { 'nodestate/runs': withMode(0o777, FOLDER) }, RUN, "forbidden: not a folder of root's own"],
  ['no script runs after 5000 runs in 30 days', { 'nodestate/runs': withRecords(5000) }, RUN, 'unavailable: has made 5000 runs within 30 days'],
  ['no script runs while the runs cannot be counted', breaking('opendir', 'runs'), RUN, 'unavailable: runs cannot be read'],
  ['no script runs whose record is not on the disk, and its id stays free', breaking('sync', RECORD), RUN, 'unavailable: it cannot be started'],
  ['a record that cannot be read is not taken for none', { [RECORD]: link('elsewhere') }, ['script.run', RUN[1], 'probe'], 'unavailable: cannot be read'],
  ['a guest without systemd has no log of a unit', exitingWith(90), LOG, 'unavailable: has no systemd that answers'],
  ['a unit that does not exist has no empty log', exitingWith(91), LOG, 'not-found: has no unit nginx'],
  ['a journalctl that fails gives no empty log', exitingWith(1), LOG, 'refused: journalctl in CT 103 failed'],
])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));

test('a second entry of the same name allows no other script', () =>
  expectRefusal(
    ['script.run', { ...RUN[1], script: OTHER }],
    'forbidden: has changed since this node listed it',
    listing({}, { sha256: hash('sha256', OTHER) }),
  ));

test('no script runs in a VM that is locked', () =>
  expectRefusal(['script.run', { ...onNode, vmid: 102 }], 'conflict: VM 102 is locked (backup)', {
    ...listing({ guests: ['102'] }),
    'nodes/ovh1/qemu-server/102.conf': 'agent: 1\nlock: backup\n',
  }));

const SETUP: Call = ['ct.script', { vmid, run, script }];
const SETUP_SCRIPT = '/var/lib/bascule/scripts/run-1/script';
const PERMIT = 'locks/permit+run-1+103';
/** Every command in the container succeeds, and the script does this. */
const scriptDoing = (commands: string): Given => ({
  'tools/lxc-attach': `case $9 in ${SETUP_SCRIPT}) ${commands} ;; sh) ${failing('no answer')} ;; esac`,
});

// biome-ignore format: this is a table
test.each<Row>([
  ['a script whose watcher is killed is in doubt', { 'tools/lxc-attach': 'kill -KILL $PPID' }, RUN, 'in-doubt: the process that watched it was ended'],
  ['a script whose answer cannot come back is in doubt', breaking('close', 'pipe:'), RUN, 'in-doubt: a pipe failed'],
  ['a set-up script that runs out of time is in doubt', scriptDoing('exit 124'), SETUP, 'in-doubt: it took too long'],
  ['a set-up script that cannot be stopped may still run', scriptDoing(`rm $NODE/${PERMIT}; exec sleep 60`), SETUP, 'in-doubt: no answer'],
  ['a permit that is a link is not followed', { ...scriptDoing(':'), [PERMIT]: link('../planted') }, SETUP, 'unavailable: cannot be made'],
])('%s', (_name, given, call, refusal) => expectFailure(call, refusal, given));

test('a stop that does not reach the guest does not claim to have stopped the script', async () => {
  await give({ [RECORD]: holdLock, 'tools/lxc-attach': failing('no answer') });
  await expectRefusal(['script.run', RUN[1], 'stop'], 'unavailable: no answer');
});

function withRecords(count: number) {
  return (folder: string) => {
    for (let number = 0; number < count; number++) writeFileSync(`${folder}/old-${number}`, '');
  };
}
