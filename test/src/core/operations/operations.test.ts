import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { changesOfStep } from '../../../../src/core/changes/step-changes.ts';
import type { RequiredPrivileges } from '../../../../src/core/commands/command.ts';
import { operationOf } from '../../../../src/core/operations/index.ts';
import type { Plan } from '../../../../src/core/plans/plan.ts';
import { findSetupObstacle } from '../../../../src/messages/setup-obstacles.ts';
import { commandNamed } from '../../../support/commands/call-command.ts';

const folder = join(import.meta.dirname, '../../../fixtures/golden/plans');
const steps = readdirSync(folder).flatMap((file) => {
  const { plan } = JSON.parse(readFileSync(join(folder, file), 'utf8')) as { plan: Plan };
  return plan.steps.map((step) => ({ ...step, command: plan.command }));
});

test('a step is undone only by what its operation names', () => {
  const unnamed = steps.flatMap(({ command, probe, undo = [] }) => {
    const named = operationOf(probe).undo;
    const others = undo.filter((call) => 'none' in named || !named.includes(call.probe.kind));
    return others.map((call) => `${command}: ${probe.kind} by ${call.probe.kind}`);
  });
  expect(unnamed).toEqual([]);
});

test('a command asks for the rights of the operations in its plan', () => {
  const names = (needs: readonly RequiredPrivileges[] = []) => needs.flatMap(({ privileges }) => privileges);
  // Which right a setting takes depends on its key.
  const fixed = steps.filter(({ probe }) => probe.kind !== 'guest-config' && probe.kind !== 'guest-settings');
  const lacking = fixed.flatMap(({ command, probe }) => {
    const { privileges } = commandNamed(command);
    // A role that is given on request only adds to the ordinary ones.
    if (privileges?.some(({ onRequest }) => onRequest)) return [];
    const asked = names(privileges);
    return names(operationOf(probe).privileges).flatMap((name) => (asked.includes(name) ? [] : `${command}: ${name}`));
  });
  expect(lacking).toEqual([]);
});

test('a token that may only grow disks is offered a resize, but no move', () => {
  const setup = { watchesOnly: false, hasSsh: true, rights: new Map([['/vms', new Set(['VM.Config.Disk'])]]) };
  expect(findSetupObstacle(commandNamed('ct resize'), setup)).toBeUndefined();
  expect(findSetupObstacle(commandNamed('ct migrate'), setup)).toBeDefined();
});

test('a call cannot pass the checks under a probe that only waits', () => {
  const call = { method: 'DELETE', path: '/nodes/ovh1/lxc/103', params: {} } as const;
  const probe = { kind: 'guest-unused', node: 'ovh1', type: 'lxc', vmid: 103 } as const;
  expect(() => changesOfStep({ call, probe })).toThrow('Nothing was done');
});
