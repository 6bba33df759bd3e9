import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { unitText } from '../../../../src/cli/systemd/unit-text.ts';
import { openMachine } from './machine.ts';

const hasAnalyzer = spawnSync('systemd-analyze', ['--version']).status === 0;

test.skipIf(!hasAnalyzer)('systemd finds no fault in the unit of a program in a home folder with a blank', async () => {
  const { at, put } = await openMachine();
  const folder = at('home/al ice/100%');
  put('home/al ice/100%/node', '#!/bin/sh\n', 0o755);
  const program = { folder, node: join(folder, 'node'), launcher: join(folder, 'bin/bascule.cjs') };
  const text = unitText({ program, anchor: '/mnt/other disk/audit.log', ports: [443] });
  expect(text).toContain(`BindReadOnlyPaths="${at('home/al ice/100%%')}"\n`);
  expect(text).toContain('AmbientCapabilities=CAP_NET_BIND_SERVICE\n');
  put('bascule.service', text, 0o644);
  const { status, stderr } = spawnSync('systemd-analyze', ['verify', at('bascule.service')], { encoding: 'utf8' });
  expect({ status, stderr }).toEqual({ status: 0, stderr: '' });
});

test('the service runs as the user bascule-bot', () => {
  const program = { folder: '/opt/bascule', node: '/usr/bin/node', launcher: '/opt/bascule/bin/bascule.cjs' };
  expect(unitText({ program, anchor: '/var/log/audit.log', ports: [] })).toContain('\nUser=bascule-bot\n');
});
