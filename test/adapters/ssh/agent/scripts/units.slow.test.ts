import { describe, expect, test } from 'vitest';
import { all, allow, eachTestHasBoth, request } from '../both.ts';
import { type Call, eachTestHasNode, expectRefusal, type Given, give, type Row, resultOf } from '../scenario.ts';
import { run, SCRIPT_AND_UNIT, vmid } from './script-and-unit.ts';

describe('the program and its twin refuse', () => {
  /** Units need systemd, and are tried in test/system/emulated-node. */
  eachTestHasBoth();
  test('the log of a unit that may only be restarted, and a unit of another guest', async () => {
    allow({ units: [{ guests: ['103'], restart: ['nginx'], log: [] }] });
    const restart = (vmid: number, unit: string) => request('unit.restart', { vmid, run: 'r', unit }, 'dry-run');
    const said = await all([
      restart(103, 'nginx.service'),
      restart(103, 'nginx.socket'),
      restart(102, 'nginx'),
      restart(103, 'nginx*'),
      request('unit.log', { vmid: 103, unit: 'nginx', lines: 5 }),
    ]);
    expect(said.map(({ kind }) => kind)).toEqual([undefined, 'forbidden', 'forbidden', 'bad-input', 'forbidden']);
  });
});

describe('guards', () => {
  const exitingWith = (code: number): Given => ({ 'tools/lxc-attach': `echo 'bascule exit ${code} 0'` });

  eachTestHasNode(SCRIPT_AND_UNIT);
  const LOG: Call = ['unit.log', { vmid, unit: 'nginx', lines: 10 }];

  test.each(['active', 'failed'])('a restart reports whether the unit is %s a moment later', async (state) => {
    const shown = `Restart=0\nActiveState=active\n\nActiveState=${state}\n`;
    await give({ 'tools/lxc-attach': `echo 'bascule exit 0 ${shown.length}'; echo ${btoa(shown)}` });
    expect(await resultOf('unit.restart', { vmid, run, unit: 'nginx' })).toMatchObject({ active: state === 'active' });
  });

  // biome-ignore format: this is a table
  test.each<Row>([
    ['a guest without systemd has no log of a unit', exitingWith(90), LOG, 'unavailable: has no systemd that answers'],
    ['a unit that does not exist has no empty log', exitingWith(91), LOG, 'not-found: has no unit nginx'],
    ['a journalctl that fails gives no empty log', exitingWith(1), LOG, 'refused: journalctl in CT 103 failed'],
  ])('%s', (_name, given, call, refusal) => expectRefusal(call, refusal, given));
});
