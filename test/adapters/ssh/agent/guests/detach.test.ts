import { expect, test } from 'vitest';
import { both, conf, eachTestHasBoth, marker, modes, real, simulator, stopped } from '../both.ts';

/** A restored copy lets go of its node: the program and the simulator's stand-in of it say the same. */
eachTestHasBoth();

const copy = { vmid: 103, marker };

function tied(description: string): void {
  Object.assign(simulator.world.guest(103)!.config, { description, dev0: '/dev/ttyUSB0', hookscript: 'local:x.pl' });
  real.guest(103, `#${encodeURIComponent(description)}\n${conf('dev0: /dev/ttyUSB0\nhookscript: local:x.pl\n')}`);
}

test('a copy loses the hook script and the devices of its node, once', async () => {
  tied(`a copy\n${marker}`);
  stopped();
  const set = { command: ['pct', 'set', '103', '--delete', 'dev0,hookscript'], stdin: 0 };
  expect(await modes('ct.detach', copy, 'probe', 'dry-run', 'run', 'probe', 'run')).toEqual([
    { state: 'absent', evidence: 'it has dev0, hookscript' },
    { would: [set] },
    { vmid: 103, removed: ['dev0', 'hookscript'], changed: true },
    { state: 'already', evidence: 'it has no hook script and no device of the node' },
    { vmid: 103, removed: [], changed: false },
  ]);
});

test('no other container does, and none that runs', async () => {
  tied('the web site');
  expect(await both('ct.detach', copy)).toMatchObject({ kind: 'forbidden' });
  tied(marker);
  expect(await both('ct.detach', copy)).toMatchObject({ kind: 'conflict', why: 'it is running' });
  expect(await both('ct.detach', { vmid: 109, marker })).toMatchObject({ kind: 'forbidden' });
});
